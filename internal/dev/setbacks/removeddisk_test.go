package setbacks

import (
	"bytes"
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
	s.run(append(repair, "--accept-loss", "single-0", "--apply", "--keep-in", filepath.Join(s.archive, "kept"))...)
	if a := s.status(byConfig); a.Start != "yes" {
		t.Errorf("after the repair: %v", a)
	}
}

func TestARemovedDiskMattersWhileItsPartitionsAreOffline(t *testing.T) {
	s := newScene(t, lastInSync)
	s.apply(setback{paths: s.matching(brokerDir(2), "d2")})
	s.run(slices.Concat([]string{"repair", "--fill", s.disks()[0], "--accept-loss", "single-0"},
		[]string{"--apply", "--keep-in", filepath.Join(s.archive, "kept")}, s.arguments(byConfig))...)
	if a := s.status(byConfig); a.Start == "yes" {
		t.Errorf("%v, although other partitions of the disk wait for this broker", a)
	}
}
