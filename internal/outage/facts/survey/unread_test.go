package survey

import (
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kafsck/kafsck/internal/disk/statefile/described"
)

func TestWhenAMissingDirectoryMayBeOnAnUnknownDisk(t *testing.T) {
	mayBeElsewhere := func(c *Cluster) string { return fmt.Sprint(drawnPartition(c).Replicas[0].MayBeOnUnknownDisk()) }
	// Another partition remains, because the checkpoints of an emptied disk may be stale.
	gone := together(copyDir("0/t-0", "0/u-0"), remove("0/t-0"), checkpoint(0, watermarks, 1))
	checkExamples(t, mayBeElsewhere, []example{
		{"nothing lists the disks", "a", after(gone), "true"},
		{"the configuration lists them", "a", after(gone, configure("zookeeper.connect=h:1")), "false"},
		{"the metadata lists them", "a", after(kraft(0, 0), register(0, 0), gone), "false"},
		{"the directory is there", "a", nil, "false"},
	})
}

func TestADiskThatWasNotGivenMayHaveAnUnreadCopy(t *testing.T) {
	mayBeOnOtherDisk := func(c *Cluster) string { return fmt.Sprint(drawnPartition(c).UnreadCopies().LogDirs) }
	checkExamples(t, mayBeOnOtherDisk, []example{
		{"the broker has registered only the given disk", "a", after(kraft(0, 0), register(0, 0)), "false"},
		{"it has registered a second one", "a", after(kraft(0, 0), register(0, 0, 1)), "true"},
	})
}

func TestAnEmptyLogDirMayBeAnUnmountedDisk(t *testing.T) {
	mayBeUnmounted := func(c *Cluster) string { return fmt.Sprint(drawnPartition(c).UnreadCopies().EmptyDir != "") }
	emptied := together(replaceDisk(0), leaders(-1, 0))
	checkExamples(t, mayBeUnmounted, []example{
		{"nothing shows that the disk is new", "a", after(emptied), "true"},
		{"--fill says so", "a", after(emptied, fill), "false"},
	})
}

func TestOnlyAFewBrokersWithUnreadCopiesAreNamed(t *testing.T) {
	for name, c := range map[string]struct {
		unread UnreadCopies
		want   string
	}{
		"one":     {UnreadCopies{Brokers: nodes(1)}, "broker 1"},
		"many":    {UnreadCopies{Brokers: nodes(1, 2, 3, 4, 5, 6, 7, 8, 9)}, "the other brokers"},
		"unknown": {UnreadCopies{UnknownBrokers: true}, "the other brokers"},
	} {
		if got := c.unread.Holders(); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestAProducerNeedsOnlyTheReplicasOfItsOwnCoordinator(t *testing.T) {
	const topic = "__transaction_state"
	s := newSite(t, "a")
	partitions := map[int32]*described.Partition{
		0: {Lists: &described.Lists{Replicas: nodes(1, 2)}},
		1: {Lists: &described.Lists{Replicas: nodes(2, 3)}},
	}
	c := Coordinators{
		Store:   s.open(s.Dirs),
		Leaders: &described.Cluster{Topics: map[string]*described.Topic{topic: {Name: topic, PartitionCount: 2, Partitions: partitions}}},
	}
	for log, want := range map[string][]int32{topic + "-0": {1, 2}, topic + "-1": {2, 3}, anyCoordinatorLog: {1, 2, 3}} {
		if got := c.findUnread(c.Store.Dirs()[0], log).Brokers; !slices.Equal(got, want) {
			t.Errorf("%s: got the brokers %v, want %v", log, got, want)
		}
	}
}

func TestJoiningUnreadCopies(t *testing.T) {
	onOne := UnreadCopies{Log: "a", Brokers: nodes(1)}
	copiedFromTwo := UnreadCopies{Log: "a", Brokers: nodes(2), AreCopied: true}
	for name, c := range map[string]struct{ a, b, want UnreadCopies }{
		"one has no unread copy": {onOne, UnreadCopies{Log: "b"}, onOne},
		"only one is copied":     {onOne, copiedFromTwo, UnreadCopies{Log: "a", Brokers: nodes(1, 2)}},
		"both are copied":        {copiedFromTwo, copiedFromTwo, copiedFromTwo},
		"a disk needs no copying": {
			copiedFromTwo, UnreadCopies{Log: "a", LogDirs: true},
			UnreadCopies{Log: "a", Brokers: nodes(2), LogDirs: true, AreCopied: true},
		},
		"a backup": {onOne, UnreadCopies{Log: "a", InBackup: true}, UnreadCopies{Log: "a", Brokers: nodes(1), InBackup: true}},
		"two logs": {
			onOne, UnreadCopies{Log: "b", UnknownBrokers: true},
			UnreadCopies{Log: anyCoordinatorLog, Brokers: nodes(1), UnknownBrokers: true},
		},
	} {
		for _, got := range []UnreadCopies{c.a.With(c.b), c.b.With(c.a)} {
			if diff := cmp.Diff(c.want, got); diff != "" {
				t.Errorf("%s: %s", name, diff)
			}
		}
	}
}
