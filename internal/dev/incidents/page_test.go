//go:build kafka && unix

// Package incidents carries out docs/incidents.md on a real cluster, and
// docs/graylog.md on a log of Kafka 0.9.
package incidents

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/exits"
	"github.com/kafsck/kafsck/internal/dev/manual"
	"github.com/kafsck/kafsck/internal/finding"
)

// TestMain puts kafsck on the PATH.
func TestMain(m *testing.M) {
	testscript.Main(m, map[string]func(){
		"kafsck": func() {
			os.Exit(cmd.Run(context.Background(), os.Args[1:], cmd.Streams{In: os.Stdin, Out: os.Stdout, Err: os.Stderr}))
		},
	})
}

// page is a section of the document. A test must carry out all its commands, in
// order.
type page struct {
	t      *testing.T
	dir    string // working directory of the commands
	blocks []string
}

// recommended matches a command at the end of a line that kafsck prints.
var recommended = regexp.MustCompile(`(?m)^[^(\n]*?(?:  |: )((?:kafsck|kafka-[a-z-]+\.sh|mkdir|test !|chown) .*)$`)

// procedures returns the command blocks of each section of the guides that has any.
func procedures(t *testing.T) map[string][]string {
	t.Helper()
	pages := map[string][]string{}
	for _, b := range slices.Concat(manual.Blocks(t, manual.Outages), manual.Blocks(t, manual.Graylog)) {
		if b.Language == "sh" {
			pages[b.Section()] = append(pages[b.Section()], b.Text)
		}
	}
	return pages
}

// next runs the next block of the page, with variables such as LOGDIR=/data, and
// returns its output.
func (p *page) next(variables ...string) string {
	p.t.Helper()
	if len(p.blocks) == 0 {
		p.t.Fatal("the page has no more commands")
	}
	script := p.blocks[0]
	p.blocks = p.blocks[1:]
	return p.shell(script, variables...)
}

// follow runs the commands that kafsck has printed. replace has pairs of a text in
// them and its replacement.
func (p *page) follow(printed string, replace ...string) {
	p.t.Helper()
	var commands []string
	for _, m := range recommended.FindAllStringSubmatch(strings.ReplaceAll(printed, "\\\n", ""), -1) {
		commands = append(commands, m[1])
	}
	if len(commands) == 0 {
		p.t.Fatalf("no command is recommended:\n%s", printed)
	}
	p.shell(strings.NewReplacer(replace...).Replace(strings.Join(commands, "\n")))
}

// shell runs a script. Exit codes of kafsck for damage, for a lack of evidence, or for something
// not found are no failure.
func (p *page) shell(script string, variables ...string) string {
	p.t.Helper()
	c := exec.Command("sh", "-c", script)
	c.Dir, c.Env = p.dir, append(os.Environ(), variables...)
	var stderr strings.Builder
	c.Stderr = &stderr
	out, err := c.Output()
	p.t.Logf("%s\n%s%s", script, out, &stderr)
	if exit, failed := errors.AsType[*exec.ExitError](err); failed && !exits.HasAnswered(exit.ExitCode(), out) && exit.ExitCode() != 4 || !failed && err != nil {
		p.t.Fatal(err)
	}
	return string(out)
}

// explained returns the first group of a pattern in the steps that explain prints for a finding.
func (p *page) explained(code finding.Code, pattern string) string {
	p.t.Helper()
	_, steps, _ := strings.Cut(p.shell("kafsck explain "+string(code)), "\nNext")
	return p.find(steps, pattern)
}

// find returns the first group of a pattern in a text, however its lines are wrapped.
func (p *page) find(text, pattern string) string {
	p.t.Helper()
	match := regexp.MustCompile(pattern).FindStringSubmatch(strings.Join(strings.Fields(text), " "))
	if match == nil {
		p.t.Fatalf("no %s in:\n%s", pattern, text)
	}
	return match[1]
}

// out returns the variable OUT with a new directory.
func (p *page) out() string { return "OUT=" + filepath.Join(p.t.TempDir(), "out") }

// config returns the variable CONFIG with a file of these lines.
func (p *page) config(lines ...string) string {
	file := filepath.Join(p.t.TempDir(), "server.properties")
	write(p.t, file, []byte(strings.Join(lines, "\n")))
	return "CONFIG=" + file
}

// mayStart asks again after a page was followed.
func (p *page) mayStart(args ...string) {
	p.t.Helper()
	if answer := p.shell("kafsck status --format json " + strings.Join(args, " ")); !strings.Contains(answer, `"start":"yes"`) {
		p.t.Errorf("there is more to do: %s", answer)
	}
}
