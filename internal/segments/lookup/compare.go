package lookup

import (
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/check/indexcheck"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/sanity"
)

// This file compares the broker's answer with the log's. If they differ, it finds the file that is at fault, and counts
// the records that a consumer misses.

// Misled describes a .timeindex that makes a broker search the wrong segment, so that it misses the record.
type Misled struct {
	File string // the .timeindex, which may be missing
	// Skips means that the broker skips this segment, which has the record. Otherwise it searches this
	// segment for a timestamp that isn't there.
	Skips bool
}

func (b *brokerSearch) compare() error {
	a := &b.answer
	a.Rebuilds = a.Failure != DoesNotLoad && b.metReplacedIndex()
	a.Differs = !b.agrees()
	if !a.Differs {
		return nil
	}
	if err := b.reportCause(); err != nil {
		return err
	}
	return b.countSkipped()
}

// agrees reports whether a client gets the log's answer.
func (b *brokerSearch) agrees() bool {
	r, a := &b.result, &b.answer
	switch offset, hasOffset := r.Answer(); {
	case a.Outcome == Fails:
		return a.Failure == OutOfRange && (r.Why == BeforeStart || r.Why == PastEnd)
	case a.Outcome == FindsNothing:
		return r.Found == nil
	case r.Target.ByTime, r.Target.Special != NotSpecial:
		return hasOffset && a.Offset == offset
	case r.Found == nil: // a fetch also returns batches that compaction has emptied
		return r.Why == NothingLeft
	}
	return a.Offset <= r.Found.BatchBaseOffset
}

// metReplacedIndex reports whether the lookup has found a fault in an index that startup rebuilds.
func (b *brokerSearch) metReplacedIndex() bool {
	p := b.partition
	return !p.known.Running() && slices.ContainsFunc(b.result.Findings, func(f finding.Finding) bool {
		i := p.floor(logdir.ParseName(filepath.Base(f.File)).BaseOffset)
		return f.Code.Area() == finding.AreaIndex && i >= 0 && b.useOf(&p.Segments[i]) == indexcheck.Rebuilt
	})
}

// reportCause makes sure that the findings explain a different answer.
func (b *brokerSearch) reportCause() error {
	r := &b.result
	if r.Damage() == DamageInFound { // the timestamp of a damaged batch proves nothing about an index
		return nil
	}
	if s, skips := b.misjudgedSegment(); s != nil {
		return b.reportMisled(s, skips)
	}
	for i := range b.answer.Walks {
		if r.HasError() {
			break
		}
		if _, err := b.openSegment(b.answer.Walks[i].Segment); err != nil {
			return err
		}
		b.reportIndexFaults()
	}
	return nil
}

// misjudgedSegment returns the segment whose largest timestamp makes a broker search in the wrong place, or nil. skips
// means that the broker takes it for too low.
func (b *brokerSearch) misjudgedSegment() (s *logdir.Segment, skips bool) {
	target := b.result.Target
	right, chosen := b.result.Chosen(), b.answer.Chosen()
	switch {
	case right == nil:
		return nil, false
	case chosen == nil, chosen.Timestamp < target.Timestamp:
		return right.Segment, true
	case target.Special == MaxTimestamp && chosen.Timestamp > target.Timestamp:
		return chosen.Segment, false
	case chosen.Segment.BaseOffset < right.Segment.BaseOffset:
		return chosen.Segment, false
	case chosen.Segment.BaseOffset > right.Segment.BaseOffset:
		return right.Segment, true
	}
	return nil, false
}

// Chosen returns the segment that a lookup by time has searched, or nil.
func (s *Steps) Chosen() *Considered {
	if n := len(s.Considered); n > 0 && s.Considered[n-1].Chosen {
		return &s.Considered[n-1]
	}
	return nil
}

// reportMisled checks a segment about which a broker decides differently, and reports its .timeindex if that is at
// fault. It isn't if the log has lost the records, or was written before Kafka had time indexes.
func (l *lookup) reportMisled(s *logdir.Segment, skips bool) error {
	checked, err := sanity.In(l.partition.store).CheckWholeSegment(l.ctx, l.partition.listing, s, 1)
	if err != nil {
		return err
	}
	file := logdir.SiblingPath(s.Log.Path, logdir.KindTimeIndex)
	faults := slices.DeleteFunc(checked.Faults(), func(f finding.Finding) bool { return f.File != file })
	// If the log is damaged, the check doesn't test whether the last entry has the segment's largest timestamp. But
	// this lookup found a record with a larger one there, which proves that the index is wrong.
	provedByRecord := skips && len(checked.Damage) > 0
	// A file that exists but couldn't be checked isn't blamed.
	isUnreadable := s.TimeIndex != nil && checked.Times == nil
	isAtFault := len(faults) > 0 || provedByRecord
	if isUnreadable || !isAtFault {
		return nil
	}
	if l.result.Found != nil {
		l.result.Misled = &Misled{File: file, Skips: skips}
	}
	for _, f := range append(faults, checked.Damage...) {
		if f.Code != finding.TimeIndexMissing {
			l.reportChecked(f)
			continue
		}
		// The search has already reported the missing file, as a warning about the log. Make that an error, and add
		// what the broker does.
		for _, i := range l.reported[fault{f.Code, s.Log.Path}] {
			l.result.Findings[i].Severity = finding.Error
			l.result.Findings[i].Broker = f.Broker
			l.result.Findings[i].Detail.Harms = f.Detail.Harms
		}
	}
	return nil
}

// countSkipped counts the records from the log's answer up to a later one of the broker.
func (b *brokerSearch) countSkipped() error {
	p, a, found := b.partition, &b.answer, b.result.Found
	isLater := a.Outcome == Finds && found != nil && found.HasRecord && a.Offset > found.Offset
	if !isLater || len(a.Walks) == 0 || b.result.Damage() != NoDamage {
		return nil
	}
	last := p.floor(a.Walks[len(a.Walks)-1].Segment.BaseOffset)
	from := found.BatchPosition
	for i := p.floor(found.segment); i <= last; i++ {
		if _, err := b.openSegment(&p.Segments[i]); err != nil {
			return err
		}
		err := b.scanHeaders(from, func(step *logcheck.Step) (bool, error) {
			n, err := b.countBetween(step.Batch, found.Offset, a.Offset)
			a.Skipped += n
			return lastOffsetOf(step) < a.Offset, err
		})
		if err != nil {
			return err
		}
		from = 0
	}
	return nil
}

// countBetween returns how many records of a batch a consumer would get from offset first up to, but not including, end.
func (l *lookup) countBetween(batch *recordbatch.Batch, first, end int64) (n int64, err error) {
	if batch.IsControl() {
		return 0, nil
	}
	if !logcheck.IsWrapper(batch) && first <= batch.Offset && batch.LastOffset() < end {
		return l.countRecords(batch)
	}
	err = l.withBatch(batch, func(whole *recordbatch.Batch) {
		for r, err := range l.decoder.Records(whole) {
			if err == nil && first <= r.Offset && r.Offset < end {
				n++
			}
		}
	})
	return n, err
}
