// Package salvage copies every intact batch of a partition, even after damage,
// into new segments that a broker loads.
//
// # How it reads
//
// Package intact decides which batches of a replica are valid, and package align merges the
// replicas and leaves out what compaction removed. A pass over the merged log then leaves out what
// DeleteRecords removed, and adds markers in place of lost ones. Where that depends on later
// batches, it reads ahead once. Batches are copied byte for byte, and an offset is never guessed.
// Memory depends on the size of batches and the number of producers, and in a merge of compacted
// replicas on the number of keys.
//
// # What it writes
//
// It writes through package place: a directory NAME.partial, which is renamed
// to NAME when it is complete. It contains segments, their indexes, producer
// snapshots, leader-epoch-checkpoint and partition.metadata. A manifest next to
// it lists every range of every source, and whether it was kept, or why not.
// Each batch is checked by the rules of a recovering broker. If that would
// truncate or refuse the log, the salvage fails.
package salvage
