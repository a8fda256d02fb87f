package verdicts

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// These tests are about losses in Kafka's own topics, which have other evidence than ordinary ones.

const (
	batchesPerSegment = 4
	drawnSegments     = 6
)

// drawCoordinatorLog returns a partition in which three producers write one record in transactions of any length. Each batch has
// one offset.
func drawCoordinatorLog(seed uint64, topic string, record batchtest.Record) *batchtest.Partition {
	dice := rand.New(rand.NewPCG(seed, 2))
	p := &batchtest.Partition{Topic: topic}
	var sequences [3]int32
	var isOpen [3]bool
	for offset := range int64(drawnSegments * batchesPerSegment) {
		if offset%batchesPerSegment == 0 {
			p.Segments = append(p.Segments, batchtest.NewSegment(offset))
		}
		id, time := dice.Int64N(3), 1_800_000_000_000+offset
		b := batchtest.Marker(offset, time, id, 0, true, 0)
		if isOpen[id] = !isOpen[id] || dice.IntN(3) == 0; isOpen[id] {
			b = batchtest.NewBatch(offset, time, record).WithProducer(id, 0, sequences[id]).WithAttributes(batchtest.AttrTransactional)
			sequences[id]++
		}
		p.Segments[len(p.Segments)-1].Add(b)
	}
	return p
}

// writeCleaned writes a partition into the log dir of a stopped broker, whose cleaner has passed all closed segments.
func writeCleaned(t *testing.T, p *batchtest.Partition) (dir string) {
	logDir := t.TempDir()
	dir, err := p.Write(logDir)
	cleaned := batchtest.TopicPartitionOffset{Topic: p.Topic, Offset: (drawnSegments - 1) * batchesPerSegment}
	filetest.Must(t, err, os.WriteFile(filepath.Join(logDir, "cleaner-offset-checkpoint"), batchtest.OffsetCheckpoint(cleaned), 0o644))
	makeZooKeeperBroker(t, logDir)
	return dir
}

func emptyFiles(t *testing.T, dir string, base int64, suffixes ...string) {
	for _, suffix := range suffixes {
		filetest.Must(t, os.Truncate(filepath.Join(dir, batchtest.FileName(base, suffix)), 0))
	}
}

func TestALostMarkerFailsTheReadersOfACompactedLog(t *testing.T) {
	exits := map[int]int{}
	for seed := range fixture.Seeds(t, 24) {
		dir := writeCleaned(t, drawCoordinatorLog(seed, replays[0].topic, replays[0].record))
		base := int64(1+seed%(drawnSegments-2)) * batchesPerSegment
		if isRemoved := seed/drawnSegments%2 == 0; isRemoved {
			filetest.RemoveMatching(t, dir, batchtest.FileName(base, ".*"))
		} else {
			emptyFiles(t, dir, base, ".log", ".index", ".timeindex")
		}
		want, found := cmdtest.ExitAndOutput(t, "sanity-check", dir)
		exits[want]++
		logs, _ := filepath.Glob(filepath.Join(dir, "*.log"))
		for _, line := range []string{"groups", "dump", "dump --summary"} {
			if exit, said := cmdtest.ExitAndOutput(t, line, dir); exit != want {
				t.Errorf("seed %d: %s exits with %d:\n%s\nbut sanity-check with %d:\n%s", seed, line, exit, said, want, found)
			}
		}
		for _, line := range []string{"groups", "dump"} {
			if exit, said := cmdtest.ExitAndOutput(t, line, logs...); exit != want {
				t.Errorf("seed %d: %s of all logs exits with %d:\n%s\nbut sanity-check with %d:\n%s", seed, line, exit, said, want, found)
			}
		}
	}
	if exits[0] == 0 || exits[3] == 0 {
		t.Errorf("the seeds need gaps with and without a proof, but the exit codes are %v", exits)
	}
}

func TestTheBetterReplicaIsReplayedInAnyOrder(t *testing.T) {
	const base = 2 * batchesPerSegment
	logName := batchtest.FileName(base, ".log")
	faults := map[string]func(dir string){
		"a hole": func(dir string) { filetest.Must(t, os.Remove(filepath.Join(dir, logName))) },
		"damage that makes the log larger": func(dir string) {
			log, err := os.ReadFile(filepath.Join(dir, logName))
			filetest.Must(t, err, os.WriteFile(filepath.Join(dir, logName), append(batchtest.Noise(1, 100), log...), 0o644))
		},
	}
	for _, r := range replays[:2] {
		for name, apply := range faults {
			p := drawCoordinatorLog(1, r.topic, r.record)
			faulty, intact := writeCleaned(t, p), writeCleaned(t, p)
			apply(faulty)
			if exit, said := cmdtest.ExitAndOutput(t, r.mode.line, faulty); exit != 3 {
				t.Errorf("%s, %s: the replica alone gives %d:\n%s", r.mode.line, name, exit, said)
			}
			_, want := cmdtest.ExitAndOutput(t, r.mode.line, intact)
			completedByShell := faulty + string(filepath.Separator)
			for _, paths := range [][]string{{faulty, intact}, {intact, faulty}, {completedByShell, intact}} {
				if exit, said := cmdtest.ExitAndOutput(t, r.mode.line, paths...); exit != 0 || said != want {
					t.Errorf("%s, %s: exit %d:\n%s\nwant:\n%s", r.mode.line, name, exit, said, want)
				}
			}
		}
	}
}

// A replica that lags would give outdated offsets without any warning.
func TestAFaultyReplicaIsReplayedIfTheOthersAreBehind(t *testing.T) {
	p := drawCoordinatorLog(1, replays[0].topic, replays[0].record)
	ahead := writeCleaned(t, p)
	filetest.RemoveMatching(t, ahead, batchtest.FileName(batchesPerSegment, ".log"))
	p.Segments = p.Segments[:drawnSegments-1]
	behind := writeCleaned(t, p)
	for _, paths := range [][]string{{ahead, behind}, {behind, ahead}} {
		if exit, said := cmdtest.ExitAndOutput(t, "groups", paths...); exit != 3 {
			t.Errorf("exit %d:\n%s", exit, said)
		}
	}
}

func TestATimeIndexProvesThatTheMetadataLogHasLostItsEnd(t *testing.T) {
	metadata := replays[2]
	p := &batchtest.Partition{Topic: metadata.topic, Files: map[string][]byte{batchtest.FileName(6, ".snapshot"): nil}}
	for _, base := range []int64{0, 3} {
		segment := batchtest.NewSegment(base)
		for offset := base; offset < base+3; offset++ {
			segment.Add(batchtest.NewBatch(offset, 1_800_000_000_000+offset, metadata.record))
		}
		p.Segments = append(p.Segments, segment)
	}
	dir, err := p.Write(t.TempDir())
	filetest.Must(t, err)
	emptyFiles(t, dir, 3, ".log", ".index")
	for line, want := range map[string]int{"sanity-check": 3, "dump": 3, "cluster": 3, "cluster --at 4": 3, "cluster --at 2": 0} {
		exit, said := cmdtest.ExitAndOutput(t, line, dir)
		if isLoss := strings.Contains(said, "records-missing"); exit != want || isLoss != (want == 3) {
			t.Errorf("%s exits with %d:\n%s", line, exit, said)
		}
	}
}
