package logdir

import (
	"path/filepath"
	"sync"
	"sync/atomic"

	"github.com/kafsck/kafsck/internal/base/stream/readonly"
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
	// readersOf counts the readers that have asked for each segment, by base offset: see pin.
	readersOf map[int64]int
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

// pin adds a reader of the segments of some files. Workers that check named files join and leave one view, which may
// last for the whole run, so it can't wait for its end to close their logs.
func (o *openFiles) pin(files []*Entry) {
	o.mutex.Lock()
	defer o.mutex.Unlock()
	if o.readersOf == nil {
		o.readersOf = make(map[int64]int)
	}
	for _, e := range files {
		o.readersOf[e.ParsedName.BaseOffset]++
	}
}

// unpin undoes pin, and gives up the files of all segments that have no reader.
func (o *openFiles) unpin(files []*Entry) {
	o.mutex.Lock()
	defer o.mutex.Unlock()
	for _, e := range files {
		o.readersOf[e.ParsedName.BaseOffset]--
	}
	for key := range o.held {
		if name := ParseName(filepath.Base(key)); name.Kind.IsSegment() && o.readersOf[name.BaseOffset] == 0 {
			o.drop(key)
		}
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
