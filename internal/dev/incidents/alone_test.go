//go:build kafka && unix

package incidents

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/oracle"
)

// TestOneBrokerOfThree kills and harms one broker while the others take records. The commands
// that status prints bring it back; it then leads, and a consumer gets everything.
func TestOneBrokerOfThree(t *testing.T) {
	k, base := oracle.Open(t), t.TempDir()
	harmed := filepath.Join(base, "c")
	small := map[string]string{"internal.segment.bytes": "1000"}
	topics := []string{"sector", "gone", "torn"}
	opts := oracle.BrokerOpts{Format: true}
	for _, topic := range topics {
		opts.Create = append(opts.Create, oracle.Topic{Name: topic, Partitions: 1, Replicas: 3, Config: small})
		opts.Produce = append(opts.Produce, records(topic, 4)...)
	}
	up := k.ClusterUp(opts, filepath.Join(base, "a"), filepath.Join(base, "b"), harmed)
	t.Setenv("PATH", k.Tools()+string(os.PathListSeparator)+os.Getenv("PATH"))

	up.KillNode(2)
	sector, torn := logsOf(t, filepath.Join(harmed, "sector-0"))[1], newest(t, filepath.Join(harmed, "torn-0"))
	write(t, sector, slices.Concat(make([]byte, 512), read(t, sector)[512:]))
	write(t, torn, slices.Concat(read(t, torn), read(t, torn)[:40]))
	if err := os.Remove(logsOf(t, filepath.Join(harmed, "gone-0"))[1]); err != nil {
		t.Fatal(err)
	}
	for _, topic := range topics { // acknowledged only once the others have dropped the broker
		up.ProduceWhileDown(records(topic, 2)...)
	}
	want := up.Read(topics...)

	p := &page{t: t, dir: base}
	printed := p.shell("kafsck status " + harmed)
	ask, then := p.question(printed)
	next := ask + " && " + p.line(then, `(kafsck repair .*)`)
	if strings.Contains(printed, "--accept-loss") {
		t.Fatal("status offers to give records up")
	}
	p.shell(strings.NewReplacer("HOST:PORT", up.Address(), "OUT", filepath.Join(t.TempDir(), "kept")).Replace(next))
	p.mayStart("--leaders topics.txt", harmed)

	up.StartNode(2)
	for _, topic := range topics {
		up.Move(topic, 3, 1, 2)
	}
	for name, got := range up.Read(topics...) {
		if got.Records != 300 || got.Digest != want[name].Digest {
			t.Errorf("%s: a consumer gets %d records, or other ones than before", name, got.Records)
		}
	}
}
