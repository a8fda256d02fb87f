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
	// needsEarlierRecords answers the question whether the records before a duplicate's first segment should return.
	needsEarlierRecords bool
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
		output, exit := o.kafsck(command, args...)
		isNotReady := strings.Contains(output, "no damage in what was read, but not ready")
		asksForDisk := exit == 1 && (strings.Contains(output, "that you didn't give") || strings.Contains(output, "add that log dir"))
		if exit != 0 && !isNotReady && !asksForDisk {
			o.Errorf("%s %v exits with %d:\n%s", command, args, exit, output)
		}
	}
}

var renameInstruction = regexp.MustCompile(`rename (\S+)-old\.log to \d{20}\.log`)

var (
	ifNeeded     = regexp.MustCompile(`(?s)may have been deleted on purpose.*\nIf you do, [^\n]*\n +([^\n]+)`)
	installation = regexp.MustCompile(`(?s)\n +(mkdir .*?)\n +\d\. `)
	afterMerge   = regexp.MustCompile(`\nThen move .*\n +(.+)`)
)

// followByHand follows the advice that comes without a command.
func (o operator) followByHand(args []string) {
	o.Helper()
	screen, _ := o.kafsck("status", args...)
	switch rename, choice := renameInstruction.FindStringSubmatch(screen), ifNeeded.FindStringSubmatch(screen); {
	case rename != nil:
		if err := os.Rename(rename[1]+"-old.log", rename[1]+".log"); err != nil {
			o.Fatal(err)
		}
	case choice == nil || !o.needsEarlierRecords:
		o.Fatalf("the advice has no command:\n%s", screen)
	case strings.HasPrefix(choice[1], "kafsck salvage"):
		o.merge(choice[1])
		o.run(afterMerge.FindStringSubmatch(screen)[1], args)
	default:
		o.run(choice[1], args)
	}
}

// merge runs a salvage, and installs its result.
func (o operator) merge(command string) {
	o.Helper()
	output, _ := o.kafsck("salvage", pasted.Words(o.withOut(command))[2:]...)
	found := installation.FindStringSubmatch(output)
	if found == nil {
		o.Fatalf("nothing can be installed:\n%s", output)
	}
	o.shell(found[1])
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
			o.followByHand(args)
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
	command = o.withOut(command)
	switch words := pasted.Words(command); {
	case words[0] != "kafsck":
		o.shell(command)
	case words[1] == "status":
		return words[2:]
	default:
		o.Log(o.kafsck(words[1], words[2:]...))
	}
	return args
}

// withOut replaces the placeholder for a new directory.
func (o operator) withOut(command string) string {
	return strings.ReplaceAll(command, "OUT", "'"+filepath.Join(o.TempDir(), "out")+"'")
}

func (o operator) shell(command string) {
	o.Helper()
	if output, err := exec.CommandContext(o.context(), "sh", "-c", command).CombinedOutput(); err != nil {
		o.Fatalf("%v: %s", err, output)
	}
}
