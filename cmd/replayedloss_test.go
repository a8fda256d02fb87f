package cmd_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// seedOf returns the seed of drawMishap for an accident in a situation.
func seedOf(accidentName, situationName string) uint64 {
	situation := slices.IndexFunc(situations, func(s surroundings) bool { return s.name == situationName })
	return uint64(situation*len(accidents) + slices.IndexFunc(accidents, func(a accident) bool { return a.name == accidentName }))
}

func TestAReplayIgnoresALossAfterItsMoment(t *testing.T) {
	// timeOf returns the time of a drawn batch that begins at an offset.
	timeOf := func(offset int64) string {
		return time.UnixMilli(1_700_000_000_000 + offset).UTC().Format(time.RFC3339Nano)
	}
	for _, r := range replays {
		for _, accidentName := range []string{"a closed log without its last batches", "a torn closed log"} {
			h := drawMishap(t, seedOf(accidentName, "stopped"), r.topic, &r.record)
			for moment, want := range map[string]int{
				fmt.Sprint(h.offset - 1): 0, fmt.Sprint(h.offset): 3, timeOf(h.bases[1] - 10): 0, timeOf(h.offset): 3,
			} {
				if exit, said := exitAndOutput(t, r.mode.line+" --at "+moment, h.partition); exit != want {
					t.Errorf("%s --at %s exits with %d, and the loss begins at %d:\n%s", r.mode.line, moment, exit, h.offset, said)
				}
			}
		}
	}
}

func TestAReplayReportsAnEmptiedLogAtItsMoment(t *testing.T) {
	for _, r := range replays {
		for lost := range 2 {
			h := drawMishap(t, seedOf("nothing", "stopped"), r.topic, &r.record)
			base := h.bases[lost]
			batches := h.batches[base]
			cutLog(h.victim, base, len(batches), 0)
			last := batches[len(batches)-1]
			for _, moment := range []string{fmt.Sprint(base), fmt.Sprint(last.BaseOffset), time.UnixMilli(last.MaxTimestamp).UTC().Format(time.RFC3339Nano)} {
				if exit, said := exitAndOutput(t, r.mode.line+" --at "+moment, h.partition); exit != 3 {
					t.Errorf("%s --at %s exits with %d, although the log at %d is emptied:\n%s", r.mode.line, moment, exit, base, said)
				}
			}
		}
	}
}

func TestOffsetsBeforeTheFirstLogAreLostUnlessRetentionTookThem(t *testing.T) {
	r := replays[0]
	for removed, isLoss := range map[string]bool{".log": true, ".*": false} {
		h := drawMishap(t, seedOf("nothing", "stopped"), r.topic, &r.record)
		removeMatching(t, h.partition, batchtest.FileName(h.bases[0], removed))
		if !isLoss {
			must(t, os.RemoveAll(filepath.Join(h.partition, "leader-epoch-checkpoint")))
		}
		for _, line := range []string{"dump --offset", "dump --to-offset", "groups --at"} {
			if exit, said := exitAndOutput(t, fmt.Sprint(line, " ", h.bases[1]-1), h.partition); (exit == 3) != isLoss {
				t.Errorf("%s exits with %d without the first %s:\n%s", line, exit, removed, said)
			}
		}
	}
}

func TestAReplayNeedsOneReplicaOfAPartition(t *testing.T) {
	r := replays[0]
	intact := filepath.Dir(drawMishap(t, seedOf("nothing", "stopped"), r.topic, &r.record).partition)
	lacking := t.TempDir()
	must(t, fixture.CopyTree(lacking, intact))
	checkpoint := batchtest.OffsetCheckpoint(
		batchtest.TopicPartitionOffset{Topic: r.topic, Offset: 1},
		batchtest.TopicPartitionOffset{Topic: r.topic, Partition: 1, Offset: 30},
	)
	for _, name := range []string{"recovery-point-offset-checkpoint", "replication-offset-checkpoint"} {
		must(t, os.WriteFile(filepath.Join(lacking, name), checkpoint, 0o644))
	}
	if exit, said := exitAndOutput(t, r.mode.line, lacking); exit != 3 || !strings.Contains(said, r.topic+"-1") {
		t.Errorf("without a replica, exit %d:\n%s", exit, said)
	}
	must(t, os.Rename(filepath.Join(intact, r.topic+"-0"), filepath.Join(intact, r.topic+"-1")))
	if exit, said := exitAndOutput(t, r.mode.line, lacking, intact); exit != 0 {
		t.Errorf("with a replica, exit %d:\n%s", exit, said)
	}
}

func TestSalvageNamesAnUnfinishedBatchButNoUnusedSpace(t *testing.T) {
	for accidentName, isNamed := range map[string]bool{"an unfinished write": true, "preallocated space": false} {
		h := drawMishap(t, seedOf(accidentName, "killed"), "drawn", nil)
		exit, said := exitAndOutput(t, "salvage --out-dir "+newPath, h.partition)
		if exit != 0 || strings.Contains(said, "left out bytes") != isNamed {
			t.Errorf("%s: exit %d:\n%s", accidentName, exit, said)
		}
	}
}
