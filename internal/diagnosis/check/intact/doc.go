// Package intact reads the usable batches of a log that may be damaged.
//
// Begin with read.go, which has the entry point [Read].
//
// A batch is usable if its checksum is right and its offsets fit. The checksum doesn't cover the
// base offset, so the neighbors must confirm it. Below, each batch is drawn as its offsets, in the
// order of the file:
//
//		0-4  5-9  xxxxx  15-19  4116-4120  25-29  25-29  4126-4130
//		          ^ 1           ^ 2               ^ 3    ^ 4
//
//	 1. Damaged bytes are left out, unless healing finds a correction that the checksum proves. Healing is
//	    optional, and repairs a batch in memory only, for example by undoing a flipped bit.
//	 2. This batch is out of place: a longer series of batches contradicts it. One bit of its
//	    offset has flipped, and healing puts it back at 20.
//	 3. A duplicate is left out. Of different batches that overlap, those that the log continues from are kept.
//	 4. No batch follows the last one, so other files must confirm it. A producer snapshot or a checkpoint
//	    shows that the log ended at offset 35, so this batch of five offsets begins at 30. See TrueOffset.
//
// An offset is never guessed. A gap in the offsets alone is no fault here: package align, which compares
// replicas, decides whether compaction caused it.
//
// Read yields the usable batches. A Reader does the same for callers who hold several batches at
// once. Neither decodes records, except to find the first offset of a compressed message of v0 or
// v1. Memory depends on the size of the batches, and doesn't grow with the log.
//
// # Terms
//
// A Log is one .log file, and an Entry is a usable batch. Bytes and batches that aren't kept are "left out", and each
// such range is reported as a Left.
package intact
