// Package previous compares two builds of kafsck, for a change that must not alter an answer:
//
//	internal/dev/previous/compare OLD [NEW]
//
// Each day is laid twice at the same path, once for each program. An operator asks the same
// questions, reads the logs with every command, and follows the program's advice. The two
// transcripts must be equal: stdout, stderr, the exit code, and the files after each call that may
// write. Only what must differ between two runs is masked, such as the time.
//
// The comparison also fails unless its days have reached every kind of step and decision.
// It runs only on Linux, because it mounts its disks.
package previous
