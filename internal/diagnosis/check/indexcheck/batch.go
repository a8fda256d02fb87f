package indexcheck

import (
	"fmt"
	"math"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
)

// The caller reads a segment's log and describes each batch as a Batch, and finally the whole log as an End. This
// package compares the entries of the .index, .timeindex and .txnindex with those descriptions. Many fields say how far
// the log itself can be trusted, so that damage or compaction isn't blamed on an index.

// Batch is what the checks need to know about a batch of the log.
type Batch struct {
	Position, End           int64 // bytes
	FirstOffset, LastOffset int64 // offsets
	MaxTimestamp            int64
	Magic                   int8
	AllowsAnyOffset         bool   // an index entry may have any of its offsets: it is compacted, or an undecoded wrapper
	Suspect                 bool   // its offsets contradict the surrounding batches, so its index entries stay unchecked
	Unreliable              bool   // its content is wrong despite a valid checksum, so its header can't refute an entry
	AfterGap                bool   // bytes directly before it could not be read or trusted
	Incomplete              bool   // the log is damaged before it, so records or markers may be hidden
	Abort                   *Abort // nil unless the batch is an abort marker
	Transactional           bool   // it has the records of a transaction, and is no marker
	ProducerID              int64
	// NewLeader means that the leader may have changed since the previous batch. A follower may then have truncated its
	// log here.
	NewLeader bool
}

// Transaction describes a transaction that the log shows as open at some offset.
type Transaction struct {
	FirstOffset int64
	After       int64 // offset of the producer's previous marker, −1 if there is none
}

// Abort describes an aborted transaction, as the log shows it at its marker.
type Abort struct {
	ProducerID  int64
	FirstOffset int64 // of the transaction; −1 if consumers can get no record of it
	// Stable is the last stable offset after the marker. It is −1 if a broker may not see the oldest open transaction
	// as open, because it began below the log start offset, or may have ended in a gap.
	Stable int64
	// StableBelow is the offset after one at which another producer's transaction was certainly open, and still is at
	// the marker. It is 0 if the log shows no such transaction. Unlike Stable, it doesn't depend on Known.
	StableBelow int64
	// BeginsBelow is the offset after one at which this transaction certainly had records, because neither a gap nor
	// damage separates them from the marker. It is 0 if the log shows no such records, and doesn't depend on Known.
	BeginsBelow int64
	// Since is the offset from which on the log was seen: the first one that was read, but at least the log start
	// offset. Only the start of a transaction at or after it can be confirmed, unless Known is set.
	Since   int64
	After   int64 // offset of the producer's previous marker, −1 if there is none
	Emptied bool  // the cleaner has removed all of its records
	// OfLater means that this marker doesn't belong to the transaction that began at FirstOffset, because its
	// producer epoch is too high, or a snapshot has shown its end. That transaction's own marker was lost to compaction or damage.
	OfLater bool
	// Known means that FirstOffset and Stable are certain: the log isn't damaged, and was read from its first record
	// or from a producer snapshot on.
	Known bool
	// Gaps reaches from the first gap in the log's offsets to the last one read so far. A transaction may have
	// begun in a gap, and so earlier than its remaining batches show.
	Gaps offsets.Spans
	// Resumed is the offset of the transaction's first batch that follows a gap, or 0 if no gap interrupts it.
	Resumed int64
	// GapsBetweenSegments has the first offset of each such gap, in order. A transaction may have ended in one, if a
	// segment is lost.
	GapsBetweenSegments []int64
	// Compacted means that such a gap passes for compaction, so that no other finding reports it.
	Compacted bool
	// LookBack is set if the transaction began in a segment that wasn't read, and that a cleaner
	// may have compacted. It returns BeganAt if that record is still there, or else −1.
	LookBack func() int64
	// BeganAt is the first offset of such a transaction according to a producer snapshot.
	BeganAt int64
	// MayBeGhost is set if the open transactions come from a snapshot. It reports whether compaction may have removed a
	// transaction that began at an offset in a segment that wasn't read.
	MayBeGhost func(firstOffset int64) bool
}

// End is what is known after the whole log was read.
type End struct {
	Size       int64 // of the log, in bytes
	LastOffset int64 // of the partition up to here; −1 if there is none
	Next       int64 // base offset of the next segment, unless this one is the newest
	Damaged    bool  // the end of the log is unknown
	Compacted  bool  // the partition is compacted
	// PolicyUnknown means that the log has a gap, which compaction may explain although nothing shows it.
	PolicyUnknown bool
	Newest        bool  // the segment is the newest one
	Interval      int64 // largest distance between correct entries of the .index, in bytes of the log
	// Unindexed is the log position of the last .index entry plus 1, or 0 if that is unknown. A broker adds entries to
	// both indexes together, so Interval and Unindexed show where the .timeindex should have entries.
	Unindexed int64
	Growing   bool // the indexes may still be preallocated: a broker is writing, or a recovery will trim them
	// Copied means that this is the newest segment of a copy, so that only its files show whether it is Growing.
	Copied bool
	// Remote means that this is a remote segment. No broker appends to it, even if it is the Newest in its folder.
	Remote bool
	// OffsetIndex is the layout of the .index, for the check of the .timeindex. It is nil if there is none.
	OffsetIndex *indexfile.Layout
	// Displaced means that bytes of the log are damaged or out of order. This
	// explains entries whose positions are all wrong by the same number of
	// bytes.
	Displaced bool
	// Holes has the log's holes. It also has the disputed holes of earlier logs, because a transaction may have begun there.
	Holes logcheck.Holes
	// ForSharing means that the findings must have no numbers from an index that may hold pieces of records.
	ForSharing bool
	// NewLeader means that a batch of the segment is from a NewLeader.
	NewLeader bool
	// NewLeaderFollows reports whether the batch after the segment may be from a NewLeader. It may be nil.
	NewLeaderFollows func() bool
}

// isActive reports whether a broker is going to append the offsets after LastOffset to this segment.
func (e *End) isActive() bool { return e.Newest && !e.Remote }

// describeOffsetPast returns the message for an entry whose offset is past the end of the log.
func (e *End) describeOffsetPast(offset int64) string {
	if e.Size == 0 || e.LastOffset < 0 {
		return fmt.Sprintf("the entry has offset %d, but the log has no records", offset)
	}
	return fmt.Sprintf("the entry has offset %d, but the log ends with offset %d", offset, e.LastOffset)
}

// clamp returns n as an int32, or the nearest int32.
func clamp(n int64) int32 { return int32(max(math.MinInt32, min(n, math.MaxInt32))) }
