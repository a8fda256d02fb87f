package facts

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
)

func TestWhyUnprovenReplicasWait(t *testing.T) {
	r := replicaWith(t)
	crashed := UnprovenReplica{Partition: "t-0", Replica: r, Others: []int32{1}}
	restored := UnprovenReplica{Partition: "t-1", Replica: r, LastRun: RanSince}
	gap := UnprovenReplica{Partition: "t-2", Replica: r, Gap: offsets.Between(1, 5)}
	for want, unproven := range map[string][]UnprovenReplica{
		"t-0 waits for broker 0, which didn't shut down": {crashed, gap},
		"t-0 and 1 more partition wait":                  {crashed, restored},
		"of the other replicas":                          {crashed},
		"has run again":                                  {restored},
		"in remote storage":                              {restored},
		"t-2 lacks":                                      {gap, crashed},
	} {
		if got := UnprovenText(unproven); !strings.Contains(got, want) {
			t.Errorf("%q lacks %q", got, want)
		}
	}
}
