package store

import (
	"path/filepath"
	"reflect"
	"testing"

	"github.com/kafsck/kafsck/internal/base/stream/readonly"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
)

// However many partitions are named, and whatever is asked about them.
func TestEachFileIsReadOnce(t *testing.T) {
	dir := fixture.Copy(t, "kafka-4.4.0/closed")
	partitions, _ := filepath.Glob(filepath.Join(dir, "[a-z]*-0"))
	for _, paths := range [][]string{{dir}, partitions} {
		opens := map[string]int{}
		s, err := Open(t.Context(), paths, Options{Open: func(path string) (logdir.Opened, int64, error) {
			opens[path]++
			return readonly.Open(path)
		}})
		if err != nil {
			t.Fatal(err)
		}
		for p, err := range s.Partitions() {
			if err != nil || s.Evidence(p).Unread() != nil || s.StartupOptions(p).Interval != s.Config(p).IndexInterval.Value {
				t.Fatal(p.Path, err)
			}
		}
		for _, name := range []string{"meta.properties", "recovery-point-offset-checkpoint", "__cluster_metadata-0/quorum-state"} {
			if opens[filepath.Join(dir, name)] == 0 {
				t.Errorf("%s was not read", name)
			}
		}
		for path, n := range opens {
			if n > 1 {
				t.Errorf("%s: opened %d times", path, n)
			}
		}
	}
}

// Starting at the newest checkpoint gives the state that the whole log gives.
func TestShortReplayEqualsTheWholeOne(t *testing.T) {
	s, err := Open(t.Context(), []string{fixture.State(t, "kraft")}, Options{})
	if err != nil {
		t.Fatal(err)
	}
	shortened := 0
	for _, d := range s.Dirs() {
		short, err := s.OwnMetadata(d)
		if short == nil || short.Checkpoint == nil {
			continue
		}
		shortened++
		whole, wholeErr := cluster.Read(t.Context(), &logdir.Target{Path: d.Path, LogDir: d}, topiclog.All, func(finding.Finding) {})
		if err != nil || wholeErr != nil || !reflect.DeepEqual(short.Result, whole) {
			t.Errorf("%s: %v, %v:\n%+v\n%+v", d.Path, err, wholeErr, short.Result, whole)
		}
	}
	if shortened == 0 {
		t.Error("no metadata log has a checkpoint")
	}
}
