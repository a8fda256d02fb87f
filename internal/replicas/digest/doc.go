// Package digest makes digests of partitions: a few hundred bytes by which replicas
// can be compared without their data.
//
// # The sum
//
// The checksum of a batch covers its bytes from 21 on. So the first 21 bytes (base
// offset, length, leader epoch, magic, checksum) identify the whole batch, and are
// the same on leader and followers. Their hash h, of 61 bits, is added to the sums
// of a cell, which is a range of 2^k offsets:
//
//	n = number of batches    s1 = Σ h    s2 = Σ h·v    modulo 2^61 − 1
//
// v combines the base offset of the batch with its number of offsets. A batch
// belongs to the cell of its base offset, wherever it ends. Sums can be added and
// subtracted, so they don't depend on where segments roll, and two cells can be
// merged into one of twice the width.
//
// If exactly one batch of a cell was changed or is missing on one side, Δs2 / Δs1
// is its v: two numbers identify one batch among millions (Locate).
//
// Batches of v0 and v1 have no leader epoch; they count with offset, size and
// checksum of the outer message. A batch with a wrong checksum isn't in the sums.
package digest
