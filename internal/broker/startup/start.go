package startup

import (
	"context"
	"fmt"
	"iter"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/statefile"
	"github.com/kafsck/kafsck/internal/stream/ordered"
)

// DirOptions configure how a log directory is loaded.
type DirOptions struct {
	// Options are used for every partition. Clean, RecoveryPoint and LogStart
	// are set from the log directory.
	Options
	Unclean         bool // ignore a clean-shutdown marker
	NoRecoveryPoint bool // ignore a checkpoint
	Filter          logdir.Filter
	Workers         int
}

// Start is the start of a broker on a log directory, before the partitions
// (LogManager.loadLogs).
type Start struct {
	Path string
	// Marker means that there is a clean-shutdown marker; Clean means that it
	// is used.
	Marker, Clean bool
	// Failure prevents the broker from loading any partition.
	Failure *Failure
	// RecoveryPointsFault and LogStartsFault are why a checkpoint is ignored: a
	// broker then uses 0 for all partitions.
	RecoveryPointsFault, LogStartsFault error
	// Partitions is how many are loaded.
	Partitions int

	options DirOptions
	refs    []logdir.PartitionRef
	points  statefile.PartitionOffsets
	starts  statefile.PartitionOffsets
	seen    map[string]string
}

// Dir reads what a log directory contains about all of its partitions.
func Dir(d *logdir.Dir, o DirOptions) (*Start, error) {
	if err := d.Unread(); err != nil {
		return nil, err
	}
	s := &Start{Path: d.Path, Marker: d.CleanShutdown != nil, options: o, seen: make(map[string]string)}
	s.Clean = s.Marker && !o.Unclean
	s.refs = o.Filter.Select(d.Partitions)
	s.Partitions = len(s.refs)
	var err error
	if !o.Version.Before(0, 8, 1) && !o.NoRecoveryPoint {
		if s.points, s.RecoveryPointsFault, err = readCheckpoint(d.RecoveryPoints); err != nil {
			return nil, err
		}
	}
	if !o.Version.Before(0, 11) {
		if s.starts, s.LogStartsFault, err = readCheckpoint(d.LogStarts); err != nil {
			return nil, err
		}
	}
	s.Failure = Refusal(d)
	return s, nil
}

// readCheckpoint reads an offset checkpoint. An invalid one counts as empty.
func readCheckpoint(e *logdir.Entry) (offsets statefile.PartitionOffsets, fault, err error) {
	if e == nil {
		return nil, nil, nil
	}
	c, err := statefile.ReadFile(e.Path, statefile.ReadOffsetCheckpoint)
	if statefile.Damage(err) != nil {
		return nil, err, nil
	}
	return c.ByPartition(), nil, err
}

// Around reads the log dir around a partition directory. It returns nil if no
// broker has left files there: the partition is alone.
func Around(partition string, o DirOptions) (*Start, error) {
	target, err := logdir.Open(logdir.Parent(partition))
	if err != nil || target.Dir == nil {
		return nil, nil //nolint:nilerr // whatever it is, it's no log dir
	}
	if d := target.Dir; d.CleanShutdown == nil && d.RecoveryPoints == nil && d.LogStarts == nil && d.MetaProperties == nil {
		return nil, nil
	}
	return Dir(target.Dir, o)
}

// Of returns the options with which a partition of the directory is loaded.
func (s *Start) Of(dir logdir.PartitionDir) Options {
	o := s.options.Options
	if dir.IsMetadata() {
		// The controller always opens its log as after an unclean stop.
		o.Clean, o.RecoveryPoint, o.LogStart = false, 0, 0
		return o
	}
	o.Clean = s.Clean
	o.RecoveryPoint, _ = s.points.Lookup(dir.Topic, dir.Partition)
	o.LogStart, _ = s.starts.Lookup(dir.Topic, dir.Partition)
	return o
}

// Loaded is the plan for one partition directory, or why there is none.
type Loaded struct {
	Path      string
	Partition *logdir.Partition // the listing from which the plan was made; nil if there is none
	Plan      *Plan
	Err       error
}

// Plans yields the plans of the partitions in path order. It can be used only
// once.
func (s *Start) Plans(ctx context.Context) iter.Seq[Loaded] {
	refs := func(yield func(logdir.PartitionRef, error) bool) {
		for _, ref := range s.refs {
			if !yield(ref, nil) {
				return
			}
		}
	}
	return func(yield func(Loaded) bool) {
		work := func(ctx context.Context, _ int, ref logdir.PartitionRef) Loaded { return s.Load(ctx, ref) }
		for loaded, err := range ordered.Map(ctx, max(1, s.options.Workers), refs, work, nil) {
			if err != nil {
				loaded = Loaded{Path: s.Path, Err: err}
			}
			if loaded.Plan != nil {
				s.duplicate(loaded.Plan)
			}
			if !yield(loaded) {
				return
			}
		}
	}
}

// Load returns the plan of one partition of the log directory.
func (s *Start) Load(ctx context.Context, ref logdir.PartitionRef) Loaded {
	p, err := ref.Open()
	if err != nil {
		return Loaded{Path: ref.Path, Err: err}
	}
	if s.Failure != nil {
		return Loaded{Path: ref.Path, Partition: p, Plan: Untouched(p, s.Of(ref.Dir), s.Failure)}
	}
	plan, err := Partition(ctx, p, s.Of(ref.Dir))
	return Loaded{Path: ref.Path, Partition: p, Plan: plan, Err: err}
}

// Beside sets another log directory of the same broker, which is started first.
func (s *Start) Beside(o *Start) { s.seen = o.seen }

// duplicate finds a second directory of one partition, which stops the broker
// when both are loaded.
func (s *Start) duplicate(p *Plan) {
	if p.Marker == logdir.Delete || p.Marker == logdir.Stray || p.Metadata || !p.Loads {
		return
	}
	key := p.Partition + " " + string(p.Marker)
	other, twice := s.seen[key]
	s.seen[key] = p.Path
	if !twice {
		return
	}
	p.Loads = false
	p.Failure = &Failure{File: p.Path, Position: -1, Reason: string(finding.PartitionDuplicate), KafkaError: &indexfile.KafkaError{Class: classIllegalState, Message: fmt.Sprintf(
		"Duplicate log directories for %s are found in both %s and %s.", p.Partition, p.Path, other)}}
}
