package groups_test

import (
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kafsck/kafsck/internal/base/text/typed"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
	"github.com/kafsck/kafsck/internal/outage/facts/groups"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// commit returns an offset commit of group g for topic t, partition 0; −1 removes
// it.
func commit(offset int64) batchtest.Record {
	r := batchtest.Record{Key: []byte("\x00\x01\x00\x01g\x00\x01t\x00\x00\x00\x00")}
	if offset >= 0 {
		r.Value = binary.BigEndian.AppendUint64([]byte{0, 3}, uint64(offset))
		r.Value = append(r.Value, "\xff\xff\xff\xff\x00\x00\x00\x00\x00\x00\x00\x00\x00\x05"...)
	}
	return r
}

// entry is a record in its own batch; with a producer id it is part of a
// transaction.
type entry struct {
	producer int64 // 0 for none
	commit   int64 // −1 is a tombstone, −2 a commit marker, −3 an abort marker
}

// second returns the time of the record at an offset: one is written each second.
func second(offset int64) int64 { return 1600000000000 + 1000*offset }

func write(t *testing.T, dir string, entries ...entry) {
	t.Helper()
	var log []byte
	for i, e := range entries {
		at := second(int64(i))
		b := batchtest.NewBatch(int64(i), at, commit(e.commit))
		switch {
		case e.commit < -1:
			b = batchtest.Marker(int64(i), at, e.producer, 0, e.commit == -2, 0)
		case e.producer > 0:
			b = b.WithProducer(e.producer, 0, 0).WithAttributes(batchtest.AttrTransactional)
		}
		log = b.Append(log)
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "00000000000000000000.log"), log, 0o644); err != nil {
		t.Fatal(err)
	}
}

type seen struct {
	Offset  int64
	Pending bool
}

func load(t *testing.T, path string, o groups.Options) []seen {
	t.Helper()
	result, err := groups.Load(t.Context(), storetest.Open(t, path), o, topiclog.Unrated(func(f finding.Finding) { t.Errorf("%+v", f) }))
	if err != nil {
		t.Fatal(err)
	}
	var out []seen
	for _, g := range result.Groups {
		for _, o := range g.Offsets {
			out = append(out, seen{int64(o.Offset), o.Pending})
		}
	}
	return out
}

func TestTransactionalOffsets(t *testing.T) {
	for name, c := range map[string]struct {
		entries []entry
		last    int64
		want    []seen
	}{
		"plain":                       {[]entry{{0, 5}, {0, 7}}, topiclog.All, []seen{{7, false}}},
		"as of an offset":             {[]entry{{0, 5}, {0, 7}}, 0, []seen{{5, false}}},
		"tombstone":                   {[]entry{{0, 5}, {0, -1}}, topiclog.All, nil},
		"pending":                     {[]entry{{0, 5}, {9, 7}}, topiclog.All, []seen{{5, false}, {7, true}}},
		"committed":                   {[]entry{{0, 5}, {9, 7}, {9, -2}}, topiclog.All, []seen{{7, false}}},
		"before the marker":           {[]entry{{0, 5}, {9, 7}, {9, -2}}, 1, []seen{{5, false}, {7, true}}},
		"aborted":                     {[]entry{{0, 5}, {9, 7}, {9, -3}}, topiclog.All, []seen{{5, false}}},
		"the marker of another":       {[]entry{{9, 7}, {8, -2}}, topiclog.All, []seen{{7, true}}},
		"overtaken by a newer commit": {[]entry{{9, 7}, {0, 8}, {9, -2}}, topiclog.All, []seen{{8, false}}},
		"only pending":                {[]entry{{9, 7}}, topiclog.All, []seen{{7, true}}},
	} {
		t.Run(name, func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "__consumer_offsets-0")
			write(t, dir, c.entries...)
			o := groups.All
			o.At.Offset = c.last
			if diff := cmp.Diff(c.want, load(t, dir, o)); diff != "" {
				t.Error(diff)
			}
			if c.last == topiclog.All {
				return
			}
			o = groups.All
			o.At.Time = second(c.last) + 500
			if diff := cmp.Diff(c.want, load(t, dir, o)); diff != "" {
				t.Errorf("as of that time: %s", diff)
			}
		})
	}
}

// A history contains the offsets that took effect in order of time, and their
// removal.
func TestHistory(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "__consumer_offsets-0")
	write(t, dir, entry{9, 7}, entry{0, 5}, entry{8, 6}, entry{8, -3}, entry{0, -1}, entry{9, -2}, entry{7, 4})
	o := groups.All
	o.History = "g"
	result, err := groups.Load(t.Context(), storetest.Open(t, dir), o, topiclog.Unrated(func(f finding.Finding) { t.Errorf("%+v", f) }))
	if err != nil {
		t.Fatal(err)
	}
	var got []seen
	for _, o := range result.History {
		got = append(got, seen{int64(o.Offset), o.Pending})
	}
	if diff := cmp.Diff([]seen{{7, false}, {5, false}, {4, true}, {-1, false}}, got); diff != "" {
		t.Error(diff)
	}
	// Partitions that were only committed later had no offset before.
	o = groups.All
	o.At.Time, o.Groups = second(0)-1, []string{"g"}
	if early, err := groups.Load(t.Context(), storetest.Open(t, dir), o, topiclog.Findings{}); err != nil || len(early.Groups) != 0 || !strings.Contains(fmt.Sprint(early.Missing), "no commit of that time") {
		t.Errorf("%+v, %v", early, err)
	}
}

// A marker in one partition doesn't affect transactions in another.
func TestTransactionsStayInTheirPartition(t *testing.T) {
	dir := t.TempDir()
	write(t, filepath.Join(dir, "__consumer_offsets-0"), entry{9, 7})
	write(t, filepath.Join(dir, "__consumer_offsets-1"), entry{9, -2})
	if diff := cmp.Diff([]seen{{7, true}}, load(t, dir, groups.All)); diff != "" {
		t.Error(diff)
	}
	if _, err := groups.Load(t.Context(), storetest.Open(t, dir), groups.Options{At: typed.Moment{Offset: 3}}, topiclog.Findings{}); !errors.Is(err, topiclog.ErrManyPartitions) {
		t.Errorf("an offset of two partitions: %v", err)
	}
}

// If one topic can't be read, partitions of the other don't hide that.
func TestUnreadableOffsets(t *testing.T) {
	if os.Geteuid() == 0 {
		t.Skip("root may read everything")
	}
	dir := t.TempDir()
	write(t, filepath.Join(dir, "__consumer_offsets-0"), entry{commit: 5})
	write(t, filepath.Join(dir, "__share_group_state-0"))
	if err := os.Chmod(filepath.Join(dir, "__consumer_offsets-0"), 0); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.Chmod(filepath.Join(dir, "__consumer_offsets-0"), 0o700) })
	if _, err := groups.Load(t.Context(), storetest.Open(t, dir), groups.All, topiclog.Findings{}); !errors.Is(err, os.ErrPermission) {
		t.Error(err)
	}
}

// A complete .swap replaces the log that the cleaner was about to remove.
func TestCompleteSwap(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "__consumer_offsets-0")
	log := filepath.Join(dir, "00000000000000000000.log")
	write(t, dir, entry{0, 5}, entry{0, 6})
	if err := os.Rename(log, log+".swap"); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if got := load(t, dir, groups.All); !slices.Equal(got, []seen{{6, false}}) {
			t.Error(got)
		}
		write(t, dir, entry{0, 5})
	}
}

// In either order, the replica that is ahead counts: the longer one, unless the other
// has a newer leader.
func TestReplicaThatIsAhead(t *testing.T) {
	short, long := filepath.Join(t.TempDir(), "__consumer_offsets-0"), filepath.Join(t.TempDir(), "__consumer_offsets-0")
	write(t, short, entry{0, 5})
	write(t, long, entry{0, 6}, entry{0, 7})
	for epoch, want := range []int64{7, 5} {
		for dir, epoch := range map[string]int{short: epoch, long: 0} {
			if err := os.WriteFile(filepath.Join(dir, "leader-epoch-checkpoint"), fmt.Appendf(nil, "0\n1\n%d 0\n", epoch), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		for _, paths := range [][]string{{short, long}, {long, short}} {
			r, err := groups.Load(t.Context(), storetest.Open(t, paths...), groups.All, topiclog.Findings{})
			if err != nil || r.Seen != 1 || int64(r.Groups[0].Offsets[0].Offset) != want {
				t.Errorf("epoch %d: %+v, %v", epoch, r, err)
			}
		}
	}
}

// Whatever the order of commits and tombstones, the last one of each key counts.
func TestLastCommitOfEachKeyCounts(t *testing.T) {
	for seed := range uint64(30) {
		random, want, segment := rand.New(rand.NewPCG(seed, 0)), map[string]int64{}, batchtest.NewSegment(0)
		for i := range int64(60) {
			r := commit(i)
			group, topic, partition := "gh"[random.IntN(2)], "tu"[random.IntN(2)], byte(random.IntN(2))
			r.Key[4], r.Key[7], r.Key[11] = group, topic, partition
			key := fmt.Sprintf("%c%c%d", group, topic, partition)
			if want[key] = i; random.IntN(3) == 0 {
				r.Value = nil
				delete(want, key)
			}
			segment.Add(batchtest.NewBatch(i, second(i), r))
		}
		dir, err := (&batchtest.Partition{Topic: "__consumer_offsets", Segments: []*batchtest.Segment{segment}}).Write(t.TempDir())
		result, loadErr := groups.Load(t.Context(), storetest.Open(t, dir), groups.All, topiclog.Findings{})
		if err != nil || loadErr != nil {
			t.Fatal(err, loadErr)
		}
		got := map[string]int64{}
		for _, g := range result.Groups {
			for _, o := range g.Offsets {
				got[fmt.Sprint(g.Name, o.Topic, o.Partition)] = int64(o.Offset)
			}
		}
		if !maps.Equal(got, want) {
			t.Errorf("seed %d: got %v, want %v", seed, got, want)
		}
	}
}
