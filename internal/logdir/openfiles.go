package logdir

import (
	"path/filepath"
	"sync"
	"sync/atomic"

	"github.com/kafsck/kafsck/internal/stream/readonly"
)

// heldFiles is the number of files that all views of the process hold open. Beyond
// maxHeldFiles, which leaves more than half of the process's limit for other uses, a
// file is opened each time it is read.
var (
	heldFiles    atomic.Int64
	maxHeldFiles = min(4096, readonly.MostOpen()/2-32)
)

// openFiles are the files that a View keeps open, so that they stay readable if a running broker renames or deletes
// them. The zero value keeps none: see begin.
type openFiles struct {
	mutex sync.Mutex
	// Both maps are keyed by clean paths, and are nil before begin and after end.
	held     map[string]*File
	released map[string]bool
}

// begin makes open keep the files.
func (o *openFiles) begin() {
	o.mutex.Lock()
	defer o.mutex.Unlock()
	o.held, o.released = make(map[string]*File), make(map[string]bool)
}

// end gives up all files. Each stays open for as long as a reader has its own handle.
func (o *openFiles) end() {
	o.mutex.Lock()
	defer o.mutex.Unlock()
	for key := range o.held {
		o.drop(key)
	}
	o.held, o.released = nil, nil
}

// open returns a new handle of a file, which it only opens on the disk if it doesn't have it yet.
func (o *openFiles) open(e *Entry, fsys *FS) (*File, int64, error) {
	o.mutex.Lock()
	defer o.mutex.Unlock()
	key := filepath.Clean(e.Path)
	if file := o.held[key]; file != nil {
		return file.newHandle(), file.size.Load(), nil
	}
	file, size, err := e.openOnDisk(fsys)
	hasRoom := o.held != nil && heldFiles.Load() < maxHeldFiles
	if err == nil && hasRoom && !o.released[key] {
		o.keep(key, file.openFile)
	}
	return file, size, err
}

// substitute makes open return a file in place of the one on the disk.
func (o *openFiles) substitute(file *openFile) {
	o.mutex.Lock()
	defer o.mutex.Unlock()
	o.keep(filepath.Clean(file.path), file)
}

// release gives up a file for good, so that it is opened each time it is read. A substitute stays.
func (o *openFiles) release(e *Entry) {
	o.mutex.Lock()
	defer o.mutex.Unlock()
	key := filepath.Clean(e.Path)
	if file := o.held[key]; file != nil && file.opened != nil {
		o.drop(key)
		o.released[key] = true
	}
}

func (o *openFiles) wasReleased(e *Entry) bool {
	o.mutex.Lock()
	defer o.mutex.Unlock()
	return o.released[filepath.Clean(e.Path)]
}

// size returns the size of a file as it was opened, or else as it was listed.
func (o *openFiles) size(e *Entry) int64 {
	o.mutex.Lock()
	defer o.mutex.Unlock()
	if file := o.held[filepath.Clean(e.Path)]; file != nil {
		return file.size.Load()
	}
	return e.Size
}

func (o *openFiles) keep(key string, file *openFile) {
	heldFiles.Add(1)
	o.held[key] = file.newHandle()
}

func (o *openFiles) drop(key string) {
	_ = o.held[key].Close()
	heldFiles.Add(-1)
	delete(o.held, key)
}
