// Package carve finds the logs of partitions in other files: images of disks,
// files that a file system check put into lost+found, files in any order.
//
// # Finding batches
//
// A batch may begin at any byte. It only counts if its checksum matches, so every batch found was
// written by a broker. Consecutive batches are a run.
//
// # Joining runs
//
// Runs of one partition are joined by the strongest evidence first:
//
//  1. The file system stored a batch in two pieces: its checksum proves that they
//     belong together.
//  2. The bytes between two runs are a damaged batch.
//  3. The offsets of one run continue where the other ends, and so does a producer.
//  4. The offsets continue, and the runs have no producer in common.
//
// A producer alone proves nothing: it writes to many partitions and counts from
// 0 in each. If two runs fit equally well, neither is joined: two candidates
// are better than one that mixes two partitions. Nor are runs joined if offsets
// are missing between them: a producer that writes the same to all partitions
// fits everywhere.
//
// The package reads each source once, and then little more than the ends of
// runs. Memory grows with the number of runs, not of batches.
package carve
