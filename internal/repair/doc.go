// Package repair makes one plan for all problems of a cluster's log dirs, and carries it
// out. Packages facts and survey find the problems; what to do about them is decided only here.
//
// The plan has steps, which lose no intact record, and decisions, which stay with the
// operator. The steps are in the order log dir, metadata, topic ids, logs, and what is
// derived from logs. Each replica gets the first remedy that is enough:
//
//  1. nothing, if startup fixes it and keeps its records;
//  2. files derived from its own log;
//  3. its holes are filled, where the log isn't compacted (package merge);
//  4. it gets the compacted part of another copy as a whole (package merge);
//  5. the broker fetches it again, if it can't be elected before it has (see refetch.go);
//  6. a decision.
//
// A new log then goes this way:
//
//	rehearse  its batches are compared with every copy, and lost markers are found
//	draft     the new files are written, beside links to those that stay
//	check     packages sanity and replay verify the draft
//	apply     package journal puts it in place, and keeps the old files
//
// If anything is uncertain, the logs of that partition stay as they are.
package repair
