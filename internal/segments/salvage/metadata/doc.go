// Package metadata restores the KRaft metadata of a cluster that has lost its controllers, from the log dirs of
// its brokers.
//
// Begin with rebuild.go, where [Rebuild] lists the steps, and then read plan.go, which works out the new metadata.
//
// Every broker replicates the controllers' log, so one of them may still have a copy of __cluster_metadata-0.
// The newest intact copy is used, and records are appended to it for whatever it lacks. Without a copy, a new
// log is made from the content of the log dirs: topic ids, leader epochs and log end offsets.
//
// The restored metadata follows these rules, which protect the data:
//
//   - Only replicas with all records are put in the ISR. Among the replicas with the highest last leader epoch,
//     those are the ones with the highest log end offset. Otherwise a shorter replica could become the leader,
//     and the others would truncate their logs to match it.
//   - A partition gets a higher leader epoch than any in its logs. A follower whose log had a higher epoch than
//     the leader's would leave the ISR for good.
//   - Every topic gets all partitions up to the highest number that was found. Keys and consumer groups are
//     assigned to partitions by the partition count, and a controller fails on a topic without partition 0.
//   - Retention is unlimited, so that nothing expires before the settings of the topics are restored.
//   - New producer ids begin after all that were ever allocated. If a new producer got an old id, brokers would
//     mistake its first records for duplicates, and drop them.
//
// # Terms
//
// "The copy" or "the base" is the surviving copy of the metadata log that the new log continues, if there is one.
package metadata
