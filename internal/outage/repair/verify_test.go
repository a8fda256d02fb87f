package repair

import (
	"os"
	"testing"

	"github.com/kafsck/kafsck/internal/outage/repair/journal"
)

func TestAStepWhoseCauseRemainsIsNotDone(t *testing.T) {
	for name, harm := range map[string]func(*testCluster){
		"a log": func(c *testCluster) { c.Zero(0, 1) },
		"an index": func(c *testCluster) {
			c.Must(os.WriteFile(c.Files(0, "*.index")[0], []byte("garbage!garbage!"), 0o600))
		},
		"a checkpoint": func(c *testCluster) { c.Must(os.WriteFile(c.Dirs[0]+"/cleaner-offset-checkpoint", []byte("?"), 0o600)) },
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, "abcdefghijklmnop|q", "abcdefghijklmnop|q")
			harm(c)
			applied := c.apply(unasked)
			if len(applied.Steps) != 1 || len(applied.InVain) > 0 {
				t.Fatalf("%d steps in vain beside %s", len(applied.InVain), describe(applied.Plan))
			}
			harm(c) // as if the disk had not stored the new file
			j, err := journal.Open(t.TempDir(), c.Dirs, journal.Options{})
			c.Must(err)
			defer j.Close()
			c.Must(applied.followUp(t.Context(), c.Open(), j))
			if len(applied.Steps) > 0 || len(applied.InVain) != 1 {
				t.Errorf("%d steps in vain beside %s", len(applied.InVain), describe(applied.Plan))
			}
		})
	}
}
