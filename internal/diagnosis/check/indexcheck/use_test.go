package indexcheck

import (
	"testing"

	"github.com/kafsck/kafsck/internal/disk/situation"
)

func TestUseOfTheNewestIndexesAfterStartup(t *testing.T) {
	const newest = -1
	for place, want := range map[situation.Place]Use{
		situation.CleanShutdown: Trusted,
		situation.Crashed:       Rebuilt,
		situation.Running:       Active,
		situation.Copy:          Copied,
	} {
		known := situation.Facts{
			Place:        situation.Fact[situation.Place]{Value: place, Source: situation.BrokerFiles},
			NewestClosed: situation.Fact[bool]{Value: place == situation.CleanShutdown, Source: situation.BrokerFiles},
		}
		if got := UseAfterStartup(known, newest); got != want {
			t.Errorf("%v: %d, want %d", place, got, want)
		}
	}
}
