package txnstart

import (
	"context"
	"errors"
	"sort"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/broker/isolation"
	"github.com/kafsck/kafsck/recordbatch"
)

// logs are the logs of a partition, numbered from 0. Each is read when its summary is first needed.
type logs struct {
	ctx       context.Context
	partition *logdir.Partition
	files     []logdir.Entry
	summaries map[int]*summary
}

// summary is what a log shows about the transactions that cross its borders.
type summary struct {
	producers map[int64]*batches
	gap       *offsets.Span // between this log and the next one, or nil
}

// batches describes one producer's transactional batches in a log. The spans reach from the first record to the last one,
// and are nil if there is no record.
type batches struct {
	beforeMarkers *offsets.Span // only set if there is a marker
	firstMarker   *marker
	afterMarkers  *offsets.Span
}

// marker is a transaction marker that the cleaner hasn't emptied.
type marker struct {
	offset  int64
	commits bool
}

// find returns the number of the log in which an offset belongs, or −1 if it comes before the first one.
func (l *logs) find(offset int64) int {
	return sort.Search(len(l.files), func(i int) bool { return l.base(i) > offset }) - 1
}

func (l *logs) base(number int) int64 { return l.files[number].ParsedName.BaseOffset }

func (l *logs) summary(number int) (*summary, error) {
	if s := l.summaries[number]; s != nil {
		return s, nil
	}
	s := &summary{producers: map[int64]*batches{}}
	end, err := s.read(l.ctx, &l.files[number])
	if err != nil {
		return nil, err
	}
	if next := l.partition.NextBaseOffset(l.base(number)); end < next && !l.followsRepair(number+1) {
		s.gap = &offsets.Span{First: end, Last: next - 1}
	}
	l.summaries[number] = s
	return s, nil
}

// followsRepair reports whether a log begins with a batch that a repair wrote for lost offsets. That repair has also
// replaced the lost markers.
func (l *logs) followsRepair(number int) bool {
	if number == len(l.files) {
		return false
	}
	first := l.files[number].FirstHeader()
	return first != nil && logcheck.SubstitutesLostData(first)
}

// read adds the batches of a log, and returns the offset after the last one. It passes over damage, which other checks report.
func (s *summary) read(ctx context.Context, log *logdir.Entry) (end int64, err error) {
	f, size, err := log.Open()
	if err != nil {
		return 0, err
	}
	defer f.Close()
	end = log.ParsedName.BaseOffset
	var decoder recordbatch.Decoder
	decoder.Within(ctx)
	o := recordbatch.Options{File: log.Path, Base: end, FramingOnly: true}
	for b, err := range recordbatch.NewScanner(f, size, o).Batches() {
		if _, isDamage := errors.AsType[*recordbatch.CorruptError](err); isDamage {
			continue
		}
		if err = errors.Join(err, ctx.Err()); err != nil {
			return 0, err
		}
		end = b.LastOffset() + 1
		if b.IsTransactional() && b.Count > 0 {
			s.add(b, &decoder)
		}
	}
	return end, nil
}

func (s *summary) add(b *recordbatch.Batch, decoder *recordbatch.Decoder) {
	own := s.producers[b.ProducerID]
	if own == nil {
		own = new(batches)
		s.producers[b.ProducerID] = own
	}
	switch {
	case b.IsControl():
		if own.firstMarker == nil {
			kind, ok := isolation.ControlType(decoder, b)
			own.firstMarker = &marker{offset: b.BaseOffset(), commits: ok && kind == recordbatch.ControlCommit}
			own.beforeMarkers = own.afterMarkers
		}
		own.afterMarkers = nil
	case own.afterMarkers == nil:
		own.afterMarkers = &offsets.Span{First: b.BaseOffset(), Last: b.LastOffset()}
	default:
		own.afterMarkers.Last = b.LastOffset()
	}
}
