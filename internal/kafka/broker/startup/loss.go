package startup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file compares the model of a partition directory after the simulated startup with the real directory, and counts
// the records that startup would remove.

// logDecision is what happens to a .log. Its Decision says what the broker does with it (Action), and why (Reason).
type logDecision struct {
	Decision
	// lostFrom is nonzero if another file, normally a .swap file, replaces this log. It is the first offset that the
	// new file doesn't cover. For example, if a .swap file with offsets 0-79 replaces a log with 0-99, lostFrom is
	// 80, and only offsets 80-99 are lost.
	lostFrom int64
	kept     int64 // bytes of it that remain
	next     int64 // the offset after the remaining records, if it was truncated
}

// escalate sets the action, unless the previous one was more drastic. For example, a log that is truncated and then
// deleted counts as deleted.
func (p *logDecision) escalate(a Action, reason string) {
	if a == Delete && (p.Action == Truncate || p.Action == Empty) {
		p.Damage = finding.Code(p.Reason) // countLoss fills it in if it is still pending
	}
	if a.rank() >= p.Action.rank() {
		p.Action = a
		p.Reason = reason
	}
}

// listChanges completes the prediction after the simulation. It lists a decision for each .log and then those for other
// files, the lost records, the remaining segments, and the names that disappear or are new.
func (l *load) listChanges() error {
	prediction := l.prediction
	// Written means that startup has rewritten leader-epoch-checkpoint. There are no epochs before Kafka 0.11.
	if l.epochs != nil && l.epochs.Written {
		l.removeFile(epochsName+".tmp", reasonLeftover) // the broker writes the checkpoint under this name first
	}
	l.countKeptBytes()
	others := prediction.Decisions // so far it only has the decisions about files other than logs
	prediction.Decisions = nil
	for _, p := range slices.SortedFunc(maps.Values(l.logs), func(a, b *logDecision) int {
		return cmp.Or(cmp.Compare(a.BaseOffset, b.BaseOffset), cmp.Compare(a.File, b.File))
	}) {
		p.SizeAfter = p.kept
		if err := l.countLoss(p); err != nil {
			return err
		}
		prediction.Lost.Add(p.Lost)
		prediction.FormatTooNew = prediction.FormatTooNew || p.FormatTooNew
		prediction.Decisions = append(prediction.Decisions, p.Decision)
	}
	for _, d := range others {
		prediction.Decisions = append(prediction.Decisions, l.withFinalOutcome(d))
	}
	for _, s := range l.segments {
		prediction.Segments = append(prediction.Segments, Segment{s.base, s.log.size})
	}
	if !prediction.Loads {
		l.filesAsSegments()
	}
	// The broker has dropped entries of leader-epoch-checkpoint that lie outside the log.
	if gone := prediction.EpochsBefore - len(prediction.Epochs); prediction.Loads && gone > 0 {
		const notApplicable = -1
		prediction.Decisions = append(prediction.Decisions, Decision{
			File: l.dir.abs(epochsName), BaseOffset: notApplicable, Action: Rewrite, Position: notApplicable, Lost: NoLoss(),
			SizeBefore: l.dir.before[epochsName], SizeAfter: l.dir.before[epochsName], Reason: "epochs-outside-log",
			Text: fmt.Sprintf("%d of %d entries are removed", gone, prediction.EpochsBefore),
		})
	}
	l.listRemovedAndAdded()
	return nil
}

// countKeptBytes works out how many bytes of each original log remain. A file in the model has f.size bytes from
// position f.from of the real file f.source, whose name was f.origin. A split makes several such files from one log.
func (l *load) countKeptBytes() {
	for name, f := range l.dir.files {
		if p := l.logs[f.origin]; p != nil && f.source != "" && !strings.HasSuffix(name, sufDeleted) {
			p.kept = max(p.kept, f.from+f.size)
		}
	}
}

// withFinalOutcome corrects the decision about a file other than a log by what happened later during startup.
func (l *load) withFinalOutcome(d Decision) Decision {
	name := filepath.Base(d.File)
	snapshotWrittenAgain := d.Action == Remove && strings.HasSuffix(name, extSnapshot) && l.dir.has(name)
	if snapshotWrittenAgain {
		d.Action = Rewrite
		d.Reason = reasonRebuilt
		d.SizeAfter = l.dir.files[name].size
	}
	// A snapshot was removed during the recovery of an earlier segment. If it is also past the final log
	// end, report that as the reason.
	if d.Reason == reasonRecovered && l.prediction.Loads && d.BaseOffset > l.prediction.LogEnd {
		d.Reason = reasonAboveEnd
	}
	return d
}

// listRemovedAndAdded lists the file names that disappear during startup, and the new ones.
func (l *load) listRemovedAndAdded() {
	prediction := l.prediction
	for name := range l.dir.before {
		if !l.dir.has(name) {
			prediction.Removed = append(prediction.Removed, name)
		}
	}
	for name := range l.dir.files {
		if _, known := l.dir.before[name]; !known {
			prediction.Added = append(prediction.Added, name)
		}
	}
	slices.Sort(prediction.Removed)
	slices.Sort(prediction.Added)
}

// filesAsSegments lists every .log in the model as a segment. It is for a log that fails to load, whose list of
// loaded segments may be incomplete.
func (l *load) filesAsSegments() {
	l.prediction.Segments = nil
	for _, name := range l.dir.names() {
		if base, thrown := offsetOf(name); thrown == nil && strings.HasSuffix(name, extLog) {
			l.prediction.Segments = append(l.prediction.Segments, Segment{base, l.dir.files[name].size})
		}
	}
}

// countLoss counts the records that startup removes from one .log, and stores the result in p.Lost. If the simulation
// has only recorded where the log is truncated, the damage found at that position becomes the reason.
func (l *load) countLoss(p *logDecision) error {
	size := p.SizeBefore
	switch {
	case p.Action == Remove && p.lostFrom == 0, p.kept >= size:
		// Either the file is a leftover that wasn't part of the log, or all of it remains. Remove is only for leftovers
		// and for logs that a .swap file replaces; a segment that is dropped from the log has the action Delete.
		return nil
	case size > maxSegment && !l.prediction.Loads: // the broker refuses to open such a large log
		return nil
	}
	r, sizeNow, err := l.view.OpenFile(p.File)
	if err != nil {
		return err
	}
	defer r.Close()
	if sizeNow < size {
		return fmt.Errorf("%s: %w", p.File, errShrunk)
	}
	c := lossCounter{lost: NoLoss(), from: p.kept, truncatedAt: p.Position, lostFrom: math.MinInt64, next: p.BaseOffset, deletedBelow: l.deletedBelow}
	c.servedFrom = math.MaxInt64
	switch p.Action {
	case Remove:
		c.lostFrom = p.lostFrom
	case Truncate:
		c.next = p.next
		c.truncatedAt = p.kept
	}
	lostPart := recordbatch.Options{File: p.File, From: p.kept, Base: max(p.BaseOffset, 0)}
	if err := c.scan(l.ctx, recordbatch.NewScanner(l.cancellable(r), size, lostPart), size); err != nil {
		return err
	}
	// A running broker completes the batch that it is writing, long before its next startup.
	if p.Action == Truncate && l.view.LockHeld && c.lost.Any() && c.cause != nil && l.view.UnfinishedWrite(c.cause) != "" {
		p.Action, p.Reason, p.Position, p.SizeAfter = Recover, reasonUnflushed, -1, size
		return nil
	}
	if next := l.view.NextBaseOffset(p.BaseOffset); 0 < next && next <= l.deletedBelow { // even its unreadable bytes are deleted
		c.forgetLoss()
	}
	// A compacted batch has more offsets than records, but so has one whose last offset is the damaged field.
	if c.declaredEnd > 0 && c.declaredEnd <= l.view.NextBaseOffset(p.BaseOffset) {
		c.lost.offsets(c.lost.FirstOffset, c.declaredEnd-1)
	}
	// The simulation has truncated the log at a position where this later scan finds nothing wrong.
	truncatedWithoutDamage := p.Action == Truncate && p.Reason == "" && c.firstDamage == ""
	if brokerRuns := l.view.LockHeld; brokerRuns && truncatedWithoutDamage && !l.options.Version.Before(0, 11) {
		// The simulation stopped at preallocated zeros, and the running broker has since written batches over them.
		// Before 0.11 there is another explanation, a batch in a later format, which is handled below.
		c.lost = NoLoss()
		c.firstDamage = finding.LogZeroTail
	}
	if p.Action == Truncate && c.lost.Any() {
		// Extend the lost range down to the new end of the segment, even if the first lost header is unreadable.
		c.lost.offsets(max(p.next, l.deletedBelow), c.lost.LastOffset)
	}
	p.Lost = c.lost
	if p.Action == Delete {
		p.Damage = cmp.Or(p.Damage, c.firstDamage)
	}
	if p.Action == Truncate && p.Reason == "" {
		reasonIfUndamaged := finding.BatchBadSize
		if l.options.Version.Before(0, 11) {
			reasonIfUndamaged = finding.BatchBadMagic // intact, but in a later format
			p.FormatTooNew = c.firstMagic > NewestMagic(l.options.Version)
		}
		p.Reason = string(cmp.Or(c.firstDamage, reasonIfUndamaged))
	}
	return nil
}

// NewestMagic returns the newest message format that a release can read.
func NewestMagic(v kafkaversion.Version) int8 {
	switch {
	case v.Before(0, 10):
		return 0
	case v.Before(0, 11):
		return 1
	}
	return 2
}

// lossCounter counts the lost records of a log.
type lossCounter struct {
	from     int64 // the position at which the lost part begins
	lostFrom int64 // batches that end below this offset aren't counted; math.MinInt64 counts all
	next     int64 // the offset that the next batch should have
	// truncatedAt is the position at which recovery stops. It is after from if the whole segment is then deleted.
	truncatedAt int64
	// deletedBelow is the log start offset. All bytes up to the position deletedTo are known to have earlier records.
	deletedBelow, deletedTo int64
	// servedFrom is the position from which fetches still read the log after startup, or math.MaxInt64 if it is removed.
	servedFrom int64
	// declaredEnd is the end offset in the header of the last batch if that is damaged, and otherwise 0.
	declaredEnd int64
	lost        Loss
	cause       *finding.Finding // the damage at truncatedAt, or nil
	firstDamage finding.Code     // its kind
	firstMagic  int8             // the format of the batch at that position, if it is intact
	newestMagic int8             // the newest format of the intact lost batches, to detect a release that is too old
	decoder     recordbatch.Decoder
	previous    seenBatch
}

// seenBatch is what a lossCounter remembers of a batch, in case the next one shows that its base offset is wrong.
type seenBatch struct {
	// expected are the offsets that it has if it continues the batch before it. misplaced means that it declares others.
	expected    offsets.Span
	misplaced   bool
	declaredEnd int64 // the offset after those that it declares
	endPosition int64
	lostBefore  Loss
}

func (c *lossCounter) scan(ctx context.Context, s *recordbatch.Scanner, size int64) error {
	c.decoder.Within(ctx) // shares the run's limits on memory and decompression
	zeroTail := int64(0)
	n := 0
	for b, err := range s.Batches() {
		n++
		if n%1024 == 0 && ctx.Err() != nil {
			return ctx.Err()
		}
		damage, damaged := errors.AsType[*recordbatch.CorruptError](err)
		switch {
		case err != nil && !damaged:
			return err
		case damaged && damage.Position == c.truncatedAt:
			c.cause = new(finding.FromCorrupt(damage))
			c.firstDamage = c.cause.Code
		case !damaged && b.Position == c.truncatedAt:
			c.firstMagic = b.Magic
		}
		if b != nil {
			c.follow(b, !damaged)
		}
		switch {
		case b == nil && errors.Is(err, recordbatch.ErrZeroTail):
			zeroTail = size - damage.Position
		case b == nil: // damaged bytes without a usable header
			// Believe the offsets that the damaged bytes declare only if they continue the previous batch.
			switch {
			case damage.Offset != c.next || damage.Offset < c.lostFrom:
			case damage.Offset <= damage.LastOffset && damage.LastOffset < c.deletedBelow:
				c.deletedTo = damage.EndPosition
			default:
				c.lost.offsets(max(damage.Offset, c.deletedBelow), damage.LastOffset)
			}
		case c.isDeleted(b, !damaged):
			c.lost.DeletedBatches++
			c.deletedTo = b.EndPosition()
			c.next = b.LastOffset() + 1
		case b.LastOffset() >= c.lostFrom:
			c.batch(b, !damaged)
		}
	}
	if c.lostFrom == math.MinInt64 { // everything from the position on is lost
		c.lost.DeletedBytes = max(0, min(c.deletedTo, size-zeroTail)-c.from)
		c.lost.Bytes = size - c.from - zeroTail - c.lost.DeletedBytes
	}
	return nil
}

// follow notes the next batch before it is counted. No checksum covers a base offset, but the neighbours of a batch can
// prove it wrong: between 40-49 and 60-69, a batch of ten offsets has 50-59, whatever it declares. If those are below the
// log start offset, the batch is taken out of the loss again.
func (c *lossCounter) follow(b *recordbatch.Batch, intact bool) {
	previous := c.previous
	first := previous.expected.Last + 1
	switch fillsGap := b.Position == previous.endPosition && b.BaseOffset() == first; {
	case previous.endPosition == 0:
		first = c.next
	case previous.misplaced && fillsGap:
		c.discountDeleted(previous)
	case previous.misplaced: // it may have followed a gap that compaction left
		first = previous.declaredEnd
	}
	c.previous = seenBatch{
		expected: offsets.Span{First: first, Last: first + b.LastOffset() - b.BaseOffset()}, declaredEnd: b.LastOffset() + 1,
		misplaced: intact && !b.IsLegacy() && b.BaseOffset() != first, endPosition: b.EndPosition(), lostBefore: c.lost,
	}
}

// discountDeleted corrects the loss for a batch that really has its expected offsets. One that a fetch can still meet
// stays in it, because the broker serves it under the wrong offsets and in place of live records.
func (c *lossCounter) discountDeleted(b seenBatch) {
	if b.expected.First >= c.deletedBelow || b.endPosition > c.servedFrom {
		return
	}
	c.next = b.expected.Last + 1
	counted := c.lost.Records - b.lostBefore.Records
	switch live := c.next - c.deletedBelow; {
	case live <= 0:
		c.lost = b.lostBefore
		c.lost.DeletedBatches++
		c.deletedTo = b.endPosition
	case counted > 0:
		c.lost.Records = b.lostBefore.Records + min(counted, live)
		c.lost.IntactRecords = b.lostBefore.IntactRecords + min(counted, live)
		c.lost.FirstOffset = b.lostBefore.FirstOffset
		c.lost.LastOffset = b.lostBefore.LastOffset
		c.lost.offsets(c.deletedBelow, b.expected.Last)
	}
}

// isDeleted reports whether all records of a batch are below the log start offset. The header of a damaged batch is only
// believed if it continues the previous batch. A low offset after a batch with live records is wrong, and not deleted.
func (c *lossCounter) isDeleted(b *recordbatch.Batch, intact bool) bool {
	isInPlace := b.LastOffset() >= max(c.next, 0) && (intact || b.BaseOffset() == c.next)
	return isInPlace && c.lost.Records == 0 && b.LastOffset() < c.deletedBelow
}

// forgetLoss counts all that is lost so far as deleted.
func (c *lossCounter) forgetLoss() {
	deleted := NoLoss()
	deleted.DeletedBatches = c.lost.DeletedBatches + c.lost.Batches
	deleted.DeletedBytes = c.lost.DeletedBytes + c.lost.Bytes
	c.lost = deleted
	c.declaredEnd = 0
}

// batch counts a lost batch, and widens the ranges of lost offsets and timestamps to include it. Of a damaged batch,
// the record count and the offsets are only used if they are plausible.
func (c *lossCounter) batch(b *recordbatch.Batch, intact bool) {
	x := &c.lost
	x.Batches++
	x.Bytes += b.Size
	if !intact {
		const maxRecordsPerByte = 100 // no codec comes near that
		offsetCount := b.LastOffset() - b.BaseOffset() + 1
		plausibleCount := b.Count >= 0 && int64(b.Count) <= min(offsetCount, maxRecordsPerByte*b.Size)
		if !b.IsLegacy() && b.BaseOffset() == c.next && plausibleCount {
			first := max(b.BaseOffset(), c.deletedBelow)
			records := min(int64(b.Count), b.LastOffset()+1-first)
			x.Records += max(records, 0)
			x.offsets(first, first+max(records, 1)-1)
			c.declaredEnd = b.LastOffset() + 1
			c.next = b.LastOffset() + 1
		}
		return
	}
	c.declaredEnd = 0
	records := int64(b.Count)
	first := b.BaseOffset()
	switch {
	// A message of format v0 or v1 has no record count. It is one record, unless it is compressed: then it must
	// be decoded to count the messages inside, and to find the first offset.
	case b.IsLegacy() && b.Codec() == recordbatch.CodecNone:
		records = 1
	case b.IsLegacy():
		records = 0
		for c.decoder.Reset(b); c.decoder.Next(); records++ {
			first = min(first, c.decoder.Record().Offset)
		}
	}
	hasLogStart := 0 <= first && first < c.deletedBelow && c.deletedBelow <= b.LastOffset()
	if hasLogStart && b.LastOffset() >= c.next { // a batch whose offsets go backwards has later records than it declares
		records = logcheck.RecordsFrom(b, c.deletedBelow, &c.decoder)
		first = c.deletedBelow
	}
	x.Records += records
	c.newestMagic = max(c.newestMagic, b.Magic)
	x.IntactBatches++
	x.IntactRecords += records
	x.offsets(first, b.LastOffset())
	x.times(b.MaxTimestamp, b.MaxTimestamp)
	// After compaction, the base timestamp may be the delete horizon instead of a record's time.
	if _, horizon := b.DeleteHorizonMs(); !b.IsLegacy() && !horizon {
		x.times(b.BaseTimestamp, b.MaxTimestamp)
	}
	c.next = b.LastOffset() + 1
}

func dirName(path string) string {
	if abs, err := filepath.Abs(path); err == nil {
		return filepath.Base(abs)
	}
	return filepath.Base(path)
}
