// Package salvage copies every intact batch of a partition, even after damage, into new segments that a broker
// loads.
//
// Begin with salvage.go, which has the entry point [Save], and then read job.go, which configures the salvage of one
// partition.
//
// # How it reads
//
// Package intact decides which batches of a replica are valid. If there are several replicas, package align merges
// them, and leaves out the records that compaction has removed in one of them. A pass over the merged log then
// leaves out what DeleteRecords removed, and adds commit or abort markers in place of lost ones. Where that
// depends on later batches, it reads ahead once. Batches are copied byte for byte, and no offset or outcome is guessed.
// Memory use depends on the size of batches and the number of producers, and in a merge of compacted replicas on
// the number of keys.
//
// # What it writes
//
// It writes the new partition directory NAME as NAME.partial, and renames it when it is complete (package place
// does that). The directory contains segments, their indexes, producer snapshots, leader-epoch-checkpoint and
// partition.metadata. A manifest next to it lists every byte range of every file that was read, and whether it was
// kept, or why not. Each batch is checked by the rules of a broker that recovers the log after a crash. If the
// broker would truncate or refuse the log, the salvage fails.
//
// # Terms
//
// A session is one run of the command. A Job is one partition to salvage, and a run carries it out. The job's replicas
// are its sources, and its result is the directory that it writes. "Left" always means left out.
//
// A hole is a range of offsets for which the files have no readable batch, and the tail is the hole after the last
// batch. A stretch is a series of a transaction's batches that is followed by a hole, in which its marker may be lost.
// The witnesses are what may still show the outcome: transaction indexes, producer snapshots, and the headers of
// damaged batches. A log is unchosen if the user has named or selected only other logs of its partition.
package salvage
