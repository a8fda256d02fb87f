// Package indexcheck checks index entries, for all commands. The caller passes
// it the headers of a log's batches in order, and it compares the entries of
// the log's indexes with them:
//
//	x, err := indexcheck.NewOffsets(reader)
//	for each batch of the log: x.Batch(b), for each damaged range: x.Damage(from, to)
//	findings := x.End(end)
//
// Begin with rules.go, which has the rules for a single entry.
//
// The rules hold for every Kafka release that wrote such files. The numbers in parentheses are Kafka versions:
//
//   - An entry of an .index is right if a batch begins at its position and its
//     offset is the first (up to 1.1) or the last one (since 2.0) of that
//     batch, or the last one of a later batch that begins before the next
//     entry's position (an append of several batches, 2.0 to 4.0.0).
//   - An entry of a .timeindex is right if the batch that holds its offset has
//     its timestamp as the largest, and all earlier batches have smaller ones.
//     Messages of format v0 have no timestamp, so their entries are not checked.
//     The last entry of a closed segment must have its largest timestamp.
//   - An entry of a .txnindex is right if its last offset points at an abort
//     marker of its producer, and the rest is what the transaction shows.
//     Compaction only explains an offset that is in a gap. It never explains a
//     missing marker, because the cleaner drops an entry before its marker.
//
// Each entry is first checked by itself, against the log. Only the right ones are then compared with each other,
// so that a wrong entry never makes its neighbours look wrong.
//
// The findings of End say what is wrong. What that does to clients depends on all files of the segment, so a Loaded
// works it out afterwards, and only for a segment with a fault.
//
// # Terms
//
// Offsets, Times and Txns are the checks of an .index, a .timeindex and a .txnindex. Each keeps a state for every slot.
// An entry is right if it agrees with the log, and wrong if it has a fault. It stays unchecked, and isn't reported, if
// the log is damaged or inconsistent there, so that the index can't be blamed.
//
// A broker adds entries to the .index and the .timeindex in pairs, except that closing a segment adds one to the
// .timeindex alone. A stretch is a part of the log without an .index entry, and the time entries within it are unpaired.
package indexcheck
