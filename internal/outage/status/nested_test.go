package status_test

import (
	"os"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
)

func TestALogDirWithinALogDirIsMovedOutOnlyIfItIsABackup(t *testing.T) {
	const watermarks = "/replication-offset-checkpoint"
	for name, c := range map[string]struct {
		change func(*scene)
		moves  bool
	}{
		"a copy":                      {func(*scene) {}, true},
		"an older copy":               {func(s *scene) { s.Write("data/backup"+watermarks, "0\n1\norders 0 2\n") }, true},
		"it has more records":         {func(s *scene) { s.Write("data"+watermarks, "0\n1\norders 0 2\n") }, false},
		"it has another partition":    {func(s *scene) { s.Rename("data/backup/orders-0", "data/backup/users-0") }, false},
		"nothing shows where it ends": {func(s *scene) { s.Remove("data/backup" + watermarks) }, false},
	} {
		s := newScene(t)
		s.Must(os.CopyFS(s.At("backup"), os.DirFS(s.At("data"))))
		s.Rename("backup", "data/backup")
		c.change(s)
		if next := s.ask(unasked).Next; strings.Contains(next.Line(), "mv ") != c.moves {
			t.Errorf("%s: %s: %s", name, next.Instruction, next.Line())
		}
	}
}

// With ZooKeeper, a startup that fails on the wrong directory leaves checkpoints there, but no meta.properties.
func TestAFailedStartupShowsThatLogDirsIsOneLevelOff(t *testing.T) {
	s := newScene(t)
	s.Rename("data", "kafka-log0")
	s.Must(os.Mkdir(s.At("data"), 0o755))
	s.Rename("kafka-log0", "data/kafka-log0")
	s.Write("data/.lock", "")
	s.Write("data/recovery-point-offset-checkpoint", "")
	if problems := s.ask(unasked).Problems; len(problems) != 1 || problems[0].Code != finding.LogDirsWrong {
		t.Errorf("got %+v", problems)
	}
}
