package bundle

import (
	"errors"
	"fmt"
	"io"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/diagnosis/check/foreign"
	"github.com/kafsck/kafsck/internal/diagnosis/check/indexcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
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
	used, err := usedBytes(&it.entry, r, size)
	if err != nil {
		return err
	}
	w := b.spool.begin(copiesDir+it.shown, "a copy of "+it.shown)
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
func usedBytes(e *logdir.Entry, r io.ReaderAt, size int64) (int64, error) {
	kind, isIndex := indexcheck.KindOf(e.ParsedName.Kind)
	if !isIndex {
		info, err := statefile.ScanProducerSnapshot(r, size, func(statefile.ProducerEntry) error { return nil })
		if err == nil && info.TrailingBytes > 0 {
			err = errImplausible
		}
		return size, err
	}
	switch isForeign, err := foreign.InIndex(e, r, size); {
	case err != nil:
		return 0, err
	case isForeign:
		return 0, whyForeign(e)
	}
	base := max(e.ParsedName.BaseOffset, 0)
	readLayout := indexfile.NewTxnReader(r, size, base).Layout
	switch kind {
	case indexfile.Offset:
		readLayout = indexfile.NewOffsetReader(r, size, base).Layout
	case indexfile.Time:
		readLayout = indexfile.NewTimeReader(r, size, base).Layout
	}
	layout, err := readLayout()
	return layout.UsedBytes(), err
}

// whyForeign returns errImplausible, unless the cleaner has replaced the segment since it was listed. Its new index then also
// covers the segments that it has merged into it.
func whyForeign(index *logdir.Entry) error {
	if log := index.Segment().Log; log != nil {
		if _, err := log.Stat(); logdir.IsDeletedByBroker(err) {
			return err
		}
	}
	return errImplausible
}
