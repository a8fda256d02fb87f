package sanity

import (
	"context"
	"testing"

	"github.com/kafsck/kafsck/internal/finding"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// An interrupted check reports no fault, whatever it is reading.
func TestInterruptIsNoFinding(t *testing.T) {
	target, err := logdir.Disk.Open(fixture.Copy(t, "kafka-4.4.0/closed/many-0"))
	if err != nil {
		t.Fatal(err)
	}
	for after := range 40 {
		ctx, cancel := context.WithCancel(t.Context())
		reads := 0
		disk := told(func(int) {
			if reads++; reads > after {
				cancel()
			}
		})
		_, err := checkThrough(ctx, disk, []*logdir.Target{target}, Options{Workers: 1}, func(f *finding.Finding) error {
			if f.Severity > finding.Info {
				t.Errorf("interrupted after %d reads: %s: %s", after, f.File, f.Message)
			}
			return nil
		})
		cancel()
		if err == nil && reads > after {
			t.Errorf("interrupted after %d reads: no error", after)
		}
	}
}
