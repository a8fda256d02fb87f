// Package compare compares the replicas of partitions.
//
// Begin with partitions.go, where [Sets] compares digests, and then read compare.go, where [Replicas] compares batches.
//
// Sets compares all copies of all partitions by their digests, which have the leader epochs and a
// checksum for each range of offsets (package digest). It computes a digest from the log files, or loads
// one that was written on a broker. The leader epochs show diverging histories, the checksums show which
// batches differ, and a majority vote shows which copy is wrong. If the log files are available, Sets
// reads them to confirm the difference. Checksums prove nothing in compacted ranges, so package align
// compares those by record key.
//
// Replicas compares two replicas by offset. It reports which ranges are equal byte
// for byte, which hold the same records in other batches, which differ, and which
// exist only on one side. Both replicas are streamed; memory only depends on the
// size of batches. Batches with the same boundaries and bytes are not decoded.
// Otherwise records are compared one by one, up to the next common batch boundary.
//
// Only the batches that package intact considers valid are compared. Damaged ones count as missing.
//
// # Terms
//
// A set is the partitions at one given path. The "odd" copies are those that differ from the majority. A side is one of
// two replicas being read, and its head is its next intact batch.
package compare
