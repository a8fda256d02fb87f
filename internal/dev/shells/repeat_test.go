//go:build unix

package shells

import (
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/ui"
)

// No printed command loses the last copy of a file or installs a partial one, however often it runs, whatever is in its
// way, and whichever of its programs fails.
func TestWritingCommandsAreSafeToRepeat(t *testing.T) {
	for name, find := range shellsToRepeatIn {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sh := find(t)
			for _, k := range kinds {
				t.Run(k.name, func(t *testing.T) {
					programs := runTwice(newMachine(t, sh, k))
					for _, path := range k.inTheWay {
						runOnto(newMachine(t, sh, k), path)
					}
					for failing := 1; failing <= programs; failing++ {
						retryAfterFailure(newMachine(t, sh, k), failing)
						if k.canContinue {
							continueAfterFailure(newMachine(t, sh, k), failing)
						}
					}
				})
			}
		})
	}
}

// Otherwise the index of one log could end up beside another log.
func TestNoFileIsRenamedIfOneNameIsInUse(t *testing.T) {
	Each(t, func(t *testing.T, sh Shell) {
		dir := newFiles(t)
		at := func(name string) string { return filepath.Join(dir, "d", name) }
		free := advice.Rename{From: at("0.index"), To: at("c")}
		inUse := advice.Rename{From: at("0.log"), To: at("b")}
		for _, step := range []advice.Step{advice.RenameFiles(free, inUse), advice.RenameFiles(inUse, free)} {
			mustSucceed(t, sh, dir, "a refusal", "! ("+printed(step.Commands)+") && test -f d/0.index && test -f d/0.log")
		}
	})
}

// shellsToRepeatIn gets more shells with the tag long.
var shellsToRepeatIn = map[string]func(*testing.T) Shell{"system": func(*testing.T) Shell { return System() }}

// runTwice repeats a command at once, and again after a broker has changed and recreated the files. It returns the
// number of programs that the first run has started.
func runTwice(m *machine) (programs int) {
	first := m.run("the first run", m.script, failure{})
	if !first.succeeded {
		m.t.Fatalf("%s\n%s", m.script, first.said)
	}
	m.mustHaveResult("the first run")
	m.run("the second run", m.script, failure{})
	m.mustHaveResult("the second run")

	for _, path := range slices.Concat(m.kind.before, slices.Collect(maps.Keys(m.kind.after))) {
		if !strings.HasSuffix(path, backupTime) { // only that one run of kafsck uses the suffix
			m.write(path, contentsOf("newer "+path))
		}
	}
	newer := m.files()
	m.run("a later run", m.script, failure{})
	m.mustHaveKept("a later run", newer)
	return first.programs
}

// runOnto runs a command although its destination exists.
func runOnto(m *machine, path string) {
	m.write(path, contentsOf("existing "+path))
	what := "the run onto " + path
	if r := m.run(what, m.script, failure{}); r.succeeded || r.said == "" {
		m.t.Errorf("%s doesn't fail with a message: %q", what, r.said)
	}
	if m.files()[path] != contentsOf("existing "+path) {
		m.t.Errorf("%s has changed or moved that file", what)
	}
}

// retryAfterFailure repeats a whole command after one of its programs has failed. The retry may refuse, unless
// the command is atomic.
func retryAfterFailure(m *machine, failing int) {
	what := fmt.Sprint("the run in which program ", failing, " fails")
	if m.run(what, m.script, failure{program: failing, movesToOtherDisk: true}).succeeded {
		m.t.Errorf("%s succeeds", what)
	}
	what = "the retry of " + what
	switch r := m.run(what, m.script, failure{}); {
	case r.succeeded:
		m.mustHaveResult(what)
	case m.kind.isAtomic:
		m.t.Errorf("%s fails: %s", what, r.said)
	case r.said == "":
		m.t.Errorf("%s fails without a message", what)
	}
}

// continueAfterFailure follows advice.IfInstallationFails.
func continueAfterFailure(m *machine, failing int) {
	what := fmt.Sprint("continuing from command ", failing)
	m.run("the run before "+what, m.script, failure{program: failing})
	if r := m.run(what, printed(m.commands[failing-1:]), failure{}); !r.succeeded {
		m.t.Errorf("%s fails: %s", what, r.said)
	}
	m.mustHaveResult(what)
}

// printed lays out commands as a list of choices does, which is the only layout that doesn't always chain them.
func printed(commands []advice.Command) string {
	var out strings.Builder
	p := ui.New(&out, io.Discard, ui.Options{})
	p.Step("", advice.Do("", commands...))
	p.Flush()
	return out.String()
}

// machine is a directory with the files of a kind.
type machine struct {
	t        *testing.T
	shell    Shell
	kind     kind
	dir      string
	commands []advice.Command // nil for a page
	script   string
	// complete has the contents of all files that the test has written.
	complete map[string]bool
}

var uid, gid = os.Getuid(), os.Getgid()

var kafkaTool = regexp.MustCompile(`kafka-[a-z-]+\.sh`)

func newMachine(t *testing.T, sh Shell, k kind) *machine {
	m := &machine{t: t, shell: sh, kind: k, dir: filepath.Join(t.TempDir(), "it's $(a) *"), complete: map[string]bool{}}
	for _, path := range k.before {
		m.write(path, contentsOf(path))
	}
	if k.build == nil {
		m.script = strings.ReplaceAll(k.onPage(t), "/var/lib/kafka/data", "volume")
		return m
	}
	m.commands = k.build(func(path string) string { return filepath.Join(m.dir, path) })
	m.script = kafkaTool.ReplaceAllString(printed(m.commands), "kafka_tool") // sh has no functions with such names
	return m
}

// blockSize is the largest unit of ulimit among the shells.
const blockSize = 1024

// contentsOf returns a line of several blocks that is different for each name. It suits meta.properties too.
func contentsOf(name string) string {
	return "cluster.id=" + name + strings.Repeat(".", 3*blockSize) + "\n"
}

func (m *machine) write(path, contents string) {
	m.complete[contents] = true
	path = filepath.Join(m.dir, path)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		m.t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(contents), 0o644); err != nil {
		m.t.Fatal(err)
	}
}

// files returns the contents of each file.
func (m *machine) files() map[string]string {
	files := map[string]string{}
	dir := os.DirFS(m.dir)
	err := fs.WalkDir(dir, ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		contents, err := fs.ReadFile(dir, path)
		files[path] = string(contents)
		return err
	})
	if err != nil {
		m.t.Fatal(err)
	}
	return files
}

// failure says how a run fails. The zero value is a run without a failure.
type failure struct {
	program int // the first one is 1
	// movesToOtherDisk makes a mv out of the log dir leave a partial copy, as it does between two file systems.
	movesToOtherDisk bool
}

// standIns counts the programs of a script, and lets one fail. If that one copies or prints, it writes a single block,
// as on a disk that fills up. They are functions, because a process for each would make the test slow.
const standIns = `
step() {
	count=$((count + 1))
	[ "$count" = "$FAILING" ] || { command "$@"; return; }
	case $1 in
	cp | cat | printf | tar) fill_disk "$@" ;;
	mv)
		shift
		for last; do :; done
		case $last in */data/* | data/*) ;; *) [ "$OTHER_DISK" = false ] || fill_disk cp -R "$@" ;; esac ;;
	esac
	return 1
}
fill_disk() (trap '' XFSZ; ulimit -f 1; command "$@")
for program in mkdir rmdir cp mv rm dd sed tar chown chmod; do
	eval "$program() { step $program \"\$@\"; }"
done
for program in kafsck kafka_tool ssh inside; do
	eval "$program() { step cat output; }"
done
printf() { if [ -f /dev/stdout ]; then step printf "$@"; else command printf "$@"; fi; }
scp() { step cp "$@"; }
kafka_sh() { sh "$@"; }
docker() {
	case "$1 $2" in
	"cp -") step cat >volume/logs ;;
	cp*) step cat output ;;
	esac
}
trap 'echo "programs: $count"' EXIT
LOGDIR=data JOURNAL=data OUT=OUT ID=right count=0
`

type outcome struct {
	succeeded bool
	programs  int
	said      string
}

// run runs a script, and checks the rules that hold for every run. what names the run in an error.
func (m *machine) run(what, script string, f failure) outcome {
	before := m.files()
	c := m.shell.Command(m.t, standIns+script)
	c.Dir = m.dir
	c.Env = append(c.Env, "FAILING="+strconv.Itoa(f.program), "OTHER_DISK="+strconv.FormatBool(f.movesToOtherDisk))
	out, err := c.CombinedOutput()
	said, count, _ := strings.Cut(string(out), "programs: ")
	programs, countErr := strconv.Atoi(strings.TrimSpace(count))
	if countErr != nil {
		m.t.Fatalf("%s: %v: %s\n%s", what, err, out, script)
	}
	after := m.files()
	m.mustHaveCopies(what, before, after)
	m.mustBeComplete(what, after)
	return outcome{succeeded: err == nil, programs: programs, said: said}
}

// mustHaveCopies fails if the last copy of a file is gone.
func (m *machine) mustHaveCopies(what string, before, after map[string]string) {
	remaining := slices.Collect(maps.Values(after))
	for path, contents := range before {
		if m.complete[contents] && !slices.Contains(remaining, contents) && !slices.Contains(m.kind.givenUp, path) {
			m.t.Errorf("%s has destroyed the last copy of %s", what, path)
		}
	}
}

// mustBeComplete fails if a broker would load a part of a file, or a mix of two.
func (m *machine) mustBeComplete(what string, files map[string]string) {
	for path, contents := range files {
		isTemporary := strings.HasPrefix(path, unfinished) || strings.HasSuffix(path, ".tmp")
		if !strings.HasPrefix(path, "data/") || isTemporary || path == m.kind.inPlace {
			continue
		}
		if isOneLine := strings.Count(contents, "\n") == 1 && strings.HasSuffix(contents, "\n"); !isOneLine {
			m.t.Errorf("%s has installed a part of %s", what, path)
		}
	}
}

// mustHaveResult fails unless the command has done its work, and has left nothing else in the log dir.
func (m *machine) mustHaveResult(what string) {
	files := m.files()
	for path, source := range m.kind.after {
		contents, exists := files[path]
		if !exists || source != anything && contents != contentsOf(source) {
			m.t.Errorf("after %s, %s is missing or wrong", what, path)
		}
	}
	for path, contents := range files {
		_, isResult := m.kind.after[path]
		isUnchanged := slices.Contains(m.kind.before, path) && contents == contentsOf(path)
		switch {
		case isUnchanged && slices.Contains(m.kind.givenUp, path):
			m.t.Errorf("after %s, %s is still there", what, path)
		case strings.HasPrefix(path, "data/") && !isResult && !isUnchanged:
			m.t.Errorf("%s has left %s in the log dir", what, path)
		}
	}
}

// mustHaveKept fails if a file of the result has changed, which would take newer records out of a log.
func (m *machine) mustHaveKept(what string, before map[string]string) {
	files := m.files()
	for path := range m.kind.after {
		if files[path] != before[path] && !slices.Contains(m.kind.givenUp, path) {
			m.t.Errorf("%s has replaced %s", what, path)
		}
	}
}
