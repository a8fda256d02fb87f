package compat

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
)

// A stored journal comes with its log dirs, as the release left them.

func applyLine(dir string) string {
	return fmt.Sprintf("repair --apply --keep-in %[1]s/kept %[1]s/n1 %[1]s/n2", dir)
}

func storeJournal(t *testing.T, dir string) {
	hurtBrokers(t, dir)
	expect(t, released, applyLine(dir), 0)
	relocateJournal(t, dir, os.Getenv("PWD"), "/WORK")
}

// storeKilledJournal kills the release just before it replaces the damaged index. By
// then it has restored the logs.
func storeKilledJournal(t *testing.T, dir string) {
	hurtBrokers(t, dir)
	partition, err := filepath.Abs(filepath.Join(dir, filepath.Dir(hurtIndex)))
	check(t, err)
	kill := []string{"-f", "-P", partition, "-e", "inject=renameat,renameat2:signal=KILL", releaseProgram()}
	trace, err := exec.Command("strace", append(kill, strings.Fields(applyLine(dir))...)...).CombinedOutput()
	if !isRestored(t, dir, hurtLog) || !bytes.Equal(read(t, dir+"/"+hurtIndex), read(t, "hurt/"+hurtIndex)) {
		t.Fatalf("the repair isn't half done: %v\n%s", err, trace)
	}
	relocateJournal(t, dir, os.Getenv("PWD"), "/WORK")
}

func undoJournal(t *testing.T, dir string) {
	relocateJournal(t, dir, "/WORK", os.Getenv("PWD"))
	expect(t, today, "repair --undo "+dir+"/kept", 0)
	for _, node := range []string{"/n1", "/n2"} {
		if differences := fixture.DiffTrees(contents(t, "hurt"+node), contents(t, dir+node)); len(differences) > 0 {
			t.Errorf("the undo didn't restore %s: %v", node, differences)
		}
	}
}

// tornLog is large enough for a repair to truncate it in place, which takes version 2 of the journal.
const tornLog = "/data/large-0/00000000000000000000.log"

// tearLargeLog makes a log dir with tornLog, which ends inside a batch and below its high watermark.
func tearLargeLog(t *testing.T, dir string) {
	t.Helper()
	check(t, fixture.CopyTo(dir+tornLog, closed+"codec-none-0/00000000000000000000.log"))
	check(t, os.Truncate(dir+tornLog, 300_000))
	write(t, dir+"/data/meta.properties", []byte("version=0\nbroker.id=1\n"))
	write(t, dir+"/data/replication-offset-checkpoint", []byte("0\n1\nlarge 0 3201\n"))
}

func storeTruncation(t *testing.T, dir string) {
	tearLargeLog(t, dir)
	said, _ := released(t, fmt.Sprintf("repair --apply --accept-loss large-0 --keep-in %[1]s/kept %[1]s/data", dir))
	if !bytes.Contains(read(t, dir+"/kept/journal.jsonl"), []byte(`"version":2`)) {
		t.Fatalf("the log wasn't truncated in place:\n%s", said)
	}
	relocateJournal(t, dir, os.Getenv("PWD"), "/WORK")
}

func undoTruncation(t *testing.T, dir string) {
	relocateJournal(t, dir, "/WORK", os.Getenv("PWD"))
	expect(t, today, "repair --undo "+dir+"/kept", 0)
	original := t.TempDir()
	tearLargeLog(t, original)
	if differences := fixture.DiffTrees(contents(t, original+"/data"), contents(t, dir+"/data")); len(differences) > 0 {
		t.Errorf("the undo didn't restore the log dir: %v", differences)
	}
}

// contents returns the bytes of each file in a log dir, except for the lock.
func contents(t *testing.T, dir string) map[string]string {
	t.Helper()
	files := map[string]string{}
	check(t, fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil || name == ".lock":
		case entry.IsDir():
			files[name] = "a directory"
		default:
			files[name] = fmt.Sprintf("%x", sha256.Sum256(read(t, dir+"/"+name)))
		}
		return err
	}))
	return files
}

// resumeJournal finishes the repair, and then takes back the steps of both programs.
func resumeJournal(t *testing.T, dir string) {
	relocateJournal(t, dir, "/WORK", os.Getenv("PWD"))
	expect(t, today, applyLine(dir), 0)
	expect(t, today, "sanity-check "+dir+"/n1", 0)
	if !isRestored(t, dir, hurtLog) || !isRestored(t, dir, "n1/pair-0/00000000000000000045.log") {
		t.Error("the logs aren't restored")
	}
	// One round means that the stored steps were taken, and not dropped and planned again.
	if rounds := bytes.Count(read(t, dir+"/kept/journal.jsonl"), []byte(`"type":"round"`)); rounds != 1 {
		t.Errorf("the journal has %d rounds", rounds)
	}
	undoJournal(t, dir)
}

func isRestored(t *testing.T, dir, file string) bool {
	t.Helper()
	return bytes.Equal(read(t, dir+"/"+file), read(t, file))
}

var journalOwner = regexp.MustCompile(`"uid":\d+,"gid":\d+`)

// relocateJournal moves a journal to another directory and to this user.
func relocateJournal(t *testing.T, dir, from, to string) {
	t.Helper()
	file := dir + "/kept/journal.jsonl"
	moved := bytes.ReplaceAll(read(t, file), []byte(`"`+from+"/"), []byte(`"`+to+"/"))
	write(t, file, journalOwner.ReplaceAll(moved, fmt.Appendf(nil, `"uid":%d,"gid":%d`, os.Getuid(), os.Getgid())))
}
