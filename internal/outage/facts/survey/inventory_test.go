package survey

import (
	"fmt"
	"testing"
)

func TestWhatADigestSaysAboutTheMetadataLog(t *testing.T) {
	state := func(c *Cluster) string {
		p := c.Partitions[0]
		r := p.OnBroker(1)
		return flags{"spoiled": p.MetadataDamagedOn(1), "image": p.IntactImage(r) != nil, "quorum-state": p.QuorumState(r) != ""}.String()
	}
	// The answers must be the same for a log dir and for its digest.
	for _, given := range []step{only("0", "1"), digested("1")} {
		checkExamples(t, state, []example{
			{"an intact log", "a a", after(kraft(0, 0), voters(0), given), "image quorum-state"},
			{"a damaged log", "a a", after(kraft(0, 0), damageMetadata(1), given), "spoiled"},
			{"a damaged derived file", "a a", after(kraft(0, 0), write("1"+metadataDir+"/leader-epoch-checkpoint", "?"), given), ""},
		})
	}
	checkExamples(t, func(c *Cluster) string { return fmt.Sprint(c.Partitions[0].MetadataDamagedOn(1)) }, []example{
		{"a controller's log is missing", "a a", after(kraft(0, 0), voters(0, 1), remove("1"+metadataDir)), "true"},
		{"a broker's log is missing", "a a", after(kraft(0, 0), voters(0), remove("1"+metadataDir)), "true"},
	})
}

func TestWhenADigestProvesThatAReplicaIsGone(t *testing.T) {
	seen := func(c *Cluster) string { return fmt.Sprint("digested ", c.Report.Digested, ", unseen ", c.Unseen()) }
	const proved, unproved = "digested [1], unseen []", "digested [], unseen [1]"
	checkExamples(t, seen, []example{
		{"it covers the only disk", "a a", after(kraft(0, 0), register(1, 0), replaceDisk(1), digested("1")), proved},
		{"it covers one of two", "a a", after(kraft(0, 0), register(1, 0, 1), replaceDisk(1), digested("1")), unproved},
		{"the disks are unknown", "a a", after(kraft(0, 0), replaceDisk(1), digested("1")), unproved},
		{"there is no digest", "a a", after(kraft(0, 0), register(1, 0), only("0")), unproved},
		{"the replica can't be used", "a a", after(kraft(0, 0), register(1, 0), withID("1/t-0", otherID), digested("1")), unproved},
	})
}

func TestWhatADigestHasOfAReplica(t *testing.T) {
	summary := func(c *Cluster) string {
		r := drawnPartition(c).OnBroker(1)
		return fmt.Sprintf("spare %q, compacted to %d, unusable %v", digits(r.Spare), r.CleanedTo, c.Digest(1).Unusable)
	}
	checkExamples(t, summary, []example{
		{"a spare has its lost records", "a abc", after(copyDir("1/t-0", "1/t-0.bak"), damage(1, 1), digested("1")), `spare "1", compacted to 0, unusable []`},
		{"only its batches show compaction", "a a.c|d", after(remove("1/"+cleanerOffsets), digested("1")), `spare "", compacted to 2, unusable []`},
	})
}
