package recordbatch

import (
	"fmt"
	"io"
	"iter"
	"sync"

	"github.com/kafsck/kafsck/internal/base/stream/blocks"
)

// Options configure how a Scanner reads a log.
type Options struct {
	// File is the name used in errors.
	File string
	// From and To limit the scan, in bytes. From must be the start of a batch.
	// To = 0 means the size of the file. A batch that crosses To counts as cut
	// there.
	From, To int64
	// Base is the base offset of the segment. It helps to recognize batches
	// after the framing was lost. 0 is always allowed.
	Base int64
	// FramingOnly skips the checksum of a batch whose length is certainly right: its header is plausible (a broker
	// could have written it), and is followed by another such header with the next offset. Such a batch has Checked
	// false, so Valid returns false. Checksums are still verified everywhere else, such as at gaps in the offsets, at
	// the end of a file and around damage.
	FramingOnly bool
	// Image means that the file is not a log but contains several files, like a disk image. Another file may begin at
	// each sector, so after damage the scan needs more evidence before it skips an intact batch as part of a record's
	// value.
	Image bool
}

// Scanner walks the entries of a log file: sequentially, in large reads, in
// constant memory. If the framing breaks, it reports the damage, searches for
// the next position at which a plausible header has a matching checksum, and
// continues there. One damaged batch never hides the next.
//
// An entry is a batch, or a message of the formats v0 and v1. The framing is
// the chain of length fields that leads from each entry to the next.
type Scanner struct {
	r         io.ReaderAt
	options   Options
	end       int64
	inspector *inspector // classifies whatever isn't an intact batch, and finds the next intact one
}

// NewScanner returns a Scanner for size bytes of r. It reads nothing yet. r may
// have a method
//
//	NextData(position int64) (int64, error)
//
// that returns the first position, from the given one on, that may hold
// something other than zeros, as known for a sparse file. The scan then skips
// the bytes before it.
func NewScanner(r io.ReaderAt, size int64, options Options) *Scanner {
	end := size
	if options.To > 0 && options.To < size {
		end = options.To
	}
	const noCachedSearch = -1
	return &Scanner{
		r: r, options: options, end: end,
		inspector: &inspector{r: r, end: end, base: options.Base, image: options.Image, intactFrom: noCachedSearch, logBatchFrom: noCachedSearch},
	}
}

// Restart returns a Scanner for the same file and options that begins at another batch. It takes over what s knows
// about the file's checksums, so that many short scans of a damaged log read about as much as one long scan. s must not
// be used afterwards.
func (s *Scanner) Restart(from int64) *Scanner {
	options := s.options
	options.From = from
	next := NewScanner(s.r, s.end, options)
	next.inspector.checksumBytesRead = s.inspector.checksumBytesRead
	next.inspector.ranges = s.inspector.ranges
	return next
}

// Item is one step of a scan: a batch, with or without damage, or damaged bytes
// that belong to no batch. In the latter case Batch.Size is 0.
type Item struct {
	Batch Batch
	Err   *CorruptError
}

// IsBatch reports whether the item holds a batch.
func (i *Item) IsBatch() bool { return i.Batch.Size > 0 }

// Chunk is a run of consecutive items together with their bytes. It belongs to
// the consumer until Release.
type Chunk struct {
	Items  []Item
	buffer *blocks.Buffer
}

// Release returns the chunk's memory. Its items and bytes must not be used
// afterwards.
func (c *Chunk) Release() {
	if c == nil {
		return
	}
	buffer := c.buffer
	c.buffer = nil
	if buffer != nil {
		buffer.Release()
	}
	c.Items = c.Items[:0]
	chunkPool.Put(c)
}

var chunkPool = sync.Pool{New: func() any { return new(Chunk) }}

// Batches yields every batch in order, with the damage found in its header or
// checksum, if any. Damage outside of batches comes with a nil batch. Both are
// *CorruptError. Any other error comes from reading the file and ends the scan.
// A batch and its Data are valid until the next step.
func (s *Scanner) Batches() iter.Seq2[*Batch, error] {
	return func(yield func(*Batch, error) bool) {
		for chunk, err := range s.Chunks() {
			if err != nil {
				yield(nil, err)
				return
			}
			for i := range chunk.Items {
				item := &chunk.Items[i]
				var batch *Batch
				if item.IsBatch() {
					batch = &item.Batch
				}
				var damage error
				if item.Err != nil {
					damage = item.Err
				}
				if !yield(batch, damage) {
					chunk.Release()
					return
				}
			}
			chunk.Release()
		}
	}
}

// Chunks yields the same as Batches, in runs of up to a megabyte, for consumers
// that use several workers. The consumer must release each chunk. An error
// comes from reading the file and ends the scan.
func (s *Scanner) Chunks() iter.Seq2[*Chunk, error] {
	return func(yield func(*Chunk, error) bool) {
		reader := blocks.New(s.r, s.options.From, s.end)
		defer reader.Stop()
		position := s.options.From // of the next entry
		var need int64             // its size, as far as known
		var carry []byte           // bytes from position on that were left over from the last block
		var carried *blocks.Buffer
		defer func() { carried.Release() }()
		for position < s.end {
			var err error
			at := blocks.Block{Position: position, Data: carry, Buffer: carried}
			if need != inMemory {
				// The new block begins with a copy of carry, so the buffer that holds carry can be released.
				at, err = reader.Next(carry, position, need)
				carried.Release()
			}
			carry, carried = nil, nil
			if err != nil {
				yield(nil, s.ioError(err))
				return
			}
			chunk := chunkPool.Get().(*Chunk)
			chunk.buffer = at.Buffer
			next, rest, wanted, err := s.frame(chunk, at.Data, position)
			if err != nil {
				chunk.Release()
				yield(nil, s.ioError(err))
				return
			}
			position, need = next, wanted
			if len(rest) > 0 {
				carry, carried = rest, at.Buffer.Retain()
			}
			if len(chunk.Items) == 0 {
				chunk.Release()
				continue
			}
			if !yield(chunk, nil) {
				return
			}
		}
	}
}

func (s *Scanner) ioError(err error) error {
	if s.options.File == "" {
		return err
	}
	return fmt.Errorf("%s: %w", s.options.File, err)
}

const (
	// inMemory is returned as the size needed if the next entry is already in
	// memory and only the chunk was full.
	inMemory = -1
	// maxDamaged is how many damaged items a chunk holds. The description of
	// damage takes more memory than the bytes of a small batch.
	maxDamaged = 512
	// maxItems keeps a chunk of small batches in the processor's cache.
	maxItems = 2048
)

// frame cuts data, which starts at position, into items. It returns the position of the next entry, the part of data
// from there on, and how many bytes that entry needs, or inMemory if it stopped because the chunk is full.
func (s *Scanner) frame(chunk *Chunk, data []byte, position int64) (next int64, rest []byte, need int64, err error) {
	damaged := 0
	for {
		left := s.end - position
		if left <= 0 {
			return position, nil, 0, nil
		}
		if int64(len(data)) < min(left, maxHeader) {
			return position, data, maxHeader, nil
		}
		n := len(chunk.Items)
		if n == maxItems {
			return position, data, inMemory, nil
		}
		if n < cap(chunk.Items) {
			chunk.Items = chunk.Items[:n+1]
		} else {
			chunk.Items = append(chunk.Items, Item{})
		}
		item := &chunk.Items[n]
		item.Err = nil
		b := &item.Batch
		intact, needs := s.parseIntact(b, data, position)
		if intact {
			position += b.Size
			data = data[b.Size:]
			continue
		}
		if needs > int64(len(data)) {
			chunk.Items = chunk.Items[:n]
			return position, data, needs, nil
		}
		// The inspector reads the entry from the file again, and retries if a running broker changes it meanwhile.
		// item.Err is nil if the batch is intact after all.
		if *item, err = s.inspector.classifyWithRetries(position); err != nil {
			chunk.Items = chunk.Items[:n]
			return position, nil, 0, err
		}
		if item.Err != nil {
			item.Err.File = s.options.File
		}
		step := item.Batch.Size
		switch {
		case !item.IsBatch(): // damaged bytes, which are skipped
			step = item.Err.EndPosition - position
		case step <= int64(len(data)): // a batch that is completely in memory
			item.Batch.Data = data[:step:step]
			if item.Err == nil && checksum(item.Batch.Magic, item.Batch.Data) != item.Batch.CRC {
				// The batch is intact in the file but not in data, so a broker has written it since data was read.
				if err := blocks.ReadFull(s.r, item.Batch.Data, position); err != nil {
					chunk.Items = chunk.Items[:n]
					return position, nil, 0, err
				}
			}
		case step <= maxLoaded: // ask for the rest of the batch, and classify it again
			chunk.Items = chunk.Items[:n]
			return position, data, step, nil
		default: // too large to load, so a Decoder reads it from the file
			item.Batch.source = s.r
		}
		position += step
		data = data[min(step, int64(len(data))):]
		if damaged++; damaged >= maxDamaged && len(data) > 0 {
			return position, data, inMemory, nil
		}
	}
}

// parseIntact parses the entry at the start of data and reports whether it is complete and intact: by its checksum, or
// by its framing if that is enough. If data is too short to decide, it returns how many bytes it needs. A result of
// false and 0 leaves the decision to the inspector.
func (s *Scanner) parseIntact(b *Batch, data []byte, position int64) (intact bool, needs int64) {
	// minHeader bytes reach up to the magic byte, and maxHeader bytes hold the complete header of any format.
	if len(data) < minHeader {
		return false, 0
	}
	parseHeader(b, data[:min(len(data), maxHeader)], position)
	// Don't load a batch with an impossible length, or one above 2 MiB. Damaged lengths could also make the scan read
	// the same bytes many times, so wrong checksums count against a read budget that grows with the position. Once that
	// is spent, a batch is only loaded if a cheaper test suggests that it is valid.
	if !s.inspector.validLength(b) || b.Size > maxLoaded || (s.inspector.overReadBudget(b) && !s.looksValid(b, data)) {
		return false, 0
	}
	if b.Size > int64(len(data)) {
		return false, b.Size
	}
	b.Data = data[:b.Size:b.Size]
	if s.options.FramingOnly && plausible(b, data[:min(len(data), maxHeader)]) && s.end-b.EndPosition() >= maxHeader {
		next := data[b.Size:]
		if len(next) < maxHeader {
			return false, b.Size + maxHeader
		}
		if follows(b, next[:maxHeader]) {
			return true, 0
		}
	}
	b.ComputedCRC, b.Checked = checksum(b.Magic, b.Data), true
	if b.CRC != b.ComputedCRC {
		s.inspector.checksumBytesRead += b.Size
		return false, 0
	}
	return true, 0
}

// looksValid reports whether the entry at the start of data is likely valid, without loading it. That is cheaper
// because the inspector caches the checksums of ranges that it has read. After a read error it returns true, so that
// the scan tries to load the entry as usual.
func (s *Scanner) looksValid(b *Batch, data []byte) bool {
	var next [maxHeader]byte
	if s.options.FramingOnly && plausible(b, data[:min(len(data), maxHeader)]) && s.end-b.EndPosition() >= maxHeader &&
		(blocks.ReadFull(s.r, next[:], b.EndPosition()) != nil || follows(b, next[:])) {
		return true
	}
	s.inspector.position = b.Position // nothing before this position is read again
	intact, err := s.inspector.intactAtPosition(b.Position)
	return intact || err != nil
}

// follows reports whether head is a plausible header of the batch right after
// b. If b's length wrongly included the next batch, the offsets would have a
// gap.
func follows(b *Batch, head []byte) bool {
	var next Batch
	parseHeader(&next, head, b.EndPosition())
	return plausible(&next, head) && next.Offset == b.LastOffset()+1
}
