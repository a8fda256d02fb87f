//go:build unix

package disks

import (
	"bytes"
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/pasted"
)

const exitDamage = 3

// operator runs kafsck in a directory that has the broker's server.properties.
type operator struct {
	*testing.T
	context func() context.Context
}

type answer struct {
	Start, State, Command, Reason string
}

func (o operator) kafsck(command string, args ...string) (output string, exit int) {
	var stdout, stderr bytes.Buffer
	exit = cmd.Run(o.context(), append(strings.Fields(command), args...), cmd.Streams{Out: &stdout, Err: &stderr})
	return stderr.String() + stdout.String(), exit
}

func (o operator) status(args ...string) (a answer) {
	o.Helper()
	output, _ := o.kafsck("status -f json", args...)
	lines := strings.Split(strings.TrimSpace(output), "\n")
	if err := json.Unmarshal([]byte(lines[len(lines)-1]), &a); err != nil {
		o.Fatal(err, output)
	}
	return a
}

// expectNoAlarm requires that the commands which read whole log dirs find no damage.
func (o operator) expectNoAlarm(args ...string) {
	o.Helper()
	for _, command := range []string{"status --quick", "status --full", "sanity-check", "dump -f table"} {
		if output, exit := o.kafsck(command, args...); exit != 0 {
			o.Errorf("%s %v exits with %d:\n%s", command, args, exit, output)
		}
	}
}

var renameInstruction = regexp.MustCompile(`rename (\S+)-old\.log to \d{20}\.log`)

// renameByHand follows the only advice that may come without a command.
func (o operator) renameByHand(args []string) {
	o.Helper()
	screen, _ := o.kafsck("status", args...)
	found := renameInstruction.FindStringSubmatch(screen)
	if found == nil {
		o.Fatalf("the advice has no command:\n%s", screen)
	}
	if err := os.Rename(found[1]+"-old.log", found[1]+".log"); err != nil {
		o.Fatal(err)
	}
}

// followAdvice runs each advised command until status allows the startup.
func (o operator) followAdvice(args ...string) {
	o.Helper()
	for range 10 {
		a := o.status(args...)
		o.Logf("status %v: %+v", args, a)
		switch {
		case a.Start == "yes":
			return
		case a.Command == "":
			o.renameByHand(args)
		default:
			args = o.run(a.Command, args)
		}
	}
	o.Fatal("the advice doesn't end")
}

var leavesChoiceToOperator = regexp.MustCompile(`^$|BACKUP|--accept-loss|--prefer|^kafsck (dump|salvage)`)

// followCommands is like followAdvice, but stops at the first question. It reports whether status allows the startup.
func (o operator) followCommands(args ...string) bool {
	o.Helper()
	for range 10 {
		a := o.status(args...)
		o.Logf("status %v: %+v", args, a)
		if a.Start == "yes" || leavesChoiceToOperator.MatchString(a.Command) {
			return a.Start == "yes"
		}
		args = o.run(a.Command, args)
	}
	o.Fatal("the advice doesn't end")
	return false
}

// run runs an advised command, and returns the arguments for the next check.
func (o operator) run(command string, args []string) []string {
	o.Helper()
	command = strings.ReplaceAll(command, "OUT", "'"+filepath.Join(o.TempDir(), "out")+"'")
	switch words := pasted.Words(command); {
	case words[0] != "kafsck":
		if output, err := exec.CommandContext(o.context(), "sh", "-c", command).CombinedOutput(); err != nil {
			o.Fatalf("%v: %s", err, output)
		}
	case words[1] == "status":
		return words[2:]
	default:
		o.Log(o.kafsck(words[1], words[2:]...))
	}
	return args
}
