// Package bundle makes a support bundle of a broker's files: everything needed to
// diagnose them, and nothing of the records' content.
//
// Begin with bundle.go, where [Write] makes the archive.
//
// Only what is explicitly allowed goes into a bundle:
//
//   - Batches: the fields of their headers, as numbers, but no checksums. Records, if
//     requested: lengths and SHA-256 of keys, values, header keys and values.
//   - Small files are decoded and written again from the decoded values. A file
//     that can't be decoded may hold anything, for example after a file system
//     repair: it is left out.
//   - Indexes and producer snapshots are copied if all their entries are plausible.
//   - Paths are relative to the argument; names of topics can be replaced.
//
// The manifest, the first member of the archive, describes each member and lists
// what was left out. The same files and secret always result in the same archive.
//
// Memory is bounded: members are first written to a compressed spool file next to
// the archive, since the manifest before them has to list them.
package bundle
