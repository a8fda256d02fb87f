//go:build kafka && unix

package incidents

import (
	"encoding/json"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
)

// This file acts as the operator: it runs repair, and answers each decision with one of the commands that it prints.

// repairOutput is the JSON output of repair.
type repairOutput struct {
	steps     []repairStep
	losses    []repairLoss
	decisions []repairDecision
}

type repairStep struct {
	Kind planned.StepKind
	Path string
}

type repairLoss struct {
	Partition   string
	FirstOffset int64
	LastOffset  *int64
}

type repairDecision struct {
	Kind    decision.Kind
	Path    string
	Message string
	Choices []repairChoice
}

type repairChoice struct{ Message, Command string }

func topicOf(partition string) string { return strings.TrimSuffix(filepath.Base(partition), "-0") }

// runRepair runs a script whose last command is repair.
func (c *tieredCluster) runRepair(script string) (out repairOutput) {
	c.t.Helper()
	script = strings.NewReplacer("--keep-in OUT", "--keep-in "+c.t.TempDir(), "scp BROKER3:", "cp ").Replace(script)
	for line := range strings.Lines(c.shell(script + " --format json")) {
		switch decode[struct{ Type string }](c, line).Type {
		case "repair-step":
			out.steps = append(out.steps, decode[repairStep](c, line))
		case "repair-loss":
			out.losses = append(out.losses, decode[repairLoss](c, line))
		case "repair-decision":
			out.decisions = append(out.decisions, decode[repairDecision](c, line))
		}
	}
	return out
}

func decode[T any](c *tieredCluster, line string) (value T) {
	if err := json.Unmarshal([]byte(line), &value); err != nil {
		c.t.Fatal(err)
	}
	return value
}

// repairAll damages each topic, repairs them all, and returns the steps.
func (c *tieredCluster) repairAll(faults []tieredFault, args string) []repairStep {
	var replicas []replica
	for _, fault := range faults {
		r := c.replica(2, fault.topic)
		fault.damage(r)
		replicas = append(replicas, r)
	}
	steps := c.answer(faults, args)
	for i, fault := range faults {
		c.expectStep(steps, fault.step, replicas[i].dir)
	}
	return steps
}

func (c *tieredCluster) expectStep(steps []repairStep, kind planned.StepKind, path string) {
	c.t.Helper()
	if !slices.Contains(steps, repairStep{kind, path}) {
		c.t.Errorf("%s had no step of the kind %s", path, kind)
	}
}

// answer repairs until no decision is left, and returns the steps.
func (c *tieredCluster) answer(faults []tieredFault, args string) (steps []repairStep) {
	byTopic := map[string]tieredFault{}
	for _, fault := range faults {
		byTopic[fault.topic] = fault
	}
	c.shell("rm -rf BACKUP")
	asked := map[string][]decision.Kind{}
	answered := map[string]bool{}
	command := "kafsck repair --apply --keep-in OUT " + args
	for {
		out := c.runRepair(command)
		steps = append(steps, out.steps...)
		for _, loss := range out.losses {
			c.forget(loss, byTopic[topicOf(loss.Partition)])
		}
		if out.decisions == nil {
			break
		}
		// A finding without a step, such as the one about a replaced disk, must go away with the other answers.
		open := slices.DeleteFunc(slices.Clone(out.decisions), func(d repairDecision) bool { return d.Kind == decision.Manual })
		if len(open) == 0 {
			c.t.Fatalf("repair has no step for this: %+v", out.decisions)
		}
		// One backup has all downloads, so the first command may answer several decisions.
		for _, d := range slices.Backward(open) {
			topic := topicOf(d.Path)
			asked[topic] = append(asked[topic], d.Kind)
			c.carriedOut[string(d.Kind)] = true
			choice := c.choose(d, byTopic[topic])
			c.download(topic, choice.Message)
			command = choice.Command
		}
		first := open[0]
		if answered[first.Path+first.Message] {
			c.t.Fatalf("the advice doesn't end: %+v", first)
		}
		answered[first.Path+first.Message] = true
	}
	for _, step := range steps {
		c.carriedOut[string(step.Kind)] = true
	}
	for _, fault := range faults {
		if fault.asks != "" && !slices.Contains(asked[fault.topic], fault.asks) {
			c.t.Errorf("%s: the decisions were %q, not %s", fault.topic, asked[fault.topic], fault.asks)
		}
	}
	return steps
}

// choose returns the operator's answer, by the words in its text.
func (c *tieredCluster) choose(d repairDecision, fault tieredFault) repairChoice {
	topic := topicOf(d.Path)
	words := fault.choice
	switch d.Kind {
	case decision.Transaction:
		words = c.outcome(topic, c.number(d.Choices[0].Command, `.*--abort `+topic+`-0:(\d+)`))
	case decision.EmptyLogDir:
		words = "fill it"
	case decision.LostLogStart:
		words = "remove them for good"
	}
	offers := func(words string) int {
		return slices.IndexFunc(d.Choices, func(choice repairChoice) bool { return strings.Contains(choice.Message, words) })
	}
	if words == downloadIt && offers(words) < 0 && fault.loses { // only records that weren't uploaded are left
		words = acceptTheLoss
	}
	if words == "" || offers(words) < 0 {
		c.t.Fatalf("no choice says %q: %+v", words, d)
	}
	return d.Choices[offers(words)]
}

// outcome returns what the application knows about the transaction that begins at an offset.
func (c *tieredCluster) outcome(topic string, first int64) string {
	if slices.ContainsFunc(c.ledger.Entries[topic], func(e oracle.Entry) bool { return e.Offset == first && e.Kind == oracle.Aborted }) {
		return "was aborted"
	}
	return "was committed"
}

func (c *tieredCluster) number(text, pattern string) int64 {
	n, err := strconv.ParseInt(c.find(text, pattern), 10, 64)
	if err != nil {
		c.t.Fatal(err)
	}
	return n
}

// download copies the objects that an instruction names into the backup, if it names any.
func (c *tieredCluster) download(topic, instruction string) {
	if !strings.Contains(instruction, downloadIt) {
		return
	}
	uploads := c.Uploads(topic)
	if strings.Contains(instruction, "the segments with offsets") {
		first := c.number(instruction, `offsets (\d+)`)
		uploads = slices.DeleteFunc(uploads, func(u oracle.Upload) bool { return u.Base > first })
	}
	upload := uploads[len(uploads)-1]
	backup := filepath.Join(c.dir, c.find(instruction, `to (BACKUP/[a-z0-9-]+)`))
	if err := os.MkdirAll(backup, 0o755); err != nil {
		c.t.Fatal(err)
	}
	write(c.t, filepath.Join(backup, logdir.FileName(upload.Base, logdir.KindLog)), upload.Log)
	if epochs := logdir.KindLeaderEpochCheckpoint.String(); strings.Contains(instruction, epochs) {
		write(c.t, filepath.Join(backup, epochs), read(c.t, upload.Stem+".leader_epoch_checkpoint"))
	}
}

// forget takes a loss that repair has reported out of the ledger. Only the topic hidden may lose uploaded records.
func (c *tieredCluster) forget(loss repairLoss, fault tieredFault) {
	topic := topicOf(loss.Partition)
	if topic == uploadsTopic {
		return // it has no records of the ledger
	}
	lost := offsets.Span{First: loss.FirstOffset, Last: math.MaxInt64}
	if loss.LastOffset != nil {
		lost.Last = *loss.LastOffset
	}
	switch uploads := c.Uploads(topic); {
	case topic == hidden:
		c.hiddenEntries = slices.DeleteFunc(slices.Clone(c.ledger.Entries[topic]), func(e oracle.Entry) bool { return !lost.Has(e.Offset) })
	case !fault.loses || lost.First < uploads[len(uploads)-1].End:
		c.t.Errorf("%s loses %s", topic, offsets.Spans{lost})
	}
	c.ledger.Forget(topic, lost)
}
