package diagnostic

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/ui/page"
)

func segmentFile(baseOffset int, extension string) string {
	return fmt.Sprintf("p-0/%020d%s", baseOffset, extension)
}

func TestPictures(t *testing.T) {
	logs := []page.Log{{Name: segmentFile(0, ".log"), Size: 1000}, {Name: segmentFile(200, ".log"), Size: 1000}}
	truncating := badBatch(segmentFile(0, ".log"), 500, 1)
	truncating.Detail.LostBatches = new(int64(3))
	tooNew := badBatch(segmentFile(0, ".log"), 500, 1)
	tooNew.Internal.TooNew = true
	for _, c := range []struct {
		found *finding.Finding
		want  string
	}{
		{badBatch(segmentFile(200, ".log"), 900, 1), "p-0  ━━━━━━━━━━│━━━━━━━━━X"},
		{truncating, "p-0  ━━━━━X░░░░│░░░░░░░░░░"},
		{new(finding.At(finding.IndexSize, segmentFile(200, ".index"))), "p-0  ━━━━━━━━━━│iiiiiiiiii"},
		{new(finding.At(finding.RecordsMissing, segmentFile(100, ".log"))), "p-0  ━━━━━━━━━│?│━━━━━━━━━"},
		{new(finding.At(finding.RecordsMissing, segmentFile(200, ".log"))), "p-0  ━━━━━━━━━━│━━━━━━━━━?"},
		{new(finding.At(finding.CheckpointMalformed, "p-0/leader-epoch-checkpoint")), ""},
		{new(finding.At(finding.IOError, segmentFile(0, ".log"))), ""},
		{tooNew, ""},
	} {
		lines := Layout{PictureWidth: 27}.Pictures([]Partition{{Path: "p-0", Logs: logs, Findings: []*finding.Finding{c.found}}})
		if got, _, _ := strings.Cut(strings.Join(lines, "\n"), "\n"); got != c.want {
			t.Errorf("%s: got %q, want %q", c.found.Code, got, c.want)
		}
	}
}

// However many segments there are, and however small the damaged one is, the damage is visible in one line.
func TestDamageIsAlwaysVisible(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 1000 {
		logs := make([]page.Log, 1+random.IntN(1<<random.IntN(9)))
		for i := range logs {
			logs[i] = page.Log{Name: segmentFile(i, ".log"), Size: random.Int64N(1 << random.IntN(63))}
		}
		victim := logs[random.IntN(len(logs))]
		found := badBatch(victim.Name, random.Int64N(victim.Size+1), 1)
		l := Layout{PictureWidth: 40 + random.IntN(120)}
		line := l.Pictures([]Partition{{Path: strings.Repeat("dir/", random.IntN(30)) + "p-0", Logs: logs, Findings: []*finding.Finding{found}}})[0]
		if !strings.Contains(line, "X") || text.Width(line) != l.PictureWidth-1 {
			t.Fatalf("%d logs in %d columns: %s", len(logs), l.PictureWidth, line)
		}
	}
}
