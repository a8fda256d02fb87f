// Package merge chooses the copy and the segment that supply each offset of a repaired replica. It
// reads no file.
//
// Begin with merge.go, where [Repair] builds the new log from the copies.
//
// There is one rule: a log is the compacted part of exactly one copy, its base, followed by batches
// that haven't been compacted. Those are the same in all copies, so any may supply them. Two
// compacted parts must not be mixed, because one may have a value whose tombstone the other has
// removed. Below, 0 is an intact record, x a damaged one, a dot one that compaction has removed, and |
// a segment boundary. The last row is a's repaired log, with the copy that supplies each offset:
//
//	a  0..0|0x0|00      a  0.x0|000|00
//	b  00.0|000|00      b  00.0|000|00
//	   a..a|aba|aa         bb.b|aaa|aa
//
// On the left, a is its own base. On the right its compacted part is damaged, so it gets b's entire
// compacted part. If no choice of base restores everything that the copies have, the operator
// decides.
package merge
