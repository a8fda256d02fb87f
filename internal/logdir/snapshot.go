package logdir

import (
	"context"
	"errors"
	"io"

	"github.com/kafsck/kafsck/internal/statefile"
)

// WholeSnapshot returns the producer snapshot at path, which r reads. A broker
// writes it in place (ProducerStateManager.writeSnapshot). While a broker is
// running, WholeSnapshot therefore reads until the snapshot is valid, or gives up
// after a while.
func WholeSnapshot(ctx context.Context, path string, r io.ReaderAt, size int64) (io.ReaderAt, int64) {
	if size > statefile.MostPictured || !HeldNear(path) {
		return r, size
	}
	first := true
	new(Patience).Until(ctx, func() bool { return true }, func() bool {
		source, n := r, size
		if !first {
			f, now, err := OpenFile(path)
			if err != nil {
				return true // deleted: keep the previous content
			}
			defer func() { _ = f.Close() }()
			source, n = f, now
		}
		first = false
		picture, n, whole, err := statefile.PictureSnapshot(source, n)
		if err == nil {
			r, size = picture, n
		}
		return whole || err != nil
	})
	return r, size
}

// OpenSnapshot is Open for a producer snapshot. A broker writes it in place
// (ProducerStateManager.writeSnapshot). While one is running, the result is a copy in
// memory, which is made again for a while until it is valid.
func (e *Entry) OpenSnapshot(ctx context.Context) (f *File, size int64, err error) {
	f, size, err = e.Open()
	if err != nil || size > statefile.MostPictured || !e.Partition().Running() {
		return f, size, err
	}
	source := f
	e.Partition().Await(ctx, func() bool {
		if source == nil {
			if source, _, _ = e.FS().OpenFile(e.Path); source == nil {
				return true // deleted: keep the previous content
			}
		}
		picture, n, whole, failed := statefile.PictureSnapshot(source, source.size)
		f, size, err = &File{r: picture, size: n, held: true}, n, errors.Join(failed, source.Close())
		source = nil
		return whole || err != nil
	})
	return f, size, err
}
