package facts

import (
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/disk/statefile"
)

// This file has the results of comparing the replicas of each partition across brokers. Package survey fills them in.

// Compared is what the comparison of the replicas adds to a report, beside its problems.
type Compared struct {
	// GivenUp are the losses that earlier repairs have accepted. They are only known for the logs that were read.
	GivenUp []GivenUp
	// Lagging counts the replicas that are undamaged but lack committed records, which would be lost if such a
	// replica were elected.
	Lagging int
	// StartOrder lists the brokers to start first, so that no lagging replica is elected. It is nil if no order
	// achieves that. Its first StartTogether brokers are also controllers, and must all be running before any of
	// them can lead.
	StartOrder    []int32
	StartTogether int
	// NewDisk means that no broker has run on one of the log dirs, and no available source says which partitions
	// belong in it.
	NewDisk bool
	// Complete means that the replicas of every partition were compared with each other.
	Complete bool
	// DescribedTopics counts the topics in the --leaders file.
	DescribedTopics int
	// LeadersKnown means that the --leaders file is current for every partition of a topic.
	LeadersKnown bool
	// Unproven are the replicas that need a comparison with another replica.
	Unproven []UnprovenReplica
	// RestingOnMarker counts the replicas that would be unproven if their files came from a snapshot of a stopped broker.
	RestingOnMarker int
	// NonVoters are the controllers that a dynamic quorum doesn't count as voters, or may not.
	NonVoters []NonVoter
}

// UnprovenReplica is a replica that must be compared with another one before its broker starts, because its
// own files can't show whether it has lost records. There are three cases:
//
//   - It becomes the leader of an offline partition, although nothing proves that these are the files with which its
//     broker last ran. If it has lost its end, the other replicas delete those records too.
//   - It has a Gap, although its topic isn't compacted.
//   - Its own files raise a Doubt.
type UnprovenReplica struct {
	Partition string
	Replica   *Replica
	// Others are the brokers with the other replicas. If there is none, remote storage may have more records.
	Others   []int32
	Evidence EndEvidence
	LastRun  LastRun
	// Gap has the offsets between its segments that nothing explains, or is nil.
	Gap offsets.Spans
	// Doubt is that of the Replica, or "" in the other cases.
	Doubt string
}

// LastRun is what a log dir shows about the end of its broker's last run.
type LastRun uint8

// The states. Only ShutDownCleanly proves that the files have every record that the broker had.
const (
	Crashed  LastRun = iota // there is no clean-shutdown marker
	RanSince                // there is a marker, but the cluster knows of a later run, as after a restore
	ShutDownCleanly
)

// EndEvidence is what shows that an UnprovenReplica has all its records.
type EndEvidence uint8

// The kinds of evidence.
const (
	NoEvidence EndEvidence = iota // nothing, so its broker shouldn't start yet
	ByOtherCopy
	ByRepair   // a repair has written the replica since the partition was seen offline
	ByOperator // --assume-complete
)

// UnprovenWith returns the unproven replicas that have one kind of evidence.
func (c *Compared) UnprovenWith(evidence EndEvidence) []UnprovenReplica {
	return slices.DeleteFunc(slices.Clone(c.Unproven), func(a UnprovenReplica) bool { return a.Evidence != evidence })
}

// UnprovenText says why some unproven replicas keep their broker from starting.
func UnprovenText(unproven []UnprovenReplica) string {
	first := unproven[0]
	if first.Doubt != "" {
		return first.Partition + " " + first.Doubt
	}
	if first.Gap != nil {
		return fmt.Sprintf("%s lacks %s although the topic isn't compacted, so a segment may have been deleted", first.Partition, first.Gap)
	}
	waiting := slices.DeleteFunc(slices.Clone(unproven), func(a UnprovenReplica) bool { return a.Gap != nil || a.Doubt != "" })
	who := first.Partition + " waits"
	if more := len(waiting) - 1; more > 0 {
		who = fmt.Sprintf("%s and %s wait", first.Partition, text.Count(more, "more partition"))
	}
	why := "which didn't shut down cleanly"
	if first.LastRun == RanSince {
		why = "which has run again since these files were written"
	}
	where := "of the other replicas"
	if len(first.Others) == 0 {
		where = "in remote storage"
	}
	return fmt.Sprintf("%s for broker %d, %s, and nothing shows that it has all the records %s",
		who, first.Replica.LogDir.Evidence.NodeID(), why, where)
}

// NonVoter is a controller that starts as an observer. A dynamic quorum knows each voter by its
// node id and its directory id, and a new disk has a new directory id.
type NonVoter struct {
	LogDir  *LogDir
	Listing VoterListing
	// OldDirectoryID is set if Listing is ListedWithOldID.
	OldDirectoryID statefile.UUID
}

// VoterListing is how a dynamic quorum lists a controller.
type VoterListing uint8

// The listings.
const (
	ListedAsIs VoterListing = iota // or the quorum is static
	ListedWithOldID
	NotListed
	ListingUnknown // the disk is new, and no source shows the voters
)

// GivenUp is a range of offsets whose loss the operator accepted in an earlier repair.
type GivenUp struct {
	Partition string
	offsets.Span
}
