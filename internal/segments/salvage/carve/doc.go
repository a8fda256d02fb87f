// Package carve finds the logs of partitions in other files: images of disks,
// files that a file system check put into lost+found, files in any order.
//
// Begin with find.go.
//
// # Finding batches
//
// A batch may begin at any byte. It only counts if its checksum matches, so every batch found was
// written by a broker. Consecutive batches are a run.
//
// # Joining runs
//
// A batch doesn't name its partition, so runs are joined by other evidence, the strongest first:
//
//  1. The file system stored a batch in two pieces: its checksum proves that they
//     belong together.
//  2. The bytes between two runs are a damaged batch.
//  3. The offsets of one run continue where the other ends, and so do a producer's sequence numbers.
//  4. The offsets continue, and the runs have no producer in common.
//
// Sequence numbers alone prove nothing, because a producer counts from 0 in each
// partition. If it writes equally to all of them, its numbers fit everywhere. So
// runs aren't joined if offsets are missing between them. If two runs fit equally
// well, neither is joined: two separate logs are better than one that mixes two
// partitions.
//
// The package reads each source once, and then little more than the ends of
// runs. Memory grows with the number of runs, not of batches.
//
// # Terms
//
// A source is one of the searched files or disks. For a batch or a run, from and to are byte positions in its source,
// and first and last are offsets. A run is torn if an incomplete batch follows it. A cut is a batch that the file
// system stored in two pieces, and a group is a set of runs that are known to belong together.
package carve
