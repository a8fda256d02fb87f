// Package evidence compares the files of a partition with each other. It finds
// out which offsets existed and are gone, and which data the next start of the
// broker removes.
//
// A log that lost its end looks like a shorter log. But an index may still have
// later offsets, a producer snapshot a later number in its name, and a
// checkpoint a later high watermark, or the next segment may begin later than
// this one ends. Each of them is a claim: offsets up to here existed. An
// Account combines these claims with the content of the log and with what was
// deleted on purpose.
//
//	account, err := store.Evidence(partition).Partition(partition, evidence.Known{})
//	account.Missing, account.Fate, account.Findings …
//
// Only the ends of logs are read.
//
// Data that Kafka deletes on purpose is not a loss: the offsets below the log
// start (retention, DeleteRecords), gaps left by compaction, and records that a
// follower truncated. Old entries in an index of full size may still have the
// offsets of the latter.
//
// Dir.Fit holds a log dir against the broker that starts on it: its user, ids,
// mode, disks and release.
package evidence
