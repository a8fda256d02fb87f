package logdir

import (
	"context"
	"errors"

	"github.com/kafsck/kafsck/internal/statefile"
)

// OpenSnapshot is Open for a producer snapshot. A broker writes snapshots in place
// (ProducerStateManager.writeSnapshot), so one may be half written. If a broker is running, the
// result is therefore a copy in memory, which is retaken for up to a second until it is valid.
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
		picture, n, whole, failed := statefile.PictureSnapshot(source, source.size.Load())
		f, size, err = &File{r: picture, held: true}, n, errors.Join(failed, source.Close())
		f.size.Store(n)
		source = nil
		return whole || err != nil
	})
	return f, size, err
}
