//go:build unix

package singlenode

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/exits"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/pasted"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
)

// The moments of the capture.
const (
	killed  = "killed"
	stopped = "stopped"
	young   = "young"
)

const metadataLog = evidence.MetadataDir

func offsetsLog(number int) string { return fmt.Sprint("__consumer_offsets-", number) }
func statesLog(number int) string  { return fmt.Sprint("__transaction_state-", number) }
func outLog(number int) string     { return fmt.Sprint("out-", number) }

// node is a copy of the log dir at one moment, with its configuration.
type node struct {
	*testing.T
	ctx               context.Context
	root, dir, config string
	// history has the accidents and the commands so far, for the message of a failure.
	history []string
}

func newNode(t *testing.T, moment string) *node {
	t.Helper()
	root := fixture.Incident(t, "internal/"+moment)
	n := &node{T: t, root: root, dir: filepath.Join(root, "data"), config: filepath.Join(root, "server.properties")}
	n.ctx = fixture.AfterCapture(t, n.dir)
	settings := "process.roles=broker,controller\nnode.id=1\ncontroller.listener.names=CONTROLLER\ncontroller.quorum.voters=1@127.0.0.1:9093\n"
	n.must(os.WriteFile(n.config, []byte(settings+"log.dirs="+n.dir+"\n"), 0o644))
	t.Cleanup(func() {
		if t.Failed() {
			t.Log("at the moment " + moment + ":\n" + strings.ReplaceAll(strings.Join(n.history, "\n"), root+"/", ""))
		}
	})
	return n
}

func (n *node) must(err error) {
	if n.Helper(); err != nil {
		n.Fatal(err)
	}
}

// logs returns the paths of a partition's logs, in order.
func (n *node) logs(partition string) []string {
	paths, err := filepath.Glob(filepath.Join(n.dir, partition, "*.log"))
	n.must(err)
	return paths
}

func (n *node) newest(partition string) string { return n.logs(partition)[len(n.logs(partition))-1] }

func (n *node) read(path string) []byte {
	data, err := os.ReadFile(path)
	n.must(err)
	return data
}

// run returns what kafsck prints.
func (n *node) run(args ...string) string {
	n.Helper()
	var out, errs bytes.Buffer
	if exit := cmd.Run(n.ctx, args, cmd.Streams{Out: &out, Err: &errs}); !exits.HasAnswered(exit, out.Bytes()) {
		n.Fatalf("%s: exit %d:\n%s%s", args, exit, &out, &errs)
	}
	return out.String()
}

// summary decodes the last line of a command's JSON.
func (n *node) summary(into any, args ...string) {
	n.Helper()
	lines := strings.Split(strings.TrimSpace(n.run(append(args, "--format", "json")...)), "\n")
	n.must(json.Unmarshal([]byte(lines[len(lines)-1]), into))
}

// answer is the summary of kafsck status.
type answer struct {
	Start, Reason, Command string
	MoreSteps              []struct{ Command string }
	Hanging                []struct{ Partition string }
	LockedOutProducers     []struct{ TransactionalID string }
	IncompleteTransactions *struct{ Since int64 }
}

func (n *node) status() (a answer) {
	n.Helper()
	n.summary(&a, "status", "--config", n.config)
	return a
}

func (a answer) hangsIn(partition string) bool {
	return slices.Contains(a.Hanging, struct{ Partition string }{partition})
}

func (a answer) locksOut(id string) bool {
	return slices.Contains(a.LockedOutProducers, struct{ TransactionalID string }{id})
}

// change returns the first suggested command that changes the log dir and needs no backup, or "".
func (a answer) change() string {
	commands := []string{a.Command}
	for _, step := range a.MoreSteps {
		commands = append(commands, step.Command)
	}
	for _, command := range commands {
		isChange := strings.HasPrefix(command, "kafsck repair --apply") || strings.HasPrefix(command, "kafsck rebuild-")
		if isChange && !strings.Contains(command, "BACKUP") {
			return command
		}
	}
	return ""
}

var abortCommand = regexp.MustCompile(`kafsck repair --apply .*--abort .*`)

// abortInPlan returns the command of the plan that aborts the transactions for which status suggests no outcome, or "".
func (n *node) abortInPlan() string {
	plan := n.run("repair", "--config", n.config)
	if _, forAll, found := strings.Cut(plan, "all at once: "); found {
		plan = forAll
	}
	return abortCommand.FindString(plan)
}

// mostCommands allows for the metadata, the losses, the transactions that those have abandoned, and the indexes.
const mostCommands = 6

// followAdvice runs the suggested commands until status says yes, and returns that answer. It takes the suggested outcome
// for each transaction about which kafsck asks, or else the abort.
func (n *node) followAdvice() answer {
	n.Helper()
	var done []string
	for {
		a := n.status()
		command := a.change()
		if command == "" && a.Start != "yes" {
			command = n.abortInPlan()
		}
		switch {
		case a.Start == "yes":
			return a
		case command == "":
			n.Fatalf("the advice ends without a change:\n%s%s", n.run("status", "--config", n.config), n.run("repair", "--config", n.config))
		case len(done) == mostCommands, len(done) > 1 && command == done[len(done)-1] && command == done[len(done)-2]:
			n.Fatalf("the advice goes in a circle, because %s:\n%s", a.Reason, n.run("repair", "--config", n.config))
		case !strings.Contains(command, "--config "):
			n.Errorf("%q lacks the --config of status", command)
		}
		done = append(done, command)
		n.carryOut(command)
	}
}

func (n *node) carryOut(command string) {
	n.Helper()
	n.history = append(n.history, command)
	args := pasted.Words(command)[1:]
	if i := slices.Index(args, "OUT"); i >= 0 {
		args[i] = filepath.Join(n.root, fmt.Sprint("out", len(n.history)))
	}
	if args[0] != "rebuild-metadata" {
		n.run(args...)
		return
	}
	if dryRun := n.run(args[0], "--config", n.config); strings.Contains(dryRun, "you don't need new metadata") {
		n.Fatalf("status advises rebuild-metadata, which disagrees:\n%s", dryRun)
	}
	var rebuilt struct{ Steps []string }
	n.summary(&rebuilt, args...)
	if len(rebuilt.Steps) == 0 {
		n.Fatal("rebuild-metadata prints no commands that install its result")
	}
	if output, err := exec.CommandContext(n.ctx, "sh", "-c", strings.Join(rebuilt.Steps, " && ")).CombinedOutput(); err != nil {
		n.Fatalf("%s: %v: %s", rebuilt.Steps, err, output)
	}
}
