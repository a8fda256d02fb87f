package triage

import (
	"encoding/json"
	"math"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
)

func TestABaselineSurvivesAFormatterThatRoundsNumbers(t *testing.T) {
	for _, n := range []int64{7, 1<<53 + 1, 1e17, 1<<62 + 12345, math.MaxInt64 - 1, math.MaxInt64, math.MinInt64} {
		f := finding.At(finding.RecordsMissing, "a-0/0.log")
		f.Offset = max(n, 7)
		f.LastOffset = f.Offset
		f.Detail = finding.Detail{EntryTimestamp: &n, EntryOffset: &n, ProducerID: &n, ContinueOffset: &n}

		var withFloats map[string]any // as in jq 1.6
		if err := json.Unmarshal(f.AppendJSON(nil), &withFloats); err != nil {
			t.Fatal(err)
		}
		formatted, err := json.MarshalIndent(withFloats, "", "  ")
		if err != nil {
			t.Fatal(err)
		}
		b := newBaseline()
		if err := b.read(strings.NewReader(string(formatted) + `{"type":"summary","version":1}`)); err != nil || !b.Has(&f) {
			t.Errorf("%d: the finding isn't known (error: %v)", n, err)
		}
		f.Offset /= 2
		f.Offset++
		if b.Has(&f) {
			t.Errorf("%d: a finding at another offset is known", n)
		}
	}
}

func TestABaselineRefusesWhatIsNoOffset(t *testing.T) {
	for _, offset := range []string{"1.5", "1e19", "-1e19", `"7"`} {
		text := `{"type":"finding","code":"records-missing","severity":"error","file":"0.log","offset":` + offset + "}"
		if newBaseline().read(strings.NewReader(text)) == nil {
			t.Errorf("%s was accepted", offset)
		}
	}
}

func TestABaselineMayBeAnArray(t *testing.T) {
	first, second := finding.At(finding.IndexSize, "a.index"), finding.At(finding.IndexSize, "b.index")
	a, b := string(first.AppendJSON(nil)), string(second.AppendJSON(nil))
	for _, saved := range []string{"[" + a + "," + b + "]", " [\n  " + a + ",\n  " + b + "\n]\n", "[" + a + "]\n[" + b + "]", a + "\n[" + b + "]"} {
		baseline := newBaseline()
		if err := baseline.read(strings.NewReader(saved)); err != nil || !baseline.Has(&first) || !baseline.Has(&second) {
			t.Errorf("%s: %v", saved, err)
		}
	}
}
