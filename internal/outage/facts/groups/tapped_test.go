package groups

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/check/checks"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
	"github.com/kafsck/kafsck/sanity"
)

// randomPartition writes a partition of __consumer_offsets with one to three segments. If harm isn't nil, it changes one
// of the logs.
func randomPartition(t *testing.T, random *rand.Rand, dir string, groups []string, harm func([]byte) []byte) {
	t.Helper()
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	segments := 1 + random.IntN(3)
	harmed := random.IntN(segments)
	var offset int64
	for i := range segments {
		name := filepath.Join(dir, batchtest.FileName(offset, ".log"))
		var log []byte
		for range 1 + random.IntN(15) {
			log = randomGroupBatch(random, offset, groups).Append(log)
			offset++
		}
		if harm != nil && i == harmed {
			log = harm(log)
		}
		if err := os.WriteFile(name, log, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// tapDuring returns what a survey has passed to the replay.
func tapDuring(t *testing.T, s *store.Store, survey checks.Survey) *Tapped {
	t.Helper()
	tapped := NewTapped(t.Context(), s)
	survey.Tap = func(p *logdir.Partition) checks.Tap {
		replay := tapped.Begin(t.Context(), p)
		return func(log string, chunk *recordbatch.Chunk, err error) bool {
			if err == nil && replay != nil {
				replay(log, chunk)
			}
			chunk.Release()
			return true
		}
	}
	_, err := sanity.In(s).Survey(t.Context(), survey, func(u *checks.Surveyed) error {
		tapped.End(u.Path, u.Findings)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return tapped
}

func TestTappingChangesNothing(t *testing.T) {
	var read, saved int
	for seed := range fixture.Seeds(t, 300) {
		random := rand.New(rand.NewPCG(seed, 2))
		harms := []func([]byte) []byte{
			nil, nil, nil,
			func([]byte) []byte { return nil },
			func(log []byte) []byte { return log[:random.IntN(len(log))] },
			func(log []byte) []byte { log[random.IntN(len(log))] ^= 1 << random.IntN(8); return log },
			func(log []byte) []byte { log[7] ^= 1 << random.IntN(8); return log }, // the base offset has no checksum
		}
		root := t.TempDir()
		var replicas []string
		for broker := range 1 + random.IntN(2) {
			for partition, groups := range [][]string{{"a", "b"}, {"c", "d"}} {
				dir := filepath.Join(root, fmt.Sprint(broker), fmt.Sprint("__consumer_offsets-", partition))
				randomPartition(t, random, dir, groups, harms[random.IntN(len(harms))])
				replicas = append(replicas, dir)
			}
		}
		s := storetest.Open(t, replicas...)
		var survey checks.Survey
		if random.IntN(5) == 0 {
			survey.Within = func(*logdir.Partition) offsets.Spans { return offsets.Spans{{First: 40, Last: 40}} }
		}
		want, wantErr := Load(t.Context(), s, All, topiclog.Findings{})
		options := All
		options.Tapped = tapDuring(t, s, survey)
		got, err := Load(t.Context(), s, options, topiclog.Findings{})
		read += len(got.Partitions)
		saved += len(want.Partitions) - len(got.Partitions)
		got.Partitions = want.Partitions
		allFields := cmp.Exporter(func(reflect.Type) bool { return true })
		if diff := cmp.Diff(want, got, allFields); diff != "" || (err == nil) != (wantErr == nil) {
			t.Fatalf("seed %d: %v, want %v; %s", seed, err, wantErr, diff)
		}
	}
	if read == 0 || saved == 0 {
		t.Errorf("%d partitions were read again, and %d weren't; want some of each", read, saved)
	}
}

func TestAPartitionThatTheCheckCouldNotReadIsNotTakenForComplete(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "__consumer_offsets-0")
	randomPartition(t, rand.New(rand.NewPCG(1, 1)), dir, []string{"a"}, nil)
	s := storetest.WithFailingFile(t, filepath.Join(dir, batchtest.FileName(0, ".log")), dir)
	options := All
	options.Tapped = tapDuring(t, s, checks.Survey{})
	if _, err := Load(t.Context(), s, options, topiclog.Findings{}); err == nil {
		t.Error("no error")
	}
}

func TestAGroupInTwoPartitionsKeepsTheOffsetsOfBoth(t *testing.T) {
	root := t.TempDir()
	for partition := range byte(2) {
		commit := batchtest.Record{Key: append([]byte("\x00\x01\x00\x01a\x00\x01t\x00\x00\x00"), partition), Value: make([]byte, 20)}
		log := batchtest.NewSegment(0, batchtest.NewBatch(0, 0, commit))
		p := batchtest.Partition{Topic: "__consumer_offsets", Number: int(partition), Segments: []*batchtest.Segment{log}}
		if _, err := p.Write(root); err != nil {
			t.Fatal(err)
		}
	}
	s := storetest.Open(t, root)
	options := All
	options.Tapped = tapDuring(t, s, checks.Survey{})
	got, err := Load(t.Context(), s, options, topiclog.Findings{})
	if err != nil || len(got.Groups) != 1 || len(got.Groups[0].Offsets) != 2 {
		t.Errorf("got %+v, %v", got.Groups, err)
	}
}
