package suggest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/base/text/typed"
)

func TestPatternsAreFewAndAvoidTheOthers(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for round := range 100 {
		var all []string
		for i := range 500 {
			all = append(all, fmt.Sprintf("%s-%d", []string{"orders", "orders.dlq", "payments"}[i%3], i/3))
		}
		random.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
		avoided, wanted := all[:round%3], all[round%3:]
		patterns := Patterns(wanted, avoided)
		if len(patterns) > 1+30*len(avoided) {
			t.Errorf("%d patterns to avoid %q", len(patterns), avoided)
		}
		for _, name := range all {
			matches := slices.ContainsFunc(patterns, func(pattern string) bool { return typed.Match(pattern, name) })
			if matches == slices.Contains(avoided, name) {
				t.Fatalf("to avoid %q, %q get %s wrong", avoided, patterns, name)
			}
		}
	}
}
