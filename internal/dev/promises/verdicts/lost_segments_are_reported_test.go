package verdicts

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// exampleSegments are the offsets in the segments of orders-1 in testdata/example.
var exampleSegments = []offsets.Span{{First: 0, Last: 131}, {First: 132, Last: 263}, {First: 264, Last: 299}}

func copyOfExamplePartition(t *testing.T) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "data")
	if err := os.CopyFS(dir, os.DirFS(filepath.Join(fixture.Root(), "example"))); err != nil {
		t.Fatal(err)
	}
	return filepath.Join(dir, "orders-1")
}

// expectLosses runs a command, and checks its exit code and the offsets that it reports as lost.
func expectLosses(t *testing.T, line, path string, wantExit int, want ...offsets.Span) {
	t.Helper()
	var out, notes bytes.Buffer
	exit := cmd.Run(t.Context(), append(strings.Fields(line), "-f", "json", path), cmd.Streams{Out: &out, Err: &notes})
	var got []offsets.Span
	for object := range bytes.Lines(out.Bytes()) {
		var f struct {
			Code               finding.Code
			Offset, LastOffset int64
		}
		if json.Unmarshal(object, &f) == nil && f.Code == finding.RecordsMissing {
			got = append(got, offsets.Span{First: f.Offset, Last: f.LastOffset})
		}
	}
	if exit != wantExit || !slices.Equal(got, want) {
		t.Errorf("%s: exit %d and losses %v, want %d and %v\n%s", line, exit, got, wantExit, want, &notes)
	}
}

func expectLossEverywhere(t *testing.T, partition string, lost offsets.Span) {
	t.Helper()
	for _, line := range []string{
		"sanity-check", "index", "dump", "dump --committed",
		fmt.Sprint("dump --from-offset ", lost.Last),
		fmt.Sprint("lookup --offset ", lost.First),
		fmt.Sprint("lookup --offset ", lost.Last),
	} {
		expectLosses(t, line, partition, 3, lost)
	}
}

func TestADeletedSegmentFailsOnlyTheAnswersThatNeedIt(t *testing.T) {
	for _, lost := range exampleSegments[1:] {
		partition := copyOfExamplePartition(t)
		filetest.RemoveMatching(t, partition, fmt.Sprintf("%020d.*", lost.First))
		expectLossEverywhere(t, partition, lost)
		expectLosses(t, fmt.Sprint("dump --to-offset ", lost.First-1), partition, 0)
		expectLosses(t, fmt.Sprint("lookup --offset ", lost.First-1), partition, 0)
		expectLosses(t, "lookup --offset 300", partition, 4)
		expectLosses(t, "index", filepath.Join(partition, logdir.FileName(0, logdir.KindLog)), 0)

		const timeOfOffset263 = "1798160184444"
		if lost.Has(263) {
			expectLosses(t, "lookup --timestamp "+timeOfOffset263, partition, 3, lost)
			expectLosses(t, "lookup --offset 264", partition, 0)
			expectLosses(t, "dump --tail 1", partition, 0)
		} else {
			expectLosses(t, "lookup --timestamp "+timeOfOffset263, partition, 0)
			expectLosses(t, "lookup --timestamp latest", partition, 3, lost)
			expectLosses(t, "dump --tail 1", partition, 3, lost)
		}
	}
}

func TestAllCommandsReportADeletedLogWhoseIndexesRemain(t *testing.T) {
	for _, lost := range exampleSegments {
		partition := copyOfExamplePartition(t)
		filetest.RemoveMatching(t, partition, logdir.FileName(lost.First, logdir.KindLog))
		for _, line := range []string{"sanity-check", "index", "dump", "dump --committed"} {
			expectLosses(t, line, partition, 3, lost)
		}
	}
}

// Each kind of file is enough to show that the newest log was longer, also for a dump that reads no index.
func TestEachProofOfALostEndIsUsed(t *testing.T) {
	const positionOfOffset288 = 2174
	for proof, c := range map[string]struct {
		removed []string
		size    int64
		lost    offsets.Span
	}{
		"checkpoints":             {[]string{"*.snapshot", "*264.*index"}, 0, exampleSegments[2]},
		"snapshot":                {[]string{"../*-checkpoint", "*264.*index"}, 0, exampleSegments[2]},
		"time index":              {[]string{"../*-checkpoint", "*.snapshot", "*264.index"}, 0, exampleSegments[2]},
		"time index of a cut log": {[]string{"../*-checkpoint", "*.snapshot", "*264.index"}, positionOfOffset288, offsets.Span{First: 288, Last: 299}},
		"index":                   {[]string{"../*-checkpoint", "*.snapshot", "*264.timeindex"}, positionOfOffset288, offsets.Span{First: 288, Last: 291}},
	} {
		t.Run(proof, func(t *testing.T) {
			partition := copyOfExamplePartition(t)
			filetest.RemoveMatching(t, partition, c.removed...)
			if err := os.Truncate(filepath.Join(partition, logdir.FileName(264, logdir.KindLog)), c.size); err != nil {
				t.Fatal(err)
			}
			expectLosses(t, "sanity-check", partition, 3, c.lost)
			expectLosses(t, "dump --committed", partition, 3, c.lost)
		})
	}
}
