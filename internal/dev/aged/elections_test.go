//go:build long

package aged_test

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/aged"
	"github.com/kafsck/kafsck/internal/dev/elections"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/raw"
)

// One broker of a real cluster is harmed while the others run, in a state that Kafka's controller
// picks. After the steps and a "yes", no future elects a replica that lacks a record.
func TestNoShortReplicaIsElected(t *testing.T) {
	const topic, partition = "plain", "plain-0"
	fetchedAgain := 0
	for seed := range fixture.Seeds(t, 48) {
		dice := rand.New(rand.NewPCG(seed, 49))
		state := []string{"clean", "killed", "zk-clean", "zk-killed"}[seed%4]
		node := 1 + dice.Int32N(3)
		o := operator{t, aged.Copy{Life: aged.Elections, Name: state}.LayNode(t, node)}
		r := o.Replica(node, partition)
		before := r.Load().Committed()
		r.HurtAsADisk(dice, false)

		row := elections.Draw(seed, node)
		leaders := filepath.Join(t.TempDir(), "topics.txt")
		if err := os.WriteFile(leaders, []byte(describeAll(o.Cluster, node, topic, row)), 0o600); err != nil {
			t.Fatal(err)
		}
		dirs := o.Dirs(node)
		o.on(dirs, "repair", "--topic", topic, "--leaders", leaders, "--apply", "--keep-in", t.TempDir())
		blocks := func(l line) bool { return l.Partition == partition && l.Action != "start" }
		refused := slices.ContainsFunc(o.on(dirs, "status", "--full", "--leaders", leaders).of("problem"), blocks)
		if refused || len(r.Load().Committed()) >= len(before) {
			continue
		}
		fetchedAgain++
		lacksEpoch := func(dir string) bool { return len(raw.Read(filepath.Join(dir, raw.CleanMarker))) == 0 }
		if loss := row.LossIfShort(node, slices.ContainsFunc(dirs, lacksEpoch)); loss != "" {
			t.Errorf("seed %d: %s may start after %v; %v: %s", seed, r.Path, o.Faults, row, loss)
		}
	}
	if fetchedAgain == 0 {
		t.Error("no replica is ever left to its leader")
	}
}

// describeAll returns an answer with one topic in a given state. Another broker leads all others.
func describeAll(c *aged.Cluster, stopped int32, topic string, state *elections.State) string {
	answer := state.Describe(topic, "")
	other := stopped%3 + 1
	led := elections.State{Replicas: 3, MinISR: 1, Leader: other, ISR: []int32{other}}
	for _, name := range c.Names() {
		if name, isFirst := strings.CutSuffix(name, "-0"); isFirst && name != topic {
			answer += led.Describe(name, "")
		}
	}
	return answer
}
