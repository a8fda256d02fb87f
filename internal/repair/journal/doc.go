// Package journal applies the changes of a repair so that an interrupted run can be resumed, and
// so that all changes can be undone.
//
// The changes of one [Journal.Apply] are a round:
//
//  1. The round is recorded with all its steps, and with a stamp of every other file
//     in the log directories.
//  2. Old files are linked or copied to the journal's directory. New files are made
//     beside their places, under names that a broker ignores. Only this part needs
//     space, and it changes nothing that a broker uses.
//  3. Each step is recorded, and then taken by one rename. After a kill only the last
//     recorded step is in doubt, and the disk shows whether it was taken.
//
// If a disk lacks the room for part 2, the new files wait in the journal's directory, and each is
// copied next to its destination just before its step. Directories that are moved away go first if
// the other steps need their room.
//
// An undo is a round of the opposite steps, so it survives a kill in the same way.
//
// The directory holds:
//
//	journal.jsonl             one JSON object a line; the first has the version
//	old/ROUND/N-LOGDIR/…      what was replaced or moved away
//	old/ROUND/new/STEP        new files that wait for room
//	staged/                   new files, while a run builds them
package journal
