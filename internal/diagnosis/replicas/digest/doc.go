// Package digest makes digests of partitions: a few hundred bytes by which replicas can be compared without
// their data.
//
// Begin with partition.go, which defines the digest of one partition.
//
// # The sum
//
// The CRC of a v2 batch covers everything after its first 21 bytes. Those 21 bytes (base offset, length, leader
// epoch, magic, CRC) therefore identify the whole batch, and are the same on leader and followers. Each batch
// gets two numbers: h, a 61-bit hash of those bytes, and v, which encodes its offsets as base offset · 2^16 +
// last offset delta.
//
// The offsets of a partition are divided into cells, which are ranges of 2^k offsets. A batch belongs to the
// cell of its base offset, wherever it ends. A digest stores three numbers for each cell:
//
//	n = number of batches    s1 = Σ h    s2 = Σ h·v    modulo 2^61 − 1
//
// Sums can be added and subtracted, so they don't depend on where segments roll, and two cells can be merged
// into one of twice the width.
//
// If one replica lacks exactly one batch of a cell, the two s1 differ by its h, and the two s2 by its h·v.
// Dividing the second difference by the first gives v, and so the offsets of that batch (Sum.Locate). The same
// works for a batch that was changed.
//
// Messages of format v0 and v1 have no leader epoch. They count with the offset, size and CRC of the outer
// message. A batch with a wrong CRC isn't in the sums.
package digest
