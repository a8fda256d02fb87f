package status

import (
	"context"
	"iter"
	"path/filepath"
	"time"

	"github.com/kafsck/kafsck/internal/broker/startup"
	"github.com/kafsck/kafsck/internal/evidence"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/statefile"
	"github.com/kafsck/kafsck/internal/stream/ordered"
	"github.com/kafsck/kafsck/sanity"
)

// Options describe the next start.
type Options struct {
	startup.DirOptions
	Clusters evidence.Clusters // see evidence.Load
	// Config is the broker's server.properties, nil if it isn't known.
	Config *statefile.ServerProperties
	Open   evidence.Opener // nil means from disk
	// Found replays the findings of a check that has already read everything.
	Found func(visit func(*finding.Finding) error) (sanity.Summary, error)
}

// LogDir is a log dir before the next start.
type LogDir struct {
	Path string
	// Says is the content of its small files.
	Says  *evidence.Dir
	Start *startup.Start

	list    *logdir.Dir
	whole   bool // all partitions were chosen, not only some by their paths
	options Options
}

// OpenLogDir reads the files that all partitions of a log dir share.
func OpenLogDir(list *logdir.Dir, o Options) (*LogDir, error) {
	says, err := evidence.OpenDir(list.Path, o.Clusters)
	if err != nil {
		return nil, err
	}
	start, err := startup.Dir(list, o.DirOptions)
	if err != nil {
		return nil, err
	}
	return &LogDir{Path: list.Path, Says: says, Start: start, list: list, options: o}, nil
}

// Replica is one partition directory: what the next start does with it, what its
// files show together, and who has another copy.
type Replica struct {
	startup.Loaded // its Partition is nil if the directory doesn't exist
	Dir            *LogDir
	Account        *evidence.Account // nil if there is an Err
	Copies         evidence.Copies
	// Name is the parsed name of the directory: the partition, and perhaps a
	// marker.
	Name logdir.PartitionDir

	worst *Problem
	// damaged means that it has problems other than missing records.
	damaged bool
}

// Problem returns the worst problem of the replica, nil if there is none. It is
// known after the replica was added to a report, and its advice after Decide.
func (r *Replica) Problem() *Problem { return r.worst }

// Replicas yields the partitions of the log dir in order of their paths, and then
// those whose directories are missing. It can be iterated only once.
func (d *LogDir) Replicas(ctx context.Context) iter.Seq[*Replica] {
	plans := func(yield func(startup.Loaded, error) bool) {
		for loaded := range d.Start.Plans(ctx) {
			if !yield(loaded, nil) {
				return
			}
		}
	}
	return func(yield func(*Replica) bool) {
		work := func(_ context.Context, _ int, loaded startup.Loaded) *Replica { return d.replica(loaded) }
		for r, err := range ordered.Map(ctx, max(1, d.options.Workers), plans, work, nil) {
			if err != nil || !yield(r) {
				return
			}
		}
		for _, a := range d.Says.Absent(d.list.Partitions, d.options.Filter) {
			if !yield(d.absent(a)) {
				return
			}
		}
	}
}

// Replica returns one partition of the log dir, even if the filter doesn't choose
// it.
func (d *LogDir) Replica(ctx context.Context, p *logdir.Partition) *Replica {
	return d.replica(d.Start.Load(ctx, logdir.PartitionRef{Path: p.Path, Dir: p.Dir, Link: p.Link}))
}

func (d *LogDir) replica(loaded startup.Loaded) *Replica {
	r := &Replica{Loaded: loaded, Dir: d}
	if loaded.Partition == nil {
		r.Name, _ = logdir.ParsePartitionDir(filepath.Base(loaded.Path))
		return r
	}
	r.Name = loaded.Partition.Dir
	known := evidence.Known{Unclean: d.options.Unclean, Open: d.options.Open}
	var err error
	if r.Account, err = d.Says.Partition(loaded.Partition, known); err != nil && r.Err == nil {
		r.Err = err
	}
	if r.Name.Marker == logdir.NoMarker {
		r.Copies = d.Says.Copies(r.Name.Topic, r.Account.ID, r.Name.Partition)
	}
	return r
}

// Alone returns a partition directory in the state after an unclean stop, without a
// recovery point. Its log dir is ignored, except for evidence that records existed.
func Alone(ctx context.Context, p *logdir.Partition, o Options) (*Replica, error) {
	dir := logdir.Parent(p.Path)
	says, err := evidence.OpenDir(dir, o.Clusters)
	if err != nil {
		return nil, err
	}
	d := &LogDir{Path: dir, Says: says, Start: new(startup.Start), list: &logdir.Dir{Path: dir}, options: o}
	d.options.Unclean = true
	plan, err := startup.Partition(ctx, p, o.DirOptions.Options)
	return d.replica(startup.Loaded{Path: p.Path, Partition: p, Plan: plan, Err: err}), nil
}

// absent returns a partition whose directory is missing: the broker will create it
// again.
func (d *LogDir) absent(a *evidence.Account) *Replica {
	name, _ := logdir.ParsePartitionDir(filepath.Base(a.Path))
	return &Replica{
		Loaded:  startup.Loaded{Path: a.Path, Plan: startup.Made(a.Path, name, d.options.Options)},
		Dir:     d,
		Account: a,
		Copies:  d.Says.Copies(name.Topic, a.ID, name.Partition),
		Name:    name,
	}
}

// LastWrite returns when a log of the replica was last written.
func (r *Replica) LastWrite() time.Time {
	var last time.Time
	if r.Partition != nil {
		for i := range r.Partition.Segments {
			if t := r.Partition.Segments[i].ModTime(); t.After(last) {
				last = t
			}
		}
	}
	return last
}
