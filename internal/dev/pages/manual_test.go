//go:build unix

package pages

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kafsck/kafsck/internal/dev/aged"
	"github.com/kafsck/kafsck/internal/dev/manual"
	"github.com/kafsck/kafsck/internal/dev/standin"
)

var writePages = flag.Bool("write-pages", false, "put the real output into the console blocks of the pages")

// notRunHere lists the sections whose commands need more than a shell, and what checks them instead.
// cmd.TestDocumentedCommandsExist also checks the commands and flags of kafsck in all of them.
var notRunHere = []struct{ page, section, language, checkedBy string }{
	{manual.Outages, "Outages", "sh", "internal/dev/incidents with real brokers"},
	{manual.Graylog, "Graylog's journal", "sh", "internal/dev/incidents and the script graylog"},
	{manual.Kubernetes, "Kubernetes", "sh", "internal/dev/recipes with a mock of Kubernetes"},
	{manual.Docker, "Docker and Compose", "sh", ".ci/docker with a real broker"},
	{manual.Repair, "Decisions", "console", "internal/dev/aged with a damaged copy of a real cluster"},
	{"docs/reference/paths.md", "Archives", "", "the script packed_ci, which sends archives to standard input without ssh"},
	{"docs/reference/paths.md", "An archive of a running broker", "", "internal/dev/promises/running/packing_changes_no_verdict_test.go, which builds such archives without ssh"},
	{"docs/dump.md", "In place of kafka-dump-log.sh", "sh", "internal/dev/recipes"},
	{"docs/schemas.md", "Records with a schema", "sh", "internal/dev/recipes with a topic that has schemas"},
	{"docs/schemas.md", "Find the records that don't decode", "sh", "internal/dev/recipes with a topic that has schemas"},
	{"docs/recipes.md", "Get the latest value of each key", "sh", "internal/dev/recipes with DuckDB"},
	{"docs/recipes.md", "Replay an export into a topic", "sh", "internal/dev/recipes with a real broker"},
	{"docs/fixtures.md", "Run kafsck with go tool", "sh", "internal/dev/recipes in a new module, with a tagged copy of the repository"},
	{"docs/fixtures.md", "See changes in git diff", "sh", "internal/dev/recipes in a new repository"},
	{"docs/fleet.md", "Run it on a schedule", "sh", "internal/dev/recipes, which tests the units; installing them would change the machine"},
	{"docs/install.md", "Build it", "sh", "internal/dev/recipes, which installs kafsck from git and builds the packages"},
	{"README.md", "kafsck", "sh", "TestReadmesFirstCommand; the other command runs these tests"},
}

func isRunHere(page string, b manual.Block) bool {
	for _, n := range notRunHere {
		// Below a page's title are all of its sections. Only the guides to outages are exempt as a whole.
		isGuide := page == manual.Outages || page == manual.Graylog || page == manual.Kubernetes || page == manual.Docker
		inSection := b.Section() == n.section || isGuide && b.Under(n.section)
		if page == n.page && b.Language == n.language && inSection {
			return false
		}
	}
	return true
}

// The console blocks of each page show what their commands print in a clone.
func TestWalkThroughs(t *testing.T) {
	for _, page := range manual.Pages(t) {
		blocks := slices.DeleteFunc(manual.Blocks(t, page), func(b manual.Block) bool {
			return b.Language != "console" || !isRunHere(page, b)
		})
		if len(blocks) == 0 {
			continue
		}
		dir := clone(t)
		shown := manual.Read(t, page)
		var printed strings.Builder
		rest := shown
		for _, b := range blocks {
			before, after, _ := strings.Cut(rest, "```console\n"+b.Text)
			printed.WriteString(before + "```console\n" + walkThrough(t, dir, b.Text, page == "README.md"))
			rest = after
		}
		printed.WriteString(rest)
		if changes, err := exec.Command("diff", "-r", "testdata/example", filepath.Join(dir, "testdata/example")).CombinedOutput(); err != nil {
			t.Errorf("%s changes the tracked example: %v\n%s", page, err, changes)
		}
		if *writePages {
			if err := os.WriteFile(page, []byte(printed.String()), 0o644); err != nil {
				t.Fatal(err)
			}
		} else if diff := cmp.Diff(shown, printed.String()); diff != "" {
			t.Errorf("%s (-shown +printed); run go test ./internal/dev/pages -run WalkThroughs -write-pages:\n%s", page, diff)
		}
	}
}

// The README begins with two commands that need only Go and a clone. The first finds a record, and the second runs the tests.
func TestReadmesFirstCommand(t *testing.T) {
	blocks := manual.Blocks(t, "README.md")
	for _, b := range blocks[1:] {
		if b.Language != "console" {
			t.Errorf("TestWalkThroughs only runs console blocks, and would skip:\n%s", b.Text)
		}
	}
	commands := commandsOf(blocks[0])
	if len(commands) != 2 || !strings.HasPrefix(commands[0], "go run . ") || !strings.HasPrefix(commands[1], "go test ./... ") {
		t.Fatalf("these don't run kafsck from its source and test it:\n%s", blocks[0].Text)
	}
	// The kafsck on the PATH has the same code, and saves compiling it.
	first := strings.Replace(commands[0], "go run .", "kafsck", 1)
	shell := exec.CommandContext(t.Context(), "sh", "-c", first)
	shell.Dir = clone(t)
	out, err := shell.CombinedOutput()
	if err != nil || !regexp.MustCompile(`(?m)^ *299 .* order-1599 `).Match(out) {
		t.Errorf("%s: %v\n%s", first, err, out)
	}
}

// The README links to the table of contents, so every page for users is within two clicks of it.
func TestContentsListEveryPage(t *testing.T) {
	const contentsPage = "docs/README.md"
	if !strings.Contains(manual.Read(t, "README.md"), "]("+contentsPage+")") {
		t.Errorf("README.md doesn't link to %s", contentsPage)
	}
	contents := manual.Read(t, contentsPage)
	for _, page := range manual.Pages(t) {
		name := strings.TrimPrefix(page, "docs/")
		if name != "README.md" && !strings.Contains(contents, "]("+name+")") {
			t.Errorf("%s doesn't link to %s", contentsPage, name)
		}
	}
}

func TestEveryInstallationIsStatic(t *testing.T) {
	for _, page := range []string{"README.md", "docs/install.md"} {
		builds := regexp.MustCompile(`((?:\w+=\w+ )*)go (?:install|build) \S+`).FindAllStringSubmatch(manual.Read(t, page), -1)
		if len(builds) == 0 {
			t.Errorf("%s builds nothing", page)
		}
		for _, build := range builds {
			if !strings.Contains(build[1], "CGO_ENABLED=0") {
				t.Errorf("%s: %s may link the C library", page, build[0])
			}
		}
	}
}

func TestPagesInstallTheVersionOfTheChangelog(t *testing.T) {
	want := manual.Version(t)
	moduleVersion := regexp.MustCompile(`github\.com/kafsck/kafsck@(v[\w.-]*\w)`)
	var installers []string
	for _, page := range manual.Pages(t) {
		for _, match := range moduleVersion.FindAllStringSubmatch(manual.Read(t, page), -1) {
			installers = append(installers, page)
			if match[1] != want {
				t.Errorf("%s installs %s, but the changelog describes %s", page, match[1], want)
			}
		}
	}
	for _, page := range []string{ciPage, "docs/fixtures.md"} {
		if !slices.Contains(installers, page) {
			t.Errorf("%s installs no fixed version", page)
		}
	}
}

// linkToDesignNote matches a link to a page for maintainers.
var linkToDesignNote = regexp.MustCompile(`\]\([^)]*\bdev/[^)]*\)`)

// linkToArchitecture leads contributors from the README to the design. It is absolute, because packages have no docs/dev.
const linkToArchitecture = "](https://github.com/kafsck/kafsck/blob/main/docs/dev/architecture.md)"

func TestUsersNeedNoDesignNote(t *testing.T) {
	for _, page := range manual.Pages(t) {
		var want []string
		if page == "README.md" {
			want = []string{linkToArchitecture}
		}
		if links := linkToDesignNote.FindAllString(manual.Read(t, page), -1); !slices.Equal(links, want) {
			t.Errorf("%s has the links %q instead of %q; give users the facts in the manual", page, links, want)
		}
	}
}

// Every other command of the manual succeeds as written. A block that begins with "cd testdata/example"
// runs there, and the others run among the fixtures of the help's examples.
func TestManualCommands(t *testing.T) {
	example := filepath.Join(clone(t), "testdata/example")
	fixtures := exampleDir(t)
	addFilesOfManual(t, fixtures)
	ran := 0
	for _, page := range manual.Pages(t) {
		for _, b := range manual.Blocks(t, page) {
			if !isRunHere(page, b) {
				continue
			}
			ran += strings.Count(b.Text, "$ kafsck ") // by TestWalkThroughs
			dir := fixtures
			if text, ok := strings.CutPrefix(b.Text, "cd testdata/example\n"); ok {
				dir = example
				b.Text = text
			}
			commands := commandsOf(b)
			if tool := reachesOtherMachines.FindString(strings.Join(commands, "\n")); tool != "" {
				t.Errorf("%s, %q: %s must not be run here; add the section to notRunHere", page, b.Section(), tool)
				continue
			}
			for _, command := range commands {
				runExample(t, "bash", dir, command)
				ran++
			}
		}
	}
	if ran < 40 {
		t.Errorf("only %d commands were found", ran)
	}
}

// reachesOtherMachines matches the programs that would act on a contributor's real cluster or services.
var reachesOtherMachines = regexp.MustCompile(`\b(kubectl|helm|docker|ssh|scp|systemctl|curl|aws) |--bootstrap-server`)

// jobStep matches a step of a CI job that runs kafsck.
var jobStep = regexp.MustCompile(`(?m)^ *(?:- |run: )+(kafsck .*)$`)

func commandsOf(b manual.Block) (commands []string) {
	switch b.Language {
	case "sh", "":
		for line := range strings.Lines(strings.ReplaceAll(b.Text, "\\\n", "")) {
			commands = append(commands, strings.TrimSpace(line))
		}
	case "yaml":
		for _, m := range jobStep.FindAllStringSubmatch(b.Text, -1) {
			commands = append(commands, m[1])
		}
	}
	return commands
}

// clone returns a directory that has the example log dir in the same place as the repository.
func clone(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	for _, tracked := range []string{"testdata/example", "testdata/plain"} {
		if err := os.CopyFS(filepath.Join(dir, tracked), os.DirFS(tracked)); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// addFilesOfManual creates the files that the manual names, and the help doesn't. Its clipboard holds
// a log in base64.
func addFilesOfManual(t *testing.T, dir string) {
	t.Helper()
	cluster := aged.Copy{Life: aged.Elections, Name: "clean"}.Lay(t)
	for _, broker := range []string{"b1", "b2", "b3"} {
		// The cluster may be on another file system, which os.Rename can't leave.
		if output, err := exec.Command("mv", filepath.Join(cluster.Root, broker), dir).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, output)
		}
	}
	for _, command := range []string{
		"mkdir testdata/segments && cp -r orders-0 testdata/segments > setup.txt",
		"echo 'ERROR java.io.IOException: No space left on device' > server.log",
		"echo log.dirs=$PWD/var/lib/kafka/data > server.properties",
		"cat orders-0/*.log > disk.img",
		`printf '#!/bin/sh\nbase64 < testdata/eight-0/00000000000000000000.log\n' > bin/pbpaste && chmod +x bin/pbpaste`,
		"kafsck scrub --digest broker-1.kfd /var/lib/kafka/data",
		"cp broker-1.kfd broker-2.kfd && cp broker-1.kfd broker-3.kfd > setup.txt",
	} {
		runExample(t, "bash", dir, command)
	}
}

// backupTime matches the part of a backup's name that differs in each run. The pages show that of one run.
var backupTime = regexp.MustCompile(`\.bak-\d{8}T\d{6}\.\d{9}Z`)

const shownBackupTime = ".bak-20270101T002418.821863250Z"

// pipeIntoTool matches the rest of a command line from its pipe into jq or ripgrep.
var pipeIntoTool = regexp.MustCompile(`\| (jq|rg) .*`)

// walkThrough returns what a console block should show. If the block needs jq or ripgrep and that isn't installed,
// only the commands before it are run, and the block stays as it is.
func walkThrough(t *testing.T, dir, block string, onTerminal bool) string {
	t.Helper()
	for _, pipe := range pipeIntoTool.FindAllStringSubmatch(block, -1) {
		if _, err := exec.LookPath(pipe[1]); err != nil {
			t.Logf("not compared, as there is no %s:\n%s", pipe[1], block)
			transcript(t, dir, pipeIntoTool.ReplaceAllString(block, ""), onTerminal)
			return block
		}
	}
	return transcript(t, dir, block, onTerminal)
}

// transcript runs the commands of a block, and returns each with its output.
func transcript(t *testing.T, dir, block string, onTerminal bool) string {
	t.Helper()
	var all strings.Builder
	for line := range strings.Lines(block) {
		command, ok := strings.CutPrefix(line, "$ ")
		if !ok {
			continue
		}
		// A user would type the suffix of their own backups.
		shell := exec.CommandContext(t.Context(), "sh", "-c", strings.ReplaceAll(command, shownBackupTime, ".bak-*Z"))
		shell.Dir = dir
		if piped := strings.Contains(command, " | "); onTerminal && !piped {
			shell.Env = append(os.Environ(), standin.AsOnTerminal+"=1", "NO_COLOR=1")
		}
		out, err := shell.CombinedOutput()
		if err != nil && shell.ProcessState.ExitCode() != 3 {
			t.Errorf("%s%v: %s", line, err, out)
		}
		all.WriteString(line + backupTime.ReplaceAllString(string(out), shownBackupTime))
	}
	return all.String()
}
