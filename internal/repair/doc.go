// Package repair makes one plan for all problems of a cluster's log dirs, and carries it
// out. Packages facts and survey find the problems; what to do about them is decided only here.
//
// The plan consists of steps and decisions. A step is a change that loses no intact record. A decision is a
// question that only the operator can answer, such as whether to accept a loss. The steps are ordered by what they
// repair: the log dir itself, the metadata log, topic ids, logs, and then files that are derived from logs, such
// as indexes.
//
// A copy of a partition is a replica or a backup, and a hole is a range of offsets that a copy has lost. Each
// replica gets the first of these remedies that is enough:
//
//  1. nothing, if startup fixes it and keeps its records;
//  2. files derived from its own log;
//  3. its holes are filled, where the log isn't compacted (package merge);
//  4. it gets the compacted part of another copy as a whole (package merge);
//  5. the broker fetches it again, if it can't be elected before it has (see refetch.go);
//  6. a decision.
//
// For remedies 3 and 4, the replica gets a new log, which goes through four stages:
//
//	rehearse  its batches are compared with every copy, and lost markers are found
//	draft     the new files are written, beside links to those that stay
//	check     packages sanity and replay verify the draft
//	apply     package journal puts it in place, and keeps the old files
//
// A lost marker is a commit or abort marker that was in a hole. If anything is uncertain, the logs of that
// partition stay as they are.
package repair
