// Package logcheck decides, for all commands, which batches of a log are in place, which offsets a fault affects, and
// what an incomplete end of a log means.
//
// Begin with walk.go.
//
// No checksum covers the base offset of a batch, so only its neighbours can show that it is wrong. A command passes the
// batches of a file to a [Walk], which keeps the last offset that it trusts. Each batch is drawn here as its offsets:
//
//		0-9  xxxxx  20-29  4126-4135  40-49  40-49
//		     ^ 1           ^ 2               ^ 3
//
//	 1. Damage is bytes that are not a batch with a right checksum. Its header can't be believed, so the affected
//	    offsets are those between the neighbours, 10 to 19.
//	 2. This batch is misplaced: that explains the log with the fewest faults. It belongs at 30, and the walk goes on
//	    from 39.
//	 3. A second copy is misplaced too, but affects no offset.
//
// A walk ends with a [Map] of the log, which later stages use instead of reading the log again. Each of the three places
// above is a hole in that map. Offsets that two intact batches skip are a gap, and the batches between holes and gaps
// are a run. The map also says where the log ends, which formats and transactions it has, and how far it shows signs of
// compaction. Memory must not grow with the log, so the map keeps only the first holes and gaps, and the latest of each.
// A command that needs all of them takes them from the walk's verdicts.
//
// The rules are methods of [Segment], and look at a [Window]: a place in the log with what surrounds it. Package intact
// builds its own windows, because it also places corrected batches and those from a disk image.
//
// A vote is what another file of the partition says about an offset, such as an index entry or the name of a snapshot.
// If two explanations tie even with the votes, the finding names both batches. At a gap or a fault, the walk reads ahead
// in the file, so that its result doesn't depend on the caller.
//
// A wrapper is a compressed message of format v0 or v1. Its header has only its last offset, so a walk decodes it.
//
// A placeholder is a batch that a repair writes at the last offset of a range that it gives up as lost. The log thus
// keeps its end, and no offset is used twice. A gap before a placeholder is no sign of damage or of compaction.
// It has the timestamp of the batch before it, because a broker dates a segment without any timestamp by its file's
// modification time. Lookups by time and retention would both stop at such a segment.
package logcheck
