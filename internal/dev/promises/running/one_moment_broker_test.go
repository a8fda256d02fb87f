package running

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
)

// changingBroker plays a running broker with two log dirs, which is about to change one partition. It does that with the
// renames of a real broker, and can undo them, so that one copy of the files serves many runs.
type changingBroker struct {
	t         *testing.T
	root      string
	logDirs   []string
	partition string
	segments  []logdir.Segment // of the partition before the change
	steps     []fileStep
	hasMoved  bool // the steps have been taken
}

// fileStep renames a path. If to is "", it trims the file instead.
type fileStep struct {
	from, to             string
	sizeBefore, sizeThen int64
}

// brokerChange is something that a healthy broker does at any time.
type brokerChange struct {
	name string
	// prepare creates the files that the change puts in place, and sets its steps.
	prepare func(*changingBroker)
	// keepsPartition means that the directory stays, together with any damage in its newest log.
	keepsPartition bool
}

var brokerChanges = []brokerChange{
	{"roll", (*changingBroker).prepareRoll, true},
	{"retention", (*changingBroker).prepareRetention, true},
	{"compaction", (*changingBroker).prepareCompaction, true},
	{"deletion", (*changingBroker).prepareDeletion, false},
	{"move", (*changingBroker).prepareMove, false},
}

const (
	offsetsPartition = "__consumer_offsets-0"
	preallocatedSize = 2400
	uniqueID         = ".0123456789abcdef0123456789abcdef"
)

// newChangingBroker returns the broker of the example, with a real partition of __consumer_offsets and an empty second disk.
func newChangingBroker(t *testing.T, partition string, change brokerChange) *changingBroker {
	first := killedExample(t)
	b := &changingBroker{t: t, root: filepath.Dir(first), partition: filepath.Join(first, partition)}
	b.logDirs = []string{first, filepath.Join(b.root, "disk2")}
	if partition == offsetsPartition {
		filetest.Must(t, fixture.CopyTree(b.partition, filepath.Join(fixture.Incident(t, "internal/stopped"), "data", partition)))
	}
	meta := "node.id=1\ndirectory.id=fkocv8UwPC65VC4FjCxpcg\nversion=1\ncluster.id=MkU3OEVBNTcwNTJENDM2Qk\n"
	filetest.Must(t, os.Mkdir(b.logDirs[1], 0o755), os.WriteFile(filepath.Join(b.logDirs[1], "meta.properties"), []byte(meta), 0o644),
		os.WriteFile(filepath.Join(b.logDirs[1], "replication-offset-checkpoint"), []byte("0\n0\n"), 0o644))
	p, err := logdir.Disk.Partition(b.partition)
	filetest.Must(t, err)
	b.segments = p.Segments
	for _, index := range b.newest().Indexes() {
		filetest.Must(t, os.Truncate(index.Path, preallocatedSize))
	}
	change.prepare(b)
	for _, d := range b.logDirs {
		locktest.Hold(t, d)
	}
	return b
}

func (b *changingBroker) newest() *logdir.Segment { return &b.segments[len(b.segments)-1] }

// damage breaks the checksum of the first batch of the newest log.
func (b *changingBroker) damage() {
	const positionInRecords = 70
	log := b.read(b.newest().Log.Path)
	log[positionInRecords] ^= 0xff
	filetest.Must(b.t, os.WriteFile(b.newest().Log.Path, log, 0o644))
}

func (b *changingBroker) read(path string) []byte {
	content, err := os.ReadFile(path)
	filetest.Must(b.t, err)
	return content
}

// stage writes a file outside the log dirs, and returns its path.
func (b *changingBroker) stage(name string, content []byte) string {
	path := filepath.Join(b.root, "staged", name)
	filetest.Must(b.t, os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, content, 0o644))
	return path
}

func (b *changingBroker) rename(from, to string) {
	b.steps = append(b.steps, fileStep{from: from, to: to})
}

// prepareRoll trims the indexes of the newest segment, and begins an empty one (LocalLog.roll).
func (b *changingBroker) prepareRoll() {
	for index, entrySize := range map[*logdir.Entry]int{b.newest().Index: 8, b.newest().TimeIndex: 12} {
		entries := (len(bytes.TrimRight(b.read(index.Path), "\x00")) + entrySize - 1) / entrySize
		b.steps = append(b.steps, fileStep{from: index.Path, sizeBefore: preallocatedSize, sizeThen: int64(entries * entrySize)})
	}
	var end int64
	for header, err := range b.newest().HeadersFrom(0) {
		filetest.Must(b.t, err)
		end = header.LastOffset() + 1
	}
	for kind, size := range map[logdir.Kind]int{logdir.KindLog: 0, logdir.KindOffsetIndex: preallocatedSize, logdir.KindTimeIndex: preallocatedSize} {
		name := logdir.FileName(end, kind)
		b.rename(b.stage(name, make([]byte, size)), filepath.Join(b.partition, name))
	}
}

func (b *changingBroker) deleteSegments(segments []logdir.Segment) {
	for i := range segments {
		for _, e := range segments[i].FilesAndSnapshot() {
			b.rename(e.Path, e.Path+".deleted")
		}
	}
}

func (b *changingBroker) prepareRetention() { b.deleteSegments(b.segments[:1]) }

// prepareCompaction merges the closed segments into the first, whose name stays (LocalLog.replaceSegments).
func (b *changingBroker) prepareCompaction() {
	closed := b.segments[:len(b.segments)-1]
	var merged []byte
	for _, s := range closed {
		merged = append(merged, b.read(s.Log.Path)...)
	}
	log := b.stage(closed[0].Log.Name, merged)
	var out bytes.Buffer
	if cmd.Run(b.t.Context(), []string{"rebuild-index", "--in-place", "--interval", "1024", log}, cmd.Streams{Out: &out, Err: &out}) != 0 {
		b.t.Fatal(&out)
	}
	b.deleteSegments(closed)
	for _, e := range closed[0].Files() {
		b.rename(filepath.Join(filepath.Dir(log), e.Name), e.Path)
	}
}

func (b *changingBroker) prepareDeletion() { b.rename(b.partition, b.partition+uniqueID+"-delete") }

// prepareMove lets a complete copy on the second disk take over (LogManager.replaceCurrentWithFutureLog).
func (b *changingBroker) prepareMove() {
	moved := filepath.Join(b.logDirs[1], filepath.Base(b.partition))
	filetest.Must(b.t, fixture.CopyTree(moved+uniqueID+"-future", b.partition))
	b.rename(moved+uniqueID+"-future", moved)
	b.prepareDeletion()
}

// change takes the steps. Any goroutine may call it.
func (b *changingBroker) change() {
	b.hasMoved = true
	for _, s := range b.steps {
		b.take(s.from, s.to, s.sizeThen)
	}
}

// undo returns to the moment before the change.
func (b *changingBroker) undo() {
	if !b.hasMoved {
		return
	}
	b.hasMoved = false
	for _, s := range slices.Backward(b.steps) {
		if s.to == "" {
			b.take(s.from, "", s.sizeBefore)
		} else {
			b.take(s.to, s.from, 0)
		}
	}
}

func (b *changingBroker) take(from, to string, size int64) {
	var err error
	if to != "" {
		err = os.Rename(from, to)
	} else {
		err = truncateKeepingTime(from, size)
	}
	if err != nil {
		b.t.Error(fmt.Errorf("the broker's own change: %w", err))
	}
}

// truncateKeepingTime makes all runs see the same times.
func truncateKeepingTime(path string, size int64) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	if err := os.Truncate(path, size); err != nil {
		return err
	}
	return os.Chtimes(path, info.ModTime(), info.ModTime())
}

// affects reports whether an access to a path can see the change. That is true for what the steps touch, for the files
// in a directory that they rename, and for the directories around them.
func (b *changingBroker) affects(path string) bool {
	return slices.ContainsFunc(b.steps, func(s fileStep) bool {
		return slices.ContainsFunc([]string{s.from, s.to}, func(touched string) bool {
			return touched != "" && (strings.HasPrefix(path, touched) || path == filepath.Dir(touched))
		})
	})
}
