//go:build kafka && unix

package incidents

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/internal/dev/raw"
)

// TestLostEpochsAndAFailedStartup has two accidents. First a broker loses the leader epochs of one topic, and begins them
// anew. Later it gives up on its controller, and rewrites its checkpoints without any partition. The epochs of both topics
// then begin late, so kafsck recommends nothing, and the operator's answers hide only the records that were deleted.
func TestLostEpochsAndAFailedStartup(t *testing.T) {
	k, p := oracle.Open(t), &page{t: t, dir: t.TempDir()}
	const controller, broker = 0, 1
	dir := filepath.Join(p.dir, "data")
	up := k.ClusterUp(oracle.BrokerOpts{Format: true}, filepath.Join(p.dir, "controller"), dir)
	up.CreateOn(oracle.Placement{"erased": {broker + 1}, "anew": {broker + 1}}, nil)
	up.Produce(append(records("erased", 2), records("anew", 2)...)...)
	up.DeleteRecords(map[string]int64{"erased": 60})
	up.StopNode(broker)

	epochs := filepath.Join(dir, "anew-0", raw.Epochs)
	if err := os.Remove(epochs); err != nil {
		t.Fatal(err)
	}
	p.mayStart(dir)
	up.StartNode(broker)
	up.Produce(records("anew", 1)...)
	up.Stop()
	if rows, _ := raw.Rows(epochs); len(rows) != 1 || rows[0][0] == "0" || rows[0][1] != "100" {
		t.Fatalf("the epochs don't begin anew with a higher one at the former end: %v", rows)
	}
	p.mayStart(dir)

	failStartup(t, k, dir)
	p.shell("cp -a data unrepaired")
	p.find(p.shell("kafsck status -f json data"), `(find out whether the records were deleted)`)
	keepAll := p.find(p.shell("kafsck repair -f json data"), `"command":"(kafsck repair --apply [^"]*--ignore-log-start [^"]*)"`)
	p.shell(strings.ReplaceAll(keepAll, "OUT", "out") + " --accept-log-start erased-0")
	p.mayStart(dir)
	up.LaunchNode(controller)
	up.StartNode(broker)
	if got := up.Read("erased", "anew"); got["erased-0"].Records != 40 || got["anew-0"].Records != 150 {
		t.Errorf("after the answers, a consumer gets %+v", got)
	}

	up.StopNode(broker)
	replace(t, dir, filepath.Join(p.dir, "unrepaired"))
	up.StartNode(broker)
	if got := up.Read("erased")["erased-0"]; got.Records != 100 {
		t.Errorf("a plain start doesn't bring the deleted records back: %+v", got)
	}
}

// failStartup lets a broker give up on its controller, which must empty two of its checkpoints.
func failStartup(t *testing.T, k *oracle.Client, dir string) {
	t.Helper()
	unused, err := oracle.FreePorts(1)
	if err != nil {
		t.Fatal(err)
	}
	withoutController := map[string]string{
		"process.roles":                          "broker",
		"controller.quorum.voters":               fmt.Sprint("1@127.0.0.1:", unused[0]),
		"initial.broker.registration.timeout.ms": "5000",
	}
	if k.BrokerCheck(dir, oracle.BrokerOpts{Properties: withoutController}).OK {
		t.Fatal("the broker has started without its controller")
	}
	for _, name := range []string{raw.LogStarts, raw.RecoveryPoints} {
		if content := string(raw.Read(filepath.Join(dir, name))); content != "0\n0\n" {
			t.Fatalf("the failed startup has left %q in %s", content, name)
		}
	}
}
