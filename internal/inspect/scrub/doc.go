// Package scrub verifies the logs of a broker in parts, starting with the data that has gone
// unverified the longest. It finds bits that flipped in data that nobody reads, before a failure
// makes this copy the last one.
//
// Its state directory records each segment as soon as it was read, so a killed scrub continues
// where it stopped. A segment is identified by its path, size and modification time: cleaning it
// or restoring a copy changes the time, a bit that flips on disk doesn't. In the active segment,
// only the appended part is read.
//
// The state directory also contains metrics for the node exporter, and the digest
// by which package compare compares replicas.
package scrub
