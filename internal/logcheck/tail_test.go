package logcheck

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/situation"
)

func in(place situation.Place) situation.Facts {
	return situation.Facts{
		Place:        situation.Fact[situation.Place]{Value: place, Source: situation.BrokerFiles},
		NewestClosed: situation.Fact[bool]{Value: place == situation.CleanShutdown, Source: situation.BrokerFiles},
	}
}

func TestRateTail(t *testing.T) {
	const zeros, torn = finding.LogZeroTail, finding.LogTornTail
	running, crashed, stopped, deleted := in(situation.Running), in(situation.Crashed), in(situation.CleanShutdown), in(situation.Crashed)
	deleted.Suffix = logdir.Delete
	var copied situation.Facts
	for _, c := range []struct {
		name     string
		code     finding.Code
		size     int64
		next     int64
		known    situation.Facts
		wantCode finding.Code
		want     finding.Severity
	}{
		{"preallocated by a running broker", zeros, 4096, -1, running, zeros, finding.Info},
		{"being written", torn, 30, -1, running, torn, finding.Info},
		{"rolled beside a running broker", zeros, 4096, 50, running, zeros, finding.Error},
		{"torn by a crash", torn, 30, -1, crashed, torn, finding.Warning},
		{"zeros after a crash", zeros, 4096, -1, crashed, zeros, finding.Warning},
		{"torn in a rolled segment", torn, 30, 50, crashed, torn, finding.Error},
		{"torn after a clean shutdown", torn, 30, -1, stopped, torn, finding.Error},
		{"zeros after a clean shutdown", zeros, 8, -1, stopped, zeros, finding.Error},
		{"zeros in a deleted partition", zeros, 4096, -1, deleted, zeros, finding.Info},
		{"torn in a deleted partition", torn, 30, -1, deleted, torn, finding.Warning},
		{"the start of a base offset", zeros, 7, -1, crashed, torn, finding.Warning},
		{"torn in a copy", torn, 30, -1, copied, torn, finding.Error},
		{"preallocated in a copy", zeros, 4096, -1, copied, zeros, finding.Warning},
		{"a copy that ends in a base offset", zeros, 7, -1, copied, torn, finding.Error},
		{"no tail", finding.LogZeroHole, 7, -1, running, finding.LogZeroHole, finding.Error},
	} {
		f := finding.At(c.code, "x.log")
		f.Position, f.EndPosition = 100, 100+c.size
		s := Segment{Next: c.next}
		if s.RateTail(&f, c.known); f.Code != c.wantCode || f.Severity != c.want {
			t.Errorf("%s: %v %s, want %v %s", c.name, f.Severity, f.Code, c.want, c.wantCode)
		}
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
		got := s.EffectAtEnd(c.code, c.known, c.lacksIndex)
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
		if s.RateTail(&f, situation.Facts{}); f.Code != want {
			t.Errorf("a file of %d zeros: %s, want %s", size, f.Code, want)
		}
	}
}
