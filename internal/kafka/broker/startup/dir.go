package startup

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/stream/ratelimit"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/broker/producerstate"
)

// The simulation of broker startup must not change the disk. This file has the in-memory model of a partition directory
// in which the simulation creates, renames and deletes files. The model has names and sizes; the content of an existing
// file is read from disk when it is needed.

// The suffixes and extensions that the loader looks for.
const (
	extLog      = ".log"
	extIndex    = ".index"
	extTime     = ".timeindex"
	extTxn      = ".txnindex"
	extSnapshot = ".snapshot"

	sufDeleted        = ".deleted"
	sufCleaned        = ".cleaned"
	sufSwap           = ".swap"
	checkpointDeleted = ".checkpoint.deleted"

	epochsName   = "leader-epoch-checkpoint"
	metadataName = "partition.metadata"
)

// file is a file of the partition in the model: an existing file, possibly
// truncated, or one that the broker writes.
type file struct {
	name   string
	size   int64
	source string // path of the existing file; "" if the broker creates it
	from   int64  // position in source at which this file begins, if it is a piece of a split segment
	origin string // its name before startup; "" if the broker creates it

	// producers is the content of a snapshot that the broker writes.
	producers *producerstate.Saved
	// index is the content of an offset index that the broker writes.
	index *builtIndex
}

// open opens a file for reading. New indexes and logs consist of zeros. The
// content of new snapshots is in file.producers instead.
func (l *load) open(f *file) (io.ReaderAt, func(), error) {
	if f.source == "" {
		return zeros{f.size}, func() {}, nil
	}
	r, size, err := l.view.OpenFile(f.source)
	if err != nil {
		return nil, nil, err
	}
	if size < f.from+f.size {
		_ = r.Close()
		return nil, nil, &os.PathError{Op: "read", Path: f.source, Err: errShrunk}
	}
	closeFile := func() { _ = r.Close() }
	if f.from > 0 {
		return io.NewSectionReader(l.cancellable(r), f.from, f.size), closeFile, nil
	}
	return l.cancellable(r), closeFile, nil
}

// parse reads a small file of the model with the parser read. It passes on the parser's value even together
// with an error, unlike logdir.Parse, because some Kafka releases accept a malformed file.
func parse[T any](l *load, f *file, read func(io.ReaderAt, int64) (T, error)) (value T, err error) {
	r, closeFile, err := l.open(f)
	if err != nil {
		return value, err
	}
	defer closeFile()
	return read(r, f.size)
}

// cancellable wraps r so that reads fail once the context is cancelled.
func (l *load) cancellable(r io.ReaderAt) io.ReaderAt { return ratelimit.Until(l.ctx, r) }

// errShrunk means that somebody has truncated the file meanwhile, perhaps a running broker.
var errShrunk = errors.New("the file has become shorter since it was listed")

// zeros is a file of zero bytes.
type zeros struct{ size int64 }

func (z zeros) ReadAt(p []byte, at int64) (int, error) {
	n := min(int64(len(p)), max(0, z.size-at))
	clear(p[:n])
	if n < int64(len(p)) {
		return int(n), io.EOF
	}
	return int(n), nil
}

// directory is the partition directory as the broker would leave it, updated
// step by step. Nothing on disk changes.
type directory struct {
	path   string
	files  map[string]*file
	before map[string]int64 // the size of each file before startup, by name

	snapshots          snapshots // by offset, if the names are as a broker writes them
	hasOddSnapshotName bool      // a snapshot has or had another name, so all names are parsed to list the snapshots
}

func newDirectory(p *logdir.View) *directory {
	d := &directory{path: p.Path, files: make(map[string]*file), before: make(map[string]int64)}
	for _, e := range p.Files() {
		size := p.Size(&e)
		d.put(&file{name: e.Name, size: size, source: e.Path, origin: e.Name})
		d.before[e.Name] = size
	}
	return d
}

// names returns the names sorted as Java sorts the files of a directory.
func (d *directory) names() []string { return slices.Sorted(maps.Keys(d.files)) }

func (d *directory) has(name string) bool { return d.files[name] != nil }

// put adds a file, replacing one with the same name.
func (d *directory) put(f *file) {
	d.files[f.name] = f
	if offset, ok := d.noteSnapshot(f.name); ok {
		d.snapshots.put(offset, f.name)
	}
}

// remove deletes a file. Like put, it keeps d.snapshots up to date if the file is a .snapshot.
func (d *directory) remove(name string) {
	delete(d.files, name)
	if offset, ok := d.noteSnapshot(name); ok {
		d.snapshots.remove(offset)
	}
}

// rename renames a file, replacing one with the new name. It reports whether
// the file existed.
func (d *directory) rename(from, to string) bool {
	f := d.files[from]
	if f == nil {
		return false
	}
	d.remove(from)
	f.name = to
	d.put(f)
	return true
}

// create adds a file of zeros if there is none with this name.
func (d *directory) create(name string, size int64) *file {
	if f := d.files[name]; f != nil {
		return f
	}
	f := &file{name: name, size: size}
	d.put(f)
	return f
}

// abs returns the path used in Kafka's messages.
func (d *directory) abs(name string) string { return filepath.Join(d.path, name) }

// fileName is LogFileUtils.filenamePrefixFromOffset with an extension.
func fileName(offset int64, ext string) string {
	if offset < 0 {
		return fmt.Sprintf("-%020d%s", -offset, ext)
	}
	return fmt.Sprintf("%020d%s", offset, ext)
}

// offsetOf returns the number before the first dot, or Kafka's exception if there is none
// (LogFileUtils.offsetFromFile). The broker rarely catches that exception.
func offsetOf(name string) (int64, *indexfile.KafkaError) {
	before, _, dot := strings.Cut(name, ".")
	if !dot {
		return 0, &indexfile.KafkaError{Class: classStringIndex, Message: fmt.Sprintf("begin 0, end -1, length %d", len(name))}
	}
	n, err := strconv.ParseInt(before, 10, 64)
	if err != nil {
		return 0, &indexfile.KafkaError{Class: classNumberFormat, Message: fmt.Sprintf("For input string: %q", before)}
	}
	return n, nil
}

// offsetOf parses the offset in a file name. If there is none, the error is a Failure, which is Kafka's
// exception together with the file that causes it.
func (l *load) offsetOf(name string) (int64, error) {
	offset, thrown := offsetOf(name)
	if thrown != nil {
		return 0, l.failureOnDisk(thrown, name, noPosition)
	}
	return offset, nil
}

// indexExts returns the extensions of the indexes that the release knows.
func (l *load) indexExts() []string {
	switch v := l.options.Version; {
	case v.Before(0, 10, 1):
		return []string{extIndex}
	case v.Before(0, 11):
		return []string{extIndex, extTime}
	}
	return []string{extIndex, extTime, extTxn}
}

// exts returns the extensions of a segment's files.
func (l *load) exts() []string { return append([]string{extLog}, l.indexExts()...) }

func hasSuffix(name string, suffixes []string) bool {
	return slices.ContainsFunc(suffixes, func(suffix string) bool { return strings.HasSuffix(name, suffix) })
}

func (l *load) isIndexName(name string) bool { return hasSuffix(name, l.indexExts()) }

// maxSegment is the largest .log, in bytes, that a broker can open.
const maxSegment = math.MaxInt32

// The Java classes of the exceptions that a broker can throw while it loads a log.
const (
	classKafka          = "org.apache.kafka.common.KafkaException"
	classIO             = "java.io.IOException"
	classIllegalArg     = "java.lang.IllegalArgumentException"
	classIllegalState   = "java.lang.IllegalStateException"
	classNoSuchElement  = "java.util.NoSuchElementException"
	classNumberFormat   = "java.lang.NumberFormatException"
	classStringIndex    = "java.lang.StringIndexOutOfBoundsException"
	classInvalidOffset  = "org.apache.kafka.common.errors.InvalidOffsetException"
	classOutOfRange     = "org.apache.kafka.common.errors.OffsetOutOfRangeException"
	classCorruptRecord  = "org.apache.kafka.common.errors.CorruptRecordException"
	classInvalidRecord  = "org.apache.kafka.common.InvalidRecordException"
	classOffsetOverflow = "org.apache.kafka.storage.internals.log.LogSegmentOffsetOverflowException"
	classNullPointer    = "java.lang.NullPointerException"
	classTopicID        = "org.apache.kafka.common.errors.InconsistentTopicIdException"
	classStorage        = "org.apache.kafka.common.errors.KafkaStorageException"
	classCorruptIndex   = "org.apache.kafka.storage.internals.log.CorruptIndexException"
)

// throw returns an error that stands for a Java exception of the broker, as opposed to a failure of kafsck.
func throw(class, message string, args ...any) error {
	return &indexfile.KafkaError{Class: class, Message: fmt.Sprintf(message, args...)}
}
