package compare

import (
	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/base/text/jsonvalue"
	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
)

// This file defines the JSON output of kafsck compare for two replicas of a partition, which are called a and b. The
// output is a series of Range objects, followed by one Summary.

// Kind is how two replicas relate over a range of offsets.
type Kind string

// The kinds.
const (
	Identical   Kind = "identical"    // the same bytes
	SameRecords Kind = "same-records" // the same records, in other batches or under other headers
	Different   Kind = "different"    // not the same records
	OnlyA       Kind = "only-a"       // b has no records at these offsets
	OnlyB       Kind = "only-b"       // a has no records at these offsets
)

// Reasons why one replica has no records at offsets that the other has.
const (
	BelowLogStart = "below-log-start" // its first offset is higher
	PastLogEnd    = "past-log-end"    // it lags, or was truncated
	Damaged       = "damaged"         // the data there is damaged
	Missing       = "missing"         // a gap without damage: compacted on one side, or lost
)

// Offset is an offset, or −1 for none, which is null in JSON.
type Offset = jsonvalue.Offset

// Part describes one replica's part of a range.
type Part struct {
	File     string `json:"file"` // the file where it begins
	Position int64  `json:"position"`
	Batches  int64  `json:"batches"`
	Records  int64  `json:"records"`
	Bytes    int64  `json:"bytes"`
	Epoch    int32  `json:"leaderEpoch"` // of its first batch
}

// Range is a run of offsets over which the replicas relate in the same way.
type Range struct {
	Type        string `json:"type"` // always "range"
	Kind        Kind   `json:"kind"`
	FirstOffset Offset `json:"firstOffset"`
	LastOffset  Offset `json:"lastOffset"`
	Reason      string `json:"reason"` // one of the reasons above for only-a and only-b; else ""
	Message     string `json:"message"`
	A           *Part  `json:"a"` // null if it has no records there
	B           *Part  `json:"b"`
	// For different ranges: the number of records that differ, and of those that
	// only one replica has.
	Differing int64 `json:"differing"`
	AloneInA  int64 `json:"aloneInA"`
	AloneInB  int64 `json:"aloneInB"`
	// DeletedRecords is how many records of an only-a or only-b range are below the log start offset.
	DeletedRecords int64 `json:"deletedRecords,omitempty"`
}

// Replica is one of the two in the summary.
type Replica struct {
	Path           string          `json:"path"`
	TopicID        *statefile.UUID `json:"topicId"`        // null if unknown
	LogStartOffset Offset          `json:"logStartOffset"` // of its first batch
	LogEndOffset   int64           `json:"logEndOffset"`
	LeaderEpoch    int32           `json:"leaderEpoch"` // the latest
	Batches        int64           `json:"batches"`
	Records        int64           `json:"records"`
	Damaged        int64           `json:"damaged"` // the number of damaged places
	// DamagedPlaces are the first of them.
	DamagedPlaces []*intact.Left `json:"damagedPlaces,omitempty"`

	doubts int64 // the damaged places that are zeros, in which there may never have been a batch
}

// Divergence describes where the leader epochs of the replicas diverge.
type Divergence struct {
	// Offset is the offset to which the follower truncates its log.
	Offset int64 `json:"offset"`
	// Leader is the replica with the larger leader epoch, a or b.
	Leader string `json:"leader"`
	// EpochA and EpochB are the epochs at that offset, −1 if a replica has no
	// record there.
	EpochA int32 `json:"leaderEpochA"`
	EpochB int32 `json:"leaderEpochB"`
	// Truncated is how many offsets the follower loses.
	Truncated int64 `json:"truncatedOffsets"`
}

// Summary is the last object of the report.
type Summary struct {
	Type string  `json:"type"` // always "compare-summary"
	A    Replica `json:"a"`
	B    Replica `json:"b"`
	// Number of offsets by kind of range.
	Identical   int64 `json:"identical"`
	SameRecords int64 `json:"sameRecords"`
	Different   int64 `json:"different"`
	OnlyA       int64 `json:"onlyA"`
	OnlyB       int64 `json:"onlyB"`
	// FirstDifference is the first offset at which the records differ; null if
	// there is none.
	FirstDifference Offset          `json:"firstDifference"`
	Divergence      *Divergence     `json:"divergence"`
	Equal           bool            `json:"equal"` // the same records on both sides
	Exit            outcome.Outcome `json:"exit"`  // of the whole run, set by the command
	// OnlyDeletedDiffer means that the replicas differ, but only below the log start offset.
	OnlyDeletedDiffer bool `json:"onlyDeletedDiffer,omitempty"`
	// Lacks is what replicas without differences or damage lack, which doesn't show as a difference.
	Lacks []finding.Finding `json:"-"`

	// futureA and futureB mean that the replica is a -future directory, and namesDiffer that the two directories are named
	// after different partitions.
	futureA, futureB, namesDiffer bool
	// differsBeforeEnd means that the replicas differ in more than where they end, and differsAfterStart in more than where
	// they begin.
	differsBeforeEnd, differsAfterStart bool
}

// noteDifference records where a finished range shows the replicas to differ.
func (s *Summary) noteDifference(r *Range) {
	if !r.Matches() {
		s.differsBeforeEnd = s.differsBeforeEnd || r.Reason != PastLogEnd
		s.differsAfterStart = s.differsAfterStart || r.Reason != BelowLogStart
	}
}

// OnlyStartsDiffer reports whether the replicas are undamaged, and only differ in where they begin.
func (s *Summary) OnlyStartsDiffer() bool {
	return s.differsBeforeEnd && !s.differsAfterStart && s.A.Damaged+s.B.Damaged == 0
}

// UnfinishedMove returns the replica, a or b, that is a -future copy and only lacks the newest records. Otherwise
// it returns "".
func (s *Summary) UnfinishedMove() string {
	damaged := s.A.Damaged+s.B.Damaged > 0
	switch {
	case s.differsBeforeEnd || damaged || s.Divergence != nil || s.DifferentTopics():
		return ""
	case s.futureA && s.OnlyB > 0:
		return "a"
	case s.futureB && s.OnlyA > 0:
		return "b"
	}
	return ""
}

// Outcome returns what the comparison means for the exit code. Any difference counts as damage, even if the cause is just
// an unfinished move.
func (s *Summary) Outcome() outcome.Outcome {
	doubts := s.A.doubts + s.B.doubts
	isFaulty := s.Different+s.OnlyA+s.OnlyB > 0 || s.A.Damaged+s.B.Damaged > doubts
	return max(outcome.Damage.If(isFaulty), outcome.Incomplete.If(doubts > 0))
}

// DifferentTopics reports whether the topic ids show that a and b aren't replicas of one partition.
func (s *Summary) DifferentTopics() bool { return topicsDiffer(&s.A, &s.B) }

func topicsDiffer(a, b *Replica) bool {
	return a.TopicID != nil && b.TopicID != nil && *a.TopicID != *b.TopicID
}
