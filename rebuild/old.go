package rebuild

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"io/fs"
	"iter"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/diagnosis/check/indexcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// maxCompared is the size in bytes of the largest old index whose entries are
// compared one by one. A broker's own are 10 MiB by default; a larger one is
// only hashed.
const maxCompared = 64 << 20

// compare compares a rebuilt index, whose bytes are in x.content, with the old file at x.File. It sets x.Before,
// which describes the old file, x.Identical, and x.Diff, which counts the added, removed and changed entries. If
// there is no old file, it sets nothing. hashes asks for the old file's SHA-256 too.
func (x *Index) compare(p *logdir.Partition, hashes bool) error {
	f, size, err := p.OpenFile(x.File)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer f.Close()
	x.Before = &Before{Bytes: size}
	var old io.ReaderAt = f
	// readBack returns nil if the file has exactly these bytes.
	x.Identical = size == x.Bytes && readBack(f, x.content) == nil
	if x.Identical {
		old = bytes.NewReader(x.content) // saves reading the file again
	}
	if hashes {
		if x.Before.SHA256, err = hashOf(old, size); err != nil {
			return err
		}
	}
	layout, err := layoutOf(x.Kind, old, size)
	if err != nil {
		return err
	}
	x.Before.Entries = layout.Used
	x.Before.Preallocated = layout.Preallocated()
	if layout.UsedBytes() > maxCompared {
		return nil
	}
	used := make([]byte, layout.UsedBytes())
	if n, err := old.ReadAt(used, 0); n < len(used) {
		return err
	}
	x.Diff = diff(x.Kind, used, x.content)
	return nil
}

// layoutOf finds out how many entries of an index file are in use (Used), and whether preallocated zeros follow
// them. The base offset doesn't matter for that, so it passes 0.
func layoutOf(kind indexfile.Kind, f io.ReaderAt, size int64) (indexfile.Layout, error) {
	switch kind {
	case indexfile.Offset:
		return indexfile.NewOffsetReader(f, size, 0).Layout()
	case indexfile.Time:
		return indexfile.NewTimeReader(f, size, 0).Layout()
	}
	return indexfile.NewTxnReader(f, size, 0).Layout()
}

// entryReader is the reader of one kind of index.
type entryReader[E any] interface {
	EntriesBetween(from, to int) iter.Seq2[E, error]
	Layout() (indexfile.Layout, error)
}

// entriesOf returns the entries of an old index by slot, as far as they can be read and checked.
func entriesOf[E any, R entryReader[E]](index *logdir.Entry, newReader func(io.ReaderAt, int64, int64) R) (entries []E) {
	f, size, err := index.Open()
	if err != nil {
		return nil
	}
	defer f.Close()
	r := newReader(f, size, index.ParsedName.BaseOffset)
	layout, err := r.Layout()
	if err != nil {
		return nil
	}
	for e, err := range r.EntriesBetween(0, min(layout.Entries, indexcheck.MostEntries)) {
		if err != nil {
			break
		}
		entries = append(entries, e)
	}
	return entries
}

// usableEntries returns the entries of an old index for which a check has a certain verdict.
func usableEntries[E any, R entryReader[E]](index *logdir.Entry, newReader func(io.ReaderAt, int64, int64) R,
	checked indexcheck.Checker, isUsable func(indexcheck.Entry) bool,
) (usable []E) {
	for slot, e := range entriesOf(index, newReader) {
		if isUsable(checked.Entry(slot)) {
			usable = append(usable, e)
		}
	}
	return usable
}

func hashOf(f io.ReaderAt, size int64) (string, error) {
	hash := sha256.New()
	// Large reads skip the holes of a preallocated file.
	_, err := io.CopyBuffer(hash, io.NewSectionReader(f, 0, size), make([]byte, min(size+1, 128<<10)))
	return hex.EncodeToString(hash.Sum(nil)), err
}
