//go:build unix

package main

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/manual"
)

const ciPage = "docs/ci.md"

// shellIn runs a line as the step of a CI job, without the user's git configuration.
func shellIn(t *testing.T, dir, line string) (string, error) {
	t.Helper()
	step := exec.CommandContext(t.Context(), "sh", "-ec", line)
	step.Dir = dir
	step.Env = append(os.Environ(), "GIT_CONFIG_GLOBAL="+os.DevNull, "GIT_CONFIG_NOSYSTEM=1")
	out, err := step.CombinedOutput()
	return string(out), err
}

// cloneWithSegments commits real segments as the manual says, and returns a clone. The repository ignores *.log, and
// the clone converts line endings, so the segments only arrive if the manual's precautions work.
func cloneWithSegments(t *testing.T) string {
	t.Helper()
	origin := t.TempDir()
	for name, source := range map[string]string{
		"txn-0":                          "kafka-4.4.0/closed/txn-0",
		"compacted-0":                    "kafka-4.4.0/closed/compacted-0",
		"running/eight-0":                "kafka-4.4.0/live/eight-0",
		"orders.log":                     "kafka-4.4.0/closed/many-0/00000000000000000900.log",
		"alone/00000000000000000450.log": "kafka-4.4.0/closed/many-0/00000000000000000450.log",
	} {
		to := filepath.Join(origin, "testdata/segments", name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(to), 0o755), fixture.CopyTo(to, source)); err != nil {
			t.Fatal(err)
		}
	}
	lines := []string{"git init -q", "echo '*.log' > .gitignore", "echo '* text eol=crlf' > .gitattributes"}
	for _, b := range manual.Blocks(t, ciPage) {
		if b.Section() == "Keep segments in git" {
			lines = append(lines, commandsOf(b)...)
		}
	}
	clone := filepath.Join(t.TempDir(), "clone")
	lines = append(lines, "git add .", "git -c user.name=test -c user.email=test@example.com commit -qm segments", "git clone -q . "+clone)
	for _, line := range lines {
		if out, err := shellIn(t, origin, line); err != nil {
			t.Fatalf("%s: %v\n%s", line, err, out)
		}
	}
	return clone
}

// runJob runs the kafsck steps of a job, and returns the output of the first one that fails.
func runJob(t *testing.T, dir string, job manual.Block) (out string, passed bool) {
	t.Helper()
	for _, step := range commandsOf(job) {
		if out, err := shellIn(t, dir, step); err != nil {
			return step + "\n" + out, false
		}
	}
	return "", true
}

func TestCIJobsPassACloneAndFailForEachCutLog(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("git is not installed")
	}
	clone := cloneWithSegments(t)
	logs := map[string][]byte{}
	err := filepath.WalkDir(filepath.Join(clone, "testdata"), func(path string, _ fs.DirEntry, err error) error {
		if err == nil && strings.HasSuffix(path, ".log") {
			logs[path], err = os.ReadFile(path)
		}
		return err
	})
	if err != nil || len(logs) < 5 {
		t.Fatalf("the clone has %d logs: %v", len(logs), err)
	}
	jobs := 0
	for _, job := range manual.Blocks(t, ciPage) {
		if job.Language != "yaml" {
			continue
		}
		jobs++
		if out, passed := runJob(t, clone, job); !passed {
			t.Fatalf("%s: intact segments fail:\n%s", job.Section(), out)
		}
		for path, content := range logs {
			if len(content) == 0 {
				continue
			}
			if err := os.WriteFile(path, content[:len(content)-1], 0o644); err != nil {
				t.Fatal(err)
			}
			if _, passed := runJob(t, clone, job); passed {
				t.Errorf("%s: passes although %s is cut", job.Section(), path)
			}
			if err := os.WriteFile(path, content, 0o644); err != nil {
				t.Fatal(err)
			}
		}
	}
	if jobs < 2 {
		t.Errorf("%s has only %d jobs", ciPage, jobs)
	}
}

var (
	// pinnedCommit matches a full hash, because a server refuses to send a commit by an abbreviated one.
	pinnedCommit = regexp.MustCompile(`KAFSCK_COMMIT: [0-9a-f]{40}\n`)
	installStep  = regexp.MustCompile(`(?m)^ *(?:- )?((?:git|go) .*)$`)
)

// The jobs install the commit that they name, although the repository has a newer one.
func TestCIJobsInstallThePinnedCommit(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("git is not installed")
	}
	origin := t.TempDir()
	pinned, err := shellIn(t, origin, `
		git -c init.defaultBranch=main init -q
		for build in pinned newer; do
			echo $build > build && git add build
			git -c user.name=test -c user.email=test@example.com commit -qm $build
		done
		git rev-parse HEAD~`)
	if err != nil {
		t.Fatalf("%v: %s", err, pinned)
	}
	for _, job := range manual.Blocks(t, ciPage) {
		if job.Language != "yaml" {
			continue
		}
		if !pinnedCommit.MatchString(job.Text) {
			t.Errorf("%s: KAFSCK_COMMIT isn't a full hash", job.Section())
		}
		script := []string{
			"KAFSCK_GIT='file://" + origin + "'",
			"KAFSCK_COMMIT=" + strings.TrimSpace(pinned),
			`go() { echo "installed $(cat "$2/build")"; }`, // stands in for "go -C DIR install ."
		}
		for _, m := range installStep.FindAllStringSubmatch(job.Text, -1) {
			script = append(script, m[1])
		}
		out, err := shellIn(t, t.TempDir(), strings.Join(script, "\n"))
		if err != nil || !strings.Contains(out, "installed pinned") {
			t.Errorf("%s: %v\n%s", job.Section(), err, out)
		}
	}
}

// The rest of this file tests the project's own CI.

// runner is a machine without any of the packages that .ci/run needs. It has the real script, except that the stages
// only print their names, and that a package is a file in the folder "installed".
type runner struct {
	*testing.T
	dir string
}

const standInsForStages = `
installed() { [ -e "installed/$1" ]; }
for function in $(compgen -A function stage_ | grep -vx stage_install); do
	eval "$function() { echo ran ${function#stage_}; [ ${function#stage_} != \"\${FAILING:-}\" ]; }"
done
`

// standInsForPrograms are all programs with which .ci/run and the workflow could change the machine.
var standInsForPrograms = map[string]string{
	"id":    `echo "${USER_ID:-1000}"`,
	"sudo":  `USER_ID=0 exec "$@"`,
	"flock": `shift; exec "$@"`,
	"apt-get": `[ "$1" = install ] || exit 0
		shift
		for word; do case $word in -*) ;; *) : >"installed/$word" ;; esac; done`,
}

func newRunner(t *testing.T) runner {
	t.Helper()
	if _, err := exec.LookPath("bash"); err != nil {
		t.Skip("bash is not installed")
	}
	r := runner{t, t.TempDir()}
	const lastLine = "main \"$@\"\n"
	script, found := strings.CutSuffix(manual.Read(t, ".ci/run"), lastLine)
	if !found {
		t.Fatal(".ci/run doesn't end with", lastLine)
	}
	r.writeProgram(".ci/run", script+standInsForStages+lastLine)
	for name, body := range standInsForPrograms {
		r.writeProgram("bin/"+name, "#!/bin/sh\n"+body+"\n")
	}
	r.mustRun("mkdir installed")
	return r
}

func (r runner) writeProgram(name, text string) {
	r.Helper()
	path := filepath.Join(r.dir, name)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o755)); err != nil {
		r.Fatal(err)
	}
}

// run runs a line as an ordinary user, and returns the stages that it has reached.
func (r runner) run(line string) (stages []string, out string, err error) {
	r.Helper()
	out, err = shellIn(r.T, r.dir, `unset CI FAILING USER_ID; export PATH="$PWD/bin:$PATH"; `+line)
	for _, match := range regexp.MustCompile(`(?m)^ran (\w+)$`).FindAllStringSubmatch(out, -1) {
		stages = append(stages, match[1])
	}
	return stages, out, err
}

func (r runner) mustRun(line string) (stages []string) {
	r.Helper()
	stages, out, err := r.run(line)
	if err != nil {
		r.Fatalf("%s: %v\n%s", line, err, out)
	}
	return stages
}

// checksOfTheWorkflow returns the commands of each job "checks" in ci.yml.
func checksOfTheWorkflow(t *testing.T) (jobs []string) {
	t.Helper()
	workflow := manual.Read(t, ".github/workflows/ci.yml")
	if strings.Contains(workflow, "apt-get") {
		t.Error("the workflow has its own list of packages; add them to packages_of in .ci/run")
	}
	checks := regexp.MustCompile(`(?ms)^  checks:$.*?^  \w+:$`).FindString(workflow)
	var steps []string
	for _, step := range regexp.MustCompile(`(?m)^      - run: (.*)$`).FindAllStringSubmatch(checks, -1) {
		steps = append(steps, step[1])
	}
	for _, row := range regexp.MustCompile(`(?m)^          - ([\w ]+)$`).FindAllStringSubmatch(checks, -1) {
		sudo := ""
		if strings.Contains(checks, "- stages: "+row[1]+"\n            sudo: sudo\n") {
			sudo = "sudo"
		}
		matrix := strings.NewReplacer("${{ matrix.stages }}", row[1], "${{ matrix.sudo }}", sudo)
		jobs = append(jobs, matrix.Replace(strings.Join(steps, "\n")))
	}
	return jobs
}

// Each job starts on a machine without packages, and together they do what a complete run does.
func TestGitHubJobsInstallWhatTheirStagesNeed(t *testing.T) {
	r := newRunner(t)
	complete := r.mustRun("sudo env CI=true .ci/run")
	// The job kafka builds the harness itself, and the job image builds with the real Docker.
	onGitHub := []string{"harness", "docker"}
	for _, job := range checksOfTheWorkflow(t) {
		if !strings.Contains(job, " CI=true ") {
			t.Errorf("this job would skip tests for lack of a program:\n%s", job)
		}
		onGitHub = append(onGitHub, r.mustRun("rm -f installed/*\n"+job)...)
	}
	slices.Sort(complete)
	slices.Sort(onGitHub)
	if !slices.Equal(onGitHub, complete) {
		t.Errorf("GitHub runs %v, but a complete run has %v", onGitHub, complete)
	}
}

func TestWhatMakesCIFail(t *testing.T) {
	r := newRunner(t)
	for _, tt := range []struct {
		line    string
		passes  bool
		reaches string
		says    string
	}{
		{line: ".ci/run test", passes: true, reaches: "test", says: "busybox"},
		{line: "CI=true .ci/run vet test", reaches: "vet", says: "busybox"},
		{line: "CI=true .ci/run docker", says: "maven"},
		{line: ".ci/run kafka", says: "kcat"},
		{line: ".ci/run --install kafka", says: "kcat"},
		{line: "sudo env CI=true .ci/run kafka", passes: true, reaches: "kafka"},
		{line: "FAILING=vet .ci/run vet lint", reaches: "vet"},
		{line: ".ci/run vet tset", says: "no stage tset"},
		{line: "FAILING=vet sudo .ci/run", reaches: "format tidy vet generated harness", says: "vet FAILED"},
	} {
		stages, out, err := r.run("rm -f installed/*; " + tt.line)
		passes := err == nil
		if passes != tt.passes || strings.Join(stages, " ") != tt.reaches || !strings.Contains(out, tt.says) {
			t.Errorf("want %+v, but got %v\n%s", tt, err, out)
		}
	}
}
