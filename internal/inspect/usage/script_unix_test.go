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

// Compaction has left 10.log.deleted. A later recovery gives that name to the only copy of the segment.
func TestAReusedCommandKeepsATruncatedSegment(t *testing.T) {
	const backup = "10.log.bak-20261217T080000Z"
	s, command, _ := twoCommands(t, func(s *scene) { s.leave("10.log.deleted", backup) })
	s.must(exec.Command("sh", "-c", command).Run())
	s.has(inT+"10.log.deleted", "")
	s.has(inT+backup, string(tenRecords(20, day).Encode()))
	s.rename(inT+"10.log", inT+"10.log.deleted")
	s.rename(inT+"20.log", inT+"20.log.deleted")
	if out, err := exec.Command("sh", "-c", command).CombinedOutput(); err == nil || !strings.Contains(string(out), "skipped t-0") {
		t.Errorf("%v: %s", err, out)
	}
	s.has(inT+"10.log.deleted", string(tenRecords(10, day).Encode()))
}

func TestALeftoverIsRemovedFromAPartitionWithoutALog(t *testing.T) {
	s := newScene(t)
	s.leave("00.log.cleaned")
	s.must(exec.Command("sh", "-c", s.proposals()[0].Command).Run())
	s.has(inT+"00.log.cleaned", "")
}

// A full disk may have no room for a copy.
func TestTheEpochsAreOverwrittenInPlace(t *testing.T) {
	s, first, _ := twoCommands(t, func(*scene) {})
	before, err := os.Stat(s.at(epochsOfT))
	s.must(err)
	s.must(exec.Command("sh", "-c", first).Run())
	if after, err := os.Stat(s.at(epochsOfT)); err != nil || !os.SameFile(before, after) {
		t.Errorf("the checkpoint was replaced (%v)", err)
	}
}
