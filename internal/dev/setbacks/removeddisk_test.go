package setbacks

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

// The second disk has the only replica of single-0. If the broker created that partition again, Kafka would delete its
// remote segments.
func TestADiskThatWasTakenOutOfLogDirs(t *testing.T) {
	s := newScene(t, follower)
	s.apply(setback{paths: s.matching(brokerDir(2), "d2")})
	repair := slices.Concat([]string{"repair", "--fill", s.disks()[0]}, s.arguments(byConfig))
	if plan := s.run(repair...); !bytes.Contains(plan, []byte("--accept-loss single-0")) {
		t.Fatalf("the plan doesn't ask about single-0:\n%s", plan)
	}
	if a := s.status(byConfig); a.Start != "no" {
		t.Errorf("before the repair: %v", a)
	}

	// The other partitions of the disk have running leaders.
	s.giveUpTheOnlyReplica()
	if a := s.status(byConfig); a.Start != "yes" {
		t.Errorf("after the repair: %v", a)
	}
}

func TestARemovedDiskMattersWhileItsPartitionsAreOffline(t *testing.T) {
	s := newScene(t, lastInSync)
	s.apply(setback{paths: s.matching(brokerDir(2), "d2")})
	s.giveUpTheOnlyReplica()
	if a := s.status(byConfig); a.Start == "yes" {
		t.Errorf("%v, although other partitions of the disk wait for this broker", a)
	}
}

// A --leaders file that still has the broker in sync doesn't show who leads the partitions of the disk now.
func TestOnlyCurrentLeadersExcuseARemovedDisk(t *testing.T) {
	s := newScene(t, follower)
	s.apply(setback{paths: s.matching(brokerDir(2), "d2")})
	s.giveUpTheOnlyReplica()
	path := filepath.Join(s.root, leadersFile)
	must(t, os.WriteFile(path, bytes.ReplaceAll(read(t, path), []byte("Isr: 3"), []byte("Isr: 2,3")), 0o644))
	if a := s.status(byConfig); a.Start != "no" {
		t.Errorf("%v, although the leaders are from before the shutdown", a)
	}
}

// giveUpTheOnlyReplica accepts the loss of single-0, and lets the remaining disk take over.
func (s *scene) giveUpTheOnlyReplica() {
	decision := []string{"repair", "--fill", s.disks()[0], "--accept-loss", "single-0"}
	apply := []string{"--apply", "--keep-in", filepath.Join(s.archive, "kept")}
	s.run(slices.Concat(decision, apply, s.arguments(byConfig))...)
}
