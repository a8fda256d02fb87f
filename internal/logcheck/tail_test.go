package logcheck

import (
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
)

func TestRateTail(t *testing.T) {
	const zeros, torn = finding.LogZeroTail, finding.LogTornTail
	for _, c := range []struct {
		name     string
		code     finding.Code
		size     int64
		next     int64
		broker   Broker
		wantCode finding.Code
		want     finding.Severity
	}{
		{"preallocated by a running broker", zeros, 4096, -1, Broker{Running: true}, zeros, finding.Info},
		{"being written", torn, 30, -1, Broker{Running: true}, torn, finding.Info},
		{"rolled beside a running broker", zeros, 4096, 50, Broker{Running: true}, zeros, finding.Error},
		{"torn by a crash", torn, 30, -1, Broker{}, torn, finding.Warning},
		{"zeros after a crash", zeros, 4096, -1, Broker{}, zeros, finding.Warning},
		{"torn in a rolled segment", torn, 30, 50, Broker{}, torn, finding.Error},
		{"torn after a clean shutdown", torn, 30, -1, Broker{CleanShutdown: true}, torn, finding.Error},
		{"zeros after a clean shutdown", zeros, 8, -1, Broker{CleanShutdown: true}, zeros, finding.Error},
		{"zeros in a deleted partition", zeros, 4096, -1, Broker{Deletes: true}, zeros, finding.Info},
		{"torn in a deleted partition", torn, 30, -1, Broker{Deletes: true}, torn, finding.Warning},
		{"the start of a base offset", zeros, 7, -1, Broker{}, torn, finding.Warning},
		{"no tail", finding.LogZeroHole, 7, -1, Broker{Running: true}, finding.LogZeroHole, finding.Error},
	} {
		f := finding.At(c.code, "x.log")
		f.Position, f.EndPosition = 100, 100+c.size
		s := Segment{Next: c.next}
		if s.RateTail(&f, c.broker); f.Code != c.wantCode || f.Severity != c.want {
			t.Errorf("%s: %v %s, want %v %s", c.name, f.Severity, f.Code, c.want, c.wantCode)
		}
	}
}
