package evidence

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/tier"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
)

// This file checks a log whose first segment begins after its first leader epoch.
//
// Whenever a broker deletes the oldest segments, it moves the first entry of
// leader-epoch-checkpoint to the new log start. Compaction keeps the name of the first segment. So
// if the first epoch begins at offset 0 and the first log at 150, somebody else has deleted
// offsets 0-149. Once that broker leads, its followers delete them too.

// Retention says when a broker itself deletes the oldest segments of a replica.
type Retention struct {
	// Deletes means that the cleanup policy includes delete.
	Deletes bool
	// Ms and Bytes are the limits; a negative one keeps everything.
	Ms, Bytes int64
	// MsKnown and BytesKnown mean that kafsck has seen every setting that could override the limit.
	MsKnown, BytesKnown bool
	// Tiered means that the broker deletes local segments without moving the log start.
	Tiered bool
}

// findLostBeginning finds the offsets that are missing before the first segment according to the leader epochs. proved
// is the range that earlier indexes without a .log already prove missing, or nil. The result is the range whose loss is
// proved, or nil. If the gap may have a harmless explanation, it is only reported as an uncertain loss.
func (a *stateBuilder) findLostBeginning(first *logdir.Segment, proved *Missing) *Missing {
	// firstOffset is where the log should begin: at the first leader epoch or the checkpointed log start, whichever is
	// higher. A running broker may be deleting segments right now.
	mayBeDeleting := a.logDir.BrokerRunning && !a.isBeginningConfirmed
	if a.firstOffset() >= first.BaseOffset || mayBeDeleting && proved != nil {
		return proved
	}
	settings := a.logDir.setup.Settings(a.partition)
	// The broker itself may have removed some or all of the segments, without having moved the first leader epoch.
	from := a.deletedByBrokerUpTo(first, settings.Retention)
	if from >= first.BaseOffset || a.hasTierState() {
		return proved
	}
	if settings.Retention.Tiered && mayBeDeleting { // the latest uploads may not be in the files that were read
		return nil
	}
	if settings.Retention.Tiered && !a.tieringIsGuessed() {
		return a.findNotUploaded(offsets.Between(from, first.BaseOffset), first, proved)
	}
	if len(a.Epochs) == 0 {
		return proved
	}
	epoch := a.Epochs[0]
	says := fmt.Sprintf("leader epoch %d begins at offset %d, before the first segment", epoch.Epoch, epoch.StartOffset)
	evidence := []finding.Claim{{File: a.partition.LeaderEpochs.Path, Says: says, LastOffset: first.BaseOffset - 1}}
	// File is the .log that should have the offsets, and Position −1 means that it doesn't exist. The end of the range
	// is taken from the evidence when the loss is reported.
	m := &Missing{First: from, File: a.logAt(from), Position: -1, Evidence: evidence}
	cause := a.lateBeginning(from, first, settings).explanation()
	if mayBeDeleting {
		// A healthy tiered log begins late for good, so waiting can't rule that cause out.
		isSuspicious := cause.why == "" || cause.guessesRetention && cause.severity > finding.Info
		m.Last = first.BaseOffset - 1
		switch {
		case isSuspicious && isPackedRunning(a.partition): // no later checkpoint can confirm it
			a.reportNotPacked(m)
		case isSuspicious:
			a.SuspectedBeginning = m
		}
		return nil
	}
	if cause.guessesRetention {
		a.PresumedExpired = offsets.Between(from, first.BaseOffset)
	}
	if cause.guessesTiering && a.logDir.Broker.Mode == ZooKeeper {
		a.PresumedRemote = offsets.Between(from, first.BaseOffset)
	}
	switch {
	case proved != nil && cause.why != "": // only the range that the leftover indexes prove counts as lost
		return proved
	case proved != nil: // the leader epoch extends that range
		proved.First = min(proved.First, m.First)
		proved.Evidence = append(proved.Evidence, evidence...)
		return proved
	case cause.why == "":
		return m
	}
	m.Last = first.BaseOffset - 1
	a.Uncertain = append(a.Uncertain, *m)
	f := m.uncertainFinding(cause.why)
	f.Severity = cause.severity
	f.Broker = followersDeleteToo
	a.Findings = append(a.Findings, f)
	return nil
}

// tieringIsGuessed reports whether a partition of a ZooKeeper broker only counts as tiered because some topic of that broker is.
// Its own files look the same if DeleteRecords has set its log start, and somebody has deleted its oldest segments.
func (a *stateBuilder) tieringIsGuessed() bool {
	remote := a.logDir.setup.Bounds(a.partition)
	return a.logDir.Broker.Mode == ZooKeeper && remote.Enabled.Source == tier.SignsInFiles && remote.LogStart > 0 && remote.Unverified() != nil
}

// findNotUploaded is findLostBeginning for a tiered topic, whose broker only deletes a segment after its upload. It
// reports the absent offsets that aren't in remote storage either, or adds them to the range that is already proved if
// they adjoin it.
func (a *stateBuilder) findNotUploaded(absent offsets.Spans, first *logdir.Segment, proved *Missing) *Missing {
	remote := a.logDir.setup.Bounds(a.partition)
	if proved != nil { // leftover indexes only show that the offsets existed
		lost := offsets.Between(proved.First, first.BaseOffset).Minus(remote.Catalog.Uploaded())
		if lost == nil {
			proved = nil
		} else {
			proved.First = lost[0].First
		}
	}
	for _, span := range remote.NotUploaded().Intersect(absent) {
		says := fmt.Sprintf("it lists no upload of the offsets %d to %d, and the first local segment begins at %d",
			span.First, span.Last, first.BaseOffset)
		evidence := []finding.Claim{{File: remote.Catalog.Path, Says: says, LastOffset: span.Last}}
		if proved != nil && span.Last+1 >= proved.First {
			proved.First = min(proved.First, span.First)
			proved.Evidence = append(proved.Evidence, evidence...)
			continue
		}
		a.reportMissing(&Missing{First: span.First, File: a.logAt(span.First), Position: -1, Evidence: evidence}, span.Last)
	}
	return proved
}

const followersDeleteToo = "the broker doesn't notice; once this replica leads, the other replicas delete these offsets too"

// hasTierState reports whether Confluent Platform may have moved segments to its own tiered storage.
func (a *stateBuilder) hasTierState() bool {
	return slices.ContainsFunc(a.partition.OtherFiles, func(e logdir.Entry) bool {
		return strings.Contains(e.Name, ".tierstate")
	})
}

// deletedByBrokerUpTo returns the offset up to which leftover files show that the broker itself was deleting the oldest
// segments, or else firstOffset. The broker updates the leader epochs a moment later, and may have stopped in between.
// A leftover says nothing about the offsets after its own end, so here somebody else has deleted 100 to 199:
//
//	0.log.deleted   (nothing)   200.log
//	0 … 99                      200 …
func (a *stateBuilder) deletedByBrokerUpTo(first *logdir.Segment, r Retention) int64 {
	from := a.firstOffset()
	var expired []logdir.Entry
	for _, e := range a.partition.Leftovers {
		if name := e.ParsedName; name.Kind == logdir.KindLog && name.Suffix == logdir.Deleted && name.BaseOffset < first.BaseOffset {
			expired = append(expired, e)
		}
	}
	// Compaction also leaves .deleted files, for the segments that it merged into the first one. So if the cleaner has
	// run on the partition, they only show retention at work if one of them begins where the log should.
	beginsLog := func(e logdir.Entry) bool { return e.ParsedName.BaseOffset <= from }
	mayBeMerged := a.partition.Cleaned() && !slices.ContainsFunc(expired, beginsLog)
	if expired == nil || !r.Deletes || mayBeMerged {
		return from
	}
	end := readHeaders(newestOf(expired)).NextOffset
	if c := a.logDir.setup.Compaction(a.partition); c.Possible() { // the cleaner may have removed the end of that segment
		end = max(end, c.Reach())
	}
	return max(from, end)
}

// newestOf returns the file with the highest base offset. There must be one.
func newestOf(files []logdir.Entry) *logdir.Entry {
	return new(slices.MaxFunc(files, func(x, y logdir.Entry) int { return cmp.Compare(x.ParsedName.BaseOffset, y.ParsedName.BaseOffset) }))
}

// lateBeginning collects the harmless causes that may explain the offsets from an offset up to the first log.
func (a *stateBuilder) lateBeginning(from int64, first *logdir.Segment, settings Settings) lateBeginning {
	known, r, broker := situation.Of(a.partition), settings.Retention, &a.logDir.Broker
	deletesByAge := r.Deletes && r.Ms >= 0 && !a.keptForLonger(first, r)
	lastMissingTime, dated := a.lastMissingTime(first)
	isCompacted := a.logDir.setup.Compaction(a.partition).Policy == PolicyCompact // Kafka doesn't tier such a topic
	return lateBeginning{
		inLogDir:         !known.InCopy(),
		topicKnown:       settings.TopicKnown,
		logStartListed:   known.LogStart.HasLine(),
		logStart:         known.LogStart.DeletedBelow(),
		tieringPossible:  !isCompacted && (broker.UsesTiering() || broker.mayHideTiering()),
		retention:        r,
		overSize:         r.Deletes && r.Bytes >= 0 && a.sizeOfBatches() >= r.Bytes,
		overAge:          deletesByAge && dated && a.partition.FS().Now().UnixMilli()-lastMissingTime > r.Ms,
		ageUnknown:       deletesByAge && !dated && first.Log.Size == 0,
		renamed:          a.partition.IgnoredLogs(from, first.BaseOffset-1) != nil,
		deletedElsewhere: a.deletedElsewhere(first.BaseOffset),
		mayBeSplit:       a.firstSegments(first).mayBeSplit(),
	}
}

// firstSegments describes the first two segments, to decide whether they may come from a split. A broker splits a
// segment with offsets 2^31 or more above its base offset, and names each part after its first batch. That can also
// make the log begin after its first leader epoch. A snapshot with producers at the first base offset rules a split
// out, because it shows that the broker rolled a segment there, after earlier records.
func (a *stateBuilder) firstSegments(first *logdir.Segment) firstSegments {
	end := max(a.SegmentEnds[first.BaseOffset].NextOffset, a.SegmentEnds[a.partition.NextBaseOffset(first.BaseOffset)].NextOffset)
	return firstSegments{
		epochStart:   a.firstOffset(),
		baseOffset:   first.BaseOffset,
		lastOffset:   end - 1,
		compacted:    a.logDir.setup.Compaction(a.partition).Policy == PolicyCompact,
		hadProducers: first.Snapshot != nil && first.Snapshot.Size > statefile.EmptySnapshotSize,
	}
}

// sizeOfBatches returns the size of the logs as retention counts it, which is without preallocated space.
func (a *stateBuilder) sizeOfBatches() (bytes int64) {
	for _, end := range a.SegmentEnds {
		bytes += end.Position
	}
	return bytes
}

// keptForLonger reports whether the log disproves an assumed retention.ms, which takes three or more segments. Say it
// is 7 days, the second segment begins on day 1, and the newest on day 10. The first segment then had been closed for 9
// days, but is still there, so the real retention must be longer. The comparison has a margin of one hour.
func (a *stateBuilder) keptForLonger(first *logdir.Segment, r Retention) bool {
	if r.MsKnown || len(a.SegmentEnds) <= 2 {
		return false
	}
	second, _ := a.partition.FindSegment(a.partition.NextBaseOffset(first.BaseOffset))
	closedAt, dated := a.firstTime(&a.partition.Segments[second])
	if !dated {
		return false
	}
	for _, s := range slices.Backward(a.partition.Segments[second:]) {
		if writtenAt, dated := a.firstTime(&s); dated {
			return writtenAt-closedAt-r.Ms > time.Hour.Milliseconds()
		}
	}
	return false
}

// lastMissingTime returns the time of the last record before the first log. That record is gone, so without a snapshot
// the time of the batch after it stands in. The dates of the files don't, because a copy doesn't keep them.
func (a *stateBuilder) lastMissingTime(first *logdir.Segment) (timestamp int64, ok bool) {
	if timestamp, ok := a.lastTimeBefore(first); ok {
		return timestamp, true
	}
	return a.firstTime(first)
}

// firstTime returns the time of a log's first batch, if it has one.
func (a *stateBuilder) firstTime(s *logdir.Segment) (timestamp int64, ok bool) {
	if b := s.Log.FirstHeader(); b != nil && b.MaxTimestamp >= 0 {
		return b.MaxTimestamp, true
	}
	return 0, false
}

// lastTimeBefore returns the time of the last batch before a segment, if it has a producer snapshot that shows it. The
// snapshot knows nothing of batches without a producer id, so its producers must reach the segment. It stores no offset
// for a commit or abort marker, so each producer that has had one may account for one more offset.
func (a *stateBuilder) lastTimeBefore(s *logdir.Segment) (timestamp int64, ok bool) {
	a.withFile(s.Snapshot, func(r io.ReaderAt, size int64) {
		lastOffset, markers := int64(-1), int64(0)
		_, err := statefile.ScanProducerSnapshot(r, size, func(e statefile.ProducerEntry) error {
			timestamp = max(timestamp, e.LastTimestamp)
			lastOffset = max(lastOffset, e.LastOffset)
			if e.CoordinatorEpoch >= 0 {
				markers++
			}
			return nil
		})
		ok = err == nil && timestamp > 0 && lastOffset+markers >= s.BaseOffset-1
	})
	return timestamp, ok
}

// deletedElsewhere reports whether the broker of another available replica has moved its log start
// to this offset or beyond.
func (a *stateBuilder) deletedElsewhere(offset int64) bool {
	return slices.ContainsFunc(a.partition.OtherReplicas(), func(other *logdir.Partition) bool {
		start := situation.LogStartOf(other).DeletedBelow()
		// The other broker has also deleted up to an offset if both its first leader epoch and its first
		// segment begin there or later.
		if epochs := other.ValidEpochs(); len(epochs) > 0 {
			start = max(start, min(epochs[0].StartOffset, other.FirstBase()))
		}
		return start >= offset
	})
}
