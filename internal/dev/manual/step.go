package manual

import (
	"os"
	"os/exec"
	"testing"
)

// RunStep runs a line as the step of a CI job, without the user's git configuration, and returns its output.
func RunStep(tb testing.TB, dir, line string) (string, error) {
	tb.Helper()
	step := exec.CommandContext(tb.Context(), "sh", "-ec", line)
	step.Dir = dir
	step.Env = append(os.Environ(), "GIT_CONFIG_GLOBAL="+os.DevNull, "GIT_CONFIG_NOSYSTEM=1")
	out, err := step.CombinedOutput()
	return string(out), err
}
