package damage

import (
	"bytes"
	"fmt"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
)

// If the named release can't read intact batches, each command that reads them advises a newer release, and a repair
// leaves them alone. That must not depend on how the broker stopped, or on what makes the batches too new.
func TestTooOldReleaseHasOneRemedy(t *testing.T) {
	for _, c := range []struct {
		release  string
		topic    string
		commands []string
	}{
		{"0.9.0", "many", []string{"sanity-check", "status", "repair"}},
		{"0.10.0", "codec-lz4", []string{"sanity-check", "status", "repair", "recovery"}},
		{"0.10.2", "codec-gzip", []string{"sanity-check", "status", "repair", "recovery"}},
		{"2.0.1", "codec-zstd", []string{"sanity-check", "status", "repair"}}, // startup doesn't decompress
	} {
		for _, clean := range []bool{true, false} {
			t.Run(fmt.Sprintf("%s/clean=%t", c.release, clean), func(t *testing.T) {
				logDir := zooKeeperLogDir(t, c.topic+"-0", clean)
				for _, command := range c.commands {
					requireNewerReleaseAdvice(t, command, "--kafka-version", c.release, logDir)
				}

				fixture.RequireUnchanged(t, filepath.Join(logDir, c.topic+"-0"))
				kept := filepath.Join(t.TempDir(), "kept")
				said, _, code := cmdtest.Run(t, "repair", "--apply", "--keep-in", kept, "--kafka-version", c.release, logDir)
				if code != cmdtest.ExitDamage || !bytes.Contains(said, []byte("install a newer Kafka release")) {
					t.Errorf("repair --apply: exit %d\n%s", code, said)
				}
			})
		}
	}
}

func requireNewerReleaseAdvice(t *testing.T, args ...string) {
	t.Helper()
	said, _, code := cmdtest.Run(t, args...)
	advisesRelease := bytes.Contains(said, []byte("\nnext: install the Kafka release that wrote these logs"))
	advisesRepair := regexp.MustCompile(`kafsck (salvage|repair|rebuild-index)`).Match(said)
	if code != cmdtest.ExitDamage || !advisesRelease || advisesRepair {
		t.Errorf("%s: exit %d\n%s", args[0], code, said)
	}
}

// zooKeeperLogDir puts one partition of Kafka 4.4 into a log dir whose own files every release accepts.
func zooKeeperLogDir(t *testing.T, partition string, cleanShutdown bool) string {
	t.Helper()
	logDir := t.TempDir()
	if err := fixture.CopyTo(filepath.Join(logDir, partition), "kafka-4.4.0/closed/"+partition); err != nil {
		t.Fatal(err)
	}
	filetest.Overwrite(t, logDir, "meta.properties", []byte("version=0\nbroker.id=1\n"))
	if cleanShutdown {
		filetest.Overwrite(t, logDir, ".kafka_cleanshutdown", nil)
	}
	return logDir
}
