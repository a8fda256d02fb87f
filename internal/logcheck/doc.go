// Package logcheck decides, for all commands, whether the offsets of a log are in order and
// what an incomplete end of a log means.
//
// No checksum covers the base offset of a batch, so only its neighbours can show that it is
// wrong. [Segment.Order] compares a batch with them, and [Segment.MisplacedLast] handles the
// last batch of a log, which has no successor. [Segment.RateTail] sets the severity of a torn
// batch or of zeros at the end of a file. A reader that keeps no state of its own passes its
// batches to a [Walk], which applies all three.
//
// A placeholder is a batch that a repair writes at the last offset of a range that it gives up as lost. The log thus
// keeps its end, and no offset is used twice. A gap before a placeholder is no sign of damage or of compaction.
package logcheck
