package survey

import (
	"context"
	"slices"
	"sort"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/window"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/inventory"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/leaderepoch"
)

// Replicas are compared by their inventories, which list the intact and the missing offsets of each segment. This file
// builds the inventory of a copy on this machine. The files have already been checked once, so usually only the
// segments with findings are read again, and the others are taken from their maps.

// depth says which logs of a replica are read again. For the other logs, the results of the first check are
// used.
type depth int

const (
	logsWithFindings           depth = iota
	logsWithFindingsOrNoEpochs       // all logs if there is no valid leader-epoch-checkpoint
	allLogs
)

// manyGaps is the number of gaps without damage that shows an earlier compaction,
// whatever the cleanup policy is now.
const manyGaps = 16

// reading says how closely the logs of a replica are read.
type reading struct {
	depth depth
	// everyGap ends a run (a range of intact batches) at each gap, even at gaps that compaction has left. A repair
	// needs that to combine logs that are compacted differently.
	everyGap bool
}

// inventoryBuilder builds the inventory of a local replica: which offsets each segment has intact, and which are
// missing. Consecutive intact batches of one leader epoch form a run.
type inventoryBuilder struct {
	// Replica is one copy of a partition. The builder reads the files in its Listing, and writes the inventory directly
	// into its fields, such as Segments and Missing.
	*Replica
	reading
	missing []offsets.Span // offsets that the replica had, and that are damaged or gone; finish merges them
	epochs  leaderepoch.Builder
	misfits misfits
	// gaps counts the gaps without damage; the last one ends before gapEnd.
	gaps   int
	gapEnd int64
	// compactedTo is the offset after the last batch that has fewer records than offsets.
	compactedTo int64
	// unreadableTail means that the last segment that was read has bytes after its last intact batch.
	unreadableTail bool
	// damagedBatches means that there is other damage than the tail that a crash leaves.
	damagedBatches bool
}

// buildInventory fills in the inventory.
func (r *Replica) buildInventory(ctx context.Context, how reading) error {
	s := inventoryBuilder{Replica: r, reading: how}
	d := how.depth
	r.Segments = nil
	r.Logs = make(map[int64]*Log)
	r.Epochs = r.usableEpochs()
	start := situation.LogStartOf(r.Listing)
	r.LogStart = start.Checkpointed()
	r.LogStartBelieved = start.DeletedBelow() > 0
	r.HighWatermark = max(0, logcheck.VotesOf(r.Listing, logdir.KindHighWatermarks).Reach())
	// CleanedTo is the offset below which the log may be compacted, so that gaps there are no sign of a loss. It
	// starts as the replica's line in cleaner-offset-checkpoint, and signs of compaction in the batches raise it.
	r.CleanedTo = r.Compaction.CleanedTo
	r.CleanedByGaps = 0
	// If the checkpoint of the high watermarks is damaged, the comparison assumes that any record may be committed.
	r.WatermarkLost = r.Listing.LogDir().Checkpoint(logdir.KindHighWatermarks).Damaged()
	r.EpochsInferred = len(r.Epochs) == 0
	needsEpochs := r.EpochsInferred && d != logsWithFindings
	// Read everything if there was no first check, if startup will replace segments by .swap files, or if the
	// leader epochs must be collected from the batches.
	if r.State == nil || len(r.Listing.Swapped()) > 0 || needsEpochs {
		d = allLogs
	}
	var err error
	if d == allLogs {
		// A view keeps the files open, so that they stay consistent.
		err = r.Listing.View(ctx, func(v *logdir.View) error { return s.addLogs(ctx, v.Loaded(), d) })
	} else { // no new view is needed: no broker is writing, and few files are read
		err = s.addLogs(ctx, r.Listing, d)
	}
	r.Transactional = r.Transactional || len(r.transactionalBeforeWindow()) > 0
	if err == nil && !r.fullyRead && r.Skipped() != nil {
		err = s.findLastSkippedGap(ctx)
	}
	s.finish()
	// A missing high watermark suggests lost files, unless Kafka itself may have left the entry out.
	r.WatermarkOptional = r.watermarkFile().mayOmit()
	// An earlier comparison by key may have shown that some gaps are losses, because another replica has records there
	// that compaction can't remove.
	r.markMissing(r.keyComparison.Lost)
	if err == nil {
		r.Surplus, err = r.countSurplus(ctx, s.misfits.withoutRoom)
	}
	return err
}

// addLogs adds the segments of a partition as its next startup finds them.
func (s *inventoryBuilder) addLogs(ctx context.Context, loaded *logdir.Partition, d depth) error {
	logs := loaded.Logs()
	s.fullyRead = true // if it stays set, later comparisons reuse this inventory
	for i, e := range logs {
		next := int64(-1)
		if i+1 < len(logs) {
			next = logs[i+1].ParsedName.BaseOffset
		}
		log := newLog(e, next, loaded, s.mayBeCompacted())
		s.Logs[e.ParsedName.BaseOffset] = log
		seen := s.mapOf(log)
		s.Transactional = s.Transactional || seen.Transactional
		switch {
		case !s.mustRead(log, d):
			s.addUnread(log, seen)
			log.regular = true
			s.fullyRead = false
		case seen.IsOneRun(log.Size) && !seen.Transactional: // only its batch shows that a repair has written a marker
			s.addOneRun(log, seen)
			log.regular = true
		default:
			// Without a map, only the headers can show whether the offsets go back.
			log.options.LookAhead = s.State == nil
			if seen.Holes.GoBack() {
				log.log.FindOverlaps(ctx)
			}
			if err := s.scan(ctx, log); err != nil {
				return err
			}
		}
	}
	return nil
}

// mapOf returns what the first check has seen of a log. That is nothing if the copy wasn't checked.
func (s *inventoryBuilder) mapOf(log *Log) *logcheck.Map {
	if s.State == nil {
		return new(logcheck.Map)
	}
	return new(s.State.SegmentEnds[log.ParsedName.BaseOffset])
}

// mustRead reports whether the batches of a log are needed, because it may have damage, gaps or unknown leader
// epochs.
func (s *inventoryBuilder) mustRead(log *Log, d depth) bool {
	// If the previous segment ends in damage, the first check reports no gap after it, so the findings aren't enough.
	if d == allLogs || s.unreadableTail {
		return true
	}
	// Only its batches show that no cleaner has reached a window.
	isInWindow := s.Skipped() != nil && !s.Skipped().Touches(window.At(log.ParsedName.BaseOffset))
	if isInWindow && s.compacted() {
		return true
	}
	return s.FoundIn(log.Path, func(f *finding.Finding) bool {
		switch f.Code {
		case finding.OffsetGap, finding.MetadataGap, finding.EpochUnknown:
			return true
		}
		return f.Code.Class().HarmsLog()
	})
}

// addUnread adds an intact segment without reading it. Its end comes from the first check, and it gets one run
// for each leader epoch.
func (s *inventoryBuilder) addUnread(log *Log, seen *logcheck.Map) {
	base := log.ParsedName.BaseOffset
	segment := inventory.Segment{Base: base, End: max(base, seen.NextOffset), Size: log.Size}
	for from := base; from < segment.End; {
		epoch, _ := s.Epochs.At(from)
		to := segment.End
		if i := sort.Search(len(s.Epochs), func(i int) bool { return s.Epochs[i].StartOffset > from }); i < len(s.Epochs) {
			to = min(to, s.Epochs[i].StartOffset)
		}
		segment.Runs = append(segment.Runs, inventory.Run{First: from, Last: to - 1, Epoch: epoch})
		from = to
	}
	s.Segments = append(s.Segments, segment)
}

// addOneRun adds a segment whose map says everything that a scan would.
func (s *inventoryBuilder) addOneRun(log *Log, seen *logcheck.Map) {
	base := log.ParsedName.BaseOffset
	run := inventory.Run{First: base, Last: seen.NextOffset - 1, Epoch: seen.Epoch}
	s.Segments = append(s.Segments, inventory.Segment{Base: base, End: seen.NextOffset, Size: log.Size, Runs: []inventory.Run{run}})
	s.epochs.AddRun(seen.Epoch, base, seen.Batches)
	s.unreadableTail = false
}

// batchSummary is what an inventoryBuilder notes about one batch.
type batchSummary struct {
	// In the Run, Healed marks a damaged batch that could be corrected while it was read.
	inventory.Run
	afterDamage bool // unreadable bytes precede it
	placeholder bool // it has no data, and takes the last offset of a lost range so that no offset is reused
}

// scan adds a segment with its intact batches. It marks the segment as Damaged if the file needs a repair.
func (s *inventoryBuilder) scan(ctx context.Context, log *Log) error {
	segment := inventory.Segment{Base: log.ParsedName.BaseOffset, End: log.ParsedName.BaseOffset, Size: log.Size}
	var last batchSummary
	rest, position := s.addOutlined(ctx, log, &segment)        // position is where the last intact batch ends
	last.Span = offsets.Span{First: -1, Last: segment.End - 1} // no batch yet
	gapsBefore := s.gaps
	for e, err := range rest {
		if err != nil {
			return err
		}
		s.misfits.enclose(last.Span, e.First)
		b := &e.Batch
		run := inventory.Run{Span: e.Span, Epoch: b.PartitionLeaderEpoch, Healed: e.Healed != nil, SubstitutesLostData: e.SubstitutesLostData()}
		last = batchSummary{Run: run, afterDamage: e.FromPosition != position, placeholder: logcheck.IsPlaceholder(b)}
		position = e.ToPosition
		s.add(&segment, last)
		s.epochs.Add(b)
		s.Transactional = s.Transactional || b.IsTransactional()
		if e.Compacted() {
			s.compactedTo = e.Last + 1
			s.CleanedTo = max(s.CleanedTo, e.Last+1)
		}
	}
	s.misfits.enclose(last.Span, log.Next())
	s.unreadableTail = position != log.Size
	endDamaged := s.unreadableTail && !s.crashLeft(log, position)
	if segment.Damaged || endDamaged {
		s.damagedBatches = true
	}
	if s.unreadableTail {
		segment.Damaged = true
		// An interrupted compaction can leave batches here that the next segment has too. That is no loss.
		overlapsNext := s.compacted() && s.repeatsNext(log, position)
		if !overlapsNext {
			// Next is the next segment's base offset. It is −1 for the newest segment, which makes the range empty.
			s.missing = append(s.missing, offsets.Span{First: segment.End, Last: log.Next() - 1})
		}
		s.TailDamaged = brokenEnd{
			newest:          log.Next() < 0,
			damaged:         s.damagedFrom(log, position),
			afterHealed:     last.Healed,
			cleanShutdown:   s.Listing.LogDir().Clean(),
			atRecoveryPoint: situation.RecoveryPointOf(s.Listing).Value == segment.End,
		}.mayHideRecords()
	}
	// A .txnindex entry may be the only trace of an abort marker that was lost in a gap. The segment then
	// counts as damaged, so that a repair restores the marker before it rebuilds the index.
	txnIndex := logdir.SiblingPath(log.Path, logdir.KindTxnIndex)
	isMismatch := func(f *finding.Finding) bool {
		return f.Code == finding.TxnIndexMismatch || f.Code == finding.TxnMarkerMissing
	}
	hasUnexplainedGap := s.gaps > gapsBefore && !s.compacted()
	if hasUnexplainedGap && s.FoundIn(txnIndex, isMismatch) {
		segment.Damaged = true
		s.damagedBatches = true
	}
	// A harmful placeholder of an earlier version of kafsck must be written again.
	if s.FoundIn(log.Path, HangsCoordinator) || s.FoundIn(log.Path, LacksTimestamp) {
		segment.Damaged = true
	}
	s.Segments = append(s.Segments, segment)
	return nil
}

// brokenEnd describes the bytes after the last intact batch of a segment.
type brokenEnd struct {
	// newest means that no segment follows, whose name would show where this one ended.
	newest bool
	// damaged is false for the incomplete write or the zeros that a crash leaves.
	damaged bool
	// afterHealed means that the last batch was corrected, so the reported damage belongs to that batch.
	afterHealed bool
	// atRecoveryPoint means that the intact batches end at the checkpointed recovery point.
	cleanShutdown, atRecoveryPoint bool
}

// mayHideRecords reports whether the bytes may have been records with unknown offsets. After a clean
// shutdown, the recovery point is exactly the end of the log.
func (e brokenEnd) mayHideRecords() bool {
	endConfirmed := e.cleanShutdown && e.atRecoveryPoint
	return e.newest && e.damaged && !e.afterHealed && !endConfirmed
}

// crashLeft reports whether the bytes from a position on are just what a crash leaves at the end of the
// newest log: an incomplete write, or preallocated zeros. It doesn't rate the finding, but asks whether intact records may
// be hidden there. Even the torn end of a copy, which fails a check, hides none.
func (s *inventoryBuilder) crashLeft(log *Log, position int64) bool {
	isTail := func(f *finding.Finding) bool { return f.Position == position && f.Code.IsTail() }
	isNewest := s.Listing.NextBaseOffset(log.ParsedName.BaseOffset) < 0
	return isNewest && s.FoundIn(log.Path, isTail) && !situation.Of(s.Listing).Closed()
}

// damagedFrom reports whether a log has bytes from a position on that are damaged, and aren't
// merely what a crash leaves.
func (s *inventoryBuilder) damagedFrom(log *Log, position int64) bool {
	return s.FoundIn(log.Path, func(f *finding.Finding) bool {
		isDamage := f.Severity == finding.Error && !f.Code.IsTail() && f.Code != finding.RecordsMissing
		return isDamage && f.Position >= position
	})
}

// compacted reports whether the batches so far, or anything else known about the topic, suggest compaction.
func (s *inventoryBuilder) compacted() bool {
	return s.compactedTo > 0 || s.gaps >= manyGaps || s.mayBeCompacted()
}

// add extends the runs of a segment by a batch. Offsets that the batch skips are missing if damaged bytes precede it.
// Otherwise they only count as a gap, which compaction may have left.
func (s *inventoryBuilder) add(segment *inventory.Segment, b batchSummary) {
	gap := b.First > segment.End
	switch {
	case b.afterDamage:
		s.missing = append(s.missing, offsets.Span{First: segment.End, Last: b.First - 1})
	case gap && !b.SubstitutesLostData:
		s.gaps++
		s.gapEnd = b.First
	}
	runMaySpanGap := !b.afterDamage && s.compacted() && !s.everyGap
	continues := !gap || runMaySpanGap
	var run *inventory.Run
	if n := len(segment.Runs); n > 0 && segment.Runs[n-1].Last+1 == segment.End {
		run = &segment.Runs[n-1]
	}
	switch {
	case b.placeholder: // it has no data, so it belongs to no run
	case run != nil && alike(*run, b.Run) && continues:
		run.Last = b.Last
	default:
		segment.Runs = append(segment.Runs, b.Run)
	}
	segment.End = b.Last + 1
	segment.Damaged = segment.Damaged || b.afterDamage || b.Healed
}

// alike reports whether two batches may belong to one run.
func alike(a, b inventory.Run) bool {
	return a.Epoch == b.Epoch && a.Healed == b.Healed && a.SubstitutesLostData == b.SubstitutesLostData
}

// cutEnds returns the gaps between segments that show a truncated segment: compaction hasn't reached the
// gap, and the time index of the segment before it still points into it.
func (s *inventoryBuilder) cutEnds() (gaps offsets.Spans) {
	for i := 1; i < len(s.Segments) && s.compacted(); i++ {
		from := s.Segments[i-1].End
		to := s.Segments[i].Base
		index := logdir.SiblingPath(s.Logs[s.Segments[i-1].Base].Path, logdir.KindTimeIndex)
		if from >= s.CleanedTo && s.FoundIn(index, func(f *finding.Finding) bool { return from <= f.Offset && f.Offset < to }) {
			gaps = append(gaps, offsets.Between(from, to)...)
		}
	}
	return gaps
}

// finish adds what only the whole replica shows.
func (s *inventoryBuilder) finish() {
	if s.EpochsInferred {
		s.Epochs = s.epochs.History()
	}
	if s.compacted() {
		// A few gaps may also be losses, so CleanedByGaps keeps the comparison from taking them as proof that the topic
		// is compacted. If gaps alone raise CleanedTo from 100 to 130, it is 30.
		if s.gaps < manyGaps {
			s.CleanedByGaps = max(0, s.gapEnd-s.CleanedTo)
		}
		s.CleanedTo = max(s.CleanedTo, s.gapEnd)
	}
	// Unlike CleanedTo, CleanerOffset is the offset below which the log has certainly been compacted. A repair derives
	// the new entry in cleaner-offset-checkpoint from it.
	if s.State == nil { // the copy wasn't checked, as with a backup
		s.Missing = offsets.Union(s.missing...).Plus(s.uncopiedGaps())
		s.CleanerOffset = min(s.Compaction.CleanedTo, s.lastGapEnd())
		return
	}
	s.missing = append(s.missing, s.State.Missing.Offsets()...)
	if s.CheckResult != nil {
		s.missing = slices.Concat(s.missing, s.CheckResult.RoomForMarkers, s.CheckResult.Consumed)
	}
	if s.damagedBatches {
		// s.State counts damaged batches as present. So add the offsets after the last intact batch that once existed.
		votes := logcheck.VotesOf(s.Listing, logdir.KindHighWatermarks, logdir.KindRecoveryPoints, logdir.KindProducerSnapshot)
		s.missing = append(s.missing, offsets.Span{First: s.IntactEnd(), Last: votes.Reach() - 1})
	}
	s.Missing = offsets.Union(s.missing...).Plus(s.cutEnds()).Minus(s.PresentOffsets())
	// The replica has lost its last records, and no clean shutdown has recorded how far the log went.
	_, endRecorded := situation.Of(s.Listing).ClosedEnd()
	s.EndUnknown = s.HighestKnownEnd() > s.IntactEnd() && !endRecorded
	// The entry in cleaner-offset-checkpoint is too high if the directory was restored from an older backup, so only
	// the gaps then show how far it was compacted. A restore is suspected if the log may lack its end (EndLost), or if
	// the entry is above the base offset of the newest segment (Foreign).
	s.CleanerOffset = s.Compaction.CleanedTo
	if s.EndLost() || s.Compaction.Foreign() {
		s.CleanerOffset = min(s.CleanerOffset, s.lastGapEnd())
	}
}

// lastGapEnd returns the end of the last gap that isn't due to damage or a known loss.
func (s *inventoryBuilder) lastGapEnd() int64 {
	end := max(s.gapEnd, s.compactedTo)
	for i := 1; i < len(s.Segments); i++ {
		if gap := offsets.Between(s.Segments[i-1].End, s.Segments[i].Base); gap.Minus(s.Missing) != nil {
			end = max(end, s.Segments[i].Base)
		}
	}
	return end
}

// usableEpochs returns the entries of leader-epoch-checkpoint, with those that the batches prove it to lack. It returns
// nil if the file is invalid, or has wrong epochs for remote offsets because it is an old copy.
func (r *Replica) usableEpochs() leaderepoch.History {
	epochs := leaderepoch.History(r.Listing.ValidEpochs())
	if len(epochs) == 0 {
		return nil
	}
	isWrongEpoch := func(f *finding.Finding) bool {
		_, hasEntry := epochs.At(f.Offset)
		return f.Code == finding.RemoteUnreachable && hasEntry
	}
	if r.FoundIn(r.Listing.LeaderEpochs.Path, isWrongEpoch) {
		return nil
	}
	for _, f := range r.About(r.Listing.LeaderEpochs.Path) {
		if f.Code == finding.EpochMissing {
			epochs, _ = epochs.With(statefile.EpochEntry{Epoch: f.Internal.MissingEpoch, StartOffset: f.Internal.MissingEpochStart})
		}
	}
	return epochs
}
