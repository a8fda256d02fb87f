//go:build unix

package metadata

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/chaos"
)

// However often the steps are carried out, and for whichever nodes, the configs survive,
// every controller at hand has the log, and no broker gets one.
func TestStepsDontUndoThemselves(t *testing.T) {
	for name, c := range map[string]struct {
		shape   chaos.Shape
		given   []int // nodes
		withLog []bool
	}{
		"one controller":    {chaos.Shape{}, []int{0, 1, 2}, []bool{true, false, false}},
		"three controllers": {chaos.Shape{Quorum: true, TwoDisks: true}, []int{0, 1, 2}, []bool{true, true, true}},
		"only brokers":      {chaos.Shape{TwoDisks: true}, []int{1, 2}, []bool{false, true, true}},
	} {
		t.Run(name, func(t *testing.T) {
			day := chaos.New(t, t.TempDir(), 1, c.shape)
			if err := os.RemoveAll(filepath.Join(day.Dirs()[0], Directory)); err != nil {
				t.Fatal(err)
			}
			var dirs []string
			for _, node := range c.given {
				dirs = append(dirs, day.Nodes[node].Dirs()...)
			}
			for round := range 3 {
				p, err := Rebuild(t.Context(), open(t, dirs...), t.TempDir())
				if err != nil || p.Missing() != nil {
					t.Fatalf("round %d: %+v, %v", round, p, err)
				}
				for _, step := range p.Steps() {
					if out, err := exec.Command("sh", "-c", step.Line()).CombinedOutput(); err != nil {
						t.Fatalf("%s: %s", step.Line(), out)
					}
				}
				var withLog []bool
				for _, n := range day.Nodes {
					_, err := os.Stat(filepath.Join(n.Dirs()[0], Directory))
					withLog = append(withLog, err == nil)
				}
				if !slices.Equal(withLog, c.withLog) {
					t.Fatalf("round %d: the nodes with a log are %v", round, withLog)
				}
			}
		})
	}
}
