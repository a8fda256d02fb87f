package carve

import (
	"bytes"
	"errors"
	"hash/crc32"
	"io"
	"slices"
	"sort"

	"github.com/kafsck/kafsck/internal/diagnosis/check/heal/crcback"
	"github.com/kafsck/kafsck/recordbatch"
)

// A file system may fragment a segment in the middle of a batch. On a disk image, the first piece then follows one run,
// and the second precedes another. This file pairs such pieces by the batch's checksum. The cut can only be at a
// "border", a boundary between 512-byte sectors.
//
// A CRC can also be computed backwards: back.Before(crc, p) returns the checksum that becomes crc when p is
// appended. One pass over each piece is therefore enough to test every border.

const (
	// maxBatchSize is the largest batch, in bytes, that is joined from two pieces.
	maxBatchSize = 64 << 20
	// maxRunsTried is how many runs are checked for the rest of one batch. If none has it, the batch isn't joined.
	maxRunsTried = 1 << 10
)

// sum describes the checksum of one message format.
type sum struct {
	start int64 // first byte of a batch that it covers
	table *crc32.Table
	back  *crcback.Table
}

var (
	legacySum = newSum(0)
	batchSum  = newSum(2)
)

func newSum(magic int8) *sum {
	table, start := recordbatch.Checksum(magic)
	return &sum{start, table, crcback.New(table)}
}

func sumOf(b *recordbatch.Batch) *sum {
	if b.IsLegacy() {
		return legacySum
	}
	return batchSum
}

// joinCutBatch looks for the rest of a batch that begins where the run a ends, and that the file system stored in
// two pieces. The rest must end where another run begins. joinCutBatch returns the joined batch and that run, or
// nil if there is none.
func (f *finder) joinCutBatch(a *run) (*Stretch, *run, error) {
	at := a.to
	head, err := f.read(a.source, at, recordbatch.HeaderSize)
	if err != nil || len(head) == 0 {
		return nil, nil, err
	}
	border := at - at%sector + sector
	if beforeBorder := border - at; beforeBorder <= int64(len(head)) { // the cut may be inside the batch's header
		if joined, next, err := f.joinCutHeader(a, bytes.Clone(head[:beforeBorder])); joined != nil || err != nil {
			return joined, next, err
		}
		// joinCutHeader may have reused the buffer of head, so read it again.
		if head, err = f.read(a.source, at, recordbatch.HeaderSize); err != nil {
			return nil, nil, err
		}
	}
	var b recordbatch.Batch
	if !recordbatch.LikelyHeader(&b, head, at) || b.Offset < a.nextOffset() || b.Size > maxBatchSize {
		return nil, nil, nil
	}
	// An incomplete batch follows a. If its rest isn't found and the log ends here, salvage reports it as lost.
	a.torn = true
	for _, next := range f.runsAfter(b.LastOffset()) {
		// If the batch ended at next without being cut, it would begin at uncutStart. A cut shifts the second piece
		// by whole sectors, so that position must be a whole number of sectors from the real start, but not the same.
		uncutStart := next.from - b.Size
		sectorsApart := (uncutStart-at)%sector == 0
		contiguous := next.source == a.source && uncutStart == at
		if !sectorsApart || contiguous {
			continue
		}
		joined, err := f.findCut(a.source, next, &b)
		if joined != nil || err != nil {
			return joined, next, err
		}
	}
	return nil, nil, nil
}

// runsAfter returns runs that begin after an offset, the nearest first.
func (f *finder) runsAfter(offset int64) []*run {
	i := sort.Search(len(f.byFirst), func(i int) bool { return f.byFirst[i].first > offset })
	return f.byFirst[i:min(len(f.byFirst), i+maxRunsTried)]
}

// findCut looks for the sector boundary at which b was cut, assuming that the rest of it ends where
// next begins. At the right boundary, the two pieces together have the batch's checksum.
func (f *finder) findCut(source int, next *run, b *recordbatch.Batch) (*Stretch, error) {
	if !f.spendReadBudget(2 * b.Size) {
		return nil, nil
	}
	s := sumOf(b)
	firstPiece, err := f.read(source, b.Position, b.Size)
	if err != nil {
		return nil, err
	}
	// Going forwards, have gets the checksum of the first piece up to each border.
	have := make([]uint32, 0, b.Size/sector+1)
	crc, done := uint32(0), s.start
	for border := sector - b.Position%sector; border <= int64(len(firstPiece)); border += sector {
		if border > done {
			crc, done = crc32.Update(crc, s.table, firstPiece[done:border]), border
		}
		have = append(have, crc)
	}
	// Read the b.Size bytes that end at next. If next is near the start of its source, the first of them are missing.
	missing := max(0, b.Size-next.from)
	rest, err := f.read(next.source, next.from-b.Size+missing, b.Size-missing)
	if err != nil || int64(len(rest)) < b.Size-missing {
		return nil, err
	}
	// Going backwards through the second piece, need is the checksum that the bytes before a border must have.
	need := b.CRC
	end := b.Size
	for i, h := range slices.Backward(have) {
		border := sector - b.Position%sector + int64(i)*sector
		if border < missing || border < s.start {
			break
		}
		need = s.back.Before(need, rest[border-missing:end-missing])
		end = border
		if need == h {
			return f.joined(source, next, b, border), nil
		}
	}
	return nil, nil
}

// joined returns the batch b: its first border bytes are where it begins, and
// the rest is before next.
func (f *finder) joined(source int, next *run, b *recordbatch.Batch, border int64) *Stretch {
	return &Stretch{span{b.Offset, b.LastOffset()}, []Extent{
		{Source: source, From: b.Position, To: b.Position + border},
		{Source: next.source, From: next.from - (b.Size - border), To: next.from},
	}}
}

// joinCutHeader looks for the rest of a batch if only part of its header is where a ends. head is that part. It
// tries each border before each later run as the beginning of the rest.
func (f *finder) joinCutHeader(a *run, head []byte) (joined *Stretch, to *run, err error) {
	headSize := int64(len(head))
	for _, next := range f.runsAfter(a.nextOffset()) {
		// The rest of the batch begins at a border in [from, end). It can't overlap the run that precedes next in the
		// same source.
		from := max(next.previousRunEnd, next.from-maxBatchSize)
		end := next.from
		if headSize >= recordbatch.LogOverhead { // head includes the length, so only one position is possible
			var b recordbatch.Batch
			recordbatch.ParseHeader(&b, append(head[:headSize:headSize], make([]byte, recordbatch.HeaderSize)...), a.to)
			from = max(from, next.from-(b.Size-headSize))
			end = from + 1
		}
		for at := (from + sector - 1) / sector * sector; at < end; at += sector {
			found, err := f.cutAt(a, next, head, at)
			switch {
			case err != nil:
				return nil, nil, err
			case found == nil:
			case headSize >= batchSum.start:
				return found, next, nil // the checksum in head matches the rest
			case found.first != a.nextOffset() || compareProducers(a, next) == contradiction:
				// head doesn't include the whole checksum, so a match doesn't tie it to the rest. The offsets and
				// the producer sequences of the two runs must then fit. Here they don't.
			case joined != nil && f.groups.find(next.number) != f.groups.find(to.number):
				return nil, nil, nil // runs of two different partitions (groups) fit, so neither is certain
			default:
				joined, to = found, next
			}
		}
	}
	return joined, to, nil
}

// cutAt returns the batch that consists of head and the bytes from position
// at up to the run next. It returns nil if these bytes aren't a batch with a valid checksum.
func (f *finder) cutAt(a, next *run, head []byte, at int64) (*Stretch, error) {
	if !f.spendReadBudget(sector) {
		return nil, nil
	}
	headSize := int64(len(head))
	rest, err := f.read(next.source, at, recordbatch.HeaderSize-headSize)
	if err != nil {
		return nil, err
	}
	header := append(head[:headSize:headSize], rest...)
	var b recordbatch.Batch
	if !recordbatch.LikelyHeader(&b, header, a.to) {
		return nil, nil
	}
	endsAtNext := b.Size == headSize+next.from-at
	offsetsFit := b.Offset >= a.nextOffset() && b.LastOffset() < next.first
	if !endsAtNext || !offsetsFit || !f.spendReadBudget(b.Size) {
		return nil, nil
	}
	if rest, err = f.read(next.source, at, next.from-at); err != nil {
		return nil, err
	}
	s := sumOf(&b)
	crc := uint32(0)
	if headSize > s.start {
		crc = crc32.Checksum(head[s.start:], s.table)
	}
	if crc32.Update(crc, s.table, rest[max(0, s.start-headSize):]) != b.CRC {
		return nil, nil
	}
	return f.joined(a.source, next, &b, headSize), nil
}

// read returns n bytes of a source from position on, or as many as there are. It alternates between two
// buffers, so the bytes stay valid until the second call after this one.
func (f *finder) read(source int, position, n int64) ([]byte, error) {
	s := &f.sources[source]
	n = max(0, min(n, s.Size-position))
	f.buffers[0], f.buffers[1] = f.buffers[1], f.buffers[0]
	if int64(cap(f.buffers[0])) < n {
		f.buffers[0] = make([]byte, n)
	}
	p := f.buffers[0][:n]
	got, err := s.Reader.ReadAt(p, position)
	if int64(got) == n || errors.Is(err, io.EOF) {
		err = nil
	}
	return p[:got], err
}

// spendReadBudget takes n bytes from the read budget, and reports whether there were enough. Once the budget is used
// up, no more pieces are joined.
func (f *finder) spendReadBudget(n int64) bool {
	f.readBudget -= n
	return f.readBudget >= 0
}
