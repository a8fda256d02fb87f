//go:build kafka && unix

package advice

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
)

// carryOut runs what --free printed, with Kafka's scripts on the PATH.
func carryOut(t *testing.T, script []byte, tools string) {
	t.Helper()
	c := exec.Command("sh", "-e")
	c.Stdin = bytes.NewReader(script)
	c.Env = append(os.Environ(), "PATH="+tools+string(os.PathListSeparator)+os.Getenv("PATH"))
	if out, err := c.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s\n%s", err, script, out)
	}
}

// A broker starts after everything that --free proposes was deleted, and serves all
// other records.
func TestBrokerStartsWithoutWhatMayGo(t *testing.T) {
	k := oracle.Open(t)
	root := filepath.Join(fixture.State(t, "usage", "a/before"), "a/before/d1")
	script, _, code := cmdtest.Run(t, "usage", "--free", "1GB", root)
	if code != cmdtest.ExitNotFound || bytes.Contains(script, []byte("WARNING")) {
		t.Fatalf("exit %d\n%s", code, script)
	}
	carryOut(t, script, "")
	r := k.BrokerCheck(root, oracle.BrokerOpts{Topics: []string{"due", "sized", "kept", "open", "ahead"}, Properties: map[string]string{
		"node.id": "1",
		// On a slow machine, the broker would abort the open transaction before it is read.
		"transaction.abort.timed.out.transaction.cleanup.interval.ms": "3600000",
	}})
	want := map[string][2]int64{"due-0": {259, 300}, "sized-0": {140, 300}, "kept-0": {0, 300}, "open-0": {260, 301}, "ahead-0": {40, 341}}
	for name, offsets := range want {
		if p := r.Partitions[name]; p.BeginningOffset != offsets[0] || p.EndOffset != offsets[1] || !p.ReachedEnd {
			t.Errorf("%s: %+v, want %v", name, p, offsets)
		}
	}
	for _, w := range r.Warnings {
		if strings.Contains(w, "<root>") { // others depend on how busy the machine is
			t.Error(w)
		}
	}
}

// For a running broker, the commands are Kafka's own.
func TestRunningBrokerDeletesWhatMayGo(t *testing.T) {
	k := oracle.Open(t)
	root := t.TempDir()
	broker := k.BrokerUp(root, oracle.BrokerOpts{
		Format: true, Create: []oracle.Topic{{Name: "old", Partitions: 1, Config: map[string]string{"retention.ms": "1000", "internal.segment.bytes": "1000"}}},
		Produce:    slices.Repeat([]oracle.Produce{{Topic: "old", Count: 20, Codec: "none"}}, 4),
		Properties: map[string]string{"log.retention.check.interval.ms": "100000000"},
	})
	script, _, code := cmdtest.Run(t, "usage", "--free", "1GB", root)
	if code != cmdtest.ExitNotFound || bytes.Count(script, []byte("kafka-delete-records.sh")) != 1 || bytes.Contains(script, []byte("\nrm ")) {
		t.Fatalf("exit %d\n%s", code, script)
	}
	carryOut(t, bytes.ReplaceAll(script, []byte("localhost:9092"), []byte(broker.Address)), k.Tools())
	broker.Stop()
	starts, err := os.ReadFile(filepath.Join(root, "log-start-offset-checkpoint"))
	if err != nil || !strings.Contains(string(starts), "\nold 0 40\n") {
		t.Errorf("%v\n%s\n%s", err, script, starts)
	}
}
