//go:build kafka && unix

package advice

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// This file tries the steps for converted line endings.

const textLog = "t-0/00000000000000000000.log"

// writeTextLog writes a partition below dir whose only record has that value, and returns the bytes of its log.
func writeTextLog(t *testing.T, dir, value string) []byte {
	t.Helper()
	data := batchtest.NewSegment(0, batchtest.NewBatch(0, 1000, batchtest.KV("key", value))).Data
	path := filepath.Join(dir, textLog)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, data, 0o600)); err != nil {
		t.Fatal(err)
	}
	return data
}

// quotedIn returns the text that an instruction has in quotes, which the user types.
func quotedIn(t *testing.T, instruction string) string {
	t.Helper()
	parts := strings.Split(instruction, `"`)
	if len(parts) != 3 {
		t.Fatalf("the instruction doesn't quote exactly one text: %s", instruction)
	}
	return parts[1]
}

// The .gitattributes is enough if git only converts at the checkout. If it has stored converted bytes, it needs the originals.
func gitTrial(t *testing.T, _ *oracle.Client, _ string) {
	git := func(dir string, args ...string) {
		t.Helper()
		command := exec.CommandContext(t.Context(), "git", append([]string{"-c", "user.name=a", "-c", "user.email=a@example.com"}, args...)...)
		command.Dir = dir
		command.Env = append(os.Environ(), "GIT_CONFIG_GLOBAL="+os.DevNull, "GIT_CONFIG_NOSYSTEM=1")
		if out, err := command.CombinedOutput(); err != nil {
			t.Fatalf("git %s: %v\n%s", args, err, out)
		}
	}
	for value, isStoredIntact := range map[string]bool{"one\ntwo": true, "one\r\ntwo\n": false} {
		repo := t.TempDir()
		original := writeTextLog(t, repo, value)
		commitAttributes := func(line string) {
			if err := os.WriteFile(filepath.Join(repo, ".gitattributes"), []byte(line), 0o600); err != nil {
				t.Fatal(err)
			}
			git(repo, "add", ".gitattributes")
			git(repo, "commit", "-m", "attributes")
		}
		cloneIsIntact := func() bool {
			clone := t.TempDir()
			git(repo, "clone", ".", clone)
			return bytes.Equal(original, change(t, filepath.Join(clone, textLog), bytes.Clone))
		}
		git(repo, "init")
		commitAttributes("* text eol=crlf\n")
		git(repo, "add", ".")
		git(repo, "commit", "-m", "fixtures")
		same(t, "intact at first", false, cloneIsIntact())

		commitAttributes(quotedIn(t, finding.StopGitConversion) + "\n")
		same(t, "intact with the .gitattributes", isStoredIntact, cloneIsIntact())

		command := strings.Fields(quotedIn(t, finding.CopyOriginalsAgain))
		same(t, "the program", "git", command[0])
		git(repo, command[1:]...)
		git(repo, "commit", "--allow-empty", "-m", "originals")
		same(t, "intact with the originals", true, cloneIsIntact())
	}
}

// Kafka loads the corrected copy of a converted log, which is the original.
func healTrial(t *testing.T, k *oracle.Client, _ string) {
	dir, out := t.TempDir(), filepath.Join(t.TempDir(), "out")
	original := writeTextLog(t, dir, "one\ntwo")
	change(t, filepath.Join(dir, textLog), func(b []byte) []byte { return bytes.ReplaceAll(b, []byte("\n"), []byte("\r\n")) })
	works(t, "salvage", filepath.Join(dir, "t-0"), "--heal", "--out-dir", out)
	same(t, "the log", original, change(t, filepath.Join(out, textLog), bytes.Clone))
	if l := k.Load(filepath.Join(out, "t-0"), oracle.LoadOpts{LogOpts: small}); !l.Loaded || l.LogEndOffset != 1 {
		t.Errorf("%+v", l)
	}
}
