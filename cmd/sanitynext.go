package cmd

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/advice/shell"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/status"
	"github.com/kafsck/kafsck/internal/ui/page"
)

// nextStep returns what to do about the worst findings, and the command for it; ""
// for nothing. Findings known from a baseline don't count. problems are what causes
// the findings, the worst first.
func nextStep(findings []*finding.Finding, problems []*status.Problem, paths []string) (what, command string) {
	var worst *finding.Finding
	for _, f := range findings {
		if counts(f) && (worst == nil || f.Severity > worst.Severity) {
			worst = f
		}
	}
	if worst == nil {
		return "", ""
	}
	if _, err := os.Lstat(worst.File); worst.Code == finding.IOError && errors.Is(err, fs.ErrNotExist) {
		return "", "" // a mistyped path needs no explanation
	}
	if len(problems) > 0 {
		return adviceOn(problems[0], problems, paths)
	}
	if worst.Code.Area() == finding.AreaIndex {
		return "while the broker is stopped", shell.Line([]string{"kafsck", "rebuild-index", "--in-place", logdir.Parent(worst.File)})
	}
	return "read what it means", "kafsck explain " + string(worst.Code)
}

// stepText joins what to do and the command that does it, if there is one.
func stepText(what, command string) string { return strings.TrimSuffix(what+": "+command, ": ") }

// counts reports whether a finding needs action.
func counts(f *finding.Finding) bool { return !f.Detail.Baseline && f.Severity > finding.Info }

// problemsOf returns the problems that cause the findings, the worst first.
func problemsOf(ctx context.Context, findings []*finding.Finding) []*status.Problem {
	return status.Of(ctx, slices.DeleteFunc(slices.Clone(findings), func(f *finding.Finding) bool { return !counts(f) || f.Code.Unchecked() }))
}

// adviceOn returns what to do about a problem and the command for it, which covers
// all problems with the same solution.
func adviceOn(p *status.Problem, all []*status.Problem, paths []string) (what, command string) {
	switch {
	case p.Action == status.Start:
		return "start the broker: " + p.Why, ""
	case p.Code == finding.PartitionDelete:
		what = "the next start deletes these records; if you need them, save them first"
	case p.Action == status.Save:
		what = "save the intact records before a broker starts"
	case p.Action == status.None && p.Commands[0][0] == "kafsck":
		what = "read what it means"
	default:
		what = p.Why
	}
	command = commandLine(asGiven(status.Together(all, p).Commands, paths))
	switch {
	case command != "":
	case p.Action == status.Restore && p.Holder >= 0:
		what += "; to get the commands, give its log dir too"
		command = shell.Line(slices.Concat([]string{"kafsck", "status"}, paths, []string{"LOGDIR"}))
	default:
		command = "kafsck explain " + string(p.Code)
	}
	return what, command
}

// advise adds to a page what to do about each partition.
func advise(i *page.Incident, problems []*status.Problem, paths []string) {
	about := make(map[string]*status.Problem, len(problems))
	for _, p := range problems {
		about[p.Path] = p
	}
	i.Advise(func(path string) (do, command string) {
		if p := about[path]; p != nil {
			return adviceOn(p, []*status.Problem{p}, paths)
		}
		return "", ""
	})
}
