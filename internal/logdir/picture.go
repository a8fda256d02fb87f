package logdir

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"sync/atomic"

	"github.com/kafsck/kafsck/internal/stream/readonly"
)

// Picture is a partition as it was at one moment, for reading several of its files
// together. A running broker creates, renames and deletes files one by one
// meanwhile; the files of a picture stay as they are.
type Picture struct {
	*Partition
	held map[string]keptFile
}

type keptFile struct {
	file *readonly.File
	size int64
}

// mostKept is how many files all pictures together hold open. Further files are
// opened when they are read. Systems allow at least 1024 open files.
const mostKept = 500

// kept is the number of files held open.
var kept atomic.Int64

// Hold lists the partition again if a broker is running, and opens the chosen
// files, so that their content stays available even if they are renamed or deleted.
// Without a broker, the picture uses the existing listing, and files are opened
// when they are read. The error is about the directory; it is a GoneError if that
// was deleted.
func (p *Partition) Hold(files func(*Partition) []Entry) (*Picture, error) {
	if !HeldAround(p.Path) {
		return &Picture{Partition: p}, nil
	}
	var picture *Picture
	now, err := p.Relist()
	if err != nil {
		return nil, err
	}
	new(Patience).Until(context.Background(), func() bool { return err == nil }, func() bool {
		picture.Close()
		picture = &Picture{now, make(map[string]keptFile)}
		chosen := files(now)
		whole := picture.open(chosen)
		now, err = p.Relist()
		return whole && err == nil && slices.EqualFunc(chosen, files(now), sameName)
	})
	if err != nil {
		picture.Close()
		return nil, err
	}
	return picture, nil
}

func sameName(a, b Entry) bool { return a.Name == b.Name }

// open opens files. It returns false if one of them was deleted.
func (p *Picture) open(files []Entry) bool {
	for i := range files {
		if kept.Load() >= mostKept {
			return true
		}
		f, size, err := OpenFile(files[i].Path)
		switch {
		case errors.Is(err, fs.ErrNotExist):
			return false
		case err != nil:
			continue // the error is reported when the file is opened
		}
		kept.Add(1)
		p.held[files[i].Path] = keptFile{f, size}
	}
	return true
}

// Open opens a listed file, or returns the one held open, with its size at that
// moment. A picture must be complete, so a deleted file is an ordinary error here.
func (p *Picture) Open(path string) (*Kept, int64, error) {
	if p != nil {
		if k, ok := p.held[path]; ok {
			return &Kept{k.file, true}, k.size, nil
		}
	}
	f, size, err := OpenFile(path)
	if err != nil {
		return nil, 0, err
	}
	return &Kept{f, false}, size, nil
}

// Size returns the size that a listed file had at the moment of the picture.
func (p *Picture) Size(e *Entry) int64 {
	if k, ok := p.held[e.Path]; ok {
		return k.size
	}
	return e.Size
}

// Close closes the files held open.
func (p *Picture) Close() {
	if p == nil {
		return
	}
	for path, k := range p.held {
		_ = k.file.Close()
		kept.Add(-1)
		delete(p.held, path)
	}
}

// Kept is an open file of a picture.
type Kept struct {
	*readonly.File
	held bool
}

// Close closes the file, unless the picture holds it.
func (k *Kept) Close() error {
	if k.held {
		return nil
	}
	return k.File.Close()
}
