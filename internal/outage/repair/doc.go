// Package repair makes one plan for all problems of a cluster's log dirs, and carries it out. Packages facts and survey
// find the problems; what to do about them is decided only here.
//
// Begin with plan.go for the result, and then read stages.go, which calls the stages of planning in order.
//
// The plan consists of steps (package planned) and decisions (package decision). A copy of a partition is a replica or
// a backup. Each replica gets the first of these remedies that is enough:
//
//  1. nothing, if startup fixes it and keeps its records;
//  2. files derived from its own log;
//  3. its holes are filled, where the log isn't compacted;
//  4. it gets the compacted part of another copy as a whole;
//  5. the broker fetches it again, if it can't be elected before it has;
//  6. a decision.
//
// If anything is uncertain, the logs of that partition stay as they are.
//
// Each stage of planning is a package with explicit inputs and a result, and stages.go runs them in this order:
//
//	metadata  the KRaft metadata log, whose repair may change who can be elected
//	logs      the logs of each other partition
//	files     the other files of each replica
//	manual    a decision for each finding that is left
//	dirs      the files of each log dir
//	disk      the advice for full and read-only disks
//
// The stages share these packages:
//
//	merge    which copy supplies which offsets of a new log
//	rewrite  the batches of a new log, and their check by package replay
//	tiered   what a new log does to the segments in remote storage
//	refetch  whether Kafka can repair a replica itself
//	ask      the wording of the decisions about records
//	suggest  the commands that the plan suggests
//
// To apply a plan, package draft builds and checks the new files. Package journal then puts them in place and keeps the
// old ones, so that an interrupted repair can be resumed, and a finished one undone. A round makes one plan and carries
// it out.
//
// Package deletedlogs is repair --rescue, which has no part in these plans.
//
// kafsck status prints one piece of advice for each problem, called a remedy. The remedies are derived from the plan,
// so that status and repair agree.
package repair
