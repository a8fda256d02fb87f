package logcheck

import (
	"cmp"
	"context"
	"errors"
	"io"
	"math"
	"slices"
	"sync/atomic"

	"github.com/kafsck/kafsck/internal/base/stream/ratelimit"
	"github.com/kafsck/kafsck/internal/base/stream/readonly"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
)

// lookahead reads the part of a log that the caller of a Walk hasn't reached yet. An undamaged log needs it only at
// gaps in the offsets. A read error ends it silently, because the caller is going to meet that error too.
type lookahead struct {
	ctx  context.Context
	log  budgeted
	size int64

	// headers are consecutive batches whose checksums were not verified.
	headers []Batch

	// The result of the last scan, which has verified the checksums between the positions start and end.
	start, end int64
	batches    []Batch
	damage     []damagedRange
	failed     bool
	scanner    *recordbatch.Scanner
	decoder    *recordbatch.Decoder // for wrappers
}

// damagedRange is damage that a scan has reported as one item.
type damagedRange struct {
	position, end int64
	code          finding.Code
	framed        bool  // it is a batch with a right length
	first         int64 // the base offset of that batch, or 0 if it is a v0 or v1 message
}

// Limits of one look ahead.
const (
	successorBytes = 64 << 10 // of headers that are read to find the next one
	windowBytes    = 8 << 20  // a window ends after this many bytes, if it has two batches
	scanBytes      = 1 << 20  // a scan is only worth starting for this many
	scanItems      = 16 << 10 // bounds the memory
)

func newLookahead(ctx context.Context, log io.ReaderAt, size int64) lookahead {
	const (
		passes    = 4
		allowance = 256 << 20
	)
	limit := min(size, math.MaxInt64/(2*passes))*passes + allowance
	return lookahead{ctx: ctx, log: budgeted{ratelimit.Until(ctx, log), new(atomic.Int64), limit}, size: size}
}

// successor returns the header at a position, or nil if there is none.
func (l *lookahead) successor(position int64) *Batch {
	for len(l.headers) > 0 && l.headers[0].Position < position {
		l.headers = l.headers[1:]
	}
	if len(l.headers) == 0 || l.headers[0].Position != position {
		l.readHeaders(position, successorBytes)
	}
	if len(l.headers) == 0 {
		return nil
	}
	return &l.headers[0]
}

// readHeaders reads the headers of a window from a position on, within a number of bytes. It reports whether their
// lengths are in order.
func (l *lookahead) readHeaders(position, bytes int64) bool {
	l.headers = l.headers[:0]
	for header, err := range recordbatch.Headers(l.log, l.size, position) {
		if err != nil {
			return false
		}
		var b Batch
		b.Set(header)
		l.headers = append(l.headers, b)
		if len(l.headers) == WindowBatches || b.End-position >= bytes {
			break
		}
	}
	return true
}

// moveTo makes batches and damage begin at a position, and cover a window from there.
func (l *lookahead) moveTo(position, base int64) {
	for len(l.batches) > 0 && l.batches[0].Position < position {
		l.batches = l.batches[1:]
	}
	for len(l.damage) > 0 && l.damage[0].position < position {
		l.damage = l.damage[1:]
	}
	isInside := l.start <= position && position < l.end
	isMostlyDamage := len(l.damage) >= scanItems/2
	isEnough := l.hasWindows(1, position) || l.complete() || isMostlyDamage
	coversWindow := isInside && isEnough
	if !l.failed && !coversWindow {
		l.scan(position, base)
	}
}

// hasWindows reports whether the batches, which begin at a position, fill n windows by their number or their size.
func (l *lookahead) hasWindows(n int, position int64) bool {
	fullByNumber := len(l.batches) > n*WindowBatches
	fullBySize := len(l.batches) >= 2 && l.end-position >= int64(n)*windowBytes
	return fullByNumber || fullBySize
}

func (l *lookahead) complete() bool { return l.end >= l.size && !l.failed }

func (l *lookahead) scan(position, base int64) {
	l.start = position
	l.end = position
	l.batches = nil
	l.damage = nil
	if position >= l.size {
		return
	}
	// A new scanner may read many megabytes to try other lengths for damaged batches. A restarted one shares that
	// allowance with the earlier scans.
	if l.scanner == nil {
		l.scanner = recordbatch.NewScanner(l.log, l.size, recordbatch.Options{From: position, Base: max(base, 0)})
	} else {
		l.scanner = l.scanner.Restart(position)
	}
	for b, err := range l.scanner.Batches() {
		if damage, ok := errors.AsType[*recordbatch.CorruptError](err); ok {
			l.addDamage(b, damage)
		} else if err != nil {
			l.failed = true
			return
		} else {
			l.addBatch(b, base)
		}
		// Read more than one window, so that the next faults can use the result too.
		hasReadEnough := l.hasWindows(2, position) && l.end-position >= scanBytes
		isOutOfRoom := len(l.batches)+len(l.damage) >= scanItems
		if hasReadEnough || isOutOfRoom {
			return
		}
	}
}

func (l *lookahead) addBatch(header *recordbatch.Batch, base int64) {
	var b Batch
	b.Set(header)
	if b.hidesFirst {
		l.unwrap(&b, header, base)
	}
	l.batches = append(l.batches, b)
	l.end = b.End
}

// unwrap adds the content of a wrapper to b, if it can be decoded.
func (l *lookahead) unwrap(b *Batch, wrapper *recordbatch.Batch, base int64) {
	if l.decoder == nil {
		l.decoder = new(recordbatch.Decoder)
		l.decoder.Within(l.ctx)
	}
	if content, ok := Unwrap(l.decoder, wrapper); ok {
		b.SetContent(content, base)
	}
}

// lastBefore returns the last offset of the batch that ends at a position. It follows the headers from an earlier one.
func (l *lookahead) lastBefore(position, from int64) (last int64, found bool) {
	for header, err := range recordbatch.Headers(l.log, position, from) {
		if err == nil && header.EndPosition() == position {
			return header.LastOffset(), true
		}
	}
	return 0, false
}

func (l *lookahead) addDamage(b *recordbatch.Batch, e *recordbatch.CorruptError) {
	d := damagedRange{position: e.Position, end: e.EndPosition, code: finding.FromCorrupt(e).Code, framed: b != nil}
	if b != nil && !b.IsLegacy() {
		d.first = b.Offset
	}
	l.damage = append(l.damage, d)
	l.end = d.end
}

// from returns the batches of the last scan from a position on.
func (l *lookahead) from(position int64) []Batch {
	first, _ := slices.BinarySearchFunc(l.batches, position, func(b Batch, p int64) int { return cmp.Compare(b.Position, p) })
	return l.batches[first:]
}

// fill gives a window the batches from a position on.
func (l *lookahead) fill(w *Window, position int64) {
	ahead := l.from(position)
	w.Ahead = ahead[:min(len(ahead), WindowBatches)]
	w.Complete = l.complete() && len(ahead) <= WindowBatches
	w.BeforeDamage = len(l.damage) > 0 && l.damage[len(l.damage)-1].end == l.size
}

// budgeted limits the bytes that are read ahead, so that a log with faults everywhere can't make a walk slow.
type budgeted struct {
	log   io.ReaderAt
	read  *atomic.Int64
	limit int64
}

var errBudget = errors.New("too many bytes were read ahead")

func (b budgeted) ReadAt(p []byte, position int64) (int, error) {
	if b.read.Add(int64(len(p))) > b.limit {
		return 0, errBudget
	}
	return b.log.ReadAt(p, position)
}

// NextData lets a scan skip the holes of a sparse file.
func (b budgeted) NextData(position int64) (int64, error) { return readonly.NextData(b.log, position) }
