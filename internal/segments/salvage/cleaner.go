package salvage

import (
	"context"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// The log cleaner stops before the segment in which the oldest open transaction begins, and removes the records of aborted
// transactions from each segment that it rewrites (Kafka's LogCleanerManager.cleanableOffsets and Cleaner.cleanInto). So
// transactional records in a segment that it has written were committed. An empty batch proves nothing, because the cleaner
// keeps the header of a producer's last batch whatever its outcome.
//
// Two things must both show that the replica's own cleaner has written the segment:
//
//   - The replica's cleaner offset is past the records. That alone isn't enough, because the line outlasts a restored
//     backup, a truncation at startup, and even the deletion of the topic.
//   - The file itself lacks offsets or records. That alone isn't enough either, because a follower may have fetched aborted
//     records before its leader's cleaner removed them, and the leader's gaps afterwards.

// cleanedLogs are the segments that each replica's cleaner offset covers.
type cleanedLogs []*cleanedLog

type cleanedLog struct {
	// Span has the offsets of the segment that are below the cleaner offset, and before the replica diverges.
	offsets.Span
	log     *logdir.Entry
	replica *logdir.Partition
	// endedAtRoll means that the replica's cleaner offset is one at which the broker has rolled a segment.
	endedAtRoll bool

	wasRead bool
	// kept has, by producer, the base offsets of the transactional batches with records that the cleaner has kept.
	kept map[int64][]int64
}

func cleanedLogsOf(replicas []witness) (all cleanedLogs) {
	for _, r := range replicas {
		cleanedTo, isListed := r.CleanerOffset()
		if !isListed {
			continue
		}
		_, hasSegment := r.FindSegment(cleanedTo)
		snapshot := logcheck.SnapshotFrom(r.Partition, cleanedTo)
		endedAtRoll := hasSegment || snapshot != nil && snapshot.ParsedName.BaseOffset == cleanedTo
		for _, s := range r.segments {
			if s.log != nil && s.First < cleanedTo {
				span := offsets.Span{First: s.First, Last: min(s.Last, cleanedTo-1)}
				all = append(all, &cleanedLog{Span: span, log: s.log, replica: r.Partition, endedAtRoll: endedAtRoll})
			}
		}
	}
	return all
}

// keptRecordsOf reports whether a cleaner has kept any record of a transaction.
func (all cleanedLogs) keptRecordsOf(ctx context.Context, t Transaction) bool {
	return slices.ContainsFunc(all, func(l *cleanedLog) bool {
		if l.Last < t.FirstOffset || t.LastOffset < l.First {
			return false
		}
		if !l.wasRead {
			l.read(ctx)
		}
		kept := l.kept[t.ProducerID]
		i, _ := slices.BinarySearch(kept, t.FirstOffset)
		return i < len(kept) && kept[i] <= t.LastOffset
	})
}

// read sets kept. What can't be read is no evidence.
//
// A batch after the last sign of compaction may have been appended later, if a recovery had cut the log inside this segment:
//
//	a..b.c|de<    compacted, with the cleaner offset at <
//	a..bAf|g      cut after b, and continued with a transaction
//
// The new log then hardly rolls at the old cleaner offset again, whereas a pass of the cleaner nearly always ends at a roll.
func (l *cleanedLog) read(ctx context.Context) {
	l.wasRead = true
	l.kept = map[int64][]int64{}
	lastSign := int64(-1)
	cleanedTo, _ := l.replica.CleanerOffset()
	endsAtCleanerOffset := false // this shows the roll even if all files of the next segment are gone
	logs := intact.Logs([]logdir.Entry{*l.log}, l.replica)
	for e, err := range intact.Read(ctx, logs, intact.Options{Heal: true, MayBeCompacted: true}) {
		if err != nil {
			break
		}
		if showsCompaction(e) {
			lastSign = e.First
		}
		if b := &e.Batch; b.IsTransactional() && !b.IsControl() && e.Records > 0 && e.Last <= l.Last {
			l.kept[b.ProducerID] = append(l.kept[b.ProducerID], e.First)
		}
		endsAtCleanerOffset = e.Last+1 == cleanedTo
	}
	if hasSign := lastSign >= 0; hasSign && (l.endedAtRoll || endsAtCleanerOffset) {
		return
	}
	for producer, batches := range l.kept {
		l.kept[producer] = slices.DeleteFunc(batches, func(offset int64) bool { return offset > lastSign })
	}
}

// showsCompaction reports whether a cleaner has removed records from a batch, or just before it. A repair leaves gaps too,
// but ends them with a batch of its own.
func showsCompaction(e *intact.Entry) bool {
	return !e.SubstitutesLostData() && (e.Compacted() || e.AfterGap())
}
