package triage

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// Somebody has deleted the indexes of a large partition. Listing its directory for each finding would take minutes.
func TestAdviceGrowsInProportionToTheFindings(t *testing.T) {
	allocations := func(segments int64) float64 {
		dir := t.TempDir()
		findings := []*finding.Finding{new(finding.At(finding.IndexNotIncreasing, filepath.Join(dir, batchtest.FileName(0, ".index"))))}
		for base := range segments {
			if err := os.WriteFile(filepath.Join(dir, batchtest.FileName(base, ".log")), nil, 0o600); err != nil {
				t.Fatal(err)
			}
			missing := finding.At(finding.IndexMissing, filepath.Join(dir, batchtest.FileName(base, ".index")))
			missing.Severity = finding.Warning
			findings = append(findings, &missing)
		}
		s := storetest.Open(t, dir)
		return testing.AllocsPerRun(1, func() { Next(s, findings) })
	}
	if few, many := allocations(20), allocations(80); many > 5*few {
		t.Errorf("%.0f allocations for 20 segments, but %.0f for 80", few, many)
	}
}

// A check unpacks such a file, but the user is working on the broker's own files.
func TestACompressedSegmentInAGapIsNotMistakenForAnArchive(t *testing.T) {
	c := drawn.New(t, "a|b|c")
	log := filepath.Join(c.Replica(0), batchtest.FileName(1, ".log"))
	compressed := batchtest.Compression{}.Append(nil, batchtest.Gzip, c.Read(log))
	c.Must(os.Remove(log))
	c.Must(os.WriteFile(log+".gz", compressed, 0o600))
	s := c.Open()
	_, err := s.Unpack(log + ".gz")
	c.Must(err)

	f := finding.At(finding.SegmentRenamed, log+".gz")
	f.Detail.RecordsAtRisk = true
	if step := Next(s, []*finding.Finding{&f}); !strings.HasPrefix(step.Line(), "kafsck status") {
		t.Errorf("got %q", step.Instruction)
	}

	// Damage inside the file is another matter, because no command can change it there.
	damage := finding.At(finding.BatchCRCMismatch, log+".gz")
	if got := placeOf(s, &damage, nil, nil); got&archived == 0 {
		t.Errorf("damage in the file has the place %b, want one of %b", got, archived)
	}
}
