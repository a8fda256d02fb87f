//go:build unix

package usage

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

const epochsOfT = "data/t-0/leader-epoch-checkpoint"

// twoCommands returns a scene, and the commands that remove the first and the second segment of t-0.
func twoCommands(t *testing.T, prepare func(*scene)) (s *scene, first, second string) {
	t.Helper()
	s = newScene(t)
	s.root = s.at(`it's "$(odd)"`)
	s.topic("t", day)
	s.commit("t", 10)
	prepare(s)
	list := s.proposals()
	return s, list[0].Command, list[1].Command
}

func (s *scene) has(path, want string) {
	s.Helper()
	if got, err := os.ReadFile(s.at(path)); string(got) != want {
		s.Errorf("%s has %q, want %q (%v)", path, got, want, err)
	}
}

func TestTheCommandsTrimTheEpochs(t *testing.T) {
	for _, hasBackup := range []bool{false, true} {
		s, first, second := twoCommands(t, func(s *scene) {
			if hasBackup {
				s.must(os.Link(s.at(epochsOfT), s.at("backup")))
			}
		})
		s.must(exec.Command("sh", "-c", first+" && "+second).Run())
		s.has(epochsOfT, "0\n1\n2 20\n")
		if logs := logsOf(t, s.at("data/t-0")); len(logs) != 1 {
			t.Error(logs)
		}
		if hasBackup {
			s.has("backup", "0\n3\n0 0\n1 10\n2 20\n")
		}
	}
}

func TestACommandRefusesAPartitionThatHasChanged(t *testing.T) {
	for _, change := range []string{"a new epoch", "other records", "a skipped command"} {
		s, command, second := twoCommands(t, func(*scene) {})
		switch change {
		case "a new epoch":
			s.write(epochsOfT, []byte("0\n4\n0 0\n1 10\n2 20\n3 30\n"))
		case "other records":
			s.write("data/t-0/00000000000000000020.log", nil)
		default:
			command = second
		}
		before, err := os.ReadFile(s.at(epochsOfT))
		s.must(err)
		out, err := exec.Command("sh", "-c", command).CombinedOutput()
		if err == nil || !strings.HasPrefix(string(out), "skipped t-0") || len(logsOf(t, s.at("data/t-0"))) != 3 {
			t.Errorf("%s: %v: %s", change, err, out)
		}
		s.has(epochsOfT, string(before))
	}
}

func TestAFailedWriteLeavesTheOldEpochs(t *testing.T) {
	s, first, _ := twoCommands(t, func(*scene) {})
	if err := exec.Command("sh", "-c", "trap '' XFSZ; ulimit -f 0; "+first).Run(); err == nil {
		t.Error("the write has succeeded")
	}
	s.has(epochsOfT, "0\n3\n0 0\n1 10\n2 20\n")
}

func TestACommandNeedsNoEpochs(t *testing.T) {
	s, first, _ := twoCommands(t, func(s *scene) { s.must(os.Remove(s.at(epochsOfT))) })
	s.must(exec.Command("sh", "-c", first).Run())
	if logs := logsOf(t, s.at("data/t-0")); len(logs) != 2 {
		t.Error(logs)
	}
}
