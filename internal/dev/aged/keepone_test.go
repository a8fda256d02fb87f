//go:build long && unix

package aged_test

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/aged"
)

// In these power cuts, all in-sync replicas of a compacted partition lose their ends, and the check
// refuses the repair even with --accept-loss. The last choice must end the decision by itself.
func TestKeepingOneReplicaEndsAFailedCheck(t *testing.T) {
	for _, seed := range []uint64{45, 46, 648} {
		each := aged.Copy{Life: aged.Elections, Name: electionStates[seed%uint64(len(electionStates))]}
		t.Run(fmt.Sprint(each.Name, "/", seed), func(t *testing.T) {
			d := powerCutDay(t, each, seed)
			decisions := d.ask("repair", "--accept-loss", "*").of("repair-decision")
			failed := slices.IndexFunc(decisions, func(l line) bool { return l.Kind == "check-failed" })
			if failed < 0 {
				t.Fatalf("the check passes: %v", decisions)
			}
			choices := decisions[failed].Choices
			commands := strings.ReplaceAll(choices[len(choices)-1].Command, "SAVED", filepath.Join(t.TempDir(), "saved"))
			for command := range strings.SplitSeq(commands, " && ") {
				d.do(command)
			}
			if status := d.ask("status", "--full").of("status")[0]; status.Start != "yes" {
				t.Errorf("start? %s: %s", status.Start, status.Reason)
			}
		})
	}
}
