package startup

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/producerstate"
)

// This file has the entry point of the simulation, Partition, and its result, a Prediction.

// Options describe the broker that starts, and what it knows about the
// partition.
type Options struct {
	Version kafkaversion.Version
	// Interval is index.interval.bytes, MaxIndexSize segment.index.bytes.
	Interval     int64
	MaxIndexSize int
	// Clean means that the log directory has a clean-shutdown marker.
	Clean bool
	// RecoveryPoint and LogStart are the checkpointed offsets, or 0.
	RecoveryPoint, LogStart int64
	// Tiered means that older segments may be in remote storage, so LogStart isn't raised to the first base offset.
	Tiered bool
	// OnlyOutcome limits the Prediction to Loads, Failure, offsets, epochs, producers and snapshots. It then only
	// reads what a broker reads, which after a clean shutdown is the end of the last segment and
	// the small files.
	OnlyOutcome bool

	replay bool // ignore the existing producer snapshots, to compute what they should contain
}

// Action is what a broker does with a file.
type Action string

// The actions.
const (
	Keep         Action = "keep"          // left unchanged
	Recover      Action = "recover"       // scanned to its end, and its indexes are rebuilt
	RebuildIndex Action = "rebuild-index" // scanned because an index is missing or bad
	Split        Action = "split"         // divided, because offsets don't fit
	Truncate     Action = "truncate"      // truncated at a position
	Empty        Action = "empty"         // truncated to size 0
	Delete       Action = "delete"        // the whole segment is deleted
	Remove       Action = "remove"        // deleted because it isn't part of the log, or no longer
	Rename       Action = "rename"        // a .swap file is put in its place
	Rewrite      Action = "rewrite"       // a snapshot is written again, or a checkpoint loses entries
)

// rank orders the actions by their effect on a segment. If several apply to a log, the highest one is reported.
// Rewrite never applies to a log.
func (a Action) rank() int {
	return slices.Index([]Action{Keep, Recover, RebuildIndex, Rename, Split, Truncate, Empty, Remove, Delete}, a)
}

// Loss is the data that is lost. Zero bytes at the end of a log don't count, and neither do records below the log start offset.
type Loss struct {
	Batches, Records, Bytes int64
	// FirstOffset and LastOffset, FirstTime and LastTime enclose the lost
	// records, as far as known; −1 unknown. Times are epoch milliseconds.
	FirstOffset, LastOffset int64
	FirstTime, LastTime     int64
	// IntactBatches and IntactRecords count those whose checksum is right.
	IntactBatches, IntactRecords int64
	// DeletedBatches and DeletedBytes are removed too, but only have records below the log start offset.
	DeletedBatches, DeletedBytes int64
}

// NoLoss returns a loss of nothing.
func NoLoss() Loss { return Loss{FirstOffset: -1, LastOffset: -1, FirstTime: -1, LastTime: -1} }

// Any reports whether anything is lost.
func (x *Loss) Any() bool { return x.Batches > 0 || x.Bytes > 0 }

// RemovesData reports whether anything but zeros is removed, if only deleted records.
func (x *Loss) RemovesData() bool { return x.Any() || x.DeletedBytes > 0 }

// Add adds another loss.
func (x *Loss) Add(o Loss) {
	x.Batches += o.Batches
	x.Records += o.Records
	x.Bytes += o.Bytes
	x.IntactBatches += o.IntactBatches
	x.IntactRecords += o.IntactRecords
	x.DeletedBatches += o.DeletedBatches
	x.DeletedBytes += o.DeletedBytes
	x.offsets(o.FirstOffset, o.LastOffset)
	x.times(o.FirstTime, o.LastTime)
}

func (x *Loss) offsets(first, last int64) { widen(&x.FirstOffset, &x.LastOffset, first, last) }

func (x *Loss) times(first, last int64) { widen(&x.FirstTime, &x.LastTime, first, last) }

func widen(low, high *int64, first, last int64) {
	if first >= 0 && (*low < 0 || first < *low) {
		*low = first
	}
	*high = max(*high, last)
}

// Decision is what happens to one file.
type Decision struct {
	File       string // its path, which begins with a path from the command line
	BaseOffset int64  // of a segment's file; −1 for others
	Action     Action
	SizeBefore int64
	SizeAfter  int64
	// Position is where a log is truncated, or where its load fails; otherwise
	// −1.
	Position int64
	// Reason is the code of the matching finding, or one of this package's
	// reasons. Text may give details.
	Reason, Text string
	Lost         Loss
	// Damage is the fault at Position if the segment is truncated there and then deleted, and otherwise "". Reason then
	// only says why it is deleted.
	Damage finding.Code
	// FormatTooNew means that the log is truncated at an intact batch, whose format the release doesn't know.
	FormatTooNew bool
	// BatchesRead counts the valid batches of a log that the broker recovers.
	BatchesRead int64
	// Unflushed means that the broker recovers the log because of an unclean shutdown, whatever the Action is.
	Unflushed bool
}

// Rebuilds reports whether startup certainly replaces or deletes the old indexes of a log.
func (d *Decision) Rebuilds() bool { return d.Action != Keep && d.Action != Rename }

// Segment is a segment of the loaded log.
type Segment struct {
	BaseOffset int64 `json:"baseOffset"`
	Size       int64 `json:"size"`
}

// SnapshotFile is a producer snapshot with the state before an offset.
type SnapshotFile struct {
	Path   string
	Offset int64
}

// Prediction is what a broker does with a partition at startup.
type Prediction struct {
	Path      string
	Partition string // the topic and partition, without marker
	Marker    logdir.Marker
	Options   Options

	Loads   bool
	Failure *Failure // the uncaught exception, with the file that causes it; nil if the partition loads

	LogStart, LogEnd int64
	// LastStable is where read_committed consumers stop once all replicas have
	// the log: at its end, or at the start of the oldest open transaction.
	LastStable    int64
	RecoveryPoint int64 // after startup
	// Producers is the broker's producer state afterwards. It is empty if the
	// log doesn't load. The expiry of producers is ignored.
	Producers *producerstate.State
	// Open are the producers that are in a transaction afterwards, the oldest transaction first.
	Open []statefile.ProducerEntry
	// TrustedSnapshot is the existing file from which the producer state starts. After a crash,
	// that is the one before the first segment to recover. It is zero if the broker reads none.
	TrustedSnapshot SnapshotFile

	// Forgotten are the producers in the log that the broker doesn't know, because it found no snapshot after a clean
	// shutdown.
	Forgotten Forgotten
	Snapshots []Snapshot // producer snapshots that the broker writes, by offset
	Segments  []Segment
	Decisions []Decision
	Lost      Loss
	// PastEnd is what remains in the newest segment at or past LogEnd: fetches
	// from there fail, and new records get the same offsets.
	PastEnd Loss
	// FormatTooNew means that records are Lost or PastEnd because the release doesn't know the format of their batches.
	FormatTooNew bool
	// Epochs are the leader epochs afterwards; EpochsBefore is their number
	// before.
	Epochs       []statefile.EpochEntry
	EpochsBefore int
	// Metadata means that this is the metadata log.
	Metadata bool
	// AbsentSnapshots and RefusedIndexes are only set for a tiered log, and the former only if it loads. Both are sorted by offset.
	AbsentSnapshots []AbsentSnapshot
	RefusedIndexes  []RefusedIndex

	// Removed are the names that exist only before startup, Added those that exist only afterwards.
	// Deferred deletions have not happened yet.
	Removed, Added []string
}

// The reasons that this package gives for a Decision. A few of them, such as file-leftover, are also codes of findings.
const (
	reasonLeftover   = "file-leftover"
	reasonOrphan     = "file-orphan"
	reasonUnflushed  = "not-flushed"          // it is above the recovery point after an unclean shutdown
	reasonAfterCut   = "after-damage"         // an earlier segment was truncated
	reasonBelowStart = "end-below-start"      // the log ends below its start offset
	reasonReplaced   = "replaced-by-swap"     // its content is in a .swap file
	reasonOfSegment  = "of-deleted-segment"   // its segment is deleted
	reasonRecovered  = "of-recovered-segment" // recovering an earlier segment deletes it
	reasonAboveEnd   = "snapshot-above-log-end"
	reasonFails      = "load-fails"
	reasonSwap       = "swap-complete"
	reasonRebuilt    = "snapshot-rebuilt"

	reasonCorruptSnapshot = "snapshot-corrupt"
)

// Partition returns what a broker does with the listed partition. An error means that this can't be determined,
// because a file can't be read or the context ended.
//
// It reads through a view, which keeps the files of one moment open even if a running broker renames or deletes
// them. If the caller is already inside p.View, the prediction describes the same files as the caller's view.
func Partition(ctx context.Context, p *logdir.Partition, o Options) (prediction *Prediction, err error) {
	// View calls the function again if it returns ErrChanged while a broker is running. View's own error means
	// that the partition couldn't be listed again, as when the broker has deleted it.
	gone := p.View(ctx, func(v *logdir.View) error {
		prediction, err = predict(ctx, v, o)
		// These errors suggest that a running broker has changed the files during the simulation.
		if errors.Is(err, fs.ErrNotExist) || errors.Is(err, errShrunk) || errors.As(err, new(*indexfile.KafkaError)) {
			return logdir.ErrChanged
		}
		return nil
	})
	return prediction, cmp.Or(gone, err)
}

func newPrediction(p *logdir.Partition, o Options) *Prediction {
	return &Prediction{
		Path: p.Path, Partition: partitionOf(p), Marker: p.ParsedName.Marker, Metadata: p.HasName && p.ParsedName.Topic == logdir.MetadataTopic,
		Options: o, Lost: NoLoss(), PastEnd: NoLoss(), Producers: producerstate.New(o.Version, 0),
	}
}

func predict(ctx context.Context, v *logdir.View, o Options) (*Prediction, error) {
	p := v.Partition
	for _, issue := range p.Issues {
		if issue.Kind == logdir.Unreadable || issue.Kind == logdir.Vanished {
			return nil, issue
		}
	}
	if o.Version.Before(0, 11) {
		o.LogStart = 0 // there is no such checkpoint
	}
	l := &load{
		ctx: ctx, options: o, view: v, partition: partitionOf(p), dir: newDirectory(v), logs: make(map[string]*logDecision),
		deleting:     strings.HasSuffix(dirName(p.Path), "-delete"),
		prediction:   newPrediction(p, o),
		deletedBelow: min(o.LogStart, situation.LogStartOf(p).DeletedBelow()),
	}
	// Each .log and .log.swap begins as Keep. The simulation updates these decisions, which stay under the name that
	// the file had before startup (its origin).
	for _, name := range l.dir.names() {
		if strings.HasSuffix(strings.TrimSuffix(name, sufSwap), extLog) {
			base, thrown := offsetOf(name)
			if thrown != nil {
				base = -1
			}
			size := l.dir.files[name].size
			l.logs[name] = &logDecision{File: l.dir.abs(name), BaseOffset: base, Action: Keep, SizeBefore: size, Position: -1, Lost: NoLoss()}
		}
	}
	if o.replay {
		l.dir.forgetSnapshots() // all producer snapshots above the first segment
	}
	// If Kafka would throw an exception, that is a result and not an error: l.failureOnDisk returns it as a *Failure,
	// which names the directory unless a file is already known as the cause.
	err := l.failureOnDisk(l.run(), "", noPosition)
	if err != nil && !errors.As(err, &l.prediction.Failure) {
		return nil, err
	}
	l.prediction.Loads = err == nil
	if err != nil {
		l.recordFailure(l.prediction.Failure)
	}
	if l.epochs != nil {
		l.prediction.Epochs = l.epochs.Entries
	}
	l.prediction.Snapshots = l.dir.writtenSnapshots()
	if o.Tiered && l.prediction.Loads {
		l.prediction.AbsentSnapshots = l.absentSnapshots()
	}
	if o.OnlyOutcome {
		return l.prediction, nil
	}
	// listChanges compares the directory before and after startup to complete Decisions, Lost, Segments, Removed
	// and Added. The other two calls fill in PastEnd and Forgotten.
	if err := errors.Join(l.listChanges(), l.findPastEnd(), l.findForgotten()); err != nil {
		return nil, err
	}
	return l.prediction, nil
}

// recordFailure records an exception for the log that caused it. It also gives the exception the class name that it has
// in the simulated Kafka release.
func (l *load) recordFailure(f *Failure) {
	if p := l.logs[f.origin]; p != nil {
		p.Position = f.Position
		p.Text = f.Error()
		p.Reason = f.Reason
	}
	f.KafkaError = withFormerName(f.KafkaError, l.options.Version)
}

// TakesLogDirOffline reports whether loading fails with an IOException, which takes the log directory
// offline. Any other exception stops the broker, and before 1.0 every exception does (KIP-112).
func (p *Prediction) TakesLogDirOffline() bool {
	return p.Failure != nil && p.Failure.takesLogDirOffline(p.Options.Version)
}

// Code returns the finding code that fits the reason of a failure or of a loss.
func Code(reason string) finding.Code {
	code, ok := finding.ParseCode(reason)
	switch {
	case ok:
		return code
	case reason == reasonBelowStart:
		return finding.CheckpointOffsetOutOfRange
	case reason == reasonReplaced:
		return finding.FileLeftover
	}
	return finding.LoadFails
}
