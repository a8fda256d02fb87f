//go:build long && unix

package journal_test

import (
	"fmt"
	"testing"
)

// After a kill or a full disk at any write of a repair or of its undo, the next run
// can go on, and it can go back.
func TestFaultAtEveryWrite(t *testing.T) {
	for _, kind := range []fault{{killed: true}, {noLinks: true}, {killed: true, noLinks: true, noTimes: true}} {
		for _, inUndo := range []bool{false, true} {
			for _, forward := range []bool{false, true} {
				t.Run(fmt.Sprintf("killed=%v,noTimes=%v,undo=%v,forward=%v", kind.killed, kind.noTimes, inUndo, forward), func(t *testing.T) {
					d := newDayIn(t, inMemory(t))
					for kind.at = 1; d.survives(kind, inUndo, forward); {
						kind.at++
					}
					if kind.at < 30 {
						t.Errorf("only %d writes", kind.at)
					}
				})
			}
		}
	}
}
