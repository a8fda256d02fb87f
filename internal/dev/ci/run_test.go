//go:build unix

package ci

import (
	"errors"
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

func TestMain(m *testing.M) {
	if err := os.Chdir(filepath.Dir(fixture.Root())); err != nil {
		panic(err)
	}
	os.Exit(fixture.Run(m))
}

// runner is a machine without any of the packages that .ci/run needs. It has the real script, except that the stages
// only print their names, and that a package is a file in the folder "installed".
type runner struct {
	*testing.T
	dir string
}

const standInsForStages = `
installed() { [ -e "installed/$1" ]; }
for function in $(compgen -A function stage_); do
	eval "$function() { echo ran ${function#stage_}; [ ${function#stage_} != \"\${FAILING:-}\" ]; }"
done
`

// standInsForPrograms are all programs with which .ci/run and the workflow could change the machine.
var standInsForPrograms = map[string]string{
	"id":    `echo "${USER_ID:-1000}"`,
	"sudo":  `USER_ID=0 JAVA_HOME=${JAVA_HOME_OF_ROOT:-$JAVA_HOME} exec "$@"`,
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
	for _, release := range []string{"1.8.0_452", "17.0.15", "25.0.1", "26"} {
		r.writeProgram("jdk-"+release+"/bin/javac", "#!/bin/sh\necho javac "+release+"\n")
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
	out, err = manual.RunStep(r.T, r.dir, `unset CI FAILING USER_ID; export PATH="$PWD/bin:$PATH" JAVA_HOME=jdk-25.0.1; `+line)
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

// Each job starts on a machine without packages, whose sudo chooses an old JDK, and together they do what ".ci/run all" does.
func TestGitHubJobsInstallWhatTheirStagesNeed(t *testing.T) {
	r := newRunner(t)
	complete := r.mustRun("sudo env CI=true .ci/run all")
	// The job kafka builds the harness itself, and the job image builds with the real Docker.
	onGitHub := []string{"harness", "docker"}
	for _, job := range checksOfTheWorkflow(t) {
		if !strings.Contains(job, " CI=true ") {
			t.Errorf("this job would skip tests for lack of a program:\n%s", job)
		}
		onGitHub = append(onGitHub, r.mustRun("rm -f installed/*; export JAVA_HOME_OF_ROOT=jdk-17.0.15\n"+job)...)
	}
	slices.Sort(complete)
	slices.Sort(onGitHub)
	if !slices.Equal(onGitHub, complete) {
		t.Errorf("GitHub runs %v, but a complete run has %v", onGitHub, complete)
	}
}

func TestEveryStageIsInATierOrOptional(t *testing.T) {
	r, script := newRunner(t), manual.Read(t, ".ci/run")
	forAChange, all := r.mustRun("sudo .ci/run"), r.mustRun("sudo .ci/run all")
	optional := strings.Fields(regexp.MustCompile(`(?m)^optional_stages='(.*)'$`).FindStringSubmatch(script)[1])
	var defined []string
	for _, match := range regexp.MustCompile(`(?m)^stage_(\w+)\(\)`).FindAllStringSubmatch(script, -1) {
		defined = append(defined, match[1])
	}
	listed := slices.Concat(all, optional)
	slices.Sort(listed)
	slices.Sort(defined)
	if !slices.Equal(listed, defined) {
		t.Errorf("the script defines the stages %v, but the tier all and optional_stages list %v", defined, listed)
	}
	for _, stage := range forAChange {
		if !slices.Contains(all, stage) {
			t.Errorf("all lacks the stage %s", stage)
		}
	}
	for _, stage := range []string{"format", "vet", "lint", "generated", "test", "root", "parity"} {
		if !slices.Contains(forAChange, stage) {
			t.Errorf("the check for every change lacks the stage %s", stage)
		}
	}
	for _, stage := range defined {
		if !strings.Contains(manual.Read(t, "CONTRIBUTING.md"), "`"+stage+"`") {
			t.Errorf("CONTRIBUTING.md doesn't describe the stage %s", stage)
		}
	}
}

// go test passes if no test has a given name, so the stage parity would lose a renamed test without a word.
func TestTheComparisonsOfParityExist(t *testing.T) {
	listed := regexp.MustCompile(`(?m)^\t'(\./\S+) (Test\w+)'$`).FindAllStringSubmatch(manual.Read(t, ".ci/run"), -1)
	if len(listed) == 0 {
		t.Fatal("the stage parity lists no tests")
	}
	for _, test := range listed {
		dir, name := test[1], test[2]
		files, _ := filepath.Glob(dir + "/*_test.go")
		declaresTest := func(file string) bool {
			source := manual.Read(t, file)
			return strings.HasPrefix(source, "//go:build kafka") && strings.Contains(source, "\nfunc "+name+"(")
		}
		if !slices.ContainsFunc(files, declaresTest) {
			t.Errorf("%s has no test %s with the tag kafka", dir, name)
		}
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
		{line: "JAVA_HOME=jdk-17.0.15 sudo .ci/run", says: "is from JDK 17"},
		{line: "JAVA_HOME=jdk-1.8.0_452 sudo .ci/run vet kafka", says: "is from JDK 8"},
		{line: "JAVA_HOME=jdk-17.0.15 .ci/run vet", passes: true, reaches: "vet"},
		{line: "JAVA_HOME=jdk-26 sudo .ci/run kafka", passes: true, reaches: "kafka"},
		{line: "FAILING=vet .ci/run vet lint", reaches: "vet"},
		{line: ".ci/run vet tset", says: "no stage tset"},
		{line: ".ci/run", says: "maven"},
		{line: ".ci/run all lint", says: "no stage all"},
		{line: "FAILING=vet sudo .ci/run", reaches: "format tidy vet generated harness", says: "vet FAILED"},
	} {
		stages, out, err := r.run("rm -f installed/*; " + tt.line)
		passes := err == nil
		if passes != tt.passes || strings.Join(stages, " ") != tt.reaches || !strings.Contains(out, tt.says) {
			t.Errorf("want %+v, but got %v\n%s", tt, err, out)
		}
	}
}

func TestAFailedStageFailsItsTierButStopsNoOther(t *testing.T) {
	r := newRunner(t)
	for tier, failing := range map[string]string{".ci/run": "parity", ".ci/run all": "long"} {
		want := len(r.mustRun("sudo " + tier))
		stages, out, err := r.run("FAILING=" + failing + " sudo " + tier)
		if err == nil || len(stages) != want || !strings.Contains(out, failing+" FAILED") {
			t.Errorf("%s ran %d of %d stages, and ended with %v:\n%s", tier, len(stages), want, err, out)
		}
	}
}
