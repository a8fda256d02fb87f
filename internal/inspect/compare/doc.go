// Package compare compares the replicas of partitions.
//
// Sets compares all copies of all partitions by their digests (package digest). It makes the
// digests by reading the files, or reads them from files made on the brokers. compareDigests
// decides what the digests of a partition show: leader epochs reveal diverging histories, the sums
// of cells reveal the batches that differ, and the majority reveals the odd copy. If the files are
// available, they are read to confirm it. In compacted ranges, sums prove nothing, and package
// align decides by the keys.
//
// Replicas compares two replicas by offset. It reports which ranges are equal byte
// for byte, which hold the same records in other batches, which differ, and which
// exist only on one side. Both replicas are streamed; memory only depends on the
// size of batches. Batches with the same boundaries and bytes are not decoded.
// Otherwise records are compared one by one, up to the next common batch boundary.
//
// Package intact decides which batches are compared. The others count as missing.
package compare
