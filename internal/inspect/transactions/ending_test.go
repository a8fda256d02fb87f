package transactions

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// An abort hides committed records, so it must not be advised while another replica may have the marker.
func TestOnlyReplica(t *testing.T) {
	root := filepath.Join(fixture.State(t, "kraft", "a/clean"), "a", "clean")
	for path, want := range map[string]bool{"n2/single-1": true, "n1/pair-0": false, "n1/three-0": false} {
		opened, err := store.Open(t.Context(), []string{filepath.Join(root, path)}, store.Options{})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = opened.Close() })
		s := scan{store: opened, partition: opened.Targets()[0].Partition}
		if got := s.isOnlyReplica(); got != want {
			t.Errorf("%s: got %t, want %t", path, got, want)
		}
	}
}

func TestTheAdviceForAnOpenTransaction(t *testing.T) {
	opened := storetest.Open(t, partition(t, 0, nil, data(0, 1, 1)))
	inCharge := &Coordinator{TransactionalID: "job", WillEnd: true}
	for name, c := range map[string]struct {
		open        Transaction
		onlyReplica bool
		first       string // a part of the first step
		abortsLater string // a part of the step that follows it
	}{
		"the coordinator will end it":                 {open: Transaction{Coordinator: inCharge}, first: `let the producer "job" finish`},
		"the coordinator is unknown":                  {first: "find-hanging", abortsLater: "minutes), abort"},
		"its log is on another broker":                {open: Transaction{unread: survey.UnreadCopies{Brokers: []int32{2}}}, first: "find-hanging", abortsLater: "look for a commit"},
		"the coordinator has moved on":                {open: Transaction{Coordinator: new(Coordinator)}, first: "find-hanging", abortsLater: "minutes), abort"},
		"the coordinator is behind":                   {open: Transaction{Coordinator: &Coordinator{isBehind: true}}, first: "find-hanging", abortsLater: "is locked out, abort"},
		"it was aborted, and the next one is pending": {open: Transaction{Decided: new(Aborted), Coordinator: inCharge}, first: "as its coordinator did"},
		"it was committed":                            {open: Transaction{Decided: new(Committed)}, first: "move the leadership"},
		"the next one is being committed too":         {open: Transaction{Decided: new(Committed), Coordinator: &Coordinator{State: "PrepareCommit", WillEnd: true}}, onlyReplica: true, first: "wait for"},
		"a commit is only suggested":                  {open: Transaction{Suggested: new(Committed), mayGetCommit: true}, first: "find-hanging", abortsLater: "move the leadership"},
		"no replica has the commit":                   {open: Transaction{Decided: new(Committed)}, onlyReplica: true, first: "kafsck dump", abortsLater: "abort"},
	} {
		r := Report{onlyReplica: c.onlyReplica, scan: &scan{store: opened, partition: opened.Targets()[0].Partition}}
		step := r.stepToEnd(&c.open)
		if got := step.Instruction + step.Line(); !strings.Contains(got, c.first) {
			t.Errorf("%s: the first step is %q", name, got)
		}
		later := ""
		if len(step.Later) > 0 {
			later = step.Later[0].Instruction
		}
		if (later == "") != (c.abortsLater == "") || !strings.Contains(later, c.abortsLater) {
			t.Errorf("%s: the second step is %q", name, later)
		}
	}
}

func TestABrokerThatMayPredateFindHangingGetsAnAlternative(t *testing.T) {
	dir := partition(t, 0, nil, data(0, 1, 1))
	if err := os.WriteFile(filepath.Join(dir, "..", "meta.properties"), []byte("version=0\nbroker.id=1\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	opened := storetest.Open(t, dir)
	r := Report{scan: &scan{store: opened, partition: opened.Targets()[0].Partition}}
	if got := r.stepToEnd(new(Transaction)).Instruction; !strings.Contains(got, "Before Kafka 3.0") {
		t.Error(got)
	}
}

func TestNoAbortIsOfferedInADirectoryThatNoBrokerServes(t *testing.T) {
	for _, name := range []string{"pay-4.0123456789abcdef0123456789abcdef-delete", "copy of pay-4"} {
		dir := filepath.Join(t.TempDir(), name)
		if err := os.Rename(partition(t, 0, []batchtest.ProducerEntry{{ProducerID: 1, ProducerEpoch: 3}}, data(0, 1, 1)), dir); err != nil {
			t.Fatal(err)
		}
		if open := scanDir(t, dir).transactions[0]; open.Abort != nil {
			t.Errorf("%s: %s", name, *open.Abort)
		}
	}
}

func TestAnUnreadDiskAndAnUnreadBrokerEachHaveAStep(t *testing.T) {
	partition := lacksCommit{topic: "pay", batches: []batchtest.Entry{data(0, 1, 1)}, clean: true}.write(t)
	steps := reportOn(t, partition).stepsToReadMore(survey.UnreadCopies{LogDirs: true, Brokers: []int32{2}})
	if len(steps) != 2 || !strings.HasSuffix(steps[0].Line(), " LOGDIR") {
		t.Fatalf("%+v", steps)
	}
	if fetch := steps[1].Line(); !strings.Contains(fetch, "BROKER2:LOGDIR") || strings.Count(fetch, "LOGDIR") != 1 {
		t.Errorf("LOGDIR must only stand for the log dir of the other broker: %s", fetch)
	}
}
