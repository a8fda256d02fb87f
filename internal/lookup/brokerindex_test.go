package lookup

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/sanity"
)

func TestLookupAndSanityCheckAgreeOnTheLastSlotOfACopy(t *testing.T) {
	padded := func(index []byte) []byte { return append(index, make([]byte, 120)...) }
	for _, c := range []struct {
		name    string
		changed files
		want    string // the broker's answer for the largest time
	}{
		{"intact", nil, "7"},
		{"cut", files{"4.timeindex": timeEntries(50, 1)}, nothing},
		{"zeros in place of entries", files{"4.timeindex": padded(timeEntries(50, 1))}, nothing},
		{"zeros after a wrong entry", files{"4.timeindex": padded(timeEntries(50, 1, 60, 255, 70, 3)), "4.index": offsetEntries(1, 1)}, "7"},
		{"copied while it was active", files{"4.timeindex": padded(timeEntries(50, 1)), "4.index": padded(offsetEntries(1, 1))}, "7"},
	} {
		dir := filepath.Join(t.TempDir(), "t-0")
		must(t, os.Rename(twoSegments(t, c.changed), dir))
		misleads := false
		_, err := sanity.CheckPaths(t.Context(), []string{dir}, sanity.Options{}, func(f *finding.Finding) error {
			misleads = misleads || f.Does(finding.WrongTimeLookups)
			return nil
		})
		must(t, err)
		if misleads != (c.want == nothing) {
			t.Errorf("%s: a check says that lookups go wrong: %t", c.name, misleads)
		}
		_, r := find(t, dir, byTime(70), Options{})
		isExplained := slices.ContainsFunc(r.Findings, func(f finding.Finding) bool { return f.Does(finding.WrongTimeLookups) })
		if brokerAnswer(r) != c.want || isExplained != misleads {
			t.Errorf("%s: the broker answers %s, with the findings %q", c.name, brokerAnswer(r), codesOf(r))
		}
		if _, r = find(t, dir, Target{Special: MaxTimestamp}, Options{}); r.BrokerDiffers() != misleads {
			t.Errorf("%s: for the largest timestamp, the broker answers %s", c.name, brokerAnswer(r))
		}
	}
}

func TestAnEntryForTheFirstBatchIsUsed(t *testing.T) {
	for _, c := range []struct {
		name  string
		index []byte
		want  IndexState
	}{
		{"a true entry", offsetEntries(0, 0, 3, 3), IndexUsed},
		{"two zeros", offsetEntries(0, 0, 0, 0, 3, 3), IndexLies},
		{"a later entry with position 0", offsetEntries(0, 0, 1, 1, 2, 0, 3, 3), IndexLies},
	} {
		_, r := find(t, twoSegments(t, files{"0.index": c.index}), Target{Offset: 2}, Options{})
		if got := r.Walks[0].Offset.State; got != c.want || r.HasError() != (got != IndexUsed) {
			t.Errorf("%s: state %d, with the findings %q", c.name, got, codesOf(r))
		}
	}
}
