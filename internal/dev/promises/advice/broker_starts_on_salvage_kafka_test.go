//go:build kafka && unix

package advice

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/disk/statefile"
)

// Kafka starts on the output of salvage, with the configuration written there, and
// serves the same records as the original broker.
func TestKafkaStartsOnSalvaged(t *testing.T) {
	k := oracle.Open(t)
	source := fixture.Copy(t, "kafka-4.4.0/closed")
	out := filepath.Join(t.TempDir(), "out")
	if _, stderr, code := cmdtest.Run(t, "salvage", source, "--out-dir", out); code != cmdtest.ExitOK {
		t.Fatalf("exit %d: %s", code, stderr)
	}
	text, err := os.ReadFile(filepath.Join(out, "server.properties"))
	if err != nil {
		t.Fatal(err)
	}
	list, err := statefile.ParseProperties(text)
	if err != nil {
		t.Fatal(err)
	}
	properties := map[string]string{}
	for _, p := range list {
		// Tests may run in parallel, so each has its own ports.
		if p.Key != "listeners" && p.Key != "controller.quorum.voters" {
			properties[p.Key] = p.Value
		}
	}
	topics := []string{"many", "txn", "codec-zstd", "eight", "odd"}
	want := k.BrokerCheck(source, oracle.BrokerOpts{Topics: topics, ReadCommitted: true})
	got := k.BrokerCheck(out, oracle.BrokerOpts{Topics: topics, ReadCommitted: true, Properties: properties})
	if !got.OK || len(got.Partitions) < len(topics) {
		t.Fatalf("%+v\n%s", got, strings.Join(got.Warnings, "\n"))
	}
	if diff := cmp.Diff(want.Partitions, got.Partitions); diff != "" {
		t.Errorf("-source +salvaged:\n%s", diff)
	}
}
