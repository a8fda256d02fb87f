package advice

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/advicetest"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/dev/zoo"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/sanity"
)

// The copy that sanity-check and dump advise for a fault in a batch's content no longer has any such fault.
func TestAdvisedCopyHasNoFaultInItsContent(t *testing.T) {
	advised := regexp.MustCompile(`(?m)^next: kafsck (salvage .*)OUT$`)
	tried := map[sanity.Code]bool{}
	for _, input := range zoo.Inputs() {
		if input.WriteIntact == nil {
			continue
		}
		x := newTrial(t, input)
		i := slices.IndexFunc(x.findings, (*sanity.Finding).SpoilsContent)
		if i < 0 || tried[x.findings[i].Code] {
			continue
		}
		tried[x.findings[i].Code] = true
		for _, command := range [][]string{{"sanity-check"}, {"dump", "--only-damaged"}} {
			_, said := x.kafsck(append(command, x.paths...)...)
			next := advised.FindStringSubmatch(said)
			if next == nil {
				t.Errorf("%s: %s advises no copy:\n%s", input.Name, command, said)
				continue
			}
			out := filepath.Join(t.TempDir(), "out")
			x.kafsck(append(cmdtest.ShellWords(next[1]), out)...)
			if found := x.check(out); !hasLog(out) || slices.ContainsFunc(found, (*sanity.Finding).SpoilsContent) {
				t.Errorf("%s: after %s, there is %v", input.Name, next[0], found)
			}
		}
	}
	if !tried[finding.BatchLastOffsetMismatch] {
		t.Errorf("only tried %v", tried)
	}
}

// repairs reports whether a command is advised in order to remove a finding. A copy can't bring back missing records.
func repairs(code sanity.Code, call *finding.Call) bool {
	return call.Subcommand == "salvage" && code.Class() != finding.LacksBatches || hasFlag(call, "--in-place")
}

func hasFlag(call *finding.Call, flag string) bool {
	return slices.Contains(call.Args, finding.Arg{Text: flag})
}

func hasLog(dir string) bool {
	logs, _ := filepath.Glob(filepath.Join(dir, "*", "*.log"))
	return len(logs) > 0
}

// trial is a fresh copy of an input, with its findings.
type trial struct {
	*testing.T
	input    zoo.Input
	paths    []string
	findings []*sanity.Finding
}

func newTrial(t *testing.T, input zoo.Input) *trial {
	x := &trial{T: t, input: input, paths: input.Write(t)}
	x.findings = x.check(x.paths...)
	return x
}

func (x *trial) check(paths ...string) (found []*sanity.Finding) {
	_, _ = sanity.CheckPaths(x.Context(), paths, sanity.Options{CleanupPolicy: x.input.Policy}, func(f *sanity.Finding) error { // some inputs can't be read
		found = append(found, new(*f))
		return nil
	})
	return found
}

// worstCodes returns the codes that a user would deal with first: those that keep a file from being checked, or else
// the most severe ones. The advice for the others may not work until then.
func (x *trial) worstCodes() (codes []sanity.Code) {
	urgency := func(f *sanity.Finding) sanity.Severity {
		if f.Code.Unchecked() {
			return sanity.Error + 1
		}
		return f.Severity
	}
	for _, f := range x.findings {
		isWorse := func(o *sanity.Finding) bool { return urgency(o) > urgency(f) }
		if !slices.ContainsFunc(x.findings, isWorse) && !slices.Contains(codes, f.Code) {
			codes = append(codes, f.Code)
		}
	}
	return codes
}

func (x *trial) kafsck(args ...string) (exit int, said string) {
	var out bytes.Buffer
	exit = cmd.Run(x.Context(), args, cmd.Streams{Out: &out, Err: &out})
	return exit, out.String()
}

// testDirectory matches the temporary directory of a subtest, whose name contains the code.
var testDirectory = regexp.MustCompile(`TestAdvice[^/\\]*`)

func (x *trial) carryOut(code sanity.Code, call *finding.Call) {
	hasCode := func(f *sanity.Finding) bool { return f.Code == code }
	f := x.findings[slices.IndexFunc(x.findings, hasCode)]
	explanation, _ := finding.Explain(code)
	if beginsWithWords := explanation.Next[0].Command == ""; beginsWithWords && f.Severity == sanity.Info && hasFlag(call, "--only-damaged") {
		// The first step is to do nothing about a note.
		if exit, said := x.kafsck(append([]string{"sanity-check"}, x.paths...)...); exit != 0 {
			x.Errorf("doing nothing leaves the check failing:\n%s", said)
		}
		return
	}
	out := filepath.Join(x.TempDir(), "out")
	args := x.arguments(call, f, out)
	exit, said := x.kafsck(args...)
	said = testDirectory.ReplaceAllString(said, "TEST")
	require := func(holds bool, what string) {
		if !holds {
			x.Errorf("%s\nfinding: %v\nkafsck %s exits with %d:\n%.3000s", what, f, args, exit, said)
		}
	}
	switch {
	case call.Subcommand == "salvage":
		require(hasLog(out), "there is no copy")
		require(!repairs(code, call) || !slices.ContainsFunc(x.check(out), hasCode), "the copy has the same finding")
	case repairs(code, call):
		require(exit == 0 && !slices.ContainsFunc(x.check(x.paths...), hasCode), "the finding remains")
	default:
		lacksEvidence := strings.Contains(said, "records may be missing: ") || strings.Contains(said, "something to decide before you start")
		showsDoubt := exit == 1 && lacksEvidence
		require(exit == 0 || exit == 3 || showsDoubt, "the command fails")
		hasNothingToShow := f.Severity == sanity.Info && code != finding.TimestampUnit
		require(hasNothingToShow || shows(call, f, exit, said), "the output doesn't show the damage")
	}
	if call.Subcommand == "repair" && f.Severity == sanity.Error {
		exit, said = x.kafsck(append(args, "--apply", "--keep-in", out, "--format", "json")...)
		decision := regexp.MustCompile(`"type":"repair-decision".*"path":"[^"]*` + regexp.QuoteMeta(filepath.Base(advicetest.DirOf(f))) + `"`)
		needsDecision := exit == 3 && decision.MatchString(said)
		require(needsDecision || !slices.ContainsFunc(x.check(x.paths...), hasCode), "the finding remains after --apply")
	}
}

// shows reports whether the output of a command shows the damage of a finding.
func shows(call *finding.Call, f *sanity.Finding, exit int, said string) bool {
	switch {
	case hasFlag(call, "--only-damaged"):
		return strings.Contains(said, string(f.Code))
	case call.Subcommand == "dump" && slices.Contains(call.Args, finding.Arg{Place: finding.TheFile}) && filepath.Ext(f.File) == ".log":
		return regexp.MustCompile(fmt.Sprintf(`position:? %d\b`, f.Position)).MatchString(said)
	case call.Subcommand == "dump": // prints a small file, or an overview, for the user to compare with the finding
		return strings.Count(said, "\n") >= 2
	case call.Subcommand == "rebuild-index", call.Subcommand == "index" && f.Severity == sanity.Warning:
		return strings.Contains(said, filepath.Base(f.File))
	case call.Subcommand == "repair" && f.Severity == sanity.Warning:
		return exit == 3 || strings.Contains(said, "startup fixes it")
	case call.Subcommand == "version", f.Code == finding.PartitionDuplicate: // the copies may be equal
		return said != ""
	}
	return exit == 3 || f.Severity == sanity.Warning && strings.Contains(said, filepath.Base(advicetest.DirOf(f)))
}

var producerInMessage = regexp.MustCompile(`producer (\d+)`)

// arguments fills in the placeholders of a command, as a user would.
func (x *trial) arguments(call *finding.Call, f *sanity.Finding, out string) []string {
	return advicetest.Arguments(call, f, func(word string) string {
		switch word {
		case "OUT":
			return out
		case "OTHER-DIR":
			return x.otherReplica(advicetest.DirOf(f))
		case "OTHER-LOGDIR":
			return filepath.Dir(x.otherReplica(advicetest.DirOf(f)))
		case "BASE.log":
			return logdir.Sibling(filepath.Base(f.File), logdir.KindLog)
		case "ID":
			return producerInMessage.FindStringSubmatch(f.Message)[1]
		}
		return word
	})
}

// otherReplica returns an intact copy of a partition, or its copy in another log dir of the input.
func (x *trial) otherReplica(dir string) string {
	if x.input.WriteIntact != nil {
		return x.input.WriteIntact(x.T)
	}
	for _, path := range x.paths {
		other := filepath.Join(path, filepath.Base(dir))
		if _, err := os.Stat(other); err == nil && other != dir {
			return other
		}
	}
	x.Skip("the input has no other replica")
	return ""
}
