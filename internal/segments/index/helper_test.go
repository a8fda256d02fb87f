package index

import (
	"iter"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// logDir is a log dir after a clean shutdown, with the partitions t-0 and t-1. Each has a
// segment 0 with an aborted transaction, and a larger segment 4. Every batch but the first of a
// segment has index entries, and offset n has the timestamp 10 n.
type logDir struct {
	*testing.T
	root   string
	filter logdir.Filter
}

// batchBytes is the size of each batch, except for the abort marker.
const batchBytes = 70

func newLogDir(t *testing.T) *logDir {
	batch := func(offset int64) batchtest.Batch {
		return batchtest.NewBatch(offset, 10*offset, batchtest.KV("k", "v"))
	}
	aborted := batch(2).WithProducer(1, 0, 0).WithAttributes(batchtest.AttrTransactional)
	segments := []*batchtest.Segment{
		batchtest.NewSegment(0, batch(0), batch(1), aborted, batchtest.Marker(3, 30, 1, 0, false, 0)),
		batchtest.NewSegment(4, batch(4), batch(5), batch(6), batch(7), batch(8)),
	}
	content := batchtest.LogDir{Clean: true}
	for number := range 2 {
		content.Partitions = append(content.Partitions, &batchtest.Partition{Topic: "t", Number: number, Segments: segments, IndexInterval: 1})
	}
	d := &logDir{T: t, root: t.TempDir()}
	d.must(content.Write(d.root))
	return d
}

func (d *logDir) must(err error) {
	d.Helper()
	if err != nil {
		d.Fatal(err)
	}
}

const leadingZeros = "0000000000000000000"

// path returns a path in the log dir. A name like "4.index" means that segment file of t-0.
func (d *logDir) path(name string) string {
	if strings.IndexByte(name, '.') == 1 {
		name = "t-0/" + leadingZeros + name
	}
	return filepath.Join(d.root, name)
}

func shortName(path string) string { return strings.TrimPrefix(filepath.Base(path), leadingZeros) }

// remove removes the files that match the space-separated patterns.
func (d *logDir) remove(patterns string) {
	for pattern := range strings.FieldsSeq(patterns) {
		paths, err := filepath.Glob(d.path(pattern))
		d.must(err)
		for _, path := range paths {
			d.must(os.Remove(path))
		}
	}
}

// flip changes one bit of a file.
func (d *logDir) flip(name string, position int) {
	data, err := os.ReadFile(d.path(name))
	d.must(err)
	data[position] ^= 1
	d.must(os.WriteFile(d.path(name), data, 0o600))
}

// open opens space-separated names.
func (d *logDir) open(names string) *store.Store {
	var paths []string
	for name := range strings.FieldsSeq(names) {
		paths = append(paths, d.path(name))
	}
	return storetest.With(d, store.Options{Filter: d.filter}, paths...)
}

// outline lists the files of a sequence of results, with "error" for each error. It also stops
// the sequence after each result, because Go panics if an iterator goes on after that.
func outline[T any](results iter.Seq2[T, error], file func(T) string) string {
	var names []string
	for result, err := range results {
		if err != nil {
			names = append(names, "error")
		} else {
			names = append(names, shortName(file(result)))
		}
	}
	for left := range names {
		for range results {
			if left--; left < 0 {
				break
			}
		}
	}
	return strings.Join(names, " ")
}
