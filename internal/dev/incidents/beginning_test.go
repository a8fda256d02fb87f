//go:build kafka && unix

package incidents

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/oracle"
)

// TestTheOldestSegmentIsDeleted deletes the first segment on one stopped broker. If that broker
// led without it, the others would delete theirs. After the commands that status prints, it leads,
// and a consumer gets everything.
func TestTheOldestSegmentIsDeleted(t *testing.T) {
	const topic = "kept"
	k, base := oracle.Open(t), t.TempDir()
	harmed := filepath.Join(base, "c")
	config := map[string]string{"internal.segment.bytes": "1000", "retention.ms": "-1"}
	up := k.ClusterUp(oracle.BrokerOpts{
		Format: true, Create: []oracle.Topic{{Name: topic, Partitions: 1, Replicas: 3, Config: config}}, Produce: records(topic, 4),
	}, filepath.Join(base, "a"), filepath.Join(base, "b"), harmed)
	t.Setenv("PATH", k.Tools()+string(os.PathListSeparator)+os.Getenv("PATH"))

	up.KillNode(2)
	segment, _ := filepath.Glob(filepath.Join(harmed, topic+"-0", "00000000000000000000.*"))
	for _, file := range segment {
		if err := os.Remove(file); err != nil {
			t.Fatal(err)
		}
	}
	up.ProduceWhileDown(records(topic, 2)...) // acknowledged only once the others have dropped the broker
	want := up.Read(topic)[topic+"-0"]

	p := &page{t: t, dir: base}
	ask, then := p.question(p.shell("kafsck status " + harmed))
	next := ask + " && " + p.line(then, `(kafsck repair .*)`)
	p.shell(strings.NewReplacer("HOST:PORT", up.Address(), "OUT", filepath.Join(t.TempDir(), "kept")).Replace(next))
	p.mayStart("--leaders topics.txt", harmed)

	up.StartNode(2)
	up.Move(topic, 3, 1, 2)
	if got := up.Read(topic)[topic+"-0"]; got.Records != 300 || got.Digest != want.Digest {
		t.Errorf("a consumer gets %d records, or other ones than before", got.Records)
	}
}
