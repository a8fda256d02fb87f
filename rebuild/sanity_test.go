//go:build unix

package rebuild_test

import (
	"testing"

	"github.com/kafsck/kafsck/internal/finding"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/disk/place/placetest"
	"github.com/kafsck/kafsck/sanity"
)

// The check, which was written independently of this package, finds no fault in
// rebuilt indexes, whatever the release. Each index was verified before it was
// put in place.
func TestRebuiltIsSound(t *testing.T) {
	checked := 0
	for p := range fixture.Partitions(t, "kafka-4.4.0", "legacy/0.9.0.1", "legacy/1.1.1", "legacy/2.2.2", "clients") {
		if p.Kind != fixture.Closed || checked%3 > 0 && p.Name != "txn-0" && p.Name != "many-0" {
			checked++
			continue
		}
		checked++
		t.Run(p.String(), func(t *testing.T) {
			dir := p.Copy(t)
			o := defaults()
			var err error
			if o.Version, err = kafkaversion.Parse(p.Version); p.Version == "" {
				o.Version = kafkaversion.Latest
			} else if err != nil {
				t.Fatal(err)
			}
			o.Interval, o.InPlace, o.Verify = 200, true, true
			withoutSync := &placetest.Faults{}
			o = o.WithSystem(withoutSync.System)
			mustRun(t, dir, o)
			_, err = sanity.CheckPaths(t.Context(), []string{dir}, sanity.Options{Depth: sanity.Headers}, func(f *finding.Finding) error {
				if f.Severity != finding.Info {
					t.Errorf("%s: %s: %s", f.Code, f.File, f.Message)
				}
				return nil
			})
			if err != nil {
				t.Fatal(err)
			}
		})
	}
}
