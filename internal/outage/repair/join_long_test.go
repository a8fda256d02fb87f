//go:build long

package repair

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/dev/fixture"
)

// Whichever damaged copy the operator prefers, and with or without an older backup, the join ends
// the questions, keeps the latest intact value of each key, and names no loss away from the damage.
func TestJoinsEnd(t *testing.T) {
	for seed := range fixture.Seeds(t, 60) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			dice := rand.New(rand.NewPCG(seed, 2))
			segments := 4 + dice.IntN(3)
			var h history
			for range segments * segmentLength {
				h += history(rune('0' + dice.IntN(10)))
			}
			c, o := newCluster(t), accepting
			var hit offsets.Spans
			var before []string
			for node := range 2 + dice.IntN(2) {
				c.addCleaned(h, segmentLength*(1+dice.IntN(segments-1)))
				hit = hit.Plus(c.hurt(node, dice))
				before = append(before, c.Picture(node))
			}
			if dice.IntN(2) == 0 {
				backup, kept := newCluster(t), 1+dice.IntN(segments-1)
				backup.addCleaned(h[:(kept+1)*segmentLength], segmentLength*(1+dice.IntN(kept)))
				o.From, before = []string{backup.Replica(0)}, append(before, backup.Picture(0))
			}
			preferred := dice.IntN(len(c.Dirs))
			o.Prefer = []string{c.Replica(preferred)}
			t.Logf("%s as %q, preferring %d, backups %q", h, before, preferred, o.From)

			applied := c.apply(o)
			again, err := Read(t.Context(), c.Open(), Options{})
			if c.Must(err); len(applied.Decisions)+len(again.Steps)+len(again.Decisions) > 0 {
				t.Fatalf("after %s\nthe next plan has %s", describe(applied.Plan), describe(again))
			}
			for _, loss := range applied.Losses {
				if untouched := (offsets.Spans{loss.Span}).Minus(hit); untouched != nil {
					t.Errorf("%s are named as lost, but only %s were hit", untouched, hit)
				}
			}
			for node := range c.Dirs {
				after := c.Picture(node)
				for offset, key := range []byte(h) {
					isLatest := strings.LastIndexByte(string(h), key) == offset
					if isLatest && anyHas(before, offset, key) && !anyHas([]string{after}, offset, key) {
						t.Errorf("broker %d has %s, without offset %d", node, after, offset)
					}
				}
			}
		})
	}
}

func anyHas(pictures []string, offset int, key byte) bool {
	for _, picture := range pictures {
		if offset < len(picture) && picture[offset] == key {
			return true
		}
	}
	return false
}
