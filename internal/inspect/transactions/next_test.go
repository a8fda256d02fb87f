package transactions

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
)

var wrongIndex = []finding.Finding{{Code: finding.TxnIndexEntryMissing, Severity: finding.Error}}

// Files in an archive can't be repaired, but a transaction can still be ended in the running cluster.
func TestNextStepForAnArchive(t *testing.T) {
	partition := &logdir.Partition{Path: "data.tar/orders-0", ParsedName: logdir.PartitionDir{Topic: "orders"}}
	committed := []*Transaction{{Decided: new(Committed)}}
	for _, c := range []struct {
		name   string
		report Report
		want   string
	}{
		{name: "a ghost", report: Report{Summary: Summary{Ghosts: 1}}},
		{name: "a forgotten transaction", report: Report{Summary: Summary{Forgotten: 1}}},
		{name: "a damaged log", report: Report{Summary: Summary{Damaged: true}}},
		{
			name:   "a transaction is abandoned",
			report: Report{Summary: Summary{Open: 1}, OpenList: committed, repairCause: areAbandoned},
			want:   "run this command again on the log dir itself",
		},
		{name: "a wrong index", report: Report{Findings: wrongIndex}},
		{
			name:   "a wrong index and an open transaction",
			report: Report{Summary: Summary{Partition: "orders-0", Open: 1}, OpenList: committed, Findings: wrongIndex},
			want:   "move the leadership of orders-0 to a replica that has the commit marker",
		},
	} {
		c.report.scan = &scan{partition: partition}
		if step := c.report.NextStep(true); step.Instruction != c.want || len(step.Commands) > 0 {
			t.Errorf("%s: got %q with the command %q", c.name, step.Instruction, step.Line())
		}
	}
}

func TestNextStepForReadOnlyFiles(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("Windows has no read-only directories")
	}
	path := partition(t, 0, nil, data(0, 1, 1))
	if err := os.Chmod(path, 0o500); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.Chmod(path, 0o700) })
	opened := storetest.Open(t, path)
	index := finding.At(finding.TxnIndexEntryMissing, filepath.Join(path, "00000000000000000000.txnindex"))
	for name, report := range map[string]Report{
		"the producer snapshot is wrong": {Summary: Summary{Ghosts: 1}},
		"a transaction index is wrong":   {Findings: []finding.Finding{index}},
	} {
		report.scan = &scan{store: opened, partition: opened.Targets()[0].Partition}
		if step := report.NextStep(false); step.IsZero() || strings.Contains(step.Line(), "--in-place") || step.Why == "" {
			t.Errorf("%s: got %+v", name, step)
		}
	}
}

func TestAFinishedTransactionComesBeforeOneThatIsMerelyOpen(t *testing.T) {
	ongoing := &Coordinator{WillEnd: true}
	finished := &Transaction{Coordinator: ongoing, nameInRepair: &decision.TransactionID{Partition: "orders-0", FirstOffset: 7}}
	partition := &logdir.Partition{Path: "orders-0", ParsedName: logdir.PartitionDir{Topic: "orders"}}
	r := Report{OpenList: []*Transaction{{Coordinator: ongoing}, finished}, scan: &scan{partition: partition, store: new(store.Store)}}
	step := r.NextStep(false)
	if step.Line() != "kafsck repair --commit orders-0:7" || len(step.More) != 1 || step.More[0].Line() != "kafsck repair --abort orders-0:7" {
		t.Errorf("got %+v", step)
	}
}

// Damage may hide a commit marker, so it must be repaired first, unless the outcome is known and another replica may have it.
func TestNextStepForADamagedLog(t *testing.T) {
	root := filepath.Join(fixture.State(t, "kraft", "a/clean"), "a", "clean")
	replicated, single, unassigned := filepath.Join(root, "n1/pair-0"), filepath.Join(root, "n2/single-1"), partition(t, 0, nil)
	committed := []*Transaction{{Decided: new(Committed)}}
	for _, c := range []struct {
		name, path string
		open       []*Transaction
		command    string
		says       string
	}{
		{"the outcome is unknown", replicated, []*Transaction{{}}, "kafsck status ", "repair the log first"},
		{"the coordinator has committed it", replicated, committed, "", "move the leadership"},
		{"there is no other replica", single, committed, "kafsck status ", "repair the log first"},
		{"no file lists the replicas", unassigned, []*Transaction{{Decided: new(Aborted)}}, "kafsck status ", "repair the log first"},
		{"no transaction is open", replicated, nil, "kafsck repair ", "the repair plan"},
	} {
		opened := storetest.Open(t, c.path)
		r := Report{OpenList: c.open, scan: &scan{store: opened, partition: opened.Targets()[0].Partition},
			Damaged:  true,
			Findings: []finding.Finding{finding.At(finding.BatchCRCMismatch, filepath.Join(c.path, "00000000000000000000.log"))},
			Open:     int64(len(c.open))}
		step := r.NextStep(false)
		if !strings.HasPrefix(step.Line(), c.command) || !strings.Contains(step.Instruction, c.says) {
			t.Errorf("%s: got %q with the command %q", c.name, step.Instruction, step.Line())
		}
	}
}
