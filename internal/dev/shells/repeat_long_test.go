//go:build unix && long

package shells

import (
	"os"
	"os/exec"
	"testing"
)

func init() {
	shellsToRepeatIn["BusyBox"] = BusyBox
	for _, name := range []string{"bash", "dash"} {
		shellsToRepeatIn[name] = func(t *testing.T) Shell {
			program, err := exec.LookPath(name)
			if err != nil {
				t.Skip(name, "isn't installed")
			}
			return Shell{Program: program, Path: os.Getenv("PATH")}
		}
	}
}
