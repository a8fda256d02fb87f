//go:build kafka && unix

package running

import (
	"bytes"
	"flag"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
)

var statusCalls = flag.Int("status-calls", 40, "how often status is called beside a busy cluster")

// Two brokers write, replicate, compact and delete. status raises no alarm and advises nothing.
func TestStatusBesideABusyCluster(t *testing.T) {
	o := oracle.BusyOpts()
	for i := range o.Create {
		o.Create[i].Replicas = 2
	}
	roots := []string{t.TempDir(), t.TempDir()}
	defer oracle.Open(t).ClusterUp(o, roots...).Busy()()
	for call := range *statusCalls {
		depth, paths := []string{"--quick", "--full"}[call%2], [][]string{roots, roots[:1], roots[1:]}[call%3]
		stdout, stderr, code := cmdtest.Run(t, slices.Concat([]string{"status", "-f", "json", depth}, paths)...)
		if code != 1 || !bytes.Contains(stdout, []byte("a broker is running already")) || bytes.Contains(stdout, []byte(`"type":"problem"`)) || bytes.Contains(stdout, []byte(`"command":"`)) {
			t.Errorf("call %d, %s: exit %d\n%s%s", call, depth, code, stdout, stderr)
		}
	}
}
