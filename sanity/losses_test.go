package sanity

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

const noSymptom = "!offset-gap|!snapshot-mismatch|!checkpoint-offset-out-of-range"

func withoutCompaction(s *scene) { s.options.CleanupPolicy = PolicyDelete }

// Whichever later log is deleted, one finding names its offsets, and no file is blamed for knowing them.
func TestALostLogIsReportedOnce(t *testing.T) {
	for seed := range fixture.Seeds(t, 40) {
		random := rand.New(rand.NewPCG(seed, 3))
		segments := make([]string, 2+random.IntN(2))
		for i := range segments {
			segments[i] = []string{"*", "**", "*/*", "A+", "A-*"}[random.IntN(5)]
		}
		drawing := strings.Join(segments, "|")
		s := newScene(t, drawing, withoutCompaction)
		lost := 1 + random.IntN(len(segments)-1)
		ends := append(s.bases, int64(len(s.batches)))
		suffix := []string{".log", "."}[random.IntN(2)] // the log alone, or all files of the segment
		lacking(fmt.Sprintf("%020d%s", ends[lost], suffix))(s)

		got := s.check()
		t.Run(fmt.Sprintf("%s without %d%s", drawing, ends[lost], suffix), func(t *testing.T) {
			requireParts(t, got, fmt.Sprintf("[%d-%d] ×1|%s", ends[lost], ends[lost+1]-1, noSymptom))
			if n := strings.Count(got, "error records-missing"); n != 1 {
				t.Errorf("%d losses in\n%s", n, got)
			}
		})
	}
}

func TestALossCoversOnlyItsOwnSymptoms(t *testing.T) {
	expect(t, "a gap after the lost segment", "ab|cd|e.g", "records-missing 2.log [2-3]|offset-gap 4.log [5-5] ×1", lacking("02.log"))
	expect(t, "gaps without a loss", "ab|..|e.g", "!records-missing|offset-gap 4.log [2-5] ×2")
	expect(t, "an index that proves the loss", "ab|cd|e", "records-missing|!file-orphan", lacking("02.log"))
	expect(t, "an index that proves nothing", "ab|cd|e", "records-missing|file-orphan 2.index", lacking("02.log"), withFile("2.index", nil))
	expect(t, "a damaged snapshot that proves the loss", "**|**", "records-missing|!snapshot-", lacking("02."), withFile("4.snapshot", []byte("not a snapshot")))
	expect(t, "a wrong snapshot before the loss", "**|**|*", "records-missing|snapshot-mismatch 2.snapshot",
		altered(1, func(b *batchtest.Batch) { b.BaseSequence = 7 }), lacking("04.log"))
}
