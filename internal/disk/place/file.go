package place

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"time"

	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// This file has the steps for one file of a Set: write it under a temporary name, sync it, back up the file that it
// replaces if requested, and rename it to its final name. Steps register an undo function with set.onRollback, so that
// a failed commit can be rolled back.

// File is a new file of a set. Its content can be read until Close.
type File struct {
	set     *Set
	in      *folder // the output directory, or a new subdirectory that is renamed as a whole
	name    string
	temp    string  // its temporary name
	stream  *stream // buffers and hashes the writes to the open file; nil once that is synced or removed
	written bool    // whether Close was called
	size    int64
	sum     []byte
	err     error // from writing or syncing

	old    fs.FileInfo // the file that it replaces; nil if none
	keep   bool        // whether to keep the old file as a backup
	backup string
	placed bool // it was renamed from temp to name
}

// Write appends p. The error may come from an earlier call.
func (f *File) Write(p []byte) (int, error) {
	if f.written {
		return 0, fs.ErrClosed
	}
	if err := f.stream.append(p); err != nil {
		return 0, err
	}
	return len(p), nil
}

// ReadAt reads the content written so far.
func (f *File) ReadAt(p []byte, position int64) (int, error) {
	if f.written {
		return 0, fs.ErrClosed
	}
	if err := f.stream.flush(); err != nil {
		return 0, err
	}
	return f.stream.to.ReadAt(p, position)
}

// Size returns the number of bytes written.
func (f *File) Size() int64 {
	if !f.written {
		return f.stream.size
	}
	return f.size
}

// SHA256 returns the checksum of a closed file.
func (f *File) SHA256() []byte { return f.sum }

// Close ends the writing. The set gives the file its name.
func (f *File) Close() error {
	if f.written {
		return nil
	}
	err := f.stream.flush()
	f.stream.release()
	f.written = true
	f.size = f.stream.size
	f.sum = f.stream.sum.Sum(nil)
	f.err = err
	f.set.queueForSync(f) // from here on, only the background sync uses f.err
	return err
}

// Placed reports whether the file has its final name.
func (f *File) Placed() bool { return f.placed || f.in.placed }

// Backup returns the name of the old file's backup, or "".
func (f *File) Backup() string { return f.backup }

// sync makes the content durable and closes the file.
func (f *File) sync() {
	if err := errors.Join(f.err, f.stream.close()); err != nil {
		f.err = fmt.Errorf("%s: %w", f.set.Path(f.name), err)
	}
	f.stream = nil
	awaitingSync.Add(-1)
}

// Discard removes the file from the disk and from its set.
func (f *File) Discard() error {
	if f.set.done {
		return nil
	}
	f.set.syncing.Wait()
	err := f.set.undo(f) // runs this file's undo functions, the newest first
	f.set.forget(f)
	return err
}

// remove removes the file, unless it has its final name.
func (f *File) remove() (err error) {
	if f.stream != nil {
		if f.written {
			awaitingSync.Add(-1)
		}
		f.stream.release()
		err = f.stream.to.Close()
		f.stream, f.written = nil, true
	}
	if !f.placed {
		err = errors.Join(err, f.in.remove(f.temp))
	}
	return err
}

// remove removes an entry. It is no error if the entry no longer exists under this
// name.
func (d *folder) remove(name string) error {
	err := d.fs.Remove(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// backUpOld gives the old file its backup name, after checking that it is still the
// same file as at the beginning.
func (f *File) backUpOld() error {
	if f.old == nil {
		return nil
	}
	d := f.set.dir
	now, err := d.fs.Lstat(f.name)
	switch {
	case err != nil:
		return err
	case !d.fs.SameFile(now, f.old) || now.Size() != f.old.Size() || !now.ModTime().Equal(f.old.ModTime()):
		return errors.New("it was changed while kafsck wrote the new file")
	case !f.keep:
		return nil
	}
	err = fs.ErrExist
	// If the backup name is taken, try the name for the next second.
	for at := d.now(); errors.Is(err, fs.ErrExist); at = at.Add(time.Second) {
		f.backup = logdir.BackupName(f.name, at)
		if err = d.fs.Link(f.name, f.backup); mustDoWithoutLink(err) {
			err = f.copyOld()
		}
	}
	if err != nil {
		f.backup = ""
		return err
	}
	f.set.onRollback(f, func() error {
		if f.placed {
			return nil // there is no other copy of the old content
		}
		err := f.in.remove(f.backup)
		f.backup = ""
		return err
	})
	return nil
}

// mustDoWithoutLink reports whether a hard link has failed although its name may be free. File systems without links
// don't agree on an error: exFAT, for example, returns EPERM on Linux and ERROR_INVALID_FUNCTION on Windows.
func mustDoWithoutLink(err error) bool { return err != nil && !errors.Is(err, fs.ErrExist) }

// maxCopied is the size of the largest old file to copy as a backup. That is enough for any index, because a
// broker can't map a larger one into memory.
const maxCopied = math.MaxInt32

// copyOld makes the backup by copying the old file.
func (f *File) copyOld() error {
	size := f.old.Size()
	if size > maxCopied {
		return fmt.Errorf("a hard link has failed, and the file is too large to copy (%d bytes, the limit is %d)", size, maxCopied)
	}
	old, err := f.in.fs.Open(f.name)
	if err != nil {
		return err
	}
	defer func() { _ = old.Close() }()
	copied, err := f.set.createLike(&File{in: f.in, name: f.backup}, f.name, f.old) // with the old owner and mode
	if err != nil {
		return err
	}
	_, err = io.CopyN(copied, io.NewSectionReader(old, 0, size), size)
	if err = errors.Join(err, copied.Close(), f.set.sync()); err == nil {
		err = copied.moveToFinalName()
	}
	if err != nil {
		return errors.Join(err, copied.Discard())
	}
	f.set.forget(copied) // the copy stays on disk, and backUpOld registers its rollback
	return nil
}

// moveToFinalName gives the file its final name. If no file had that name before, it must not
// replace one created meanwhile.
func (f *File) moveToFinalName() error {
	if inNewSubdirectory := f.in.name != ""; inNewSubdirectory {
		return nil // the file has its final name already; the subdirectory is renamed instead
	}
	if f.old == nil {
		if err := f.set.dir.checkAbsent(f.name); err != nil {
			return err
		}
	}
	dirFS := f.in.fs
	if err := dirFS.Rename(f.temp, f.name); err != nil {
		return err
	}
	f.placed = true
	f.set.onRollback(f, func() (err error) {
		switch {
		case f.backup != "":
			err = dirFS.Rename(f.backup, f.name)
		case f.old == nil:
			err = dirFS.Rename(f.name, f.temp)
		default:
			return nil // the old file was replaced without a backup, so the new one has to stay
		}
		f.placed = err != nil
		return err
	})
	return nil
}
