package startup

import (
	"bytes"
	"math"

	"github.com/kafsck/kafsck/indexfile"
)

// A starting broker looks up offsets in the indexes, for example to find the end of the log, so a wrong entry can
// change the outcome. This file gives the simulated broker the same answers. They come from the file on disk, or
// from memory (file.index) if the simulation has rebuilt that index.

// builtIndex is an offset index that a recovery or a split wrote. If the index is
// long and the offsets in the log rise from batch to batch, only the last entry
// is kept. That doesn't change the result of any lookup: a scan that begins
// earlier ends at the same batch.
type builtIndex struct {
	bytes   []byte // all entries, or nil
	entries int
	last    indexfile.OffsetEntry
}

// maxKeptIndexBytes is the size in bytes up to which a rebuilt index is kept whole.
const maxKeptIndexBytes = 64 << 10

// offsetOrder says whether the offsets in a log are known to rise from batch to batch.
type offsetOrder bool

const (
	knownToRise  offsetOrder = true
	orderUnknown offsetOrder = false
)

// newBuiltIndex keeps the index that b has built for the segment with this base offset.
func newBuiltIndex(b *indexfile.OffsetBuilder, base int64, order offsetOrder) *builtIndex {
	o := &builtIndex{entries: b.Entries(), last: indexfile.OffsetEntry{Offset: base}}
	data := b.Bytes()
	if o.entries > 0 {
		o.last, _ = indexfile.ParseOffsetEntry(data[len(data)-indexfile.OffsetEntrySize:], base)
	}
	if order != knownToRise || len(data) <= maxKeptIndexBytes {
		o.bytes = bytes.Clone(data)
	}
	return o
}

// indexSize returns the size of a new index file.
func (l *load) indexSize(kind indexfile.Kind) (int64, error) {
	size := l.options.MaxIndexSize
	if size < kind.EntrySize() {
		return 0, throw(classIllegalArg, "Invalid max index size: %d", size)
	}
	return int64(size - size%kind.EntrySize()), nil
}

// index returns the file of the offset or time index, and creates it if it is
// missing.
func (s *segment) index(kind indexfile.Kind) (*file, error) {
	name := s.name(kind.Suffix())
	if f := s.l.dir.files[name]; f != nil {
		return f, nil
	}
	size, err := s.l.indexSize(kind)
	if err != nil {
		return nil, err
	}
	return s.l.dir.create(name, size), nil
}

// sizedIndexes returns the indexes that the release creates for every segment.
func (l *load) sizedIndexes() []indexfile.Kind {
	if l.options.Version.Before(0, 10, 1) {
		return []indexfile.Kind{indexfile.Offset}
	}
	return []indexfile.Kind{indexfile.Offset, indexfile.Time}
}

// makeIndexes creates the offset and the time index if they are missing.
func (s *segment) makeIndexes() error {
	for _, kind := range s.l.sizedIndexes() {
		if _, err := s.index(kind); err != nil {
			return err
		}
	}
	return nil
}

// read calls use with a reader of an offset index on disk, and the number of entries that fit into the file (its
// slots). A broker counts all of them as entries, even those that are only preallocated zeros.
func (s *segment) read(f *file, use func(r *indexfile.OffsetReader, entries int) error) error {
	if f.size > math.MaxInt32 {
		return s.l.failureOnDisk(throw(classIllegalArg, "Size exceeds Integer.MAX_VALUE"), f.name, noPosition)
	}
	r, closeFile, err := s.l.open(f)
	if err != nil {
		return err
	}
	defer closeFile()
	reader := indexfile.NewOffsetReader(r, f.size, s.base)
	reader.File = f.source
	return use(reader, reader.Slots())
}

// lastIndexed returns the offset of the last entry, or the base offset
// (OffsetIndex.lastOffset).
func (s *segment) lastIndexed() (offset int64, err error) {
	f, err := s.index(indexfile.Offset)
	if err != nil {
		return 0, err
	}
	if f.index != nil {
		return f.index.last.Offset, nil
	}
	offset = s.base
	err = s.read(f, func(r *indexfile.OffsetReader, entries int) error {
		if entries == 0 {
			return nil
		}
		e, err := r.Entry(entries - 1)
		offset = e.Offset
		return err
	})
	return offset, err
}

// lookup returns the position from which a search for an offset begins, or 0 if no entry is low enough.
func (s *segment) lookup(target int64) (position int64, err error) {
	f, err := s.index(indexfile.Offset)
	if err != nil {
		return 0, err
	}
	if f.index != nil {
		return f.index.lookup(target, s.base)
	}
	err = s.read(f, func(r *indexfile.OffsetReader, entries int) error {
		found, err := r.Lookup(target, entries, nil /* no buffer for the compared slots */)
		position = int64(found.Entry.Position)
		return err
	})
	return position, err
}

// lookup returns the position of the last kept entry at or below the offset target, or 0 if there is none.
func (o *builtIndex) lookup(target, base int64) (position int64, err error) {
	if o.bytes == nil {
		if o.entries > 0 && o.last.Offset <= target {
			return int64(o.last.Position), nil
		}
		return 0, nil
	}
	r := indexfile.NewOffsetReader(bytes.NewReader(o.bytes), int64(len(o.bytes)), base)
	found, err := r.Lookup(target, r.Slots(), nil /* no buffer for the compared slots */)
	return int64(found.Entry.Position), err
}

// truncateTo removes the entries from an offset on. If only the last entry was
// kept, it removes all of them: lookups then scan from 0.
func (o *builtIndex) truncateTo(offset, base int64) *builtIndex {
	left := &builtIndex{last: indexfile.OffsetEntry{Offset: base}}
	for data := o.bytes; len(data) >= indexfile.OffsetEntrySize; data = data[indexfile.OffsetEntrySize:] {
		e, _ := indexfile.ParseOffsetEntry(data, base)
		if e.Offset >= offset {
			break
		}
		left.bytes = indexfile.AppendOffsetEntry(left.bytes, e)
		left.last = e
		left.entries++
	}
	return left
}
