package rewrite

import (
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
)

// Retention or DeleteRecords may have removed all batches of a transaction, so that only the producer snapshots show it.
// If its marker is lost, it still blocks read_committed consumers:
//
//	purged: 396 ... 414  |  415.snapshot lists it as open  |  lost: 415 ... 447

// purgedTransactions returns the producers whose transaction is open at the last snapshot before a hole, although the new
// log has none of its batches. copies are the files that haven't diverged from that log.
func (l *Log) purgedTransactions(copies []*logdir.Partition, hole int64) []statefile.ProducerEntry {
	start := l.Target.Start()
	var producers []statefile.ProducerEntry
	latest := start - 1
	for _, p := range copies {
		for i := range slices.Backward(p.Snapshots) {
			file := &p.Snapshots[i]
			if offset := file.ParsedName.BaseOffset; offset <= latest || offset > hole {
				continue
			}
			if snapshot := logdir.Parse(file, statefile.ReadProducerSnapshot); snapshot.OK() {
				latest = file.ParsedName.BaseOffset
				producers = snapshot.Value.Entries
			}
		}
	}
	if l.mayHaveRemoteRecords() { // those aren't purged, and Earlier has their transactions
		start = min(start, l.Partition.Verdict.LogStart)
	}
	return slices.DeleteFunc(producers, func(p statefile.ProducerEntry) bool {
		isPurged := p.InTransaction() && p.HasBatch() && p.LastOffset < start
		return !isPurged
	})
}

// deletedBelow returns the offset below which no consumer can get a record, whichever replica leads. Retention deletes
// segments before the checkpoints show that, so it may be above the partition's log start offset.
func (l *Log) deletedBelow() int64 {
	logStart := l.Partition.Verdict.LogStart
	if l.mayHaveRemoteRecords() {
		return logStart
	}
	lowest := l.Target.Start()
	for _, r := range l.Partition.Replicas {
		if present := r.PresentOffsets(); present != nil {
			lowest = min(lowest, present[0].First)
		}
	}
	return max(logStart, lowest)
}

func (l *Log) mayHaveRemoteRecords() bool {
	return l.Terms.Remote.Tiered() || l.Terms.Remote.MayHaveUploads()
}
