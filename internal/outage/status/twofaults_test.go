package status_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair"
	"github.com/kafsck/kafsck/internal/outage/repair/impact"
	"github.com/kafsck/kafsck/internal/outage/status"
)

// The last two segments of a partition of the example, which has the offsets up to 299.
const (
	closedSegment = "data/orders-1/00000000000000000132"
	newestSegment = "data/orders-1/00000000000000000264"
)

func newExample(t *testing.T) *scene {
	s := newScene(t)
	s.Remove("data")
	s.Must(fixture.CopyTree(s.At("data"), filepath.Join(fixture.Root(), "example")))
	now, err := fixture.TimeAfterCapture(s.Root)
	s.Must(err)
	s.Now = now
	return s
}

func (s *scene) flipBit(path string, position int) {
	content := []byte(s.Read(path))
	content[position] ^= 1
	s.Write(path, string(content))
}

func (s *scene) tearLastBatch(segment string) {
	content := s.Read(segment + ".log")
	s.Write(segment+".log", content[:len(content)-30])
}

func (s *scene) loseSegment(segment string) {
	for _, suffix := range []string{".log", ".index", ".timeindex"} {
		s.Remove(segment + suffix)
	}
}

func (s *scene) plan() *repair.Plan {
	plan, err := repair.Read(s.Context(), s.Open(), unasked)
	s.Must(err)
	return plan
}

func TestASecondFaultDoesNotHideAWrongLogEnd(t *testing.T) {
	for name, damage := range map[string]func(*scene){
		"no second fault": func(*scene) {},
		"a torn batch":    func(s *scene) { s.tearLastBatch(closedSegment) },
		"a bad checksum":  func(s *scene) { s.flipBit(closedSegment+".log", 5000) },
		"a lost segment":  func(s *scene) { s.loseSegment(closedSegment) },
	} {
		t.Run(name, func(t *testing.T) {
			s := newExample(t)
			s.flipBit(newestSegment+".index", 15)
			damage(s)
			r := s.status(facts.Options{})
			if r.Start != facts.No || !strings.Contains(r.Reason, "would lose 36 records") {
				t.Errorf("%s: %s", r.Start, r.Reason)
			}
			isWrongEnd := func(p status.ProblemObject) bool { return p.RecordsAtStake() == 36 }
			if problems := r.Screen(status.Verbatim, status.WithCommands).Problems; !slices.ContainsFunc(problems, isWrongEnd) {
				t.Errorf("it has no row: %+v", problems)
			}
		})
	}
}

func TestALogThatIsCutBeforeItsLastIndexEntryLosesItsIntactRecordsToo(t *testing.T) {
	const secondEntry = 2174
	for _, size := range []int{secondEntry, secondEntry - 30} { // between two batches, and inside one
		s := newExample(t)
		s.Write(newestSegment+".log", s.Read(newestSegment + ".log")[:size])
		r := s.status(facts.Options{})
		if r.Start != facts.No || !strings.Contains(r.Reason, "records at startup") {
			t.Errorf("%d bytes: %s: %s", size, r.Start, r.Reason)
		}
	}
}

func TestTheHarmOfATxnIndexIsWhatStartupDoesWithIt(t *testing.T) {
	const entrySize = 34
	for name, c := range map[string]struct {
		filler  string
		code    finding.Code
		impact  impact.Impact
		outcome status.Outcome
	}{
		"zeros":   {"\x00", finding.TxnIndexEntryMissing, impact.Impact{Outcome: impact.Misleads, Harm: finding.RecoveryAtStartup}, status.IndexesRebuilt},
		"garbage": {"\x55", finding.TxnIndexVersion, impact.Impact{Outcome: impact.StartupFails}, status.UnknownOutcome},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScene(t)
			s.Captured("killed", "a/killed-recovered", "d1")
			const index = "d1/txn-0/00000000000000000004.txnindex"
			content := s.Read(index)
			s.Write(index, content[:entrySize]+strings.Repeat(c.filler, len(content)-entrySize))
			r := s.status(facts.Options{})
			row := r.Table[0]
			if row.Code != c.code || row.IfStarted != c.impact || r.IfStarted != c.outcome {
				t.Errorf("got %s with the impact %+v and the outcome %q", row.Code, row.IfStarted, r.IfStarted)
			}
		})
	}
}

func TestTheCauseOfALossIsTheFaultAtTheLostOffsets(t *testing.T) {
	s := newExample(t)
	s.tearLastBatch(newestSegment)
	s.flipBit(closedSegment+".log", 5000) // kafsck can correct one bit
	row := status.OfPlan(s.plan(), status.WithCommands).Damage.ByPlace()["orders-1"]
	if row.Code != finding.LogTornTail || row.FurtherFaults != 1 || row.AfterRepair.Records != 4 {
		t.Errorf("got %+v", row)
	}
}

func TestStartupOnlyRepairsAReplicaThatNeedsNothingElse(t *testing.T) {
	badSnapshot := func(s *scene) { s.flipBit("data/orders-1/00000000000000000300.snapshot", 20) }
	for name, c := range map[string]struct {
		damage func(*scene)
		want   int
	}{
		"a bad snapshot":  {badSnapshot, 1},
		"a missing index": {func(s *scene) { s.Remove(closedSegment + ".index") }, 1},
		"a bad snapshot and a lost segment": {func(s *scene) {
			badSnapshot(s)
			s.loseSegment(closedSegment)
		}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			s := newExample(t)
			c.damage(s)
			if got := s.plan().StartupRepairs(); len(got) != c.want {
				t.Errorf("got %+v", got)
			}
		})
	}
}

func TestARepairSavesAllIntactRecordsAfterATornBatch(t *testing.T) {
	s := newExample(t)
	s.tearLastBatch(closedSegment)
	s.Remove("data/.kafka_cleanshutdown")
	s.Remove("data/recovery-point-offset-checkpoint")
	if row := s.status(facts.Options{}).Table[0]; row.IfStarted.Records != 40 || row.AfterRepair.Records != 4 {
		t.Errorf("startup loses %+v, and the repair gives up %+v", row.IfStarted, row.AfterRepair)
	}
}

func TestTheFaultThatCostsTheLostRecordsHasItsOwnProblem(t *testing.T) {
	s := newExample(t)
	s.tearLastBatch(newestSegment)
	s.flipBit(closedSegment+".log", 5000)
	screen := s.status(facts.Options{}).Screen(status.Verbatim, status.WithCommands)
	corrected, cause := screen.Problems[0], screen.Problems[1]
	if corrected.Code != finding.BatchCRCMismatch || corrected.AtStake != nil || corrected.ToDo == cause.ToDo {
		t.Errorf("the first problem is %+v", corrected)
	}
	if cause.Code != finding.LogTornTail || cause.RecordsAtStake() != 4 || screen.Count != len(screen.Problems) {
		t.Errorf("the second of %d problems is %+v", screen.Count, cause)
	}
}

func TestAnIndexThatMisleadsNobodyPutsNothingAtStake(t *testing.T) {
	s := newExample(t)
	s.Remove("data/orders-0/00000000000000000128.index") // the example's own fault, which startup then repairs
	s.Write(closedSegment+".index", s.Read(closedSegment+".index")+"\x01")
	row := s.status(facts.Options{}).Table[0]
	if row.Code != finding.IndexSize || row.IfStarted.Outcome != impact.MisleadsNobody {
		t.Errorf("got %+v", row)
	}
}

func TestAFaultOfAnotherFileHidesNoDamageFromThePreconditions(t *testing.T) {
	s := newExample(t)
	s.Write("data/orders-1/leader-epoch-checkpoint", "garbage")
	s.Write(closedSegment+".log", s.Read(closedSegment+".log")+strings.Repeat("\x00", 500))
	r := s.status(facts.Options{})
	if got := r.Problems[0]; got.Code != finding.CheckpointMalformed || !strings.Contains(got.Why, "leader-epoch-checkpoint") {
		t.Errorf("%s has the remedy %q", got.Code, got.Why)
	}
	for _, precondition := range r.Preconditions {
		if precondition.Name == finding.LogZeroTail.Claim() && precondition.Standing == status.Shown {
			t.Errorf("%+v", precondition)
		}
	}
}

func TestALogThatACopyRestoresIsNotCalledLost(t *testing.T) {
	for _, segment := range []string{closedSegment, newestSegment} {
		s := newExample(t)
		s.Write("data/orders-1/old/"+filepath.Base(segment)+".log.1", s.Read(segment+".log"))
		s.Write(segment+".log", "")
		r := s.status(facts.Options{})
		if r.Start != facts.No || !r.AdviceFixesReason() || r.NextReason() != "" {
			t.Errorf("%s: %s, because %s; the advice is for %q", segment, r.Start, r.Reason, r.NextReason())
		}
		for _, precondition := range r.Preconditions {
			if strings.Contains(precondition.Reason, "lost") {
				t.Errorf("%s: %s", segment, precondition.Reason)
			}
		}
	}
}

func TestTheAdvisedRebuildIncludesASlowIndex(t *testing.T) {
	const slowSegment = "data/orders-0/00000000000000000000"
	s := newExample(t)
	s.flipBit(closedSegment+".index", 7)
	s.Write(slowSegment+".index", "")
	s.Write("data/orders-0/00000000000000000128.index", "") // the example's own fault becomes a slow index too
	command := s.status(facts.Options{}).Next.Line()
	for _, want := range []string{"rebuild-index", closedSegment, slowSegment} {
		if !strings.Contains(command, filepath.FromSlash(want)) {
			t.Errorf("%s lacks %s", command, want)
		}
	}
}
