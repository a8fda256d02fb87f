//go:build linux

package ci

import (
	"crypto/sha256"
	"fmt"
	"go/version"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/manual"
)

// These tests cover the parts of the workflows that .ci/run never reaches: their Go, and the steps of a release.

const releaseWorkflow = ".github/workflows/release.yml"

func filesMatching(t *testing.T, pattern string) []string {
	t.Helper()
	files, err := filepath.Glob(pattern)
	if err != nil || len(files) == 0 {
		t.Fatalf("no file matches %s: %v", pattern, err)
	}
	return files
}

// jobsOf returns the text of each job in a workflow, by its name.
func jobsOf(t *testing.T, workflow string) map[string]string {
	t.Helper()
	_, text, _ := strings.Cut(manual.Read(t, workflow), "\njobs:\n")
	jobs := map[string]string{}
	for _, job := range regexp.MustCompile(`(?m)^  ([\w-]+):\n((?:    .*\n|\n)+)`).FindAllStringSubmatch(text, -1) {
		jobs[job[1]] = job[2]
	}
	if len(jobs) == 0 {
		t.Fatalf("%s has no jobs", workflow)
	}
	return jobs
}

// setup-go forbids Go to download another toolchain, so the one that it installs must build every tool. Given go.mod, it
// installs exactly the oldest Go that users may have. Without check-latest, it takes the patch release of the runner's image.
func TestWorkflowsHaveAGoThatBuildsEveryTool(t *testing.T) {
	var (
		usesGo      = regexp.MustCompile(`setup-go@|\.ci/run |run: go |Containerfile`)
		newestPatch = regexp.MustCompile(`go-version: "(1\.\d+)".*\n +check-latest: true`)
		goDirective = regexp.MustCompile(`(?m)^go (\S+)`)
	)
	modules := append(filesMatching(t, ".ci/tools/*.mod"), "go.mod")
	for _, workflow := range filesMatching(t, ".github/workflows/*") {
		for name, job := range jobsOf(t, workflow) {
			if !usesGo.MatchString(job) {
				continue
			}
			installed := newestPatch.FindStringSubmatch(job)
			if installed == nil {
				t.Errorf(`%s: %s doesn't get the newest patch release of Go; set go-version: "1.N" and check-latest: true`, workflow, name)
				continue
			}
			for _, module := range modules {
				needed := goDirective.FindStringSubmatch(manual.Read(t, module))[1]
				if version.Compare("go"+installed[1], version.Lang("go"+needed)) < 0 {
					t.Errorf("%s: %s has Go %s, but %s needs %s", workflow, name, installed[1], module, needed)
				}
			}
		}
	}
}

// A runner's default Java and Python are older than the harness and the recipes need.
func TestTheChecksChooseTheirJavaAndPython(t *testing.T) {
	job := jobsOf(t, ".github/workflows/ci.yml")["checks"]
	jdk := regexp.MustCompile(`(?m)^jdk_release=(\d+)$`).FindStringSubmatch(manual.Read(t, ".ci/run"))[1]
	if !strings.Contains(job, "JAVA_HOME=$JAVA_HOME_"+jdk+"_X64") {
		t.Errorf("the job checks doesn't choose JDK %s", jdk)
	}
	if !regexp.MustCompile(`setup-python@.*\n +with:\n +python-version: "3\.\d+"`).MatchString(job) {
		t.Error("the job checks doesn't choose a version of Python")
	}
}

// The Containerfile pins one patch release of Go, which goes out of date without a commit.
func TestImagesAreBuiltWithTheGoOfTheirJob(t *testing.T) {
	if !regexp.MustCompile(`(?m)^RUN GOTOOLCHAIN=\$GO .* go build `).MatchString(manual.Read(t, "Containerfile")) {
		t.Error("the Containerfile ignores the argument GO")
	}
	builds := 0
	for _, workflow := range filesMatching(t, ".github/workflows/*") {
		for command := range strings.Lines(strings.ReplaceAll(manual.Read(t, workflow), "\\\n", "")) {
			if !strings.Contains(command, "-f Containerfile") {
				continue
			}
			builds++
			if !strings.Contains(command, `--build-arg GO="$(go env GOVERSION)"`) {
				t.Errorf("%s builds with the Containerfile's Go: %s", workflow, command)
			}
		}
	}
	if builds == 0 {
		t.Error("no workflow builds the image")
	}
}

func TestDraftWaitsForTheTests(t *testing.T) {
	jobs := jobsOf(t, releaseWorkflow)
	runsTests := strings.Contains(jobs["test"], "- run: .ci/run test") && !strings.Contains(jobs["test"], "continue-on-error")
	if !runsTests || !strings.Contains(jobs["draft"], "needs: test\n") {
		t.Error("the job draft doesn't need a job that fails with the tests")
	}
}

func TestRehearsalCannotPublish(t *testing.T) {
	if !strings.Contains(manual.Read(t, releaseWorkflow), "\npermissions:\n  contents: read\n\n") {
		t.Error("by default, a job may do more than read")
	}
	canPublish := regexp.MustCompile(`: write|secrets\b`)
	onlyForARelease := regexp.MustCompile(`(?m)^    if: github\.event_name == '(push|release)'$`)
	for name, job := range jobsOf(t, releaseWorkflow) {
		if canPublish.MatchString(job) && !onlyForARelease.MatchString(job) {
			t.Errorf("the job %s can publish, and may run in a rehearsal", name)
		}
	}
}

func TestPackagesArePushedOnceAndOnlyWithAKey(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("git is not installed")
	}
	for name, file := range map[string]string{"tap": "Formula/kafsck.rb", "aur": ".SRCINFO"} {
		r := newRunner(t)
		for _, path := range []string{".ci/push-package", ".ci/packages", "docs/install/kafsck.rb", "docs/install/PKGBUILD"} {
			r.writeProgram(path, manual.Read(t, path))
		}
		r.mustRun("git -c init.defaultBranch=master init -q --bare remote")
		push := ".ci/push-package " + name + " remote v1.2.3"

		r.writeProgram("bin/curl", "#!/bin/sh\nexit 22\n")
		if _, out, err := r.run("DEPLOY_KEY= " + push); err != nil || !strings.HasPrefix(out, "::notice::") {
			t.Errorf("%s without a key: %v\n%s", name, err, out)
		}
		if _, out, err := r.run("DEPLOY_KEY=key " + push); err == nil {
			t.Errorf("%s is pushed although the download has failed:\n%s", name, out)
		}

		r.writeProgram("bin/curl", "#!/bin/sh\nprintf source\n")
		for range 2 {
			r.mustRun("DEPLOY_KEY=key " + push)
		}
		r.mustRun("DEPLOY_KEY=key " + push + "-rc.1") // a pre-release adds no commit
		if _, commits, _ := r.run("git -C remote log --format=%s master"); commits != "kafsck 1.2.3\n" {
			t.Errorf("%s has the commits %q", name, commits)
		}
		sum := fmt.Sprintf("%x", sha256.Sum256([]byte("source")))
		if _, recipe, _ := r.run("git -C remote show master:" + file); !strings.Contains(recipe, sum) {
			t.Errorf("%s lacks the checksum of the source:\n%s", file, recipe)
		}
	}
}
