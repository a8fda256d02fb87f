// Package metadata restores the metadata of a cluster that has lost its
// controllers, from the log dirs of its brokers.
//
// Every broker replicates the controllers' log, so one of them may still have a
// copy of __cluster_metadata-0. The newest intact copy is the base, and new records
// at its end add what it lacks. Without a copy, a new log is made from the content
// of the log dirs: topic ids, leader epochs and log ends.
//
// These rules protect the data:
//
//   - Only replicas with all records are in sync: among those with the highest last
//     leader epoch, the ones with the highest log end offset. Otherwise another one
//     could register later and lead, and the others would truncate their logs to its.
//   - A partition's leader epoch is higher than any in its logs. Followers with a
//     higher one would leave the ISR for good.
//   - Every topic has all partitions up to its highest number. Keys and groups are
//     assigned by that number, and a controller fails without partition 0.
//   - Nothing expires until the settings of topics are restored: retention is
//     unlimited.
//   - Producer ids continue after all that were ever allocated. Brokers mistake the
//     first records of a new producer with an old id for duplicates, and drop them.
package metadata
