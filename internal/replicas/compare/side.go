package compare

import (
	"context"
	"errors"
	"iter"

	"github.com/kafsck/kafsck/internal/broker/leaderepoch"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/replicas/digest"
	"github.com/kafsck/kafsck/internal/statefile"
	"github.com/kafsck/kafsck/recordbatch"
)

// Source is a replica: its logs by offset.
type Source struct {
	Path string
	Logs []logdir.Entry
	// Epochs is its leader-epoch-checkpoint, nil if there is none.
	Epochs *logdir.Entry
	// TopicID is nil if unknown.
	TopicID *statefile.UUID

	picture *logdir.Picture // opens the logs; nil means from disk
}

// Of returns the replica in a partition directory as it is now, even if a broker
// keeps writing. The caller closes it.
func Of(p *logdir.Partition) (*Source, error) {
	picture, err := p.Hold((*logdir.Partition).Logs)
	if err != nil {
		return nil, err
	}
	s := &Source{Path: p.Path, Logs: picture.Logs(), Epochs: picture.LeaderEpochs, picture: picture}
	if name, err := digest.NameOf(picture.Partition); err == nil && name.HasID() {
		s.TopicID = &name.ID
	}
	// Files that can't be read would look like missing ones.
	if err := picture.Unread(); err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

// Close closes the open files.
func (s *Source) Close() {
	if s != nil {
		s.picture.Close()
	}
}

// side is a replica being read: its next batch, and the state after the previous
// ones.
type side struct {
	source  *Source
	logs    []logdir.Entry // the logs to read
	replica Replica
	epochs  leaderepoch.Builder

	pull func() (*recordbatch.Batch, error, bool)
	stop func()

	head        *recordbatch.Batch // nil at the end
	first, last int64              // offsets of head
	records     int64              // in head
	file        string             // which contains head
	end         int64              // after the last batch that was passed
	afterDamage bool               // whether there is damage directly before head
	damage      bool

	beside  logdir.Beside
	decoder recordbatch.Decoder // for records
	span    recordbatch.Decoder // for offsets
}

func newSide(ctx context.Context, source *Source, o *Options) *side {
	s := &side{source: source, logs: o.chosen(source.Logs), replica: Replica{Path: source.Path, TopicID: source.TopicID, LogStartOffset: -1, LeaderEpoch: -1}}
	s.decoder.Within(ctx)
	s.pull, s.stop = iter.Pull2(s.read(ctx, o))
	return s
}

// read yields the batches of all logs; damage is yielded as an error.
func (s *side) read(ctx context.Context, o *Options) iter.Seq2[*recordbatch.Batch, error] {
	return func(yield func(*recordbatch.Batch, error) bool) {
		for i := range s.logs {
			if !s.readLog(ctx, &s.logs[i], o, yield) {
				return
			}
		}
	}
}

func (s *side) readLog(ctx context.Context, e *logdir.Entry, o *Options, yield func(*recordbatch.Batch, error) bool) bool {
	f, size, err := s.source.picture.Open(e.Path)
	if err != nil {
		return yield(nil, err)
	}
	defer func() { _ = f.Close() }()
	s.file = e.Path
	options := recordbatch.Options{File: e.Path}
	if e.File.HasOffset {
		options.Base = e.File.BaseOffset
		s.end = max(s.end, e.File.BaseOffset)
	}
	for b, err := range recordbatch.NewScanner(o.Reading.Of(f), size, options).Batches() {
		if ctx.Err() != nil {
			return yield(nil, ctx.Err())
		}
		if o.To > 0 && b != nil && b.BaseOffset() > o.To || !yield(b, err) {
			return false
		}
	}
	return true
}

// advance moves to the next intact batch in order.
func (s *side) advance() error {
	if s.head != nil {
		s.end = max(s.end, s.last+1)
	}
	s.head, s.afterDamage = nil, s.damage
	for {
		b, err, ok := s.pull()
		if !ok {
			s.afterDamage = s.damage
			return nil
		}
		if damage, ok := errors.AsType[*recordbatch.CorruptError](err); ok {
			if s.beside.IsWriting(damage) {
				continue
			}
			s.replica.Damaged++
			s.damage = true
			continue
		}
		if err != nil {
			return err
		}
		s.first, s.last, s.records = s.span.Span(b)
		if s.first < s.end && s.replica.Batches > 0 || s.last < s.first {
			// Batches out of order can't be compared.
			s.replica.Damaged++
			s.damage = true
			continue
		}
		s.head, s.afterDamage, s.damage = b, s.damage, false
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
