package recipes

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

const day = 24 * time.Hour

// simulatedBroker writes two partitions at a steady pace, and deletes their segments by age.
type simulatedBroker struct {
	t          *testing.T
	dir        string
	retention  time.Duration
	partitions []*simulatedPartition
}

type simulatedPartition struct {
	topic             string
	batchEvery        time.Duration
	batchesPerSegment int
	lastWrite         time.Time
	nextOffset        int64
	segments          []*simulatedSegment
}

type simulatedSegment struct {
	stem     string // the path without its suffix
	base     int64
	batches  []batchtest.Entry
	size     int64
	opened   time.Time
	modified time.Time
	closed   time.Time // zero while it is active
	onDisk   int       // the number of batches in the file
}

// newSimulatedBroker returns a broker that has run for longer than its retention. One partition rolls three times a day, and the
// other every few days.
func newSimulatedBroker(t *testing.T, retention time.Duration) *simulatedBroker {
	started := time.Now().Add(-retention - 3*day)
	b := &simulatedBroker{t: t, dir: t.TempDir(), retention: retention, partitions: []*simulatedPartition{
		{topic: "busy", batchEvery: 2 * time.Hour, batchesPerSegment: 4, lastWrite: started},
		{topic: "slow", batchEvery: 12 * time.Hour, batchesPerSegment: 5, lastWrite: started},
	}}
	write(t, filepath.Join(b.dir, "meta.properties"), batchtest.MetaProperties(1, "cluster", [16]byte{1}))
	b.catchUp()
	return b
}

// batchSize is about the size of each batch. A day's writes take more than a day at the lowest rate, 1 byte per second.
const batchSize = 8000

// catchUp brings the files to the present, and returns how many bytes were written.
func (b *simulatedBroker) catchUp() (written int64) {
	for _, p := range b.partitions {
		for time.Since(p.lastWrite) >= p.batchEvery {
			written += p.append(b.dir)
		}
		for len(p.segments) > 1 && time.Since(p.segments[0].modified) > b.retention {
			for _, suffix := range segmentFiles {
				must(b.t, os.RemoveAll(p.segments[0].stem+suffix))
			}
			p.segments = p.segments[1:]
		}
		for _, s := range p.segments {
			if s.onDisk < len(s.batches) {
				s.flush(b.t)
			}
		}
	}
	return written
}

func (p *simulatedPartition) append(logDir string) (size int64) {
	p.lastWrite = p.lastWrite.Add(p.batchEvery)
	if n := len(p.segments); n == 0 || len(p.segments[n-1].batches) == p.batchesPerSegment {
		if n > 0 {
			p.segments[n-1].closed = p.lastWrite
		}
		stem := filepath.Join(logDir, p.topic+"-0", batchtest.FileName(p.nextOffset, ""))
		p.segments = append(p.segments, &simulatedSegment{stem: stem, base: p.nextOffset, opened: p.lastWrite})
	}
	batch := batchtest.NewBatch(p.nextOffset, p.lastWrite.UnixMilli(), batchtest.KV("key", strings.Repeat("v", batchSize)))
	size = int64(len(batch.Encode()))
	p.nextOffset++
	active := p.segments[len(p.segments)-1]
	active.batches = append(active.batches, batch)
	active.size += size
	active.modified = p.lastWrite
	return size
}

var segmentFiles = []string{".log", ".index", ".timeindex"}

func (s *simulatedSegment) flush(t *testing.T) {
	files := (&batchtest.Partition{Segments: []*batchtest.Segment{batchtest.NewSegment(s.base, s.batches...)}}).Build()
	must(t, os.MkdirAll(filepath.Dir(s.stem), 0o755))
	for _, suffix := range segmentFiles {
		write(t, s.stem+suffix, files[batchtest.FileName(s.base, suffix)])
		must(t, os.Chtimes(s.stem+suffix, time.Time{}, s.modified))
	}
	s.onDisk = len(s.batches)
}

// closedSegments returns the segments that closed after one time, and not after another.
func (b *simulatedBroker) closedSegments(after, until time.Time) (segments []*simulatedSegment) {
	for _, p := range b.partitions {
		for _, s := range p.segments {
			if s.closed.After(after) && !s.closed.After(until) {
				segments = append(segments, s)
			}
		}
	}
	return segments
}

// flipBit changes the last byte of a file, and leaves its modification time as it is, as a failing disk does. A second call undoes that.
func flipBit(t *testing.T, path string) {
	t.Helper()
	info, err := os.Stat(path)
	must(t, err)
	data := []byte(read(t, path))
	data[len(data)-1] ^= 1
	must(t, errors.Join(os.WriteFile(path, data, 0o600), os.Chtimes(path, time.Time{}, info.ModTime())))
}
