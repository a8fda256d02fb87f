package digest

import (
	"context"
	"errors"
	"io"
	"math"
	"slices"

	"github.com/kafsck/kafsck/internal/base/stream/ratelimit"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/leaderepoch"
	"github.com/kafsck/kafsck/recordbatch"
)

// Segment is the digest of one .log file: checksums of its batches, by which replicas are compared.
// "kafsck scrub" saves it between its runs, so that a later Read can continue from there. The zero value
// means that nothing was read.
type Segment struct {
	// Cells has one checksum for each range of offsets.
	Cells Cells `json:"Cells"`
	// End is the offset after its last batch, 0 if it has none.
	End int64 `json:"End"`
	// Epochs are the leader epochs of its batches.
	Epochs leaderepoch.History `json:"Epochs"`
	// Damaged are the offsets of damaged batches, at most mostDamaged ranges.
	Damaged []Range `json:"Damaged"`
	// Cleaned means that a batch has fewer records than offsets, or a delete horizon: only
	// the cleaner leaves such batches.
	Cleaned bool `json:"Cleaned"`

	// Position is where the next Read continues: after the last intact batch, which
	// begins at LastPosition. LastSum is a hash of that batch's header, which shows whether it is still there.
	Position     int64  `json:"Position"`
	LastPosition int64  `json:"LastPosition"`
	LastSum      uint64 `json:"LastSum"`
}

// Range is a range of offsets, both inclusive.
type Range struct {
	First int64 `json:"First"`
	Last  int64 `json:"Last"`
}

// mostDamaged limits the ranges of damage in a digest. The last range covers the
// rest.
const mostDamaged = 8

// Log is the .log file of a segment, with the range of offsets that the file may contain.
type Log struct {
	*logdir.Entry
	Base int64
	// Next is the base offset of the next segment, math.MaxInt64 for the newest.
	Next int64
	// MayBeCompacted is as in a logcheck.Log, and may be nil.
	MayBeCompacted func() bool
	// OnFault, if not nil, gets the finding about each fault.
	OnFault func(finding.Finding)
}

func (l Log) isNewest() bool { return l.Next == math.MaxInt64 }

func (l Log) segment() logcheck.Segment {
	s := logcheck.Segment{File: l.Path, Base: l.Base, Next: l.Next, Partition: l.Partition()}
	if l.isNewest() {
		s.Next = -1
	}
	return s
}

// LogAt returns logs[i]. logs are the .log files of a partition, sorted by base offset.
func LogAt(logs []logdir.Entry, i int) Log {
	log := Log{Entry: &logs[i], Base: logs[i].ParsedName.BaseOffset, Next: math.MaxInt64}
	if i+1 < len(logs) {
		log.Next = logs[i+1].ParsedName.BaseOffset
	}
	return log
}

// Read continues where the previous Read ended. It starts again if the last batch
// has changed, because the log was truncated or replaced. damaged reports whether
// the log has anything but intact batches in order; an incomplete end counts. An
// error means that reading failed, or that ctx ended: the segment then covers what
// was read before.
func (s *Segment) Read(ctx context.Context, r io.ReaderAt, size int64, log Log) (damaged bool, err error) {
	pass := s.Begin(ctx, r, size, log)
	for step, err := range pass.walk.Steps() {
		if err != nil {
			return pass.End(), err
		}
		if !pass.take(step) {
			break
		}
	}
	return pass.End(), nil
}

// Pass adds the batches of one scan to a Segment.
type Pass struct {
	segment *Segment
	log     Log
	size    int64
	walk    *logcheck.Walk
	epochs  leaderepoch.Builder
	damaged bool
}

// Begin is Read for a caller that scans the log itself, from the Position that the segment has afterwards. It passes the
// batches to Add, and then calls End.
func (s *Segment) Begin(ctx context.Context, r io.ReaderAt, size int64, log Log) *Pass {
	if !s.Continues(r, size) {
		*s = Segment{}
	}
	// Damage after the last intact batch is about to be read again, so forget it.
	s.Damaged = slices.DeleteFunc(s.Damaged, func(r Range) bool { return r.First >= s.End })
	walk := logcheck.NewWalk(ctx, logcheck.Log{
		Segment: log.segment(), Reader: ratelimit.Until(ctx, r), Size: size, From: s.Position, MayBeCompacted: log.MayBeCompacted,
	})
	walk.ResumeAfter(s.End - 1)
	return &Pass{segment: s, log: log, size: size, walk: walk}
}

// Add takes the next chunk of a closed log.
func (p *Pass) Add(chunk *recordbatch.Chunk) {
	for i := range chunk.Items {
		p.take(p.walk.StepInChunk(chunk, i))
	}
}

// take returns false at the batch that a broker is writing, which is left to the next pass.
func (p *Pass) take(step *logcheck.Step) (goOn bool) {
	f := step.Finding
	// What looks like damage may be the unfinished work of a running broker.
	if step.Damaged && f != nil && p.log.Partition().UnfinishedWrite(f) != "" {
		return !p.log.isNewest()
	}
	p.damaged = p.damaged || f != nil
	// The next segment's checksums cover the offsets from its base on.
	if step.InPlace() && step.Batch.Offset < p.log.Next {
		p.segment.add(step.Batch, p.size)
		p.epochs.Add(step.Batch)
	} else if f != nil {
		p.segment.damage(f, p.log)
	}
	return true
}

// End completes the segment. damaged is as for Read.
func (p *Pass) End() (damaged bool) {
	p.segment.Epochs = addEpochs(p.segment.Epochs, p.epochs.History())
	return p.damaged
}

// Clone returns a copy that shares nothing.
func (s *Segment) Clone() *Segment {
	c := *s
	c.Cells.Sums, c.Epochs, c.Damaged = slices.Clone(s.Cells.Sums), slices.Clone(s.Epochs), slices.Clone(s.Damaged)
	return &c
}

// Continues reports whether the last batch that was read is still there.
func (s *Segment) Continues(r io.ReaderAt, size int64) bool {
	if s.Position == 0 || s.Position > size {
		return false
	}
	var header [recordbatch.HeaderSize]byte
	n, err := r.ReadAt(header[:], s.LastPosition)
	// A v0 or v1 message at the end of the file can be shorter than a v2 header.
	shortButUsable := errors.Is(err, io.EOF) && n > recordbatch.MagicPosition
	if err != nil && !shortButUsable {
		return false
	}
	var b recordbatch.Batch
	recordbatch.ParseHeader(&b, header[:], s.LastPosition)
	headerHash := batchSum(&b).S1
	return headerHash == s.LastSum
}

// add adds an intact batch to the digest. The number of cells is limited by logSize. At the limit, cells are
// merged into wider ones, so no batch is left out.
func (s *Segment) add(b *recordbatch.Batch, logSize int64) {
	sum := s.Cells.AddBatch(b, logSize)
	s.End = max(s.End, b.LastOffset()+1)
	s.Position = b.EndPosition()
	s.LastPosition = b.Position
	s.LastSum = sum.S1
	s.Cleaned = s.Cleaned || logcheck.Compacted(b)
}

// damage records the offsets of a fault. It ignores zeros at the end of a log, and an incomplete last batch in the
// newest segment, because both only mark the end of the written data. That is no verdict, which the receiver of OnFault
// gives. It asks which offsets of two digests can't be compared, and a stored digest must not change when its broker stops.
func (s *Segment) damage(f *finding.Finding, log Log) {
	if log.OnFault != nil {
		log.OnFault(*f)
	}
	interruptedWrite := f.Code == finding.LogTornTail && log.isNewest()
	if f.Code == finding.LogZeroTail || interruptedWrite {
		return
	}
	// A fault that has cost no offset still marks the log as damaged, at the offset that the log has reached.
	r := Range{f.Offset, f.LastOffset}
	if r.First < log.Base || r.First >= log.Next {
		r.First = max(s.End, log.Base)
	}
	if r.Last < r.First || r.Last >= log.Next {
		r.Last = r.First
	}
	s.Damaged = addRange(s.Damaged, r)
}

// addRange appends a range. It extends the last range instead if r is adjacent to it, or if the list is full.
func addRange(list []Range, r Range) []Range {
	if n := len(list); n > 0 && (n == mostDamaged || list[n-1].Last+1 == r.First) {
		list[n-1].Last = max(list[n-1].Last, r.Last)
		return list
	}
	return append(list, r)
}

// addEpochs appends the new epochs of later batches.
func addEpochs(h, later leaderepoch.History) leaderepoch.History {
	for _, e := range later {
		if e.Epoch > h.Latest() {
			h = append(h, e)
		}
	}
	return h
}
