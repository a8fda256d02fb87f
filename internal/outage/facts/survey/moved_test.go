package survey

import (
	"fmt"
	"strings"
	"testing"
)

func TestAMovedFollowerGetsItsLogStartFromTheLeader(t *testing.T) {
	const (
		logStarts = "/log-start-offset-checkpoint"
		startsAt1 = "0\n1\nt 0 1\n"
		harmless  = "log-start-left-behind harmless"
		harmful   = "log-start-left-behind"
	)
	// Broker 0 has deleted offset 0 while the partition was on the disk "old".
	moved := together(format("old", 0, 1), write("old"+logStarts, startsAt1), write("0"+epochsFile, "0\n1\n0 1\n"))
	alone, withOthers := only("0", "old"), only("0", "old", "1", "2")
	deletedBy := func(node int) step { return write(fmt.Sprint(node, logStarts), startsAt1) }
	worstProblem := func(c *Cluster) string {
		p := c.Report.Problems[0]
		return strings.TrimSpace(string(p.Code) + " " + flags{"harmless": p.Harmless}.String())
	}
	checkExamples(t, worstProblem, []example{
		{"the leader is unknown", "ab", after(kraft(0, 0), moved, alone), harmful},
		{"another broker leads", "ab", after(kraft(0, 0), moved, alone, leaders(1, 1)), harmless},
		{"the partition waits for it", "ab", after(kraft(0, 0), moved, alone, leaders(-1, 0)), harmful},
		{"it can be elected uncleanly", "ab", after(kraft(0, 0), moved, alone, leaders(1, 1), uncleanOn), harmful},
		{"an unseen broker leads next", "ab", after(kraft(0, 0), moved, alone, leaders(-1, 1)), harmful},
		{"the stopped leaders have the log start", "ab ab ab", after(kraft(1, 1, 2), moved, withOthers, deletedBy(1), deletedBy(2)), harmless},
		{"one of them lacks it", "ab ab ab", after(kraft(1, 1, 2), moved, withOthers, deletedBy(1)), harmful},
		{"it is in sync", "ab ab ab", after(kraft(1, 0, 1, 2), moved, withOthers, deletedBy(1), deletedBy(2)), harmful},
		{
			"it has another fault", "ab|c",
			after(kraft(0, 0), moved, alone, leaders(1, 1), write("0/t-0/00000000000000000000.timeindex", "short")),
			"timeindex-size",
		},
	})
}
