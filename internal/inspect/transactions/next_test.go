package transactions

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/logdir"
)

// Damage may hide a commit marker, so it must be repaired first, unless the coordinator already knows the outcome.
func TestNextStepForADamagedLog(t *testing.T) {
	partition := &logdir.Partition{Path: "orders-0", Dir: logdir.PartitionDir{Topic: "orders"}}
	for _, c := range []struct {
		name    string
		open    []*Transaction
		command string
		says    string
	}{
		{name: "the outcome is unknown", open: []*Transaction{{}}, command: "kafsck status orders-0", says: "repair the log first"},
		{name: "the coordinator has committed it", open: []*Transaction{{Decided: new(Committed)}}, says: "move the leadership"},
		{name: "no transaction is open", command: "kafsck status --full orders-0", says: "how to repair the log"},
	} {
		r := Report{OpenList: c.open, scan: &scan{source: source{partition: partition}}}
		r.Damaged = true
		r.Open = int64(len(c.open))
		step := r.NextStep(false)
		if step.Line(partition.Path) != c.command || !strings.Contains(step.Instruction, c.says) {
			t.Errorf("%s: got %q with the command %q", c.name, step.Instruction, step.Line(partition.Path))
		}
	}
}
