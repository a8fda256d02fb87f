package status_test

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/dev/aged"
	"github.com/kafsck/kafsck/internal/dev/scenes"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/status"
)

var depths = []facts.Depth{facts.Quick, facts.Full}

func (s *scene) forgetTransactions() {
	for _, path := range s.Glob("d1/__transaction_state-*/[0l]*") {
		s.Remove(path)
	}
	for _, partition := range []string{"0", "1"} {
		s.Write("d1/__transaction_state-"+partition+"/00000000000000000000.log", "")
	}
	for _, path := range s.Glob("d1/[cr]*-offset-checkpoint") {
		s.Remove(path)
	}
}

func TestHangingTransactions(t *testing.T) {
	const repairs = "kafsck repair --apply"
	for _, c := range []struct {
		name, want, next string
		change           func(*scene)
	}{
		{"open at a kill", "", "", func(s *scene) { s.Captured("killed", "a/killed", "d1") }},
		{"open at a stop", "", "", func(s *scene) { s.Captured("groups", "a/before-compaction", "d1") }},
		{"marker lost", "txn-0 331", repairs, func(s *scene) { s.Captured("killed", "a-torn/torn-recovered", "d1") }},
		{"coordinator not chosen", "txn-0 331", repairs, func(s *scene) { s.Captured("killed", "a-torn/torn-recovered", "d1/txn-0") }},
		{"offset commit forgotten", "__consumer_offsets-0", "kafsck transactions", func(s *scene) {
			s.Captured("groups", "a/before-compaction", "d1")
			s.forgetTransactions()
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newScene(t)
			c.change(s)
			for _, depth := range depths {
				r := s.status(facts.Options{Depth: depth})
				var got string
				for _, h := range r.Screen(status.Verbatim, status.WithCommands).Hanging {
					got += fmt.Sprintf("%s %d,", h.Partition, h.FirstOffset)
				}
				next := r.NextStep().Line()
				hasAdvice := strings.HasPrefix(next, c.next) && (next == "") == (c.next == "") && (r.Start == facts.Yes) == (c.next != repairs)
				if !strings.HasPrefix(got, c.want) || (c.want != "") != (got != "") || !hasAdvice {
					t.Errorf("depth %d: %q hangs; start: %s %s; next: %s", depth, got, r.Start, r.Reason, next)
				}
			}
		})
	}
}

// Brokers 1 and 2 have missed tombstones. GroupMetadataManager of Kafka 4.4.0 fails at these offsets.
func TestCoordinatorThatCannotLoad(t *testing.T) {
	s := newScene(t)
	s.Root = aged.Copy{Life: "busy-kraft", Name: "23-read"}.Lay(t).Root
	for node, want := range map[string][]int64{"1": {4096, 4717}, "2": {2420, 4096}, "3": nil} {
		s.Given = s.Glob(node + "/data*")
		var got []int64
		r := s.status(facts.Options{Depth: facts.Quick, Each: func(f *finding.Finding) error {
			if f.Code == finding.CoordinatorFails {
				got = append(got, f.Offset)
			}
			return nil
		}})
		if !slices.Equal(got, want) || r.Failing() {
			t.Errorf("broker %s fails at %v; start: %s %s", node, got, r.Start, r.Reason)
		}
		if namesCause := strings.Contains(r.Reason+r.NextReason(), "coordinator can't load"); namesCause != (want != nil) {
			t.Errorf("broker %s: the reasons for %q are %q and %q", node, r.Next.Instruction, r.Reason, r.NextReason())
		}
		screen := r.Screen(status.Verbatim, status.WithCommands)
		isOther := func(x status.ProblemObject) bool { return x.Code != finding.CoordinatorFails }
		if rows := slices.DeleteFunc(screen.Problems, isOther); len(rows) != len(want) {
			t.Errorf("broker %s has the rows %+v", node, rows)
		}
		if want != nil && screen.IfStarted != status.ProblemsRemain {
			t.Errorf("broker %s, if it is started anyway: %q", node, screen.IfStarted)
		}
	}
	// A damaged index is the main objection now, but the advice is still about the coordinator.
	s.Given = s.Glob("1/data*")
	s.Write(s.Glob("1/data*/plain-0/*.index")[0], "corrupt")
	if r := s.status(facts.Options{}); !strings.Contains(r.Reason, ".index") || !strings.Contains(r.NextReason(), "coordinator can't load") {
		t.Errorf("the reasons for %q are %q and %q", r.Next.Instruction, r.Reason, r.NextReason())
	} else if index := r.Screen(status.Verbatim, status.WithCommands).Problems[0]; !strings.HasPrefix(index.ToDo, "repair ") {
		t.Errorf("the advice is a repair, but the row says %q", index.ToDo)
	}
}

// Only the replicas of broker 3 load. Here, all brokers have that copy of one partition, and none has it of the other.
func TestACoordinatorThatLoadsNoReplicaIsARiskBesideYes(t *testing.T) {
	s := newScene(t)
	s.Root = aged.Copy{Life: "busy-kraft", Name: "23-read"}.Lay(t).Root
	copySegments := func(from, to string) {
		for _, replica := range s.Glob(to) {
			for _, file := range s.Glob(replica + "/0*") {
				s.Remove(file)
			}
			for _, file := range s.Glob(from + "/0*") {
				s.Write(replica+"/"+filepath.Base(file), s.Read(file))
			}
		}
	}
	copySegments("3/data*/__consumer_offsets-0", "[12]/data*/__consumer_offsets-0")
	copySegments("1/data*/__consumer_offsets-1", "[23]/data*/__consumer_offsets-1")
	s.Given = s.Glob("*/data*")
	r := s.status(facts.Options{})
	screen := r.Screen(status.Verbatim, status.WithCommands)
	if r.Start != facts.Yes || screen.Outcome != outcome.Fine || len(screen.Unloadable) != 3 {
		t.Errorf("start: %s %s; exit code %d; at risk: %q", r.Start, r.Reason, screen.Outcome.ExitCode(), screen.Unloadable)
	}
	savesOffsets := func(step advice.Step) bool { return strings.Contains(step.Instruction, "save the offsets") }
	if next := r.NextStep(); !slices.ContainsFunc(append(next.Later, next), savesOffsets) { // an optional rebuild may come first
		t.Errorf("next: %+v", next)
	}
}

func TestMetadataLogsThatDiffer(t *testing.T) {
	const before, after = 1_900_000_000_000, 1_900_000_060_000
	for _, c := range []struct {
		name        string
		timestamp   int64
		counts      []int
		quick, full facts.When
	}{
		{"shorter", after, []int{2}, facts.Yes, facts.Yes},
		{"ends inside a batch of the leader", before, []int{1, 1, 1}, facts.No, facts.No},
		{"other records", before, []int{2}, facts.Later, facts.Later},
		{"other records before equal ones", after, []int{1, 1, 3}, facts.Yes, facts.Later},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := newScene(t)
			s.Captured("kraft", "a/clean", "n1", "n2")
			s.Write("n2/"+evidence.MetadataDir+scenes.FirstLog, s.Read("n1/"+evidence.MetadataDir+scenes.FirstLog))
			s.AppendNoOps("n1", after, 2, 3, 1)
			s.AppendNoOps("n2", c.timestamp, c.counts...)
			for depth, want := range map[facts.Depth]facts.When{facts.Quick: c.quick, facts.Full: c.full} {
				r := s.status(facts.Options{Depth: depth})
				blamed := firstReason(r) == finding.ReplicaDiverged && r.Problems[0].LogDir.Evidence.NodeID() == 2
				if r.Start != want || blamed != (want != facts.Yes) {
					t.Errorf("depth %d: %s: %s", depth, r.Start, r.Reason)
				}
			}
		})
	}
}
