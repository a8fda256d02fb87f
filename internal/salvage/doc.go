// Package salvage copies every intact batch of a partition, even after damage,
// into new segments that a broker loads.
//
// # What is intact
//
// A batch is intact if its checksum is right: all bytes that a producer wrote
// are present. The checksum doesn't cover the base offset, so the offsets of a
// batch must also fit between those of its neighbors. A batch that doesn't fit
// is listed and left out: salvage never guesses an offset. Batches are copied
// byte for byte.
//
// # How it reads
//
// Each replica is a stream of batches in the order of its files. In a window of
// the next batches, those outside the longest series of rising offsets are out
// of place. Several streams are merged by offset. If they differ, the leader
// epochs decide, as when a follower truncates its log to that of a leader. If
// these don't decide, an undamaged batch wins, then the one that most replicas
// have, then the replica that was named first. A pass then leaves out what
// compaction or DeleteRecords removed, and adds markers in place of lost ones.
// Where that depends on later batches, it reads ahead once. Memory depends on the
// size of batches and the number of producers, and in a merge of compacted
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
