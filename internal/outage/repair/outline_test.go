package repair

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/repair/ask"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

// outline checks a plan by its kinds, paths and commands, and not by its wording.
type outline struct {
	*Plan
	s *scene
}

func (o outline) relative(path string) string {
	return filepath.ToSlash(strings.TrimPrefix(path, o.s.Root+string(filepath.Separator)))
}

func (o outline) lists(what string, got, want []string) outline {
	o.s.Helper()
	if !slices.Equal(got, want) {
		o.s.Errorf("%s: got %q, want %q\n%s", what, got, want, describe(o.Plan))
	}
	return o
}

// is checks the steps ("write-log 0/t-0"), the decisions ("conflict? 0/t-0"), the losses, and what
// is left to startup and to fetching, in this order. A manual decision is named by its finding.
func (o outline) is(want ...string) outline {
	o.s.Helper()
	var got []string
	for _, step := range o.Steps {
		got = append(got, fmt.Sprint(step.Kind, " ", o.relative(step.Path)))
	}
	for _, d := range o.Decisions {
		kind := string(d.Kind)
		if d.Kind == decision.Manual {
			kind = string(d.Code)
		}
		got = append(got, kind+"? "+o.relative(d.Path))
	}
	for _, loss := range o.Losses {
		got = append(got, fmt.Sprintf("lose %d..%d", loss.First, loss.Last))
	}
	for range o.LeftToStartup {
		got = append(got, "startup")
	}
	for _, f := range o.Refetches {
		got = append(got, "refetch "+o.relative(f.LogDir))
	}
	return o.lists("the plan", got, want)
}

// byHand is the gist of a step without a command.
const byHand = "by hand"

// gist returns the programs that a step runs. For kafsck it has the subcommand and the flags.
// "repair" applies a plan, and "plan" only prints it.
func (o outline) gist(step advice.Step) string {
	switch {
	case step.IsZero():
		return ""
	case step.ReadOnly:
		return "make writable"
	case len(step.Commands) == 0:
		return byHand
	}
	var commands []string
	for _, command := range step.Commands {
		commands = append(commands, o.commandGist(command.Quoted()))
	}
	// Creating a directory and its parent counts as one command.
	return strings.ReplaceAll(strings.Join(commands, ", "), "mkdir, mkdir", "mkdir")
}

func (o outline) commandGist(words []string) string {
	if words[0] == "ssh" {
		return "ssh " + o.commandGist(words[2:])
	}
	if words[0] != "kafsck" {
		return strings.TrimSuffix(strings.TrimPrefix(words[0], "kafka-"), ".sh")
	}
	gist := words[1]
	if gist == "repair" && !slices.Contains(words, "--apply") {
		gist = "plan"
	}
	for i, word := range words {
		switch word {
		case "--apply", "--keep-in", "--out-dir", "--only-damaged":
		case "--prefer":
			gist += " --prefer " + o.relative(strings.Trim(words[i+1], `'"`))
		default:
			if strings.HasPrefix(word, "--") {
				gist += " " + word
			}
		}
	}
	return gist
}

func (o outline) runs(step advice.Step, want string) outline {
	o.s.Helper()
	repairtest.Equal(o.s.T, step.Instruction, o.gist(step), want)
	return o
}

func (o outline) decision() *decision.Decision {
	o.s.Helper()
	return firstOf(o.s.T, o.Decisions)
}

func firstOf[T any](t *testing.T, all []T) T {
	t.Helper()
	if len(all) == 0 {
		t.Fatalf("the %T is empty", all)
	}
	return all[0]
}

// offers checks the choices of the first decision.
func (o outline) offers(want ...string) outline {
	o.s.Helper()
	var got []string
	for _, choice := range o.decision().Choices {
		got = append(got, o.gist(choice))
	}
	return o.lists("the choices", got, want)
}

// recommends checks the recommended choice of the first decision.
func (o outline) recommends(want string) outline {
	o.s.Helper()
	return o.runs(o.decision().Recommended, want)
}

// asks checks the question for the running cluster, and the command that reads the answer.
func (o outline) asks(want string) outline {
	o.s.Helper()
	var both advice.Step
	if q := o.Question(); q != nil {
		both = q.Ask.Then(q.Then)
	}
	return o.runs(both, want)
}

// remedy returns the remedy for the worst problem.
func (o outline) remedy() *Remedy {
	o.s.Helper()
	remedies, _ := o.Remedies()
	return firstOf(o.s.T, remedies)
}

// advises checks what status says about the worst problem: the action, the broker that has the
// records, and the next step.
func (o outline) advises(action advice.Action, holder int32, next string) outline {
	o.s.Helper()
	remedy := o.remedy()
	repairtest.Equal(o.s.T, "the action", remedy.Action, action)
	repairtest.Equal(o.s.T, "the holder", remedy.Holder, holder)
	return o.runs(o.NextFor(remedy), next)
}

const nobody = -1

// objects checks the preconditions of startup that the plan puts in question.
func (o outline) objects(want ...finding.Precondition) outline {
	o.s.Helper()
	var got []finding.Precondition
	remedies, objections := o.Remedies()
	for _, remedy := range remedies {
		if remedy.Refutation != "" {
			got = append(got, finding.NeedsCompleteLogs)
		}
	}
	for _, objection := range objections {
		got = append(got, objection.Precondition)
	}
	repairtest.Equal(o.s.T, "the objections", fmt.Sprint(got), fmt.Sprint(want))
	return o
}

// leaves checks the content of a file.
func (o outline) leaves(path, want string) outline {
	o.s.Helper()
	repairtest.Equal(o.s.T, path, o.s.content(path), want)
	return o
}

// logs checks the records of the first brokers.
func (o outline) logs(want ...string) outline {
	o.s.Helper()
	var got []string
	for node := range want {
		got = append(got, o.s.Picture(node))
	}
	return o.lists("the logs", got, want)
}

// The gists of frequent steps.
const (
	repairOne  = "repair --topic --partition"
	giveUp     = "repair --accept-loss"
	fromBackup = "repair --from"
	copyHere   = "mkdir, scp, repair --from"
	moveOut    = "mkdir, mv"
	whoLeads   = "topics, repair --leaders"
	askAgain   = "topics, repair"
	makeDigest = "ssh scrub --digest, ssh cat, status"
	prefer0    = "repair --prefer 0/t-0"
	prefer1    = "repair --prefer 1/t-0"
	prefer2    = "repair --prefer 2/t-0"
)

// replica returns the plan for a broker's t-0.
func (o outline) replica(node int32) *planned.Replica {
	return o.partitions[len(o.partitions)-1].OnBroker(node)
}

// ask words the decisions about t-0.
func (o outline) ask() ask.Partition {
	return ask.Partition{Seen: o.partitions[len(o.partitions)-1].Seen, Cluster: o.cluster, Commands: o.Commands()}
}
