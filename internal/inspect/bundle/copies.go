package bundle

import (
	"errors"
	"fmt"
	"io"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/check/foreign"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/statefile"
)

// A support bundle must not contain record data, but a damaged file may hold bytes of any other file. So an index is
// only copied into the bundle if all its entries are plausible, and a producer snapshot only if it is valid.

// errImplausible means that a file isn't copied, because it may contain data of another file. The bundle is still made,
// and the file is reported as left out.
var errImplausible = errors.New("has implausible bytes that may come from another file, as can happen in a file system repair")

// addBinaryCopy adds a copy of an index or a producer snapshot, without preallocated zeros
// and without an incomplete last entry.
func (b *builder) addBinaryCopy(it *item) error {
	r, size, err := it.entry.Open()
	if err != nil {
		return err
	}
	defer r.Close()
	used, err := b.usedBytes(it, r, size)
	if err != nil {
		return err
	}
	w := b.spool.begin("files/"+it.shown, "a copy of "+it.shown)
	w.member.modTime = it.entry.ModTime.Unix()
	if used < size {
		w.member.Note = fmt.Sprintf("%d of %d bytes: the rest are zeros, or a part of an entry", used, size)
	}
	if n, err := io.Copy(w, io.NewSectionReader(r, 0, used)); err != nil {
		return errors.Join(fmt.Errorf("%s: %w", it.entry.Path, err), w.end())
	} else if n < used {
		w.member.Note = fmt.Sprintf("%d bytes: the file became shorter while it was read", n)
	}
	return w.end()
}

// usedBytes returns how many bytes of the file hold entries, or errImplausible if one of them looks like
// foreign data.
func (b *builder) usedBytes(it *item, r io.ReaderAt, size int64) (used int64, err error) {
	base := max(it.entry.ParsedName.BaseOffset, 0)
	switch it.entry.ParsedName.Kind {
	case logdir.KindOffsetIndex:
		logSize := b.logSizes[logdir.SiblingPath(it.entry.Path, logdir.KindLog)]
		isForeign := func(e *indexfile.OffsetEntry) bool { return foreign.InOffsetEntry(e, logSize) }
		return plausibleBytes(&indexfile.NewOffsetReader(r, size, base).Reader, isForeign)
	case logdir.KindTimeIndex:
		return plausibleBytes(&indexfile.NewTimeReader(r, size, base).Reader, foreign.InTimeEntry)
	case logdir.KindTxnIndex:
		return plausibleBytes(&indexfile.NewTxnReader(r, size, base).Reader, foreign.InTxnEntry)
	}
	info, err := statefile.ScanProducerSnapshot(r, size, func(statefile.ProducerEntry) error { return nil })
	if err == nil && info.TrailingBytes > 0 {
		err = errImplausible
	}
	return size, err
}

// plausibleBytes returns how many bytes hold entries, if all of them are plausible.
func plausibleBytes[E any](r *indexfile.Reader[E], isForeign func(*E) bool) (int64, error) {
	layout, err := r.Layout()
	if err != nil {
		return 0, err
	}
	for e, err := range r.EntriesBetween(0, layout.Entries) {
		if err != nil {
			return 0, err
		}
		if isForeign(&e) {
			return 0, errImplausible
		}
	}
	return layout.UsedBytes(), nil
}
