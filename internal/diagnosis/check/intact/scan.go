package intact

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"math"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/base/stream/blocks"
	"github.com/kafsck/kafsck/internal/base/text/jsonvalue"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file is the first stage of a Reader, which scans the files for batches with valid checksums, and records the
// damage between them.
//
// Each batch becomes an Entry, and each range of bytes that is left out of the result becomes a Left. For example:
//
//	batch 0-9 | batch 10-19 with a wrong checksum | batch 20-29
//	Entry       Left                                Entry with AfterLoss
//
// While the scan passes damage, it sets r.inDamage and collects the positions in r.damage. At the next intact batch,
// healDamage tries to repair those bytes in memory, for example by undoing a flipped bit.

// waitingLeft is a range of skipped bytes. It is queued until the batches before it have been
// returned.
type waitingLeft struct {
	logIndex int // the index of its log in Reader.logs
	left     *Left
	// damage is nil if the offsets of left are final. Otherwise they follow from the neighbours, once those are known.
	damage *logcheck.Damage
}

// follows reports whether the range begins where another ends.
func (w waitingLeft) follows(other waitingLeft) bool {
	return w.logIndex == other.logIndex && w.left.Position == other.left.EndPosition
}

func (w waitingLeft) before(logIndex int, position int64) bool {
	if w.logIndex != logIndex {
		return w.logIndex < logIndex
	}
	return w.left.Position < position
}

// scanAll yields the batches with valid checksums in file order. It yields them in groups, because
// yielding a small batch costs more than reading it.
func (r *Reader) scanAll(ctx context.Context) iter.Seq2[[]*Entry, error] {
	return func(yield func([]*Entry, error) bool) {
		const maxGroupSize = 32 << 10
		var group []*Entry
		var groupSize int64 // in bytes
		var previous int64  // the last offset of the latest batch in the same log
		add := func(e *Entry, err error) bool {
			if err != nil {
				return yield(nil, err)
			}
			if e.First <= previous && !e.AfterLoss {
				e.Log.FindOverlaps(ctx)
			}
			previous = e.Last
			group = append(group, e)
			groupSize += e.Batch.Size
			if groupSize < maxGroupSize {
				return true
			}
			full := group
			group = group[:0]
			groupSize = 0
			return yield(full, nil)
		}
		for number, log := range r.logs {
			if r.options.From > 0 && log.endsBefore(r.options.From) {
				continue
			}
			r.logIndex = number
			previous = math.MinInt64
			if !r.scanLog(ctx, log, add) {
				return
			}
		}
		yield(group, nil)
	}
}

// newEntry returns an empty entry for a batch of log. It reuses a released one if it can.
func (r *Reader) newEntry(log *Log) (e *Entry) {
	if n := len(r.spare); n > 0 {
		e, r.spare = r.spare[n-1], r.spare[:n-1]
		*e = Entry{}
	} else {
		e = new(Entry)
	}
	e.Log, e.logIndex, e.reader = log, r.logIndex, r
	return e
}

// isFramed reports whether damage is exactly one batch with a wrong checksum.
func isFramed(item *recordbatch.Item) bool {
	f := finding.FromCorrupt(item.Err)
	return item.IsBatch() && f.Code == finding.BatchCRCMismatch && f.EndPosition <= item.Batch.EndPosition()
}

// noteLoss records one more damaged item since the last intact batch.
//
// If all these items are complete batches with wrong checksums, r.damagedBases is the range of their base offsets. Two
// such batches, 10-19 and 20-29, give 10 to 20, so no batch that begins at 25 can be hidden in the damage.
// r.damagedBases is nil once an item is anything else, or begins below r.damage.expected, the offset after the last
// intact batch.
func (r *Reader) noteLoss(item *recordbatch.Item) {
	switch base := item.Batch.BaseOffset(); {
	case !isFramed(item) || base < r.damage.expected:
		r.damagedBases = nil
	case !r.inDamage: // this is the first damage since the last intact batch
		r.damagedBases = &offsets.Span{First: base, Last: base}
	case r.damagedBases != nil:
		r.damagedBases.Last = max(r.damagedBases.Last, base)
	}
	r.inDamage = true
}

// scanLog yields the batches with valid checksums in one log. It returns false if the whole scan must stop.
func (r *Reader) scanLog(ctx context.Context, log *Log, yield func(*Entry, error) bool) bool {
	// Each file begins a new series of intact batches (see beginIsland), with no damaged header before it.
	r.island, r.declaredLast = new(Island), -1
	// Only a log that was found on a disk image has parts, which are its byte ranges in that image. It has one part,
	// unless it is a single batch that the file system stored in two pieces.
	if log.parts != nil && r.logIndex > 0 {
		r.inDamage = true // the bytes between two such logs weren't usable
	}
	if len(log.parts) > 1 {
		return r.scanPieces(ctx, log, yield)
	}
	f, size, err := log.open()
	if err != nil {
		// A whole file that can't be read must not hide the others.
		r.fail(err)
		r.inDamage, r.damagedBases = true, nil
		r.queueLeft(&Left{File: log.Path, FirstOffset: -1, LastOffset: -1, Reason: Unreadable, Message: err.Error()})
		return true
	}
	r.open[f]++ // counts the users of the file, which is closed when the last one releases it
	defer r.open.release(f)
	if r.options.LookAhead {
		log.lookAhead(ctx, f, size)
	}
	disk := &tolerant{r: f} // reads bad sectors as zeros, and keeps the first I/O error in disk.first
	defer func() { r.fail(disk.first) }()
	options := recordbatch.Options{File: log.Path, Base: log.BaseOffset}
	if len(log.parts) == 1 {
		options.From, options.To = log.parts[0].Position, log.parts[0].EndPosition
	} else if r.options.FromPosition > 0 {
		options.From = r.options.FromPosition
		r.resumed = true
	} else if log.Named && r.options.From > 0 {
		// The segment's index can be used to skip the batches before the first requested offset.
		options.From = log.files().Position(f, size, r.options.From)
		r.resumed = options.From > 0 // this From is a byte position, whereas r.options.From is an offset
	}
	for chunk, err := range recordbatch.NewScanner(disk, size, options).Chunks() {
		if err == nil {
			err = ctx.Err()
		}
		if err != nil {
			chunk.Release()
			yield(nil, err)
			return false
		}
		if !r.scanChunk(log, f, disk, chunk, yield) {
			return false
		}
	}
	const noNextOffset = -1 // no intact batch follows any damage at the end of the file
	return r.healDamage(log, disk, noNextOffset, yield)
}

// scanPieces yields the batch of a log that consists of two separate ranges of a disk image.
func (r *Reader) scanPieces(ctx context.Context, log *Log, yield func(*Entry, error) bool) bool {
	var data []byte
	for _, p := range log.parts {
		f, _, err := log.fs.OpenFile(p.File)
		if err == nil {
			piece := make([]byte, p.EndPosition-p.Position)
			err = blocks.ReadFull(&tolerant{r: f}, piece, p.Position)
			data = append(data, piece...)
			err = errors.Join(err, f.Close(), ctx.Err())
		}
		if err != nil {
			yield(nil, err)
			return false
		}
	}
	memory := &tolerant{r: bytes.NewReader(data)}
	for chunk, err := range recordbatch.NewScanner(memory, int64(len(data)), recordbatch.Options{File: log.Path}).Chunks() {
		if err != nil {
			yield(nil, err)
			return false
		}
		if !r.scanChunk(log, nil, memory, chunk, yield) {
			return false
		}
	}
	return true
}

// scanChunk yields the intact batches of a chunk. The chunk is held until the last of these batches is released, and so is
// its file f if one of them is still to be read from there. f is nil for bytes in memory.
func (r *Reader) scanChunk(log *Log, f *logdir.File, disk *tolerant, chunk *recordbatch.Chunk, yield func(*Entry, error) bool) bool {
	held := &heldChunk{chunk: chunk, users: 1}
	// The window can span hundreds of small logs, which must not all stay open.
	if slices.ContainsFunc(chunk.Items, isLeftInFile) {
		held.log = f
	}
	r.open[held.log]++
	defer held.release(r.open)
	for i := range chunk.Items {
		item := &chunk.Items[i]
		if item.Err != nil {
			r.recordDamage(log, disk, item)
			continue
		}
		// Zeroed bytes that reach up to this batch may have overwritten a part of its base offset too.
		afterZeros := r.damage.exists() && zerosBefore(disk, item.Batch.Position)
		// Yield what can be healed in the damage before this batch, if there is any.
		if !r.healDamage(log, disk, item.Batch.BaseOffset(), yield) {
			return false
		}
		held.users++
		e := r.newEntry(log)
		e.Batch, e.chunk, e.afterZeros = item.Batch, held, afterZeros
		r.completeEntry(e)
		if !yield(e, nil) {
			e.Release()
			return false
		}
	}
	return true
}

// isLeftInFile reports whether an item is a batch that was too large to load.
func isLeftInFile(item recordbatch.Item) bool {
	return item.Batch.Data == nil && item.Batch.HasContent()
}

// completeEntry gives a newly found batch its byte positions, its offsets and what is known of the damage before it. It
// then resets that state for the next batch.
func (r *Reader) completeEntry(e *Entry) {
	e.FromPosition = e.Batch.Position
	e.ToPosition = e.Batch.EndPosition()
	e.AfterLoss = r.inDamage
	e.damagedBases = r.damagedBases
	if parts := e.Log.parts; len(parts) > 1 {
		e.FromPosition, e.ToPosition, e.Rest = parts[0].Position, parts[0].EndPosition, &parts[1]
	}
	e.readOffsets(&r.decoder)
	// r.declaredLast is the highest last offset in the headers of the damaged batches just before e, or −1. If e
	// overlaps them, one of the offsets is wrong. Those headers then count as unrecognisable bytes, which may hide any
	// offset.
	if e.First <= r.declaredLast {
		r.beginIsland()
		e.damagedBases = nil
	}
	r.island.bytes += e.Batch.Size
	e.Island = r.island
	r.declaredLast = -1
	r.inDamage, r.damagedBases = false, nil
	if e.First >= r.damage.expected {
		r.damage.expected = e.Last + 1
	}
	// If the scan began inside the file, the offsets before its first batch are not missing.
	if r.resumed {
		r.expected = e.First
		r.resumed = false
	}
}

// zerosBefore reports whether a run of zeros ends at a position. One zero says nothing: most
// batches end with one.
func zerosBefore(disk io.ReaderAt, position int64) bool {
	var buffer, zeros [4]byte
	n := min(position, int64(len(buffer)))
	return blocks.ReadFull(disk, buffer[:n], position-n) == nil && buffer == zeros
}

// beginIsland ends the current island at unrecognisable bytes, and begins the next one. An island is a series of
// intact batches between such bytes. Its size is counted, because a small one may be just the value of a damaged
// record that looks like batches.
func (r *Reader) beginIsland() {
	r.island.damageAfter = true
	r.island = &Island{damageBefore: true}
}

// rate reports whether a fault is only a write that a broker hasn't finished, or preallocated space. Its Broker field then says so.
func (r *Reader) rate(log *Log, fault *finding.Finding) (isExpected bool) {
	if log.entry == nil {
		return false
	}
	fault.SetFile(log.entry.Partition().Subject(log.Path))
	if why := log.entry.Partition().UnfinishedWrite(fault); why != "" {
		fault.Broker = why
		return true
	}
	if r.options.Assessor == nil || r.inDamage {
		return false
	}
	if r.options.Assessor.Rate(log.entry.Partition(), log.entry, fault); !fault.Code.IsTail() {
		return false
	}
	fault.Broker = "the broker had not finished its last write, or had preallocated this space"
	return finding.OutcomeOf(fault) == outcome.Fine
}

// recordDamage records bytes that aren't an intact batch.
func (r *Reader) recordDamage(log *Log, disk *tolerant, item *recordbatch.Item) {
	fault := finding.FromCorrupt(item.Err)
	isExpected := r.rate(log, &fault)
	l := &Left{
		File: log.Path, Position: fault.Position, EndPosition: fault.EndPosition,
		FirstOffset: jsonvalue.Offset(fault.Offset), LastOffset: jsonvalue.Offset(fault.LastOffset),
		Reason: string(fault.Code), Message: fault.Message,
	}
	if item.IsBatch() {
		l.EndPosition = max(l.EndPosition, item.Batch.EndPosition())
		l.Batches = 1
	}
	l.IsDoubt = fault.Detail.MayHideBatches
	if isExpected {
		l.Reason, l.Message = BeingWritten, fault.Broker // the bytes are skipped, but aren't a loss
		l.IsUnfinishedBatch = fault.Code != finding.LogZeroTail
	} else {
		r.noteLoss(item)
		r.damage.add(l)
	}
	if item.IsBatch() {
		r.declaredLast = max(r.declaredLast, item.Batch.LastOffset())
	} else {
		r.beginIsland()
	}
	if n := disk.unreadable(l.Position, l.EndPosition); n > 0 {
		r.unreadable += n
		l.Reason, l.Message = Unreadable, fmt.Sprintf("the disk can't read all of this range: %v", disk.first)
	}
	r.queueLeft(l)
	// The neighbours aren't known before the first batch of a scan that began inside the file, or after the last log.
	endsLastLog := fault.Code.IsTail() && r.logs[r.logIndex].NextBaseOffset < 0
	if !endsLastLog && !r.resumed {
		var header *recordbatch.Batch
		if item.IsBatch() {
			header = &item.Batch
		}
		r.unreported[len(r.unreported)-1].damage = new(logcheck.DamageAt(disk, header, item.Err))
	}
}

func (r *Reader) queueLeft(l *Left) {
	r.unreported = append(r.unreported, waitingLeft{logIndex: r.logIndex, left: l})
}

// fail keeps the first I/O error, without stopping the scan.
func (r *Reader) fail(err error) {
	if r.failure == nil && !errors.Is(err, io.EOF) {
		r.failure = err
	}
}
