package sanity

import (
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/kafsck/kafsck/internal/base/stream/readonly"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/check/checks"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// Retention may delete a log as soon as the check has released it. The check would have to begin again if it then needed that log.
func TestACheckOfAHealthyPartitionOpensEachLogOnce(t *testing.T) {
	profiles := []batchtest.Profile{batchtest.Plain(), batchtest.Transactional(), batchtest.Compacted(), batchtest.Legacy()}
	for seed := range fixture.Seeds(t, 40) {
		profile := profiles[int(seed)%len(profiles)]
		p := batchtest.GeneratePartition(seed, profile, 5)
		logDir := batchtest.LogDir{Partitions: []*batchtest.Partition{p}, NodeID: 1, ClusterID: "MkU3OEVBNTcwNTJENDM2Qk", DirectoryID: [16]byte{7}}
		// A partition that has been moved between log dirs may have no line in the cleaner's checkpoint.
		if hasCleanerOffset := profile.Compacted && seed%8 < 4; hasCleanerOffset {
			cleaned := batchtest.TopicPartitionOffset{Topic: p.Topic, Offset: p.Segments[4].Layout.BaseOffset}
			logDir.Files = map[string][]byte{"cleaner-offset-checkpoint": batchtest.OffsetCheckpoint(cleaned)}
		}
		dir := t.TempDir()
		if err := logDir.Write(dir); err != nil {
			t.Fatal(err)
		}
		_, stop := locktest.Hold(t, dir)
		for name, run := range map[string]func(inStore) (Summary, error){
			"check": func(in inStore) (Summary, error) {
				return in.Check(t.Context(), Options{}, func(*Finding) error { return nil })
			},
			"survey": func(in inStore) (Summary, error) {
				return in.Survey(t.Context(), checks.Survey{}, func(*checks.Surveyed) error { return nil })
			},
		} {
			var opened sync.Map
			open := func(path string) (logdir.Opened, int64, error) {
				if _, wasOpened := opened.LoadOrStore(path, true); wasOpened && filepath.Ext(path) == ".log" {
					t.Errorf("seed %d: the %s opens %s again", seed, name, filepath.Base(path))
				}
				return readonly.Open(path)
			}
			if _, err := run(In(storetest.With(t, throughDisk(Options{}, logdir.FSOptions{Open: open}), dir))); err != nil {
				t.Errorf("seed %d, %s: %v", seed, name, err)
			}
		}
		stop()
	}
}

func TestTopicIDsOnlyDifferIfTheyStillDoWhenTheyAreReadAgain(t *testing.T) {
	for _, isCreatedAgain := range []bool{true, false} {
		first, second := batchtest.GeneratePartition(1, batchtest.Plain(), 1), batchtest.GeneratePartition(2, batchtest.Plain(), 1)
		second.Number, second.TopicID = 1, [16]byte{9}
		dir := t.TempDir()
		if err := (&batchtest.LogDir{Partitions: []*batchtest.Partition{first, second}, NodeID: 1, ClusterID: "MkU3OEVBNTcwNTJENDM2Qk", DirectoryID: [16]byte{7}}).Write(dir); err != nil {
			t.Fatal(err)
		}
		locktest.Hold(t, dir)
		open := func(path string) (logdir.Opened, int64, error) {
			if isCreatedAgain && path == filepath.Join(dir, second.Dir(), batchtest.FileName(0, ".log")) {
				if err := os.WriteFile(filepath.Join(dir, first.Dir(), "partition.metadata"), batchtest.PartitionMetadata(second.TopicID), 0o644); err != nil {
					t.Error(err)
				}
			}
			return readonly.Open(path)
		}
		isReported := false
		o := Options{Workers: 1}
		_, err := In(storetest.With(t, throughDisk(o, logdir.FSOptions{Open: open}), dir)).Check(t.Context(), o, func(f *Finding) error {
			isReported = isReported || f.Code == finding.TopicIDMismatch
			return nil
		})
		if err != nil || isReported == isCreatedAgain {
			t.Errorf("created again: %v, reported: %v, %v", isCreatedAgain, isReported, err)
		}
	}
}
