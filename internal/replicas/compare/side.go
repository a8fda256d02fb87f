package compare

import (
	"context"
	"errors"
	"iter"

	"github.com/kafsck/kafsck/internal/broker/leaderepoch"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/replicas/digest"
	"github.com/kafsck/kafsck/recordbatch"
)

// side is a replica being read: its next batch, and the state after the previous
// ones.
type side struct {
	checkpoint leaderepoch.History
	to         int64          // see Options.To
	logs       []logdir.Entry // the logs to read
	replica    Replica
	epochs     leaderepoch.Builder

	pull func() (*recordbatch.Batch, error, bool)

	head        *recordbatch.Batch // nil at the end
	first, last int64              // offsets of head
	records     int64              // in head
	file        string             // which contains head
	end         int64              // after the last batch that was passed
	afterDamage bool               // whether there is damage directly before head

	decoder recordbatch.Decoder // for records
	span    recordbatch.Decoder // for offsets
}

// readSide calls read with a replica, during a view of its partition.
func readSide(ctx context.Context, t *logdir.Target, o *Options, read func(*side) error) error {
	s := &side{to: o.To, replica: Replica{Path: t.Path, LogStartOffset: -1, LeaderEpoch: -1}}
	s.decoder.Within(ctx)
	p := t.Partition
	if t.File != nil {
		p, s.logs = t.File.Partition(), []logdir.Entry{*t.File}
	}
	return p.View(ctx, func(v *logdir.View) error {
		if t.File == nil {
			// Files that can't be read would look like missing ones.
			if err := v.Unread(); err != nil {
				return err
			}
			s.logs, s.checkpoint = v.Logs(), v.Epochs().Value.Entries
			if name, err := digest.NameOf(v.Partition); err == nil && name.HasID() {
				s.replica.TopicID = &name.ID
			}
		}
		var stop func()
		s.pull, stop = iter.Pull2(v.Batches(logdir.ScanOptions{Logs: s.logs, From: o.From, Begin: func(log *logdir.Entry) {
			s.file, s.end = log.Path, max(s.end, log.File.BaseOffset)
		}}))
		defer stop()
		return read(s)
	})
}

// advance moves to the next intact batch in order.
func (s *side) advance() error {
	if s.head != nil {
		s.end = max(s.end, s.last+1)
	}
	s.head, s.afterDamage = nil, false
	for {
		b, err, ok := s.pull()
		if !ok || s.to > 0 && b != nil && b.BaseOffset() > s.to {
			return nil
		}
		if _, ok := errors.AsType[*recordbatch.CorruptError](err); ok {
			s.replica.Damaged++
			s.afterDamage = true
			continue
		}
		if err != nil {
			return err
		}
		s.first, s.last, s.records = s.span.Span(b)
		if s.first < s.end && s.replica.Batches > 0 || s.last < s.first {
			// Batches out of order can't be compared.
			s.replica.Damaged++
			s.afterDamage = true
			continue
		}
		s.head = b
		if s.replica.Batches == 0 {
			s.replica.LogStartOffset = Offset(s.first)
		}
		s.replica.Batches++
		s.replica.Records += s.records
		s.epochs.Add(b)
		return nil
	}
}

// part returns head as a part of a range.
func (s *side) part() *Part {
	return &Part{File: s.file, Position: s.head.Position, Batches: 1, Records: s.records, Bytes: s.head.Size, Epoch: s.head.PartitionLeaderEpoch}
}

// why returns the reason why this replica has no record below head, at an offset
// that the other one has.
func (s *side) why(offset int64) string {
	switch {
	case s.afterDamage:
		return Damaged
	case s.replica.LogStartOffset < 0:
		return s.whyEmpty(offset)
	case offset < int64(s.replica.LogStartOffset):
		return BelowLogStart
	case s.head == nil:
		return PastLogEnd
	}
	return Missing
}

// whyEmpty is why for a replica without records. It begins and ends at the base
// offset of its newest log, if it has one.
func (s *side) whyEmpty(offset int64) string {
	n := len(s.logs)
	switch {
	case n == 0:
		return Missing
	case offset < s.logs[n-1].File.BaseOffset:
		return BelowLogStart
	}
	return PastLogEnd
}
