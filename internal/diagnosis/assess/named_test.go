package assess

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// threeSegments is the directory of a partition with the segments 0, 10 and 20. Each has ten batches of one record, and an
// index entry for the last one.
type threeSegments struct {
	*testing.T
	dir     string
	options store.Options
}

func newThreeSegments(t *testing.T) threeSegments {
	p := threeSegments{T: t, dir: filepath.Join(t.TempDir(), "t-0")}
	for _, base := range []int64{0, 10, 20} {
		p.writeSegment(base, 10)
	}
	return p
}

func (p threeSegments) file(base int64, suffix string) string {
	return filepath.Join(p.dir, batchtest.FileName(base, suffix))
}

func (p threeSegments) writeLog(base, batches int64) (lastPosition int64) {
	var log []byte
	for i := range batches {
		lastPosition = int64(len(log))
		log = append(log, batchtest.OneRecord(base+i)...)
	}
	write(p.T, p.file(base, ".log"), string(log))
	return lastPosition
}

func (p threeSegments) writeSegment(base, batches int64) {
	last := batchtest.IndexEntry{Offset: base + batches - 1, Position: p.writeLog(base, batches)}
	write(p.T, p.file(base, ".index"), string(batchtest.AppendIndex(nil, base, last)))
}

// scan returns the first offset of each finding about some named logs, and the names of all logs that were opened.
func (p threeSegments) scan(bases ...int64) (lost []int64, opened []string) {
	var paths []string
	for _, base := range bases {
		paths = append(paths, p.file(base, ".log"))
	}
	s := storetest.With(p.T, p.options, paths...)
	s.FS().OnOpen(func(path string, _ error) {
		if name := filepath.Base(path); strings.HasSuffix(name, ".log") && !slices.Contains(opened, name) {
			opened = append(opened, name)
		}
	})
	for now, err := range s.Views(p.Context(), logdir.OwnSegments) {
		must(p.T, err)
		for step, err := range In(s).Scan(p.Context(), now.View, logdir.ScanOptions{Logs: now.Logs()}) {
			must(p.T, err)
			if step.Finding != nil {
				lost = append(lost, step.Finding.Offset)
			}
		}
	}
	return lost, opened
}

func TestANamedLogAnswersForItsOwnOffsets(t *testing.T) {
	cut := func(p threeSegments) { p.writeLog(10, 4) }
	removed := func(p threeSegments) { must(t, os.Remove(p.file(10, ".log"))) }
	for name, c := range map[string]struct {
		change      func(p threeSegments)
		named, lost []int64
	}{
		"a cut log":                 {cut, []int64{10}, []int64{14}},
		"its neighbours":            {cut, []int64{0, 20}, nil},
		"a cut newest log":          {func(p threeSegments) { p.writeLog(20, 4) }, []int64{20}, []int64{24}},
		"an emptied log":            {func(p threeSegments) { p.writeLog(10, 0) }, []int64{0, 10}, []int64{10}},
		"before a missing log":      {removed, []int64{0}, nil},
		"after a missing log":       {removed, []int64{20}, nil},
		"around a missing log":      {removed, []int64{0, 20}, []int64{10}},
		"after a missing first log": {func(p threeSegments) { must(t, os.Remove(p.file(0, ".log"))) }, []int64{10, 20}, nil},
		"a gap of unknown cause":    {func(p threeSegments) { removed(p); must(t, os.Remove(p.file(10, ".index"))) }, []int64{0, 20}, nil},
	} {
		p := newThreeSegments(t)
		c.change(p)
		if lost, _ := p.scan(c.named...); !slices.Equal(lost, c.lost) {
			t.Errorf("%s: the losses begin at %v, want %v", name, lost, c.lost)
		}
	}
}

// Without compaction, a gap is a proved loss although no index names it.
func TestWhichNamedLogHasLostTheOffsetsOfAGap(t *testing.T) {
	emptied := func(p threeSegments) { p.writeLog(10, 0) }
	removed := func(p threeSegments) { must(t, os.Remove(p.file(10, ".log"))) }
	removedAfterRoll := func(p threeSegments) {
		removed(p)
		write(t, p.file(0, ".timeindex"), string(batchtest.AppendTimeIndex(nil, 0, batchtest.TimeEntry{Timestamp: 1000, Offset: 9})))
	}
	for name, c := range map[string]struct {
		change      func(p threeSegments)
		named, lost []int64
	}{
		"an emptied log":                     {emptied, []int64{10}, []int64{10}},
		"a log that may have been cut":       {removed, []int64{0}, []int64{10}},
		"its .timeindex shows that it isn't": {removedAfterRoll, []int64{0}, nil},
		"the run crosses the gap":            {removedAfterRoll, []int64{0, 20}, []int64{10}},
	} {
		p := newThreeSegments(t)
		p.options.TopicFlags.Policy = evidence.PolicyDelete
		must(t, os.Remove(p.file(10, ".index")))
		c.change(p)
		if lost, _ := p.scan(c.named...); !slices.Equal(lost, c.lost) {
			t.Errorf("%s: the losses begin at %v, want %v", name, lost, c.lost)
		}
	}
}

func TestAScanPassesOnAReadError(t *testing.T) {
	log := newThreeSegments(t).file(10, ".log")
	s := storetest.WithFailingFile(t, log, log)
	var failures []error
	for now, err := range s.Views(t.Context(), logdir.OwnSegments) {
		must(t, err)
		for _, err := range In(s).Scan(t.Context(), now.View, logdir.ScanOptions{Logs: now.Logs()}) {
			failures = append(failures, err)
		}
	}
	if err := errors.Join(failures...); !errors.Is(err, syscall.EIO) {
		t.Errorf("got %v", err)
	}
}

func TestAnIntactNamedLogNeedsNoOtherLog(t *testing.T) {
	p := newThreeSegments(t)
	p.writeSegment(10, 4) // the cleaner has removed its last batches
	for _, base := range []int64{0, 10, 20} {
		if lost, opened := p.scan(base); lost != nil || !slices.Equal(opened, []string{batchtest.FileName(base, ".log")}) {
			t.Errorf("log %d: the losses begin at %v, and the scan has opened %v", base, lost, opened)
		}
	}
}
