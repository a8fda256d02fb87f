package store_test

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	. "github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// The bounds are what running brokers answered, also without their metadata log.
func TestBoundsAreTheBrokers(t *testing.T) {
	for state, dir := range map[string]string{"tiered": "a/d1", "deleterecords": "a/stopped"} {
		root := fixture.State(t, state, dir, "a/truth.json")
		var truth struct {
			Topics map[string]struct {
				Partitions map[int32]struct {
					Start int64 `json:"log_start_offset"`
					Local int64 `json:"earliest_local"`
					End   int64 `json:"end_offset"`
				}
			}
		}
		data, _ := os.ReadFile(filepath.Join(root, "a/truth.json"))
		if err := json.Unmarshal(data, &truth); err != nil {
			t.Fatal(err)
		}
		for range 2 {
			s, err := store.Open(t.Context(), fixture.LogDirs(t, root), store.Options{})
			if err != nil {
				t.Fatal(err)
			}
			for p := range s.Partitions() {
				if p.ParsedName.IsMetadata() {
					continue
				}
				want, got, end := truth.Topics[p.ParsedName.Topic].Partitions[p.ParsedName.Partition], s.Bounds(p), int64(0)
				err := p.View(t.Context(), func(v *logdir.View) (err error) { end, err = logcheck.End(t.Context(), v); return err })
				if err != nil || end != want.End || got.LogStart != want.Start || got.LocalStart != max(want.Start, want.Local) ||
					got.NotUploaded() != nil || got.Unverified() != nil ||
					got.Remote(0, want.Start) != (want.Local > want.Start) || got.Remote(want.Local, end) {
					t.Errorf("%s: %+v to %d, %v; the broker said %+v", p.Path, got, end, err, want)
				}
			}
			if err := os.RemoveAll(filepath.Join(s.Dirs()[0].Path, "__cluster_metadata-0")); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// Without any metadata, a log start before the first segment counts as tiering if the broker has an index cache.
func TestTheIndexCacheMayBeOnAnotherDisk(t *testing.T) {
	root := fixture.Incident(t, "zk-tiered")
	first, second := filepath.Join(root, "first"), filepath.Join(root, "b2")
	meta, err := os.ReadFile(filepath.Join(second, "meta.properties"))
	err = errors.Join(err,
		os.Mkdir(first, 0o755),
		os.WriteFile(filepath.Join(first, "meta.properties"), regexp.MustCompile(`directory.id=.*`).ReplaceAll(meta, nil), 0o644),
		os.Rename(filepath.Join(second, logdir.RemoteIndexCacheDir), filepath.Join(first, logdir.RemoteIndexCacheDir)),
		os.RemoveAll(filepath.Join(second, "__remote_log_metadata-0")),
		os.RemoveAll(filepath.Join(second, "__remote_log_metadata-1")),
	)
	if err != nil {
		t.Fatal(err)
	}
	isTiered := func(dirs ...string) bool {
		s, err := store.Open(t.Context(), dirs, store.Options{})
		if err != nil {
			t.Fatal(err)
		}
		for p := range s.Partitions() {
			if p.ParsedName.Topic == "solo" {
				return s.Bounds(p).Tiered()
			}
		}
		t.Fatal("solo-0 is missing")
		return false
	}
	if !isTiered(first, second) || isTiered(second) {
		t.Errorf("tiered with the cache: %v, without it: %v", isTiered(first, second), isTiered(second))
	}
}

// No file has the topic's settings. A partition then counts as tiered ("true") if its broker has a cache of remote indexes, and its log
// start offset is before the first local segment, which only tiering causes.
func TestWhenTheFilesSuggestTiering(t *testing.T) {
	indexCache := Mkdir(logdir.RemoteIndexCacheDir)
	rows{
		{"the log starts before its first segment", "~~cd", With{indexCache, LogStart(1)}, "true"},
		{"the log starts with its first segment", "~~cd", With{indexCache, LogStart(2)}, "false"},
		{"the checkpoint has no log start for the partition", "~~cd", With{indexCache}, "false"},
		{"the broker has no cache of remote indexes", "~~cd", With{LogStart(1)}, "false"},
	}.check(t, func(s *store.Store, p *logdir.Partition) string { return strconv.FormatBool(s.Bounds(p).Tiered()) })
}

// A folder without a partition's name would be taken for partition 0 of its topic id, and the metadata log is never tiered.
func TestOnlyATopicsPartitionIsLookedUpInRemoteStorage(t *testing.T) {
	dir := filepath.Join(fixture.State(t, "tiered", "a/d1"), "a/d1")
	tiered, _ := filepath.Glob(filepath.Join(dir, "[a-z]*-0"))
	unnamed := filepath.Join(dir, "saved")
	if err := os.CopyFS(unnamed, os.DirFS(tiered[0])); err != nil {
		t.Fatal(err)
	}
	// Without the topics' settings, only __remote_log_metadata shows what is tiered.
	metadata := filepath.Join(dir, "__cluster_metadata-0")
	logs, _ := filepath.Glob(filepath.Join(metadata, "0*"))
	for _, log := range logs {
		if err := os.Remove(log); err != nil {
			t.Fatal(err)
		}
	}
	for path, want := range map[string]bool{tiered[0]: true, unnamed: false, metadata: false} {
		var isLookedUp atomic.Bool
		open := func(file string) (logdir.Opened, int64, error) {
			if strings.Contains(file, "__remote_log_metadata") {
				isLookedUp.Store(true)
			}
			return logdir.Disk.OpenFile(file)
		}
		s, err := store.Open(t.Context(), []string{path}, store.Options{Open: open})
		if err != nil {
			t.Fatal(err)
		}
		if isTiered := s.Bounds(s.Targets()[0].Partition).Tiered(); isTiered != want || isLookedUp.Load() != want {
			t.Errorf("%s: tiered %t, looked up %t", path, isTiered, isLookedUp.Load())
		}
	}
}
