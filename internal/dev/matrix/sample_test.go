//go:build kafka && linux

package matrix

import (
	"bytes"
	"encoding/json"
	"flag"
	"maps"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"testing"
)

var (
	seed   = flag.Uint64("seed", 1, "chooses the cells that real brokers answer again")
	sample = flag.Int("sample", 4, "how many cells each broker answers again")
)

// Each cell is then repaired, and if status says yes, the broker must agree.
func TestBrokersAnswerAsRecorded(t *testing.T) {
	for i, b := range brokers {
		t.Run(b.name, func(t *testing.T) {
			j, table := b.install(t), b.table(t)
			all := slices.SortedFunc(maps.Keys(table), func(a, b cell) int { return strings.Compare(a.String(), b.String()) })
			all = slices.DeleteFunc(all, func(c cell) bool { return !c.possible() })
			for _, n := range rand.New(rand.NewPCG(*seed, uint64(i))).Perm(len(all))[:min(*sample, len(all))] {
				c := all[n]
				t.Run(c.String(), func(t *testing.T) { j.askAgain(t, c, table[c]) })
			}
		})
	}
}

func (j *jvm) askAgain(t *testing.T, c cell, want outcome) {
	home := j.prepare(t, c)
	// Whether a broker exits just before or just after it reports its start is a race.
	if got := j.ask(t, home); got != want && (got.start == "runs" || want.start == "runs") {
		t.Errorf("the broker %s, the table says %s:\n%s", got, want, complaints(t, home))
	}
	if want == intact {
		return
	}
	home = j.prepare(t, c)
	if j.repair(t, home); j.forecast(t, home, "--full").start != "yes" {
		return
	}
	if got := j.ask(t, home); !got.appends || !got.transactions || got.records < want.records || !c.destroysRecords() && got != intact {
		t.Errorf("after the repair, the broker %s:\n%s", got, complaints(t, home))
	}
}

// repair applies the plan, and returns the kinds of decision that it leaves to the operator.
func (b broker) repair(t *testing.T, home string) (decisions []string) {
	t.Helper()
	stdout, _ := kafsck(t, append([]string{"repair", "-f", "json", "--apply", "--accept-loss", "*", "--keep-in", scratch(t) + "/kept"}, b.flags(home)...)...)
	for line := range bytes.Lines(stdout) {
		var object struct{ Type, Kind string }
		check(t, json.Unmarshal(line, &object))
		if strings.HasSuffix(object.Type, "decision") {
			decisions = append(decisions, object.Kind)
		}
	}
	return decisions
}

// destroysRecords reports whether a fault takes the only copy of records.
func (c cell) destroysRecords() bool {
	return c.fault != "foreign" && (c.file == "." || strings.HasSuffix(c.file, "-0") || path.Ext(c.file) == ".log")
}
