package align

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/dev/notation"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// writeReplica writes a log dir with one partition that was cleaned up to an offset, and
// returns the partition's directory.
func writeReplica(t testing.TB, segments []*batchtest.Segment, cleanedTo int64) string {
	t.Helper()
	root := t.TempDir()
	files := map[string][]byte{
		"meta.properties":           batchtest.MetaProperties(1, "c", [16]byte{1}),
		"cleaner-offset-checkpoint": batchtest.OffsetCheckpoint(batchtest.TopicPartitionOffset{Topic: "t", Offset: cleanedTo}),
	}
	for _, s := range segments {
		files["t-0/"+batchtest.FileName(s.Layout.BaseOffset, ".log")] = s.Data
	}
	if err := os.Mkdir(filepath.Join(root, "t-0"), 0o700); err != nil {
		t.Fatal(err)
	}
	for name, data := range files {
		if err := os.WriteFile(filepath.Join(root, name), data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return filepath.Join(root, "t-0")
}

func accounts(t testing.TB, paths ...string) []Difference {
	t.Helper()
	s := storetest.Open(t, paths...)
	var replicas []*logdir.Partition
	for _, target := range s.Targets() {
		replicas = append(replicas, target.Partition)
	}
	result, err := Lost(t.Context(), s, replicas)
	if err != nil {
		t.Fatal(err)
	}
	return result.Replicas
}

const (
	second = 1000
	day    = 24 * 60 * 60 * second
)

// draw writes a replica from a picture. pace is the time between two offsets. The offsets below oneBatchTo are in a
// single batch.
func draw(t *testing.T, picture string, pace, oneBatchTo int64) string {
	t.Helper()
	log := notation.Parse(picture)
	var segments []*batchtest.Segment
	for _, drawn := range log.Segments {
		segment := batchtest.NewSegment(drawn.Base)
		shared := batchtest.EmptyBatch(0, int32(oneBatchTo-1), 0)
		shared.BaseTimestamp = 0
		for _, b := range drawn.Batches {
			switch {
			case b.Offset < oneBatchTo:
				r := b.Record()
				r.OffsetDelta = int32(b.Offset)
				shared.Records = append(shared.Records, r)
			case b.Empty:
				segment.Data = append(segment.Data, evidence.Placeholder("t-0", b.Offset, 0, -1)...)
			default:
				segment.Add(b.Build(b.Offset*pace, b.Record()))
			}
		}
		if shared.Records != nil {
			segment.Data = append(shared.Encode(), segment.Data...)
		}
		segments = append(segments, segment)
	}
	return writeReplica(t, segments, log.CleanerOffset)
}

// Describe is for the tests outside the package.
var Describe = describe

// describe shows an account as "lost 2-3 unproved 2-3", or "ok".
func describe(a Difference) string {
	var words []string
	for i, spans := range []offsets.Spans{a.Lost, a.Unproved, a.Damaged, a.Differs, a.Deleted} {
		for _, s := range spans {
			words = append(words, fmt.Sprintf("%s %d-%d", []string{"lost", "unproved", "damaged", "differs", "deleted"}[i], s.First, s.Last))
		}
	}
	if words == nil {
		return "ok"
	}
	return strings.Join(words, " ")
}

// A replica has lost the records that another replica, the holder, still has, and that compaction can't have removed. The result has
// "ok" or the fields of Difference with their offsets for each replica, in either order of the replicas. pace is the time between two
// offsets, and tombstones expire after a day. The offsets below oneBatchTo share one batch, which is reported as a whole.
func TestLost(t *testing.T) {
	for _, c := range []struct {
		name             string
		replicas         []string
		pace, oneBatchTo int64
		want             string
	}{
		// Compaction never removes the latest value of a key, or a tombstone that no cleaner has passed.
		{"neither compaction nor lag is a loss", []string{"1231425", "..3142<|5", "1231"}, second, 0, "ok, ok, ok"},
		{"the only value of a key is missing", []string{"1231425", "12.142<|5"}, day, 0, "ok, lost 2-2"},
		{"a segment is missing", []string{"1231425", "12..|42<|5"}, day, 0, "ok, lost 2-3"},
		{"a record is missing inside a batch", []string{"1234", "1.3<|4"}, day, 3, "ok, lost 0-2"},
		{"a placeholder marks a loss that was accepted", []string{"12345", "1._4<|5"}, day, 0, "ok, ok"},
		{"an expired tombstone", []string{"12 1= 3", ".2.<|3"}, day, 0, "ok, ok"},
		{"a tombstone that no cleaner has passed", []string{"1|2 1= 3|4", "1<|2.3|4"}, day, 0, "ok, lost 2-2"},
		{"the holder lags behind the tombstone", []string{"12", ".2.3<|4"}, day, 0, "ok, ok"},
		{"more keys than tombstones can explain", []string{"123.4<|5", "..3.4<|5"}, day, 0, "ok, lost 0-1"},

		// A tombstone for the missing key would fit into a gap that all share. The holder has a "deleted" key if it has evidently missed
		// that tombstone, and otherwise the loss is "unproved".
		{"the log is old enough for a tombstone to expire", []string{"12.3<|4", ".2.3<|4"}, day, 0, "deleted 0-0, ok"},
		{"the log is too young for a tombstone to expire", []string{"12.3<|4", ".2.3<|4"}, second, 0, "ok, lost 0-0 unproved 0-0"},
		{"the log is young, but two replicas lack the key", []string{"12.3<|4", ".2.3<|4", ".2.3<|4"}, second, 0, "deleted 0-0, ok, ok"},
		{"the log is young, but the holder has fetched a compacted log", []string{"12<|.3.4|5", ".2.3.4<|5"}, second, 0, "deleted 0-0, ok"},
		{"a gap between files may be a lost segment", []string{"21.3<|4", "2..|3<|4"}, day, 0, "ok, lost 1-1 unproved 1-1"},
		{"two replicas may have lost the same segment",
			[]string{"21.3<|4", "2..|3<|4", "2..|3<|4"}, day, 0, "ok, lost 1-1 unproved 1-1, lost 1-1 unproved 1-1"},

		// A later value replaces the missing one. That only explains the gap if some cleaner may have reached both values. Without
		// metadata, kafsck assumes three replicas.
		{"a gap past every cleaner", []string{"1|232|4", "1<|.32|4", "12324"}, day, 0, "ok, lost 1-1, ok"},
		{"the cleaner of a replica that isn't given may be further", []string{"1|232|4", "1<|.32|4"}, day, 0, "ok, ok"},
		{"several gaps show that a leader's cleaner was further", []string{"1|23424|5", "1<|.3.24|5", "1234245"}, day, 0, "ok, ok, ok"},
		{"no cleaner has reached the later value", []string{"12|1|3", ".2<|1|3", "1213"}, day, 0, "ok, lost 0-0, ok"},
		{"no cleaner has reached the later value, and another key is lost",
			[]string{"1245|1|3", ".2.5<|1|3", "124513"}, day, 0, "ok, lost 0-0 lost 2-2, ok"},
		{"a repair has lowered the cleaner's offset", []string{"121|3", ".2<1|3", "1213"}, day, 0, "ok, ok, ok"},
		{"several early removals show an interrupted cleaner", []string{"132|12|4", ".3.<|12|4", "132124"}, day, 0, "ok, ok, ok"},

		// The replicas whose records aren't those of the majority differ. On a tie, all of them do.
		{"other content", []string{"21<|3", "21<|3", "2 1=other <|3"}, day, 0, "ok, ok, differs 1-1"},
		{"other content in a compacted batch", []string{"212<|3", ". 1=other 2<|3"}, day, 2, "differs 0-1, differs 0-1"},
	} {
		t.Run(c.name, func(t *testing.T) {
			var paths []string
			for _, picture := range c.replicas {
				paths = append(paths, draw(t, picture, c.pace, c.oneBatchTo))
			}
			want := strings.Split(c.want, ", ")
			for range 2 {
				var got []string
				for _, a := range accounts(t, paths...) {
					got = append(got, describe(a))
				}
				if !slices.Equal(got, want) {
					t.Errorf("got %q, want %q", got, want)
				}
				slices.Reverse(paths)
				slices.Reverse(want)
			}
		})
	}
}

// A copy between the cleaner's swap and its checkpoint has only another header.
func TestDeleteHorizonIsNoDifference(t *testing.T) {
	tombstone := batchtest.NewBatch(0, 1000, batchtest.Record{Key: []byte("a")})
	var paths []string
	for _, b := range []batchtest.Batch{tombstone, tombstone.WithDeleteHorizon(5000)} {
		paths = append(paths, writeReplica(t, []*batchtest.Segment{batchtest.NewSegment(0, b), batchtest.NewSegment(1)}, 0))
	}
	for _, a := range accounts(t, paths...) {
		if got := describe(a); got != "ok" {
			t.Error(got)
		}
	}
}

func TestSurvivors(t *testing.T) {
	p := storetest.Open(t, draw(t, "1234| 3= 25|6", second, 0)).Targets()[0].Partition
	got, err := Survivors(t.Context(), intact.Logs(p.Logs(), p), offsets.Between(0, 6))
	if want := []int64{0, 3, 5}; err != nil || !slices.Equal(got, want) {
		t.Errorf("%v, %v; want %v", got, err, want)
	}
}

func TestDifferentlyCompactedLegacyMessagesDontDiffer(t *testing.T) {
	var paths []string
	for _, kept := range [][]int64{{0, 2, 3}, {1, 2, 3}} {
		var messages []batchtest.Message
		for _, offset := range kept {
			messages = append(messages, batchtest.V0(offset, []byte("a"), []byte("v")))
		}
		wrapper := batchtest.NewWrapper(0, batchtest.Gzip, batchtest.Compression{}, messages...)
		segments := []*batchtest.Segment{batchtest.NewSegment(0, wrapper), batchtest.NewSegment(4)}
		paths = append(paths, writeReplica(t, segments, 4))
	}
	for _, a := range accounts(t, paths...) {
		if got := describe(a); got != "ok" {
			t.Error(got)
		}
	}
}
