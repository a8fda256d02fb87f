//go:build unix

package shell

import (
	"math/rand/v2"
	"os/exec"
	"strings"
	"testing"
)

// A path reaches the other machine as one word, after both shells have read it. Only a line
// break gets lost: no escape keeps it for both protocols of scp.
func TestRemotePathStaysText(t *testing.T) {
	parts := []string{" ", "$(echo ran)", "`echo ran`", "$HOME", ";", "&", "|", "'", `"`, `\`, "*", "?", "[a]", "{a,b}", "~", "#", "\t", "\n", "ü", "\xff", "/", "a"}
	random := rand.New(rand.NewPCG(1, 2))
	var script, want strings.Builder
	for range 200 {
		path := "/"
		for range 1 + random.IntN(5) {
			path += parts[random.IntN(len(parts))]
		}
		path += ".log"
		script.WriteString(`eval "printf '<%s>' "` + Word(RemotePath(path)) + "\n")
		want.WriteString("<" + strings.ReplaceAll(path, "\n", "") + ">")
	}
	shell := exec.CommandContext(t.Context(), "sh", "-c", script.String())
	shell.Dir = t.TempDir()
	if got, err := shell.CombinedOutput(); err != nil || string(got) != want.String() {
		t.Errorf("%v\n got %q\nwant %q", err, got, &want)
	}
}
