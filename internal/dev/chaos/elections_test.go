//go:build long

package chaos_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/chaos"
	"github.com/kafsck/kafsck/internal/dev/elections"
	"github.com/kafsck/kafsck/internal/dev/raw"
)

// One broker is harmed while the others run, in a state that Kafka's controller picks. After the
// steps and a "yes", no future elects a replica that lacks a record.
func TestNoShortReplicaIsElected(t *testing.T) {
	// The quiet faults of a lived cluster show only beside another copy.
	together := slices.DeleteFunc(slices.Clone(kinds), func(k kind) bool { return k.apart || k.Quorum || k.Lived })
	seed, started := uint64(0), 0
	eachDayOf(t, together, 8, func(o *operator, _ kind) {
		seed++
		o.Hurt()
		for _, n := range o.Nodes {
			if o.restartsAlone(n, seed) {
				started++
			}
		}
	})
	if started == 0 {
		t.Error("no broker may ever start")
	}
}

// restartsAlone reports whether a broker may start after a repair with --leaders, and then judges it.
func (o *operator) restartsAlone(n *chaos.Node, seed uint64) bool {
	states := make(map[*chaos.Replica]*elections.State)
	var answer strings.Builder
	for i, p := range o.Partitions {
		at := slices.IndexFunc(p.Replicas, func(r *chaos.Replica) bool { return r.Node() == n.ID })
		state := elections.Draw(seed<<8|uint64(i), n.ID)
		answer.WriteString(state.Describe(p.Topic, ""))
		if at >= 0 && p.Replicas[at].Hurt {
			states[p.Replicas[at]] = state
		}
	}
	if len(states) == 0 {
		return false
	}
	leaders := filepath.Join(o.work, fmt.Sprint("topics", n.ID))
	o.check(os.WriteFile(leaders, []byte(answer.String()), 0o600))
	args := append([]string{"--leaders", leaders}, n.Dirs()...)
	o.run(append([]string{"repair", "--apply", "--keep-in", leaders + ".kept"}, args...)...)
	if out, _ := o.run(append([]string{"status", "--full"}, args...)...); !bytes.Contains(out, []byte(`"start":"yes"`)) {
		return false
	}
	lacksEpoch := func(dir string) bool { return len(raw.Read(filepath.Join(dir, raw.CleanMarker))) == 0 }
	for _, p := range o.Partitions {
		for _, r := range p.Replicas {
			state := states[r]
			if state == nil || !r.IsShort() {
				continue
			}
			if loss := state.LossIfShort(n.ID, slices.ContainsFunc(n.Dirs(), lacksEpoch)); loss != "" {
				o.Errorf("%s may start; %v: %s", r.Path, state, loss)
			}
		}
	}
	return true
}
