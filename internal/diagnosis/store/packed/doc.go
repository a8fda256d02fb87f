// Package packed opens archives and compressed files as if they were unpacked: tar and zip, gzip,
// zstd, bzip2 and xz, from disk or from a pipe. It also decodes batches that were pasted as text.
//
// Begin with packed.go, where [Open] unpacks a file.
//
// Readers of Kafka's files need random access, so everything is unpacked into a private directory,
// which is deleted afterwards. An archive is refused if it unpacks to too much data for its size.
package packed
