package suggest

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

// The replicas of a partition have the same name, so they can't share a directory.
func TestOnlyCopiesFromSeveralBrokersGetSubdirectories(t *testing.T) {
	repairtest.Rows[WantedReplicas, string]{
		"one broker":  {WantedReplicas{1: {"t-0", "t-1"}}, "FETCHED"},
		"two brokers": {WantedReplicas{1: {"t-0"}, 2: {"t-0"}}, "FETCHED/1 FETCHED/2"},
	}.Check(t, func(wanted WantedReplicas) string {
		var targets []string
		for _, command := range wanted.CopyStep("compare the copies").Commands {
			if words := command.Quoted(); words[0] == "scp" {
				targets = append(targets, words[len(words)-1])
			}
		}
		return strings.Join(targets, " ")
	})
}
