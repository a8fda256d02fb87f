//go:build linux

package previous

import (
	"bytes"
	"encoding/binary"
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/aged"
	"github.com/kafsck/kafsck/internal/dev/raw"
	"github.com/kafsck/kafsck/recordbatch"
)

// readerDay makes all readings on broker 2, after one kind of accident.
type readerDay struct {
	name, state string // of the life Elections
	// harm is applied to a partition with transactions and to those of both coordinators, or else to the metadata log.
	harm       func(t *testing.T, closed, newest string)
	ofMetadata bool
	prepare    func(t *testing.T, dir string)
}

func readerDays(*testing.T) (days []namedDay) {
	for _, each := range []readerDay{
		{name: "intact", state: "clean"},
		{name: "bad-sector", state: "clean", harm: spoilClosedLog},
		{name: "bad-index", state: "clean", harm: spoilIndex},
		{name: "segment-gone", state: "clean", harm: removeClosedSegment},
		{name: "lost-end", state: "clean", harm: tearFirstBatch},
		{name: "zookeeper", state: "zk-clean", harm: removeClosedSegment},
		{name: "unfinished-write", state: "killed", harm: beginBatch},
		{name: "preallocated", state: "zk-killed", harm: beginBatchBeforeZeros},
		{name: "power-cut", state: "killed", harm: tearFirstBatch},
		{name: "zeroed-end", state: "killed", harm: appendZeros},
		{name: "running", state: "killed", harm: beginBatch, prepare: holdLock},
		{name: "metadata-unfinished-write", state: "killed", harm: beginBatch, ofMetadata: true},
		{name: "metadata-bad-sector", state: "clean", harm: spoilClosedLog, ofMetadata: true},
	} {
		days = append(days, namedDay{each.name, each.lay})
	}
	return days
}

func (d readerDay) lay(t *testing.T) day {
	c := aged.Copy{Life: aged.Elections, Name: d.state}.Lay(t)
	harmed := []string{"txn-0", "__consumer_offsets-0", "__transaction_state-0"}
	if d.ofMetadata {
		harmed = []string{"__cluster_metadata-0"}
	}
	for _, partition := range harmed {
		if logs := raw.Files(filepath.Join(c.Dirs(2)[0], partition), ".log"); d.harm != nil {
			d.harm(t, logs[max(0, len(logs)-2)], logs[len(logs)-1])
		}
	}
	files := filepath.Dir(c.Root)
	paths := relative(t, files, []string{c.Replica(2, "txn-0").Path, c.Dirs(1)[0]})
	return day{files: files, prepare: d.prepare, operate: func(s *session) {
		s.read(s.subject(paths[0], paths[1]), readings())
		for _, c := range s.calls {
			if c.exit == 2 && d.harm == nil {
				s.Errorf("kafsck %s is wrong usage: %s", c.line, c.stderr)
			}
		}
	}}
}

func spoilClosedLog(t *testing.T, closed, _ string) {
	data := raw.Read(closed)
	copy(data[len(data)/2:], "a bad sector")
	write(t, closed, data)
}

func spoilIndex(t *testing.T, closed, _ string) {
	write(t, raw.Beside(closed, ".index"), []byte("these are no entries...."))
}

func removeClosedSegment(t *testing.T, closed, _ string) {
	files, err := filepath.Glob(raw.Beside(closed, ".*"))
	check(t, err)
	for _, file := range files {
		check(t, os.Remove(file))
	}
}

func tearFirstBatch(t *testing.T, _, newest string) { check(t, os.Truncate(newest, 30)) }

func appendZeros(t *testing.T, _, newest string) {
	write(t, newest, append(raw.Read(newest), make([]byte, 1000)...))
}

// beginBatch appends the first half of a batch.
func beginBatch(t *testing.T, _, newest string) {
	log := raw.Read(newest)
	last := lastBatch(t, log)
	half := binary.BigEndian.AppendUint64(nil, uint64(last.LastOffset()+1))
	half = append(half, log[last.Position+int64(len(half)):last.Position+last.Size/2]...)
	write(t, newest, append(log, half...))
}

func beginBatchBeforeZeros(t *testing.T, closed, newest string) {
	beginBatch(t, closed, newest)
	check(t, os.Truncate(newest, 1<<20))
}

func lastBatch(t *testing.T, log []byte) (last recordbatch.Batch) {
	for b, err := range recordbatch.Headers(bytes.NewReader(log), int64(len(log)), 0) {
		check(t, err)
		last = *b
	}
	return last
}
