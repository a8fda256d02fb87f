package logdir

import (
	"context"
	"errors"

	"github.com/kafsck/kafsck/internal/disk/statefile"
)

// OpenSnapshot is Open for a producer snapshot. A broker writes snapshots in place
// (ProducerStateManager.writeSnapshot), so one may be half written. If a broker is running, the
// result is therefore a copy in memory, which is retaken for up to a second until it is valid.
func (e *Entry) OpenSnapshot(ctx context.Context) (f *File, size int64, err error) {
	f, size, err = e.Open()
	tooLargeToCopy := size > statefile.MostCopied
	if err != nil || tooLargeToCopy || !e.Partition().Locked() {
		return f, size, err
	}
	// The first attempt copies the file that is already open. Each later attempt opens it again, to get its new size.
	source := f
	e.Partition().Await(ctx, func() bool {
		if source == nil {
			if source, _, _ = e.FS().OpenFile(e.Path); source == nil {
				return true // deleted: keep the previous content
			}
		}
		inMemory, n, valid, readErr := statefile.CopySnapshot(source, source.size.Load())
		f = (&openFile{r: inMemory}).newHandle()
		size = n
		err = errors.Join(readErr, source.Close())
		f.size.Store(n)
		source = nil
		return valid || err != nil
	})
	return f, size, err
}
