package logdir

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"iter"
	"math"
	"sort"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/stream/ratelimit"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file reads a partition's batches across its segments. After an interrupted compaction, some records may exist
// only in a .log.swap, so by default the scan reads the logs that the broker will have once startup has renamed such
// files.

// Loaded returns the partition with its complete .swap files in place. It caches
// Partition.AfterSwaps.
func (v *View) Loaded() *Partition { return v.loaded() }

// Logs returns the logs as the broker's next startup will leave them, by base offset.
func (v *View) Logs() []Entry { return v.Loaded().Logs() }

// ScanOptions choose what View.Batches reads.
type ScanOptions struct {
	// Logs are the files to read; nil means View.Logs.
	Logs []Entry
	// From lets the scan skip the batches before this offset. It may still yield some of them.
	From int64
	// OnlyFrom also lets the scan skip everything after the batch with the offset From.
	OnlyFrom bool
	// Headers skips the records, and only verifies checksums where the batch boundaries are
	// uncertain.
	Headers bool
	// IsLastRead lets the view release each log after its batches.
	IsLastRead bool
	// Begin, if not nil, is called before the batches of each file.
	Begin func(log *Entry)
	// Opened, if not nil, is called after Begin with the file's content, and the position at which its scan begins.
	Opened func(log *Entry, r io.ReaderAt, size, from int64)
}

// Batches yields the batches of the partition in order, as recordbatch.Scanner does for one log:
// damage is a *recordbatch.CorruptError, with or without a batch. A running broker's unfinished
// write isn't reported as damage. After any other error, the scan continues with the next log.
func (v *View) Batches(o ScanOptions) iter.Seq2[*recordbatch.Batch, error] {
	return func(yield func(*recordbatch.Batch, error) bool) {
		logs := o.Logs
		if logs == nil {
			logs = v.Logs()
		}
		for i := range logs {
			if o.From > 0 && i+1 < len(logs) && logs[i+1].ParsedName.BaseOffset <= o.From {
				continue
			}
			if !v.scan(&logs[i], &o, yield) {
				return
			}
			if o.IsLastRead {
				v.Release(&logs[i])
			}
		}
	}
}

// scan yields the batches of one log, and reports whether to continue with the next log.
func (v *View) scan(log *Entry, o *ScanOptions, yield func(*recordbatch.Batch, error) bool) bool {
	f, size, err := log.Open()
	if err != nil {
		return yield(nil, err)
	}
	defer f.Close()
	if o.Begin != nil {
		o.Begin(log)
	}
	options := recordbatch.Options{File: log.Path}
	if log.ParsedName.Kind == KindLog {
		options.Base = max(0, log.ParsedName.BaseOffset)
		options.From = v.SegmentOf(log).Position(f, size, o.From)
	}
	if o.Opened != nil {
		o.Opened(log, f, size, options.From)
	}
	if o.OnlyFrom {
		options.To = endOfBatch(f, size, options.From, o.From)
	}
	scanner := recordbatch.NewScanner(ratelimit.Until(v.ctx, f), size, options)
	batches := scanner.Batches
	if o.Headers {
		batches = scanner.Headers
	}
	for b, err := range batches() {
		if err != nil {
			damage, ok := errors.AsType[*recordbatch.CorruptError](err)
			if !ok {
				return yield(nil, fmt.Errorf("%s: %w", log.Path, withoutPath(err))) && v.ctx.Err() == nil
			}
			// Skip apparent damage that is only a write that the running broker hasn't finished.
			if (v.LockHeld || v.packedWhileRunning()) && v.UnfinishedWrite(new(finding.FromCorrupt(damage))) != "" {
				continue
			}
		}
		if !yield(b, err) {
			return false
		}
	}
	return true
}

// endOfBatch returns where the batch with an offset ends, or size if the headers from a
// position on don't lead to it.
func endOfBatch(log io.ReaderAt, size, position, offset int64) int64 {
	for b, err := range recordbatch.Headers(log, size, position) {
		if err == nil && b.LastOffset() >= offset {
			return b.EndPosition()
		}
	}
	return size
}

// HeaderIn returns the header at a position of a log, without verifying its checksum. It returns nil if there is no
// header, or if it can't be read, which is left to a scan of the log to report.
func HeaderIn(log io.ReaderAt, size, position int64) *recordbatch.Batch {
	for header, err := range recordbatch.Headers(log, size, position) {
		if err == nil {
			return header
		}
	}
	return nil
}

// IsIntact reports whether the batch of a header has a right checksum.
func IsIntact(log io.ReaderAt, size int64, header *recordbatch.Batch) bool {
	options := recordbatch.Options{From: header.Position, To: header.EndPosition()}
	for _, err := range recordbatch.NewScanner(log, size, options).Batches() {
		return err == nil
	}
	return false
}

// Batches opens a file, and scans it with a recordbatch.Scanner. If it can't be opened, that error is the only item.
func (e *Entry) Batches(o recordbatch.Options) iter.Seq2[*recordbatch.Batch, error] {
	return func(yield func(*recordbatch.Batch, error) bool) {
		f, size, err := e.Open()
		if err != nil {
			yield(nil, err)
			return
		}
		defer f.Close()
		o.File = e.Path
		recordbatch.NewScanner(f, size, o).Batches()(yield)
	}
}

// HeadersFrom opens the segment's log, and yields its headers from some batch at or before an offset. It verifies no checksum,
// and ends at damage. An error means that the log could not be read.
func (s Segment) HeadersFrom(offset int64) iter.Seq2[*recordbatch.Batch, error] {
	return func(yield func(*recordbatch.Batch, error) bool) {
		if s.Log == nil {
			return
		}
		log, size, err := s.Log.Open()
		if err != nil {
			yield(nil, err)
			return
		}
		defer log.Close()
		for header, err := range recordbatch.Headers(log, size, s.Position(log, size, offset)) {
			if _, damaged := errors.AsType[*recordbatch.CorruptError](err); damaged || !yield(header, err) {
				return
			}
		}
	}
}

// FirstHeader is HeaderIn for the first batch of a log. e may be nil.
func (e *Entry) FirstHeader() *recordbatch.Batch {
	if header, isKept := e.keptFirstHeader(); isKept {
		return header
	}
	return Parse(e, func(log io.ReaderAt, size int64) (*recordbatch.Batch, error) { return HeaderIn(log, size, 0), nil }).Value
}

// FirstLengthIsTooSmall reports whether a log begins with a length that no batch can have, such as 0.
func (e *Entry) FirstLengthIsTooSmall() bool {
	const lengthPosition, smallestLength = 8, 14 // LegacyRecord.RECORD_OVERHEAD_V0
	return Parse(e, func(log io.ReaderAt, _ int64) (bool, error) {
		var length [4]byte
		_, err := log.ReadAt(length[:], lengthPosition)
		return int32(binary.BigEndian.Uint32(length[:])) < smallestLength, err
	}).Value
}

// HeaderAt returns the header of the batch that begins at an offset, or nil if the logs show none.
// An error means that the log could not be read.
func (p *Partition) HeaderAt(offset int64) (*recordbatch.Batch, error) {
	b, err := p.HeaderWith(offset)
	if b == nil || b.BaseOffset() != offset {
		return nil, err
	}
	return b, nil
}

// HeaderWith is like HeaderAt, but the offset may be anywhere in the batch.
func (p *Partition) HeaderWith(offset int64) (*recordbatch.Batch, error) {
	after := sort.Search(len(p.Segments), func(i int) bool { return p.Segments[i].BaseOffset > offset })
	if after == 0 {
		return nil, nil
	}
	for b, err := range p.Segments[after-1].HeadersFrom(offset) {
		if err != nil || b.BaseOffset() > offset {
			return nil, err
		}
		if b.LastOffset() >= offset {
			return b, nil
		}
	}
	return nil, nil
}

// IsIndexedFrom reports whether the .index has an entry at or after a position of the log. Zeros from there on have
// then replaced batches, and aren't preallocated space.
func (s Segment) IsIndexedFrom(position int64) bool {
	last, found := s.lastIndexEntry(math.MaxInt64)
	return found && last.Position > 0 && int64(last.Position) >= position
}

// LacksIndexedBatch reports whether the log has no batch where the last entry of its .index points. That also means something
// beside a running broker, which writes a batch before its entry, so the log is opened anew after the index was read.
func (s Segment) LacksIndexedBatch() bool {
	last, found := s.lastIndexEntry(math.MaxInt64)
	if !found || last.Position <= 0 || s.Log == nil {
		return false
	}
	log, size, err := s.Log.FS().OpenFile(s.Log.Path)
	if err != nil {
		return false
	}
	defer log.Close()
	return HeaderIn(log, size, int64(last.Position)) == nil
}

// lastIndexEntry returns the last entry of the .index that isn't after an offset, without verifying it.
func (s Segment) lastIndexEntry(offset int64) (last indexfile.OffsetEntry, found bool) {
	if s.Index == nil {
		return last, false
	}
	f, indexSize, err := s.Index.Open()
	if err != nil {
		return last, false
	}
	defer f.Close()
	index := indexfile.NewOffsetReader(f, indexSize, s.BaseOffset)
	// The zeros at the end of a preallocated index count as later entries.
	firstLater := sort.Search(index.Slots(), func(i int) bool {
		e, err := index.Entry(i)
		isPreallocated := i > 0 && e.Position == 0
		return err != nil || e.Offset > offset || isPreallocated
	})
	last, err = index.Entry(firstLater - 1) // fails if firstLater is 0
	return last, err == nil
}

// Position returns from where to scan the segment's log for an offset, or 0 if the index is of no use.
//
// It doesn't decide whether an entry is right or a batch is in place, and reports nothing. It only promises that no
// earlier batch has the offset, whether the index or the log is damaged. A walk that begins inside a file has to believe
// its first batch, so the scan begins one entry earlier unless something confirms the offsets of that batch.
func (s Segment) Position(log io.ReaderAt, size, offset int64) int64 {
	start, found := s.scanStart(log, size, offset)
	if found && !start.isConfirmed() {
		start, found = s.scanStart(log, size, start.indexedAs-1)
	}
	if !found || start.overlapsNext() {
		return 0
	}
	return start.position
}

// scanStart is an intact batch to which an index entry points.
type scanStart struct {
	position   int64
	indexedAs  int64 // the offset in the entry
	lastOffset int64
	next       *int64 // the offset in the header after the batch, if there is one
	legacy     bool   // it is a v0 or v1 message, whose header and index entry may name different ends of it
}

func (s scanStart) isConfirmed() bool {
	isContinued := s.next != nil && *s.next == s.lastOffset+1
	return !s.legacy && (s.indexedAs == s.lastOffset || isContinued)
}

func (s scanStart) overlapsNext() bool { return s.next != nil && *s.next <= s.lastOffset }

// scanStart returns the batch of the last index entry that isn't after an offset. It returns false unless the batch is
// intact, and begins between the segment's base offset and the entry's offset.
func (s Segment) scanStart(log io.ReaderAt, size, offset int64) (start scanStart, found bool) {
	if offset <= s.BaseOffset {
		return start, false
	}
	e, found := s.lastIndexEntry(offset)
	start = scanStart{position: int64(e.Position), indexedAs: e.Offset}
	if !found || start.position <= 0 || start.position >= size {
		return start, false
	}
	b := HeaderIn(log, size, start.position)
	if b == nil || b.Offset < s.BaseOffset || b.Offset > e.Offset || !IsIntact(log, size, b) {
		return start, false
	}
	start.lastOffset = b.LastOffset()
	start.legacy = b.IsLegacy()
	if next := HeaderIn(log, size, b.EndPosition()); next != nil {
		start.next = &next.Offset
	}
	return start, true
}
