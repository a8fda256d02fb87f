package recoveryview

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
)

func TestWorkText(t *testing.T) {
	for want, work := range map[string]startup.Work{
		"read 0 bytes":       {},
		"less than a second": {Bytes: 59_000, Batches: 200},
		"about 6 seconds":    {Bytes: 1e9, Batches: 1e9 / 16_000},
		"about 35 seconds":   {Bytes: 1e9, Batches: 1e9 / 200},
		"about 9 minutes":    {Bytes: 100e9},
		"about 3 hours":      {Bytes: 2e12},
		"It reads 40 kB only to rebuild the indexes of 2 segments": {Bytes: 59_000, UnindexedSegments: 2, UnindexedBytes: 40_000},
	} {
		if got := workText(work); !strings.Contains(got, want) {
			t.Errorf("%+v: %q lacks %q", work, got, want)
		}
	}
}
