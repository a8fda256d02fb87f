package survey

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/facts"
	"github.com/kafsck/kafsck/internal/logdir"
)

func TestCensusOfAnUnusedDisk(t *testing.T) {
	for name, c := range map[string]struct {
		unusedDisk
		want facts.Census
	}{
		"no source": {unusedDisk{}, facts.Uncounted},
		"a metadata.log.dir beside used log dirs":  {unusedDisk{onlyMetadata: true, usedSibling: true}, facts.ByCheckpoints},
		"checkpoints list only their own disk":     {unusedDisk{usedSibling: true}, facts.Uncounted},
		"the partitions are on other disks":        {unusedDisk{partitionsElsewhere: true}, facts.ByMetadata},
		"the metadata has them":                    {unusedDisk{metadataSuffices: true}, facts.ByMetadata},
		"a controller beside a running majority":   {unusedDisk{onlyMetadata: true, quorumSuffices: true}, facts.ByQuorum},
		"a controller alone":                       {unusedDisk{onlyMetadata: true}, facts.Uncounted},
		"the quorum says nothing about partitions": {unusedDisk{quorumSuffices: true}, facts.Uncounted},
		"the running cluster lists them":           {unusedDisk{leadersSuffice: true}, facts.ByLeaders},
	} {
		if got := c.census(); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestOnlyACompleteAndCurrentOutputShowsThePartitionsOfABroker(t *testing.T) {
	for _, c := range []row[leadersOutput, string]{
		{"complete and current", nil, ""},
		{"not given", func(o *leadersOutput) { o.given = false }, "nothing here"},
		{"filtered", func(o *leadersOutput) { o.incomplete = []string{"orders"} }, "orders"},
		{"cut within a line", func(o *leadersOutput) { o.cut = true }, "is cut short"},
		{"saved too early", func(o *leadersOutput) { o.stillInSync = true }, "in sync"},
		{"about other brokers", func(o *leadersOutput) { o.listsBroker = false }, "no partition"},
		{"cut between two topics", func(o *leadersOutput) { o.undescribed = &logdir.PartitionDir{Topic: "users"} }, "users-0"},
	} {
		output := leadersOutput{node: 1, given: true, listsBroker: true}
		if c.change != nil {
			c.change(&output)
		}
		if got := output.shortcoming(); (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q", c.name, got)
		}
	}
}
