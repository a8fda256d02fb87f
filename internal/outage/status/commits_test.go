package status_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/facts/groups"
	"github.com/kafsck/kafsck/internal/outage/repair"
	"github.com/kafsck/kafsck/internal/outage/status"
)

// orders-0 ends at offset 4.
func TestCommittedOffsetsPastTheEndOfALog(t *testing.T) {
	for _, c := range []struct {
		name     string
		replicas []int32
		commits  []int64
		want     []status.CommitObject
	}{
		{"all records were consumed", []int32{1}, []int64{0, 4}, nil},
		{"the log is shorter", []int32{1}, []int64{5, 9, 6}, []status.CommitObject{{Partition: "orders-0", Offset: 9, LogEndOffset: 4}}},
		{"another replica may have the records", []int32{1, 2}, []int64{5}, nil},
	} {
		for _, depth := range depths {
			s := newScene(t)
			s.Commit(c.replicas, c.commits...)
			screen := s.status(facts.Options{Depth: depth}).Screen(status.Verbatim, status.WithCommands)
			if !slices.Equal(screen.CommitsPastEnd, c.want) || screen.Count > 0 {
				t.Errorf("%s, depth %d: %+v, and %d problems", c.name, depth, screen.CommitsPastEnd, screen.Count)
			}
		}
	}
}

// Consumers fail while the broker runs, and a power loss that cuts a log often cuts __consumer_offsets too.
func TestCommitsPastTheEndAreReportedInAnOutage(t *testing.T) {
	const commits = "data/__consumer_offsets-0/00000000000000000000.log"
	for name, change := range map[string]func(*scene){
		"running": func(s *scene) { locktest.Hold(s.T, s.At("data")) },
		"torn":    func(s *scene) { s.Write(commits, s.Read(commits)+s.Read(commits)[:30]) },
		"zeros":   func(s *scene) { s.Write(commits, s.Read(commits)+string(make([]byte, 500))) },
	} {
		for _, depth := range depths {
			s := newScene(t)
			s.Commit([]int32{1}, 9)
			s.Remove("data/.kafka_cleanshutdown")
			change(s)
			if screen := s.status(facts.Options{Depth: depth}).Screen(status.Verbatim, status.WithCommands); len(screen.CommitsPastEnd) != 1 {
				t.Errorf("%s, depth %d: %+v", name, depth, screen.CommitsPastEnd)
			}
		}
	}
}

// orders-0 has the segments 0 and 2, and loses the first one, in which only group "a" still has to read.
func TestAGroupBeforeALostBeginningIsNamed(t *testing.T) {
	s := newScene(t)
	s.Commit([]int32{1}, 1, 2)
	s.Remove("data/orders-0/00000000000000000000.log")
	want := []groups.Stranded{{Group: "a", Partition: "orders-0", Reason: groups.BeforeStart, Offset: 1, ContinueAt: 2}}
	report, err := status.Read(t.Context(), s.Open(), unasked, facts.Options{})
	s.Must(err)
	if screen := report.Screen(status.Verbatim, status.WithCommands); !slices.Equal(screen.Stranded, want) || screen.CommitsPastEnd != nil {
		t.Errorf("status: %+v", screen.Stranded)
	}
	if inBundle := report.Screen(status.Verbatim, status.WithoutCommands); !strings.HasPrefix(inBundle.GroupCaution(), "a group has ") {
		t.Errorf("a bundle: %s", inBundle.GroupCaution())
	}
	for path, caution := range map[string]string{"data": `group "a" has committed an offset before`, "data/orders-0": "orders-0 starts at offset 2"} {
		plan, err := repair.Read(t.Context(), storetest.Open(t, s.At(path)), repair.Options{AcceptLoss: []string{"orders-0"}})
		s.Must(err)
		if !strings.Contains(plan.GroupCaution(), caution) {
			t.Errorf("repair %s: %q", path, plan.GroupCaution())
		}
	}
}

func TestAGroupBeforeAnEmptyLogHasNothingToSkip(t *testing.T) {
	s := newScene(t)
	s.Commit([]int32{1}, 1)
	for start, want := range map[string]int{"3": 1, "4": 0} {
		s.Write("data/log-start-offset-checkpoint", "0\n1\norders 0 "+start+"\n")
		if got := s.status(facts.Options{}).Stranded; len(got) != want {
			t.Errorf("log start %s: %+v", start, got)
		}
	}
}

func TestGroupsAreComparedWithTheLogAfterStartup(t *testing.T) {
	const first = "data/orders-0/00000000000000000000.log"
	s := newScene(t)
	s.Commit([]int32{1}, 0, 4)
	s.Write(first, s.Read(first)[:30])
	if got := s.status(facts.Options{Unclean: true, NoRecoveryPoint: true}).Stranded; len(got) != 1 || got[0].Group != "b" || got[0].At != 0 {
		t.Errorf("%+v", got)
	}
}
