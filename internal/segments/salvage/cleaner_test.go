package salvage

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/notation"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// cleanedReplicaOf is replicaOf in a log dir that has the drawn cleaner offset.
func cleanedReplicaOf(t *testing.T, drawing string, gone ...string) string {
	t.Helper()
	dir := replicaOf(t, drawing, gone...)
	line := batchtest.TopicPartitionOffset{Topic: "t", Offset: notation.Parse(drawing).CleanerOffset}
	path := filepath.Join(filepath.Dir(dir), logdir.KindCleanerOffsets.String())
	if err := os.WriteFile(path, batchtest.OffsetCheckpoint(line), 0o644); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestWhenTheCleanerProvesACommit(t *testing.T) {
	for _, c := range []struct {
		name, log string
		proved    bool
	}{
		{"a gap in its segment", "x=1 . A=1 <| +! y=1", true},
		{"an emptied batch in its segment", "(z) A=1 <| +! y=1", true},
		{"it goes on after the cleaner offset", ". A=1 <| B=1 +! y=1", true},
		{"the pass has ended inside the segment", "A=1 . x=1 < z=1 | +! y=1", true},
		{"it is past the cleaner offset", "x=1 . z=1 <| A=1 -! y=1", false},
		{"a follower has fetched the gap", "A=1 . x=1 | -! y=1", false},
		{"the segment was restored from a backup", "x=1 . z=1 | A=1 w=1 <| -! y=1", false},
		{"the log was cut and written again", "x=1 . z=1 A=1 w=1 < v=1 | -! y=1", false},
		{"only damage has left a gap", "x=1! z=1 A=1 <| -! y=1", false},
		{"only its emptied batch is left", "x=1 . (A) <| B=1 -! y=1", false},
		{"another producer's records are left", ". X=1' +' <| A=1 -! y=1", false},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := salvage(t, call{Paths: []string{cleanedReplicaOf(t, c.log, ".txnindex")}}).summaries[0]
			if proved := s.Assumed == 0; proved != c.proved || s.Markers != 1 {
				t.Errorf("%+v", s)
			}
		})
	}
}

func TestAnIndexedAbortCountsForMoreThanTheCleaner(t *testing.T) {
	r := salvage(t, call{Paths: []string{cleanedReplicaOf(t, "x=1 . A=1 <| -! y=1")}})
	if got := consumed(t, r.dir); got != "0:x=1 4:y=1" {
		t.Errorf("a consumer gets %q", got)
	}
}

func TestOnlyAReplicasOwnCleanerOffsetCounts(t *testing.T) {
	withGap := cleanedReplicaOf(t, "A=1 . x=1 | -! y=1", ".txnindex")
	withOffset := cleanedReplicaOf(t, ". . x=1 <| -! y=1", ".txnindex")
	if got := consumed(t, salvage(t, call{Paths: []string{withGap}, From: []string{withOffset}}).dir); got != "2:x=1 4:y=1" {
		t.Errorf("a consumer gets %q", got)
	}
}
