//go:build long

package aged_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/aged"
	"github.com/kafsck/kafsck/internal/dev/fixture"
)

// Whichever file or directory is removed from a stopped broker, status says more than a plain yes,
// or a consumer loses nothing.
func TestNothingVanishesUnnoticed(t *testing.T) {
	copies := []aged.Copy{{Life: aged.Quiet1, Name: "02-stopped"}}
	if fixture.SeedsAreSet() {
		copies = slices.DeleteFunc(aged.Copies(t, aged.Quiet1, aged.Quiet2, aged.BusyKRaft, aged.BusyZooKeeper), func(c aged.Copy) bool {
			return !strings.HasSuffix(c.Name, "-stopped")
		})
	}
	for _, each := range copies {
		t.Run(each.String(), func(t *testing.T) {
			o := operator{t, each.Lay(t)}
			losses := 0
			for i, name := range o.Names() {
				losses += o.removeEach(o.Replicas[name][i%len(o.Replicas[name])])
			}
			if losses == 0 {
				t.Error("no removal has cost a record")
			}
		})
	}
}
