package sanity

import (
	"errors"
	"fmt"
	"math"
	"strconv"

	"github.com/kafsck/kafsck/internal/base/text/timeunit"
	"github.com/kafsck/kafsck/internal/diagnosis/check/batchcheck"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
)

// segmentCheck reads one .log. It receives the batches in order and holds one back, so that both neighbors are known
// when it passes the batch to the observers: the checks of leader epochs, producers and indexes.
//
// One fault shouldn't cause a chain of findings. For example, a damaged batch may have ended a transaction, which then
// only seems to be open. So the observers share partition.distrust, which has a flag for each reason not to trust the
// log: damaged, disordered or compacted. Zero means full trust. The flags are kept for the partition so far, for this
// segment, and for the bytes since the last batch that was intact and in order.
type segmentCheck struct {
	partition *partitionCheck
	file      string
	log       *logdir.Entry // nil if the segment has none
	base      int64         // base offset, from the name
	nextBase  int64         // base offset of the next segment, −1 if this is the newest
	size      int64
	combiner  *combiner        // merges consecutive faults with the same code into one finding
	rules     logcheck.Segment // the place of the file in its partition
	walk      *logcheck.Walk   // decides which batches are in place

	// isRecoveredForIndex means that the .index is missing, or that the .txnindex fails the check at startup.
	isRecoveredForIndex bool
	atEnd               tally // up to the end of this log

	first *recordbatch.Batch // the header at position 0, if an intact batch begins there

	summaries [3]batchSummary // memory for spare, held and before, which rotate so that no summary is copied
	spare     *batchSummary
	held      *batchSummary // waits for its successor
	before    *batchSummary // the batch before held
	isHolding bool
	faulty    bool // held has a fault

	indexes      indexes       // compares the index entries with the batches
	groupRecords *groupDecoder // nil until loadBatch needs it

	// These are only used if the user has named a Kafka release that is going to read the log.
	refused        map[*batchRule]refusal // the batches that break each rule of that release
	failingIndexes []string               // the index files that fail its check when it loads them
}

func newSegmentCheck(p *partitionCheck, file string, base, next int64) *segmentCheck {
	p.distrust.segment = 0
	s := &segmentCheck{
		partition: p,
		file:      file,
		base:      base,
		nextBase:  next,
		combiner:  newCombiner(p.report),
	}
	s.rules = logcheck.Segment{File: file, Base: base, Next: next}
	s.spare, s.held, s.before = &s.summaries[0], &s.summaries[1], &s.summaries[2]
	return s
}

func (s *segmentCheck) subject() finding.Subject { return s.partition.listing.Subject(s.file) }

// at returns a new finding in this file.
func (s *segmentCheck) at(code finding.Code, position, end int64, format string, args ...any) finding.Finding {
	f := finding.About(code, s.subject())
	f.Position, f.EndPosition = position, end
	f.Message = fmt.Sprintf(format, args...)
	return f
}

// aboutBatch returns a new finding about a batch.
func (s *segmentCheck) aboutBatch(cur *batchSummary, code finding.Code, format string, args ...any) finding.Finding {
	f := s.at(code, cur.position, cur.end, format, args...)
	f.Offset, f.LastOffset = cur.base, cur.last
	return f
}

// fault reports a fault in a batch, and keeps the combiner's current series of faults open.
func (s *segmentCheck) fault(f finding.Finding) *finding.Finding {
	s.faulty = true
	return s.combiner.add(f)
}

// reportIfTooLarge reports a log that is too large for a broker to open (FileRecords).
func (s *segmentCheck) reportIfTooLarge() {
	if s.size <= math.MaxInt32 {
		return
	}
	f := s.at(finding.LogTooLarge, math.MaxInt32, s.size, "the log has %d bytes, but a segment can have at most %d", s.size, math.MaxInt32)
	s.partition.report.add(f)
}

// beginWalk prepares the check of the offsets in the open log.
func (s *segmentCheck) beginWalk(f *file) {
	p := s.partition
	mayBeCompacted := func() bool {
		return p.distrust.partition.any(compacted) || len(p.gaps) > 0 || p.checker.store.Compaction(p.listing).Possible()
	}
	s.walk = logcheck.NewWalk(p.ctx, logcheck.Log{
		Segment: s.rules, Reader: f, Size: f.size, MayBeCompacted: mayBeCompacted,
		SkipsWrappers: p.checker.options.Depth == Headers,
	})
}

// item handles the next batch or damaged range of the scan. decoded is the result of decoding its records.
// following is the next item, or nil if the caller doesn't have it yet.
func (s *segmentCheck) item(item, following *recordbatch.Item, decoded *batchcheck.Result) {
	if item.Err != nil {
		s.damage(item)
		return
	}
	next := s.spare
	next.set(&item.Batch, decoded)
	s.releaseHeld(next)
	s.place(next, &item.Batch, decoded, following)
	for i := range decoded.Faults {
		s.fault(decoded.Faults[i])
		if decoded.Faults[i].Code == finding.ControlMalformed {
			s.partition.distrust.partition |= damaged // it may have ended a transaction
		}
	}
	if decoded.Undecodable != nil || decoded.UnknownVersion != nil || decoded.HasGroupRecord {
		s.loadBatch(&item.Batch, decoded)
	}
	if release := s.partition.checker.release; release != nil {
		release.checkBatch(s, &item.Batch, decoded)
	}
	s.partition.report.summary.Batches++
	s.partition.report.summary.Records += decoded.Records
	s.partition.tally.add(&item.Batch, decoded.Records, s.partition.known.LogStart.DeletedBelow())
	// Hold the new batch back until its successor is known.
	s.held, s.spare, s.isHolding = next, s.held, true
}

// releaseHeld passes the batch held back to the observers. next is its successor, or
// nil.
func (s *segmentCheck) releaseHeld(next *batchSummary) {
	if !s.isHolding {
		return
	}
	s.isHolding = false
	cur, p := s.held, s.partition
	if cur.undecodedWrapper { // the header of a compressed v0 or v1 message lacks its first offset
		cur.base = min(cur.last, max(s.base, p.lastOffset+1))
		p.passedWrapper = true
	}
	if cur.compacted {
		p.distrust.partition |= compacted
	}
	s.checkOffsetOrder(cur)
	p.epochs.batch(s, cur, next)
	p.producers.batch(s, cur)
	s.indexes.batch(s, cur)
	if timeunit.Possible(cur.maxTimestamp) != "" { // this test is inlined, which saves two calls for nearly all batches
		s.noteTimeUnit(cur)
	}
	s.before, s.held = cur, s.before
	// An intact batch ends the effect of earlier damage on what follows, unless its own offsets contradict its
	// neighbors, or its records have an error, so that its header may be wrong too (unreliable).
	p.distrust.sinceLastBatch = 0
	if cur.suspectOffsets || cur.unreliable {
		p.distrust.segment |= disordered
		p.distrust.sinceLastBatch = disordered
	}
	if !s.faulty {
		s.combiner.endAllSeries() // a faultless batch separates earlier faults from later ones
	}
	s.faulty = false
}

// end finishes the check after the whole log was read.
func (s *segmentCheck) end() {
	s.releaseHeld(nil)
	// If offsets are missing before the next segment, and no damage explains that, look up cleanup.policy, so that
	// later checks know whether compaction may have removed them.
	if p := s.partition; p.lastOffset+1 < s.nextBase && p.distrust.sinceLastBatch == 0 {
		p.checkPolicyForGap()
	}
	s.indexes.end(s)
}

// stop ends an interrupted pass. It marks the rest of the log as damaged, so that faults which depend on it are
// not reported, and takes the unread bytes out of the total.
func (s *segmentCheck) stop() {
	s.partition.distrust.addEverywhere(damaged)
	reached := s.before.end
	if s.isHolding {
		reached = s.held.end
	}
	s.partition.report.summary.Bytes -= s.size - reached
}

func decimal(n int64) string { return strconv.FormatInt(n, 10) }

// corruptOf returns the *CorruptError in an error, or nil.
func corruptOf(err error) *recordbatch.CorruptError {
	e, _ := errors.AsType[*recordbatch.CorruptError](err)
	return e
}
