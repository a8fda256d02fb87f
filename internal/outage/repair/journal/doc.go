// Package journal applies the changes of a repair so that an interrupted run can be resumed, and
// so that all changes can be undone.
//
// Begin with journal.go.
//
// The changes of one [Journal.Apply] are a round. A round consists of steps, each of which replaces, creates or
// moves away one file or directory. It has three parts:
//
//  1. The round is recorded with all its steps, and with a stamp (a hash of the state) of all other files
//     in the log directories. A resumed run or an undo notices by the stamps if anything has changed since.
//  2. Old files are linked or copied to the journal's directory. New files are made
//     beside their destinations, under names that a broker ignores. Only this part needs
//     space, and it changes nothing that a broker uses.
//  3. Each step is recorded, and then taken by one rename. After a kill only the last
//     recorded step is in doubt, and the disk shows whether it was taken.
//
// If a disk lacks the room for part 2, the new files wait in the journal's directory, and each is copied next to
// its destination just before its step. If the round also moves directories out of the log directory, and the
// other steps need the space that this frees, those moves come first.
//
// One kind of step needs no new file: it truncates a log in place, after part 2 has kept the bytes that it removes.
//
// An undo is a round of the opposite steps, so it survives a kill in the same way.
//
// The journal's directory holds:
//
//	journal.jsonl             one JSON object a line; the first has the version
//	old/ROUND/N-LOGDIR/…      what was replaced or moved away
//	old/ROUND/N-LOGDIR/….tail what was cut off a truncated log
//	old/ROUND/new/STEP        new files that wait for room
//	staged/                   new files, while a run builds them
package journal
