//go:build kafka && linux

package matrix

import (
	"testing"
)

func TestRepairHasNoDeadEnd(t *testing.T) {
	for _, b := range brokers {
		t.Run(b.name, func(t *testing.T) {
			b.eachCell(t, func(t *testing.T, c cell, _ outcome) {
				home := b.prepare(t, c)
				decisions := b.repair(t, home)
				if f := b.forecast(t, home, "--full"); f.start != "yes" && len(decisions) == 0 {
					t.Errorf("repair leaves no decision, but status says %v", f)
				}
			})
		})
	}
}
