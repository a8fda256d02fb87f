package carve

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"time"

	"github.com/kafsck/kafsck/internal/base/clock"
)

// Searching a large disk for batches takes hours. This file saves the runs found so far, so that --resume can continue
// an interrupted search. Each method named code lists the fields of a value for a coder, which either writes or reads
// them.

// saveEvery is how often a search saves its progress, and so how much work a
// killed one can lose.
const saveEvery = 5 * time.Second

// Memory stores the progress of a search, so that another one can continue it.
type Memory struct {
	// Saved is the data that an earlier search last passed to Save. It is ignored if it is damaged, or comes from
	// a search in other sources.
	Saved []byte
	Save  func([]byte) error
	every time.Duration // how often to save; 0 means saveEvery
}

// Saved progress is a line with its version, the numbers in the order of finder.code, and
// a CRC-32 of both. Progress without that line has the layout of version 1.
const (
	header  = "kafsck carve progress, version %d\n"
	version = 1
)

// CheckVersion refuses progress that a newer release has saved.
func CheckVersion(saved []byte) error {
	var found int
	if _, err := fmt.Fscanf(bytes.NewReader(saved), header, &found); err == nil && found > version {
		return fmt.Errorf("this file of saved progress has version %d, but this kafsck reads up to version %d: use a newer kafsck, or remove the file to search again", found, version)
	}
	return nil
}

// coder writes numbers to data, or reads them from it. The same code describes a value for both
// directions.
type coder struct {
	data    []byte
	reading bool
	failed  bool
}

// number encodes or decodes a number as a varint.
func number[T int | int16 | int32 | int64 | uint](c *coder, n *T) {
	if !c.reading {
		c.data = binary.AppendVarint(c.data, int64(*n))
		return
	}
	v, size := binary.Varint(c.data)
	if size <= 0 {
		c.failed = true
		return
	}
	*n, c.data = T(v), c.data[size:]
}

// list encodes or decodes a slice. Each element takes at least one byte.
func list[T any](c *coder, all *[]T, codeElement func(*coder, *T)) {
	n := len(*all)
	number(c, &n)
	if c.reading {
		if n < 0 || n > len(c.data) {
			c.failed = true
			return
		}
		*all = make([]T, n)
	}
	for i := range *all {
		codeElement(c, &(*all)[i])
	}
}

func (p *producer) code(c *coder) {
	number(c, &p.id)
	number(c, &p.epoch)
	number(c, &p.first)
	number(c, &p.last)
	number(c, &p.batch)
}

func (r *run) code(c *coder) {
	for _, n := range []*int64{&r.first, &r.last, &r.from, &r.to, &r.previousRunEnd, &r.batches, &r.records} {
		number(c, n)
	}
	number(c, &r.number)
	number(c, &r.source)
	codeProducer := func(c *coder, p *producer) { p.code(c) }
	list(c, &r.firstProducers, codeProducer)
	list(c, &r.lastProducers, codeProducer)
}

// resumePoint is where a search continues, in one of the sources.
type resumePoint struct {
	source int
	from   int64 // position in that source
	ended  int64 // position where the last run before it ends
}

// code encodes or decodes the progress of a search: the place at which it continues, and all that it has found
// before that place. It returns false if c.data was saved for other sources, or is damaged.
func (f *finder) code(c *coder, at *resumePoint) bool {
	sources := crc32.NewIEEE()
	for _, s := range f.sources {
		_, _ = sources.Write(binary.BigEndian.AppendUint64([]byte(s.Path), uint64(s.Size)))
	}
	// When reading, number overwrites this value with the saved checksum of the sources' paths and sizes.
	saved := int64(sources.Sum32())
	number(c, &saved)
	if saved != int64(sources.Sum32()) {
		return false
	}
	number(c, &at.source)
	number(c, &at.from)
	number(c, &at.ended)
	list(c, &f.runs, func(c *coder, r **run) {
		if c.reading {
			*r = new(run)
		}
		(*r).code(c)
	})
	list(c, &f.copied, func(c *coder, p *pair) { number(c, &p.a); number(c, &p.b) })
	f.copies.code(c)
	return !c.failed
}

// code encodes or decodes the table of batch hashes by which a search recognizes runs that are copies of each other.
func (c *copies) code(to *coder) {
	number(to, &c.shift)
	type seen struct {
		id  int64
		run int32
	}
	all := make([]seen, 0, len(c.seen))
	for id, run := range c.seen {
		all = append(all, seen{int64(id), run})
	}
	list(to, &all, func(to *coder, s *seen) { number(to, &s.id); number(to, &s.run) })
	// When reading, this fills the table. When writing, it changes nothing.
	for _, s := range all {
		c.seen[uint64(s.id)] = s.run
	}
}

// saveIfDue calls save at most once per saveEvery.
func (f *finder) saveIfDue(at resumePoint) error {
	if f.memory == nil || f.sinceSave.Elapsed() < cmp.Or(f.memory.every, saveEvery) {
		return nil
	}
	return f.save(at)
}

// save saves what was found before a place.
func (f *finder) save(at resumePoint) error {
	if f.memory == nil {
		return nil
	}
	c := coder{data: fmt.Appendf(nil, header, version)}
	f.code(&c, &at)
	err := f.memory.Save(binary.BigEndian.AppendUint32(c.data, crc32.ChecksumIEEE(c.data)))
	f.sinceSave = clock.Start()
	return err
}

// restore loads what an earlier search saved, and returns where to continue. If nothing usable was saved, that is the
// zero value, the beginning of the first source.
func (f *finder) restore() (at resumePoint) {
	if f.memory == nil || len(f.memory.Saved) < crc32.Size {
		return at
	}
	end := len(f.memory.Saved) - crc32.Size
	data := f.memory.Saved[:end]
	checksumMatches := crc32.ChecksumIEEE(data) == binary.BigEndian.Uint32(f.memory.Saved[end:])
	numbers := bytes.TrimPrefix(data, fmt.Appendf(nil, header, version))
	original := *f
	if !checksumMatches || !f.code(&coder{data: numbers, reading: true}, &at) {
		// Discard what was decoded. original shares the maps in f.copies with f, so those need replacing too.
		*f = original
		f.copies = newCopies()
		return resumePoint{}
	}
	return at
}
