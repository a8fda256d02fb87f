package running

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/internal/finding"
)

// This is the law about one moment: whenever a broker changes a partition during a run, the result is that of the moment
// before or after the change, or has a note about what was deleted. It has no finding that neither moment has, and every
// one that both have. one_moment_long_test.go tries each change at each access of each command.

// waysToName are the kinds of PATH that each command gets.
var waysToName = map[string]func(*changingBroker) []string{
	"log dirs":  func(b *changingBroker) []string { return b.logDirs },
	"log dir":   func(b *changingBroker) []string { return b.logDirs[:1] },
	"partition": func(b *changingBroker) []string { return []string{b.partition} },
	"first log": func(b *changingBroker) []string { return []string{b.segments[0].Log.Path} },
	"index":     func(b *changingBroker) []string { return []string{b.segments[0].TimeIndex.Path} },
	"all logs": func(b *changingBroker) (paths []string) {
		for _, log := range logdir.Logs(b.segments) {
			paths = append(paths, log.Path)
		}
		return paths
	},
}

func TestEachCommandSeesOneMoment(t *testing.T) {
	checkOneMoment(t, sample{commandLines: 7, accesses: 9})
}

// Whenever a move between two given log dirs ends, the result has the partition once.
func TestAMovedPartitionIsFollowed(t *testing.T) {
	ofOtherCopy := regexp.MustCompile(`.*-(future|delete).*`)
	for line, count := range map[string]string{
		`dump -q --topic orders --partition 1 -f %o;`:           ";",
		"lookup -q --topic orders --timestamp latest -f json":   `"type":"lookup"`,
		"index -q --topic orders --partition 1 -f json":         `"type":"index-summary"`,
		"rebuild-index -q --topic orders --partition 1 -f json": `"type":"rebuilt"`,
		"sanity-check --topic orders --partition 1":             "00 records", // 300 in each directory
	} {
		synctest.Test(t, func(t *testing.T) {
			counted := func(r momentResult) int { return strings.Count(ofOtherCopy.ReplaceAllString(r.data, ""), count) }
			b := newChangingBroker(t, filetest.OrdersPartition, brokerChange{prepare: (*changingBroker).prepareMove})
			for _, logDirs := range [][]string{b.logDirs, {b.logDirs[1], b.logDirs[0]}} {
				args := slices.Concat(strings.Fields(line), []string{"--workers", "1"}, logDirs)
				before := runBeside(b, args, -1)
				want := counted(before)
				for i, path := range before.accesses {
					if !b.affects(path) {
						continue
					}
					if r := runBeside(b, args, i); r.exit != before.exit || counted(r) != want || want == 0 {
						t.Errorf("%q, before access %d to %s: exit %d\n%.500s\n%s", args, i, path, r.exit, r.data, r.stderr)
						break
					}
				}
			}
		})
	}
}

// Indexes that were built for the old directory don't fit the new one, so that run must fail if it can't begin again.
func TestAMoveThatCannotBeFollowedFailsTheRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newChangingBroker(t, filetest.OrdersPartition, brokerChange{prepare: (*changingBroker).prepareMove})
		line := "rebuild-index -q -f json --workers 1 --topic orders --partition 1 --all --out-dir " + cmdtest.NewPath
		args := slices.Concat(strings.Fields(line), b.logDirs)
		failures := 0
		for i, path := range runBeside(b, args, -1).accesses {
			if path != b.newest().Log.Path {
				continue
			}
			r := runBeside(b, args, i)
			isReported := strings.Contains(r.data, `{"type":"incomplete","reason":"moved",`)
			isWritten := strings.Contains(r.data, filepath.Join(b.root, "new", filetest.OrdersPartition, b.newest().Index.Name)+" ")
			if isReported == isWritten || isReported != (r.exit == 1) {
				t.Errorf("before access %d: exit %d\n%s\n%s", i, r.exit, r.data, r.stderr)
			}
			failures += r.exit
		}
		if failures == 0 {
			t.Error("every move was followed")
		}
	})
}

// sample says that only every nth command line and access is tried.
type sample struct{ commandLines, accesses int }

func checkOneMoment(t *testing.T, every sample) {
	for _, command := range cmd.NewRootCommand(cmd.Streams{}).Commands() {
		if slices.Contains(cmdtest.ReadNoPartition, command.Name()) {
			continue
		}
		t.Run(command.Name(), func(t *testing.T) {
			t.Parallel()
			law := &momentLaw{command: command.Name(), every: every}
			for _, change := range brokerChanges {
				// Time passes at once in a bubble, so a command that waits for the broker doesn't sleep.
				synctest.Test(t, func(t *testing.T) { law.check(t, change) })
			}
			if law.runs == 0 {
				t.Errorf("%s has read none of the changed files. Add its flags to flagsToTry, or the command to readNoPartition", law.command)
			}
		})
	}
}

// momentLaw checks one command.
type momentLaw struct {
	command string
	every   sample
	lines   int // how many command lines it has considered
	runs    int // during which the broker has changed the files
}

func (l *momentLaw) check(t *testing.T, change brokerChange) {
	partition := filetest.OrdersPartition
	if l.command == "groups" {
		partition = offsetsPartition
	}
	b := newChangingBroker(t, partition, change)
	l.checkCommandLines(t, b, change.name)
	if change.keepsPartition {
		b.undo()
		b.damage()
		l.checkCommandLines(t, b, change.name+" beside damage")
	}
}

func (l *momentLaw) checkCommandLines(t *testing.T, b *changingBroker, change string) {
	flags, hasOwn := cmdtest.FlagsToTry[l.command]
	if !hasOwn {
		flags = []string{""}
	}
	for _, flags := range flags {
		for _, way := range slices.Sorted(maps.Keys(waysToName)) {
			if l.lines++; l.lines%l.every.commandLines != 0 && l.runs > 0 {
				continue
			}
			paths := waysToName[way](b)
			if l.command == "compare" && len(paths) == 1 {
				paths = append(paths, unchangingCopy(b, paths[0]))
			}
			args := slices.Concat([]string{l.command, "--workers", "1"}, strings.Fields(flags), paths)
			if err := l.sweep(b, args); err != nil {
				t.Errorf("%s %s of the %s, %s: %v", l.command, flags, way, change, err)
			}
		}
	}
}

// unchangingCopy returns the same path in a copy of the first log dir.
func unchangingCopy(b *changingBroker, path string) string {
	b.undo()
	other := filepath.Join(b.root, "other")
	if _, err := os.Stat(other); err != nil {
		filetest.Must(b.t, fixture.CopyTree(other, b.logDirs[0]))
	}
	return other + strings.TrimPrefix(path, b.logDirs[0])
}

// sweep runs a command line once for each access that can see the change, and returns the first violation of the law.
func (l *momentLaw) sweep(b *changingBroker, args []string) error {
	const never, atOnce = -1, 0
	before := runBeside(b, args, never)
	if before.exit == outcome.Misuse.ExitCode() {
		return nil
	}
	after := runBeside(b, args, atOnce)
	// The access after such a one counts too, because a command that writes also looks at its sources in between.
	candidates := 0
	for i, path := range before.accesses {
		if !b.affects(path) && (i == 0 || !b.affects(before.accesses[i-1])) {
			continue
		}
		if candidates++; (candidates+l.lines)%l.every.accesses != 0 {
			continue
		}
		l.runs++
		got := runBeside(b, args, i)
		// Metadata that lacks a moved partition would make its broker set the records aside, so this command refuses instead.
		if l.command == "rebuild-metadata" && got.exit == outcome.Failed.ExitCode() && got.hasNote() && got.saysWhyItFailed() {
			continue
		}
		if why := got.violation(before, after); why != "" {
			return fmt.Errorf("before access %d, to %s: %s\n%s\n%s", i, path, why, got.stderr, differences(got.data, before.data, after.data))
		}
	}
	return nil
}

// momentResult is the outcome of a run.
type momentResult struct {
	exit     int
	data     string // stdout, and the checksums of the written files
	stderr   string
	findings []finding.Code
	accesses []string
}

// runBeside runs a command, and lets the broker make its change before one of the accesses, which count from 0.
func runBeside(b *changingBroker, args []string, changeAt int) (r momentResult) {
	b.undo()
	out := filepath.Join(b.root, "new")
	filetest.Must(b.t, os.RemoveAll(out))
	args = slices.Clone(args)
	if i := slices.Index(args, cmdtest.NewPath); i >= 0 {
		args[i] = out
	}
	var mutex sync.Mutex
	ctx := logdir.WithAccessHook(b.t.Context(), func(path string) {
		mutex.Lock()
		defer mutex.Unlock()
		if len(r.accesses) == changeAt {
			b.change()
		}
		r.accesses = append(r.accesses, filepath.Clean(path))
	})
	checkpoints := locktest.Checkpoints{LogDirs: b.logDirs}
	var stdout, stderr bytes.Buffer
	r.exit = cmd.Run(checkpoints.Context(ctx, b.t), args, cmd.Streams{Out: &stdout, Err: &stderr})
	r.stderr = stderr.String()
	r.data = measurement.ReplaceAllString(stdout.String(), "") + checksumsBelow(b.t, out)
	for _, word := range wordWithHyphen.FindAllString(stdout.String()+r.stderr, -1) {
		if e, isCode := finding.Explain(finding.Code(word)); isCode && e.Severity > finding.Info && !slices.Contains(r.findings, e.Code) {
			r.findings = append(r.findings, e.Code)
		}
	}
	// That status refuses a second startup says nothing about the files.
	if r.exit == outcome.Incomplete.ExitCode() && strings.Contains(r.data, "no: a broker is running already") && !r.saysWhyItFailed() {
		r.exit = outcome.Fine.ExitCode()
	}
	return r
}

var (
	wordWithHyphen = regexp.MustCompile(`[a-z]+(-[a-z]+)+`)
	// measurement is how much status has read, or how well a bundle was compressed. Neither is a result.
	measurement = regexp.MustCompile(`\n  read: .*|\(\S+ kB, `)
)

// checksumsBelow lists the logs and indexes that a run has written. It skips the metadata log that salvage
// creates, which has random ids.
func checksumsBelow(t *testing.T, dir string) (list string) {
	_ = filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error { // most commands don't create it
		if err == nil && logdir.ParseName(d.Name()).Kind.IsSegment() && !strings.Contains(path, logdir.MetadataTopic) {
			content, err := os.ReadFile(path)
			filetest.Must(t, err)
			list += fmt.Sprintf("%s %x\n", path, sha256.Sum256(content))
		}
		return nil
	})
	return list
}

// violation says how a result breaks the law, or returns "".
func (r *momentResult) violation(before, after momentResult) string {
	if r.lacksNamedPath() && after.lacksNamedPath() {
		return ""
	}
	for _, code := range slices.Concat(r.findings, before.findings) {
		has, hadBefore, hasAfter := slices.Contains(r.findings, code), slices.Contains(before.findings, code), slices.Contains(after.findings, code)
		if hadBefore == hasAfter && has != hadBefore {
			return fmt.Sprintf("the findings are %v, but %v before and %v after the change", r.findings, before.findings, after.findings)
		}
	}
	switch isLike := func(moment momentResult) bool { return r.exit == moment.exit && r.data == moment.data }; {
	case r.exit == outcome.Failed.ExitCode() && !r.saysWhyItFailed():
		return "it exits with 1, and doesn't say why"
	case isLike(before), isLike(after):
		return ""
	case r.exit == outcome.Incomplete.ExitCode() && strings.Contains(r.stderr, "has moved this partition"): // it couldn't follow
		return ""
	case r.exit != before.exit && r.exit != after.exit && !(r.hasNote() && r.exit == outcome.Fine.ExitCode()):
		return fmt.Sprintf("it exits with %d, but with %d before and %d after the change", r.exit, before.exit, after.exit)
	case r.hasNote():
		return ""
	}
	return "the output is that of neither moment, and has no note"
}

func (r *momentResult) hasNote() bool {
	return strings.Contains(r.stderr, "broker has removed or renamed") || strings.Contains(r.stderr, "broker has moved") || strings.Contains(r.stderr, "broker is still writing")
}

func (r *momentResult) saysWhyItFailed() bool {
	for line := range strings.Lines(r.stderr) {
		if strings.HasPrefix(line, "kafsck: ") && !strings.HasPrefix(line, "kafsck: note: ") {
			return true
		}
	}
	return slices.ContainsFunc(r.findings, finding.Code.Unchecked)
}

func (r *momentResult) lacksNamedPath() bool {
	return r.exit == outcome.Failed.ExitCode() && strings.Contains(r.data+r.stderr, "no such file or directory")
}

// differences shows how an output differs from those of both moments.
func differences(got, before, after string) string {
	missingIn := func(whole, lines string) string {
		const most = 6
		var missing []string
		for line := range strings.Lines(lines) {
			if !strings.Contains(whole, line) && len(missing) < most {
				missing = append(missing, "  "+line)
			}
		}
		return strings.Join(missing, "")
	}
	return fmt.Sprintf("not before:\n%sonly before:\n%snot after:\n%sonly after:\n%s",
		missingIn(before, got), missingIn(got, before), missingIn(after, got), missingIn(got, after))
}
