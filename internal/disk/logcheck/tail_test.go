package logcheck

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
)

func in(place situation.Place) situation.Facts {
	return situation.Facts{
		Place:        situation.Fact[situation.Place]{Value: place, Source: situation.BrokerFiles},
		NewestClosed: situation.Fact[bool]{Value: place == situation.CleanShutdown, Source: situation.BrokerFiles},
	}
}

func TestEffectAtEnd(t *testing.T) {
	const zeros, torn, checksum = finding.LogZeroTail, finding.LogTornTail, finding.BatchCRCMismatch
	const usual, stays = "", "no recovery removes"
	cut := CutAtStartup("end")
	crashed := in(situation.Crashed)
	stopped := in(situation.CleanShutdown)
	metadata := in(situation.CleanShutdown)
	metadata.MetadataLog = true
	deleted := in(situation.Crashed)
	deleted.Suffix = logdir.Delete
	for name, c := range map[string]struct {
		code       finding.Code
		known      situation.Facts
		isRolled   bool
		lacksIndex bool
		want       string
	}{
		"torn by a crash":              {code: torn, known: crashed, want: cut},
		"half written at a crash":      {code: checksum, known: crashed, want: cut},
		"zeros after a crash":          {code: zeros, known: crashed, want: "cuts off the zeros"},
		"torn in a rolled segment":     {code: torn, known: crashed, isRolled: true, want: usual},
		"torn in a deleted partition":  {code: torn, known: deleted, want: usual},
		"torn after a clean shutdown":  {code: torn, known: stopped, want: stays},
		"zeros after a clean shutdown": {code: zeros, known: stopped, want: stays},
		"a checksum after one":         {code: checksum, known: stopped, want: usual},
		"recovered for its index":      {code: torn, known: stopped, lacksIndex: true, want: cut},
		"the metadata log":             {code: torn, known: metadata, want: cut},
		"beside a running broker":      {code: checksum, known: in(situation.Running), want: usual},
		"torn in a copy":               {code: torn, want: IncompleteCopy},
		"a checksum in a copy":         {code: checksum, want: usual},
	} {
		s := Segment{Next: -1}
		if c.isRolled {
			s.Next = 50
		}
		got := s.EffectAtEnd(&finding.Finding{Code: c.code}, c.known, c.lacksIndex)
		if !strings.Contains(got, c.want) || (got == usual) != (c.want == usual) {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

func TestFirstBatchBeginsWithElevenZeros(t *testing.T) {
	for size, want := range map[int64]finding.Code{8: finding.LogTornTail, 11: finding.LogTornTail, 12: finding.LogZeroTail} {
		f := finding.At(finding.LogZeroTail, "x.log")
		f.Position, f.EndPosition = 0, size
		s := Segment{Next: -1}
		if s.RefineTail(&f); f.Code != want {
			t.Errorf("a file of %d zeros: %s, want %s", size, f.Code, want)
		}
	}
}
