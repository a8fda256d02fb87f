package repair

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/logdir"
)

func TestLogStarts(t *testing.T) {
	file := func(c *testCluster, node int) string {
		return filepath.Join(c.Dirs[node], logdir.KindLogStarts.String())
	}
	set := func(c *testCluster, node int, content string) {
		c.Must(os.WriteFile(file(c, node), []byte(content), 0o600))
	}
	has := func(c *testCluster, node int, want string) {
		if c.Helper(); string(c.Read(file(c, node))) != want {
			c.Errorf("broker %d has %q, want %q", node, c.Read(file(c, node)), want)
		}
	}
	t.Run("legible lines stay", func(t *testing.T) {
		c := newCluster(t, "abc")
		set(c, 0, "0\n2\nu 0 x\nt 0 2\n")
		c.gives(unasked, "abc")
		has(c, 0, "0\n1\nt 0 2\n")
	})
	t.Run("deleted offsets aren't missing", func(t *testing.T) {
		c := newCluster(t, "ab|cd|ef", "ab|cd|ef")
		set(c, 1, "0\n1\nt 0 5\n")
		c.Zero(0, 2)
		if got := describe(c.apply(unasked).Plan); !strings.Contains(got, "set the log start to 5") {
			t.Errorf("no step names the new start: %s", got)
		}
		has(c, 0, "0\n1\nt 0 5\n")
	})
	t.Run("one past every end is a decision", func(t *testing.T) {
		c := newCluster(t, "abc", "abc")
		set(c, 1, "0\n1\nt 0 900\n")
		c.asks(unasked, LogStart)
		c.Zero(0, 1)
		c.apply(unasked)
		has(c, 1, "0\n1\nt 0 900\n")
		c.gives(Options{IgnoreLogStart: []string{"t-0"}}, "abc", "abc")
	})
}
