// Package inventory summarises replicas: which offsets each segment has intact, and what the
// checkpoints say. Repairs are planned from these summaries alone, so a replica on another machine
// can be treated like a local one. The summaries are stored in digest files, so fields may be added
// but not changed.
package inventory

import (
	"iter"
	"math"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/kafka/broker/leaderepoch"
)

// Broker is the inventory of a stopped broker's log dirs.
type Broker struct {
	ClusterID string `json:"clusterId"`
	Node      int32  `json:"node"`
	// MetadataEpoch and MetadataOffset are the leader epoch and the offset at the end of the metadata log, or −1
	// if there is none. That log is the source of each replica's Assigned and Eligible.
	MetadataEpoch  int32      `json:"metadataEpoch"`
	MetadataOffset int64      `json:"metadataOffset"`
	Replicas       []*Replica `json:"replicas"`
	// LogDirs is the number of log dirs that were read. Unusable names the partitions in them that aren't among
	// the Replicas, such as unreadable ones.
	LogDirs  int      `json:"logDirs"`
	Unusable []string `json:"unusable,omitempty"`

	// Metadata summarises the broker's own metadata log. It is nil if that log can't be replayed.
	Metadata *evidence.Summary `json:"metadata,omitempty"`
	// MetadataSpoiled means that the metadata log has damage beyond files that can be rebuilt.
	MetadataSpoiled bool `json:"metadataSpoiled,omitempty"`
	// QuorumState is the content of the metadata log's quorum-state file, if that is intact.
	QuorumState string `json:"quorumState,omitempty"`
	// MetadataFiles lists the files of the metadata log, if they can replace a controller's log.
	MetadataFiles []File `json:"metadataFiles,omitempty"`
}

// File is a file of a partition.
type File struct {
	Name string `json:"name"`
	Size int64  `json:"size"`
}

// Replica is one partition directory. It has no segments if the directory is gone.
type Replica struct {
	Topic     string         `json:"topic"`
	Partition int32          `json:"partition"`
	TopicID   statefile.UUID `json:"topicId"` // zero if unknown
	Path      string         `json:"path"`
	Segments  []Segment      `json:"segments,omitempty"`

	// Assigned are the brokers with a replica, and Eligible those that may lead after startup. Both
	// are empty if unknown, as with ZooKeeper.
	Assigned []int32 `json:"assigned,omitempty"`
	Eligible []int32 `json:"eligible,omitempty"`

	Epochs leaderepoch.History `json:"epochs,omitempty"`
	// EpochsInferred means that Epochs come from the batches, not from the checkpoint.
	EpochsInferred bool `json:"epochsInferred,omitempty"`

	// LogStart and HighWatermark are the checkpointed offsets, or 0.
	LogStart      int64 `json:"logStart,omitempty"`
	HighWatermark int64 `json:"highWatermark,omitempty"`
	// LogStartBelieved means that LogStart is above 0, and that the files on its machine confirm or reach it.
	LogStartBelieved bool `json:"logStartBelieved,omitempty"`
	// WatermarkLost means that the checkpoint of the high watermarks is damaged, so any
	// record may be committed.
	WatermarkLost bool `json:"watermarkLost,omitempty"`
	// WatermarkOptional means that Kafka itself may have left this partition out of that checkpoint, or written 0
	// for it. A missing high watermark is then no sign of damage.
	WatermarkOptional bool `json:"watermarkOptional,omitempty"`
	// CleanerOffset is the offset below which these files have certainly been compacted.
	CleanerOffset int64 `json:"cleanerOffset,omitempty"`
	// CleanedTo is the offset below which compaction may have removed records.
	CleanedTo int64 `json:"cleanedTo,omitempty"`
	// CleanedByGaps is by how many offsets CleanedTo was raised only because of a few gaps in the log, which are
	// weak evidence of compaction. If they raise it from 100 to 130, CleanedByGaps is 30.
	CleanedByGaps int64 `json:"cleanedByGaps,omitempty"`
	// Survivors are the sorted offsets of a sample of records that compaction can't remove:
	// committed values whose key doesn't occur again in this log. Another replica with a gap there has lost them.
	Survivors []int64 `json:"survivors,omitempty"`
	// HeadGone means that the log begins later than its Epochs, although no retention applies. Only
	// digests from earlier releases set it; newer ones list those offsets in Missing.
	HeadGone bool `json:"headGone,omitempty"`
	// Missing are offsets that the replica had, and that are damaged or gone.
	Missing offsets.Spans `json:"missing,omitempty"`
	// Spare are the Missing offsets that another directory of the same broker has, such as orders-0.bak.
	Spare offsets.Spans `json:"spare,omitempty"`
	// AcceptedAsLost are the offsets that earlier repairs marked as lost, in the segments that were read.
	AcceptedAsLost offsets.Spans `json:"givenUp,omitempty"`
	// TailDamaged means that records with unknown offsets may follow the last intact
	// batch. A write that a crash interrupted doesn't count.
	TailDamaged bool `json:"tailDamaged,omitempty"`
	// EndUnknown means that the end of the log is missing, and no file shows how far it went.
	EndUnknown bool `json:"endUnknown,omitempty"`
	// Transactional means that the log may have transactions.
	Transactional bool `json:"transactional,omitempty"`
}

// Segment is one .log.
type Segment struct {
	Base int64 `json:"base"`
	// End is the offset after its last intact batch, or Base.
	End  int64 `json:"end"`
	Size int64 `json:"size"`
	// Head is the checksum of the batch with which the first run begins, or 0. It is used to verify
	// that a fetched file is this segment, and not one of another partition.
	Head uint32 `json:"head,omitempty"`
	// Damaged means that the file has bytes other than intact batches in order.
	Damaged bool  `json:"damaged,omitempty"`
	Runs    []Run `json:"runs,omitempty"`
}

// Run is a series of intact batches of one leader epoch. It has gaps only where
// compaction left them.
type Run struct {
	offsets.Span
	Epoch int32 `json:"epoch"` // −1 if the batches have none
	// Healed means that the batches are damaged, but can be corrected so that their checksums
	// match.
	Healed bool `json:"healed,omitempty"`
	// SubstitutesLostData means that an earlier repair wrote these transaction markers in place of lost ones.
	SubstitutesLostData bool `json:"standsIn,omitempty"`
}

// Start returns the first offset that the replica should have, or math.MaxInt64 if that is unknown.
func (r *Replica) Start() int64 {
	start := int64(math.MaxInt64)
	if len(r.Segments) > 0 {
		start = r.Segments[0].Base
	}
	if len(r.Missing) > 0 {
		start = min(start, r.Missing[0].First)
	}
	return start
}

// StartUnknown reports whether nothing is left that shows how many of the replica's records retention had deleted.
func (r *Replica) StartUnknown() bool {
	return len(r.Segments) == 0 && len(r.Epochs) == 0 && r.LogStart == 0 && r.Start() == 0
}

// IntactEnd returns the offset after the last intact batch.
func (r *Replica) IntactEnd() int64 {
	if n := len(r.Segments); n > 0 {
		return r.Segments[n-1].End
	}
	return 0
}

// HighestKnownEnd returns the log end that the replica is known to have had. It is above IntactEnd if the replica has
// lost its last records.
func (r *Replica) HighestKnownEnd() int64 { return max(r.IntactEnd(), r.Missing.End()) }

// Damaged reports whether any segment is damaged.
func (r *Replica) Damaged() bool {
	return slices.ContainsFunc(r.Segments, func(s Segment) bool { return s.Damaged })
}

// Runs yields the runs of all segments.
func (r *Replica) Runs() iter.Seq[Run] {
	return func(yield func(Run) bool) {
		for _, s := range r.Segments {
			for _, run := range s.Runs {
				if !yield(run) {
					return
				}
			}
		}
	}
}

// PresentOffsets returns the offsets of all runs.
func (r *Replica) PresentOffsets() offsets.Spans {
	var all []offsets.Span
	for run := range r.Runs() {
		all = append(all, run.Span)
	}
	return offsets.Union(all...)
}

// Healed returns the offsets of the batches that are damaged but can be corrected.
func (r *Replica) Healed() offsets.Spans {
	var all []offsets.Span
	for run := range r.Runs() {
		if run.Healed {
			all = append(all, run.Span)
		}
	}
	return offsets.Union(all...)
}

// Compacted returns the offsets outside the runs that compaction removed.
func (r *Replica) Compacted() offsets.Spans {
	return offsets.Between(r.Start(), min(r.CleanedTo, r.IntactEnd())).Minus(r.Missing).Minus(r.PresentOffsets())
}
