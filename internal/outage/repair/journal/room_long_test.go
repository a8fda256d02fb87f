//go:build long && unix

package journal_test

import (
	"fmt"
	"testing"
)

// A repair that frees more than it writes works on a full disk, and so does its undo.
// After a kill at any write, the next run goes on or back.
func TestFullDisk(t *testing.T) {
	for _, ofInodes := range []bool{false, true} {
		for _, killed := range []string{"repair, then resumed", "repair, then undone", "undo"} {
			t.Run(fmt.Sprintf("inodes=%v/%s", ofInodes, killed), func(t *testing.T) {
				d := newFullDay(t, ofInodes)
				at := 1
				for d.survivesKill(at, killed) {
					at++
				}
				if at < 20 {
					t.Errorf("only %d writes", at)
				}
			})
		}
	}
}
