//go:build long

package advice

import (
	"os"
	"os/exec"
	"strings"
	"testing"
	"testing/fstest"
)

// PowerShell runs each pasted line even if the one before has failed, and so it does with a script on standard input.
func TestPastedPowerShellOnlyRemovesWhatItHasChecked(t *testing.T) {
	if _, err := exec.LookPath("pwsh"); err != nil {
		// Debian has no package that .ci/run could install, so only GitHub's runners are sure to run this test.
		if os.Getenv("GITHUB_ACTIONS") == "true" {
			t.Fatal("the runner's image no longer has pwsh; install it in the workflow")
		}
		t.Skip("pwsh isn't installed")
	}
	defer func(before bool) { forPowerShell = before }(forPowerShell)
	forPowerShell = true

	t.Chdir(t.TempDir())
	files := fstest.MapFS{"it's [unchanged]/5.log": {}, "appended/5.log": {Data: []byte("new")}, "new epoch/5.log": {}}
	var script []string
	// The epochs of each partition before and after the script. The partition "truncated" has lost its 5.log.
	epochs := map[string][2]string{
		"it's [unchanged]": {"0 0", "0 5"},
		"appended":         {"0 0", "0 0"},
		"truncated":        {"0 0", "0 0"},
		"new epoch":        {"1 5", "1 5"},
	}
	for dir, lines := range epochs {
		files[dir+"/0.log"] = &fstest.MapFile{}
		files[dir+"/epochs"] = &fstest.MapFile{Data: []byte(lines[0] + "\n")}
		check := IfUnchanged("it has changed", dir+"/5.log", 0, TextFile{dir + "/epochs", []string{"0 0"}})
		removal := RemoveSegments([]string{dir + "/0.log"}).ThenWrite(TextFile{dir + "/epochs", []string{"0 5"}}, false)
		script = append(script, ScriptLines(check, removal)...)
	}
	if err := os.CopyFS(".", files); err != nil {
		t.Fatal(err)
	}

	pwsh := exec.CommandContext(t.Context(), "pwsh", "-NoProfile", "-NonInteractive", "-Command", "-")
	pwsh.Env = append(os.Environ(), "POWERSHELL_TELEMETRY_OPTOUT=1", "POWERSHELL_UPDATECHECK=Off")
	pwsh.Stdin = strings.NewReader(strings.Repeat(strings.Join(script, "\n")+"\n", 2))
	said, _ := pwsh.CombinedOutput()
	for dir, lines := range epochs {
		_, err := os.Stat(dir + "/0.log")
		got, _ := os.ReadFile(dir + "/epochs")
		isRemoved, mayRemove := err != nil, lines[0] != lines[1]
		if isRemoved != mayRemove || strings.TrimSpace(string(got)) != lines[1] {
			t.Errorf("%s has the epochs %q, and the segment is removed: %t\n%s", dir, got, isRemoved, said)
		}
	}
}
