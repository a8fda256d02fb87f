package survey

import (
	"fmt"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir"
)

func TestOnlyABrokersCurrentLogIsNamedAfterIt(t *testing.T) {
	p := newSite(t, "a a", copyDir("0/t-0", marked("0", "future")), only("0"), from("1")).partition()
	for _, r := range p.Replicas[1:] {
		if r.Title() != r.Path || p.OnBroker(r.Node) == r {
			t.Errorf("%s counts as %s", r.Path, r.Title())
		}
	}
}

func TestWhenACopyMayBeCompacted(t *testing.T) {
	may := func(_ *Partition, r *Replica) bool { return r.mayBeCompacted() }
	checkVariants(t, newSite(t, "a", remove("0/"+cleanerOffsets)).partition, may, []variant{
		{"the cleaner's checkpoint is gone", unchanged, true},
		{"a backup never has one", func(_ *Partition, r *Replica) { r.Backup = true }, false},
		{"a backup of a compacted topic", func(_ *Partition, r *Replica) { r.Backup, r.Config.Cleaned = true, true }, true},
		{"the metadata log", func(_ *Partition, r *Replica) { r.Listing.ParsedName.Topic = logdir.MetadataTopic }, false},
	})
}

func TestWhichReplicasTakeTheirAssignmentFromTheMetadata(t *testing.T) {
	assignment := func(c *Cluster) string { return fmt.Sprint(c.Partitions[len(c.Partitions)-1].Assigned) }
	checkExamples(t, assignment, []example{
		{"a known partition", "a", after(kraft(0, 0)), "[0]"},
		{"an unknown partition number", "a", after(kraft(0, 0), copyDir("0/t-0", "0/t-1")), "[]"},
		{"the id of another topic", "a", after(kraft(0, 0), copyDir("0/t-0", "0/u-0")), "[]"},
		{"an unknown broker", "a", after(kraft(0, 0), remove("0/meta.properties")), "[]"},
	})
}
