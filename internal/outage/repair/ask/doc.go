// Package ask words the decisions about the records of a partition: conflicts between copies, losses, lost transaction
// markers, and records that are on other machines. Packages logs and metadata choose which decision is needed. Nothing
// here changes the plan.
//
// Begin with partition.go, whose [Partition] has a method for each decision.
//
// Records are unconfirmed if only a replica that was out of sync has them, because a later leader may have overwritten
// them. A spare is a directory such as orders-0.bak. In a join, the operator chooses one damaged copy of a compacted log
// as the base, with --prefer, and its holes are filled from the other copies. A join needs a decision because mixing
// logs that were compacted differently can bring back deleted keys.
//
// An unproven replica looks intact, but its own files can't rule out a loss: it will lead an offline partition after a
// crash, or it has an unexplained gap.
package ask
