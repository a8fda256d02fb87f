package evidence

import (
	"errors"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
)

// This file combines the ends of a replica's segments with its other files and the cluster's metadata.
// The result says which offsets are lost, and whether the next startup keeps the directory.

// Known is what the caller already knows about a partition.
type Known struct {
	// Unclean assumes that the broker crashed, even if there is a clean-shutdown marker.
	Unclean bool
	// ReportUnverified reports files that the broker may be unable to write, even if kafsck has only guessed
	// which operating system user the broker runs as.
	ReportUnverified bool
	// Doubts reports the Unexplained gaps that no sign of compaction excuses. That may take the headers of all batches.
	Doubts bool
	// Maps has the logs that the caller has read completely, by their paths. They aren't read again.
	Maps map[string]logcheck.Map
	// SequenceJumps has the paths of the logs in which a producer's sequence numbers jump, although the partition shows no
	// sign of compaction.
	SequenceJumps map[string]bool
	// MissingMarkers returns the result of [MissingMarkers]. It is nil unless the caller has seen a transaction that seems to
	// end in a gap, and is only called for a gap whose loss nothing else proves.
	MissingMarkers func() MarkerProofs
	// Producers means that the caller has seen a batch with a producer id.
	Producers bool
	// WatermarkReadFirst means that a running broker's high watermarks were read before its logs, so that no append
	// explains one past the end. The caller must still confirm such a loss.
	WatermarkReadFirst bool
}

// StartupAction is what the broker does with a partition directory at its next startup.
type StartupAction string

// The startup actions.
const (
	Stays  StartupAction = ""
	Delete StartupAction = "delete" // the directory is deleted
	Stray  StartupAction = "stray"  // it is renamed, and an empty partition begins in its place
)

// Missing is a range of offsets that existed but are in no log.
type Missing struct {
	First, Last int64
	// File is the log in which they should be. Position is where that log ends
	// too early, −1 if the log doesn't exist.
	File     string
	Position int64
	Evidence []finding.Claim
	// MayBeMore means that offsets after Last may be missing too, although no file proves that they existed.
	MayBeMore bool
	// DirectoryMissing means that the partition has no directory, so that retention may have deleted some of the offsets.
	DirectoryMissing bool
}

// Losses are ranges of missing offsets, in order.
type Losses []Missing

// Offsets returns the offsets of all ranges.
func (losses Losses) Offsets() offsets.Spans {
	spans := make([]offsets.Span, len(losses))
	for i, m := range losses {
		spans[i] = offsets.Span{First: m.First, Last: m.Last}
	}
	return offsets.Union(spans...)
}

// PartitionState is what all files of a partition show together.
type PartitionState struct {
	Path    string // of the partition directory, which may be missing
	Missing Losses
	// Uncertain are offsets that may be missing. Only another replica can show it.
	Uncertain Losses
	// Unexplained are gaps of whole segments in a topic of an unknown cleanup policy. Doubtful are those that have a finding.
	Unexplained, Doubtful offsets.Spans
	// MetadataGaps are the offsets that a metadata log lacks before its end. They aren't among the Findings, because a
	// check also sees the gaps inside a log, and reports both kinds together.
	MetadataGaps []finding.Finding
	// PresumedExpired are offsets before the first log that only a guess about retention explains.
	PresumedExpired offsets.Spans
	// PresumedRemote are such offsets that only a guess about tiering explains: their ZooKeeper broker uses tiered storage, but
	// nothing shows that this topic does.
	PresumedRemote offsets.Spans
	// SuspectedBeginning are the offsets before the first log of a running broker that would be reported if it were stopped, or nil.
	SuspectedBeginning *Missing
	// LogsInGaps may be renamed segments, although no other file proves that their offsets are missing. They are sorted
	// by base offset, and then by size.
	LogsInGaps []LogInGap
	// NotPacked are the offsets that may only be missing from the archive of a running broker. They have a finding.
	NotPacked offsets.Spans
	// Unproven is set if the directory is missing, but may not be lost.
	Unproven *UnprovenAbsence
	// Proofs has the paths of the files with evidence of a loss.
	Proofs        map[string]bool
	StartupAction StartupAction
	// Duplicates is nil unless the broker has another directory for the partition.
	Duplicates Duplicates
	// Retired means that the cluster has deleted or moved the partition on purpose, so its
	// StartupAction loses nothing.
	Retired bool
	// StartOffset and EndOffset are the first offset in the logs, and the one after the last. Both are −1 without a
	// .log.
	StartOffset, EndOffset int64
	// SegmentEnds describe at least the last batches of the logs, by the base offsets of their segments. These are the
	// segments of [logdir.Partition.AfterSwaps].
	SegmentEnds map[int64]logcheck.Map
	// TopicID is zero if partition.metadata doesn't have it.
	TopicID statefile.UUID
	// Topic is what the cluster knows about the topic, nil if it is unknown.
	Topic *cluster.Topic
	// Epochs are the leader epochs, none if they can't be trusted.
	Epochs []statefile.EpochEntry
	// Findings are the resulting findings, without damage of the logs.
	Findings []finding.Finding
	// Damage has the findings about the holes in SegmentEnds.
	Damage []*finding.Finding
}

// Gone returns the number of missing offsets in all gaps, with the first and
// the last one, −1 if there are none.
func (a *PartitionState) Gone() (count, first, last int64) {
	if len(a.Missing) == 0 {
		return 0, -1, -1
	}
	return a.Missing.Offsets().Count(), a.Missing[0].First, a.Missing[len(a.Missing)-1].Last
}

// stateBuilder is a PartitionState under construction.
type stateBuilder struct {
	*PartitionState
	logDir    *Dir
	partition *logdir.Partition
	known     Known
	isAbsent  bool // the partition has no directory
	// isBeginningConfirmed means that a running broker has had the time to move its leader epochs to the first log.
	isBeginningConfirmed bool

	producers bool           // some batch has a producer id
	swaps     []logdir.Entry // the .swap files, which partition already treats as renamed

	nonEmptyLogs []*logdir.Segment       // the segments whose .log has any bytes, in order
	headerMaps   map[string]logcheck.Map // of the logs whose headers wholeMap has read, by their paths
}

// Partition returns the state of a partition. The error is about files that could not be read; the
// state is still based on the others.
func (d *Dir) Partition(p *logdir.Partition, known Known) (*PartitionState, error) {
	// Look at the partition as startup will leave it, with complete .swap files in place of the old segments.
	swaps := p.Swapped()
	p = p.AfterSwaps()
	a := &stateBuilder{
		PartitionState: &PartitionState{Path: p.Path, StartOffset: -1, EndOffset: -1, SegmentEnds: make(map[int64]logcheck.Map)},
		logDir:         d,
		partition:      p,
		known:          known,
		producers:      known.Producers,
		swaps:          swaps,
		headerMaps:     make(map[string]logcheck.Map),
	}
	var errs []error
	a.TopicID = p.TopicID().Value
	if d.Cluster != nil && p.HasName {
		a.Topic = d.Cluster.Topic(p.ParsedName.Topic, a.TopicID)
	}
	a.Epochs = p.ValidEpochs()
	for i := range p.Segments {
		s := &p.Segments[i]
		if s.Log == nil {
			continue
		}
		if s.Log.Size > 0 {
			a.nonEmptyLogs = append(a.nonEmptyLogs, s)
		}
		end, err := a.endOf(s)
		if err != nil && !logdir.IsDeletedByBroker(err) {
			errs = append(errs, err)
		}
		for _, hole := range end.Holes {
			if hole.LosesRecords() {
				a.Damage = append(a.Damage, hole.Finding)
			}
		}
		a.SegmentEnds[s.BaseOffset] = end
		a.producers = a.producers || end.Producers
		if a.StartOffset < 0 {
			a.StartOffset = s.BaseOffset
		}
		a.EndOffset = max(a.EndOffset, end.NextOffset)
	}
	// Find the missing offsets, but only if the end of every log is known.
	if len(errs) == 0 {
		a.findMissingOffsets()
		a.findLogsInGaps()
		a.findUnexplainedGaps()
		a.warnOfUncertainGaps()
	}
	a.reportHangingReader()
	a.reportUndatedSegments()
	a.findStartupAction()
	a.findDuplicates()
	a.reportLogStartLeftBehind()
	a.reportForgottenProducers()
	a.reportEarlyRetention()
	a.reportTruncatedSegments()
	a.reportLostQuorumState()
	a.checkPermissions()
	return a.PartitionState, errors.Join(errs...)
}

// hasBatches reports whether a log has a batch.
func (a *stateBuilder) hasBatches() bool {
	for base, end := range a.SegmentEnds {
		if end.NextOffset > base {
			return true
		}
	}
	return false
}

// MayLackMore reports whether the missing offsets are only a lower bound of the loss. a is nil if the partition
// wasn't checked.
func (a *PartitionState) MayLackMore() bool {
	return a != nil && slices.ContainsFunc(a.Missing, func(m Missing) bool { return m.MayBeMore })
}
