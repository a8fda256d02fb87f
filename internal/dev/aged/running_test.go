//go:build long

package aged_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/aged"
	"github.com/kafsck/kafsck/internal/dev/elections"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/terminal"
)

// onCall is an operator with one harmed broker, who types what follows "next:" while the others run.
type onCall struct {
	operator
	dirs   []string
	answer string   // what the running cluster says, whenever it is asked
	flags  []string // --leaders, once it was asked
	typed  []string
}

// Whatever the faults and the controller's state, the advice for one broker ends in a yes or in a
// decision for a person, and no command comes up twice with the same answer.
func TestTheAdviceForOneBrokerEnds(t *testing.T) {
	started := 0
	for seed := range fixture.Seeds(t, 32) {
		each := aged.Copy{Life: aged.Elections, Name: []string{"clean", "killed", "zk-clean", "zk-killed"}[seed%4]}
		t.Run(fmt.Sprint(each.Name, "/", seed), func(t *testing.T) {
			if newOnCall(t, each, seed).followNext() {
				started++
			}
		})
	}
	if started == 0 {
		t.Error("no broker may ever start")
	}
}

// newOnCall lays up to three faults on one broker.
func newOnCall(t *testing.T, each aged.Copy, seed uint64) *onCall {
	dice := rand.New(rand.NewPCG(seed, 52))
	node := 1 + dice.Int32N(3)
	o := &onCall{operator: operator{t, each.LayNode(t, node)}}
	o.dirs = o.Dirs(node)
	o.answer = describeDrawn(o.Cluster, node, seed)

	var replicas []*aged.Replica
	for _, name := range o.Names() {
		replicas = append(replicas, o.Replicas[name]...)
	}
	replicas = slices.DeleteFunc(replicas, func(r *aged.Replica) bool { return r.Node != node })
	for range 1 + dice.IntN(3) {
		replicas[dice.IntN(len(replicas))].HurtAsADisk(dice, false)
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("faults:\n%s\nanswer:\n%styped:\n%s", strings.Join(o.Faults, "\n"), o.answer, o.short(strings.Join(o.typed, "\n")))
		}
	})
	return o
}

// describeDrawn returns an answer in which each replicated topic of a broker is in a state that
// Kafka's controller reaches without it.
func describeDrawn(c *aged.Cluster, stopped int32, seed uint64) string {
	partitions := make(map[string]int)
	for _, name := range c.Names() {
		partitions[name[:strings.LastIndex(name, "-")]]++
	}
	var answer strings.Builder
	for i, topic := range slices.Sorted(maps.Keys(partitions)) {
		replicas := c.Replicas[topic+"-0"]
		switch {
		case !slices.ContainsFunc(replicas, func(r *aged.Replica) bool { return r.Node == stopped }):
		case len(replicas) > 1:
			answer.WriteString(drawSettled(seed<<16|uint64(i)<<8, stopped).DescribeAll(topic, "", partitions[topic]))
		default:
			row := fmt.Sprintf("Topic: %s Partition: 0 Leader: none Replicas: %d Isr: %[2]d\n", topic, stopped)
			answer.WriteString(terminal.WithSummaries(row))
		}
	}
	return answer.String()
}

// drawSettled leaves out the states in which a leader has yet to drop the stopped broker. There
// the advice is to ask again, and the cluster would have another answer by then.
func drawSettled(seed uint64, stopped int32) *elections.State {
	for ; ; seed++ {
		state := elections.Draw(seed, stopped)
		if state.Leader < 0 || !slices.Contains(state.ISR, stopped) {
			return state
		}
	}
}

// followNext reports whether the advice has ended in a yes.
func (o *onCall) followNext() bool {
	const most = 8
	leaders := filepath.Join(o.TempDir(), "topics.txt")
	var seen []string
	for range most {
		said := o.on(o.dirs, append([]string{"status", "--full"}, o.flags...)...)
		status := said.of("status")[0]
		if status.Start == "yes" {
			return true
		}
		command := status.Command
		if status.AskLeaders != nil {
			if err := os.WriteFile(leaders, []byte(o.answer), 0o600); err != nil {
				o.Fatal(err)
			}
			o.flags = []string{"--leaders", leaders}
			command = strings.Replace(status.AskLeaders.Then, " topics.txt", " "+leaders, 1)
		}
		if !changesFiles(command) {
			o.requireDecision(status)
			return false
		}
		screen := fmt.Sprint(command, status.Reason, said.of("problem"))
		if slices.Contains(seen, screen) {
			o.Fatalf("the advice goes round: %s", o.short(screen))
		}
		seen = append(seen, screen)
		command = outDir.ReplaceAllString(command, filepath.Join(o.TempDir(), "out"))
		o.typed = append(o.typed, command)
		o.run(words(command)[1:]...)
	}
	o.Fatalf("the advice hasn't ended after %d rounds", most)
	return false
}

// changesFiles reports whether a command is a repair with nothing to fill in but OUT.
func changesFiles(command string) bool {
	repairs := strings.HasPrefix(command, applyWords) || strings.HasPrefix(command, "kafsck rebuild-index")
	return repairs && !placeholder.MatchString(command)
}

func (o *onCall) requireDecision(status line) {
	decisions := o.on(o.dirs, append([]string{"repair"}, o.flags...)...).of("repair-decision")
	if !slices.ContainsFunc(decisions, func(d line) bool { return len(d.Choices) > 0 }) {
		o.Errorf("the advice ends without a yes or a choice: %s; next: %s", o.short(status.Reason), o.short(status.Command))
	}
}
