package sanity

import (
	"context"
	"iter"
	"path/filepath"
	"sync"
	"sync/atomic"

	"github.com/kafsck/kafsck/internal/finding"

	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/stream/budget"
	"github.com/kafsck/kafsck/internal/stream/ordered"
)

// checker is one run.
type checker struct {
	options Options
	onDisk  bool // paths are real, so other files can be found next to them
	done    <-chan struct{}
	left    atomic.Int64
	// parallelFrom is the smallest log, in bytes, that is read by several
	// workers.
	parallelFrom int64
	reads        *release // nil if no release is named
	probers      sync.Pool
	around       around
	source       func(path string) (File, int64, error) // opens files; tests have their own
}

func newChecker(ctx context.Context, o Options) *checker {
	if o.Workers < 1 {
		o.Workers = 1
	}
	onDisk := o.Open == nil
	if onDisk {
		o.Open = func(path string) (File, int64, error) {
			f, size, err := logdir.OpenFile(path)
			if err != nil {
				return nil, 0, err
			}
			return f, size, nil
		}
	}
	return &checker{options: o, onDisk: onDisk, parallelFrom: 4 << 20, reads: newRelease(o.KafkaVersion), done: ctx.Done(), source: o.Open}
}

// open opens a file for checking.
func (c *checker) open(path string) (*file, int64, error) {
	f, size, err := c.source(path)
	if err != nil {
		return nil, 0, err
	}
	return &file{f: f, r: c.options.Reading.Of(f), size: size, c: c}, size, nil
}

func (c *checker) takeProber(file string) *prober {
	p, ok := c.probers.Get().(*prober)
	if !ok {
		p = new(prober)
	}
	p.file, p.depth = file, c.options.Depth
	return p
}

func (c *checker) giveProber(p *prober) { c.probers.Put(p) }

// unit is a piece of work whose findings are reported together: a file, a
// partition, or the files in a log directory outside its partitions.
type unit struct {
	path string
	run  func(ctx context.Context) *unitResult
}

type unitResult struct {
	path      string
	report    *report
	partition *partitionCheck // nil if the unit isn't a partition
	dir       *dirState       // of the partition, or of the unit itself
	env       environment
	stopped   bool // the run was interrupted before the unit was complete
}

// Check checks the targets and passes each finding to emit: in the order of the
// targets, then by path, then by position. The order doesn't depend on the
// number of workers. An error of emit ends the run. If ctx ends, Check returns
// its error, and the findings and the summary cover everything checked until
// then, including unfinished units.
func Check(ctx context.Context, targets []*logdir.Target, o Options, emit func(*finding.Finding) error) (Summary, error) {
	ctx = budget.With(ctx, budget.Default)
	c := newChecker(ctx, o)
	var total Summary
	c.load(ctx, targets)
	units := c.plan(targets)
	total.Paths = int64(len(targets))
	c.left.Store(int64(len(units)))
	source := iter.Seq2[unit, error](func(yield func(unit, error) bool) {
		for _, u := range units {
			if ctx.Err() != nil || !yield(u, nil) {
				return
			}
		}
	})
	across := newAcross(o.Apart)
	work := func(share context.Context, _ int, u unit) *unitResult {
		defer c.left.Add(-1)
		if ctx.Err() != nil {
			return nil
		}
		r := u.run(budget.Hand(ctx, share))
		r.path, r.stopped = u.path, ctx.Err() != nil
		return r
	}
	// If ctx ends, unfinished units return what they have checked so far, which
	// is reported too.
	for r, err := range ordered.Map(context.WithoutCancel(ctx), c.options.Workers, source, work, nil) {
		if err != nil {
			return total, err
		}
		if r == nil {
			continue
		}
		across.see(r)
		c.reads.judge(r)
		findings := r.report.sorted()
		total.Add(r.report.summary)
		for _, f := range findings {
			if err := emit(f); err != nil {
				return total, err
			}
		}
		if o.Done != nil && !r.stopped {
			if err := o.Done(r.unit()); err != nil {
				return total, err
			}
		}
	}
	return total, ctx.Err()
}

// unit returns the argument for Options.Done.
func (r *unitResult) unit() Unit {
	u := Unit{Path: r.path, FirstOffset: -1, LastOffset: -1, Summary: r.report.summary}
	p := r.partition
	if p == nil || p.single {
		return u
	}
	u.IsPartition, u.Segments = true, len(p.p.Segments)
	if p.endOffset > 0 {
		u.FirstOffset, u.LastOffset = p.firstOffset, p.endOffset-1
	}
	return u
}

// inner returns how many cores one log may use now.
func (c *checker) inner() int {
	return max(1, c.options.Workers/max(1, min(c.options.Workers, int(c.left.Load()))))
}

// plan lists the work in order.
func (c *checker) plan(targets []*logdir.Target) []unit {
	var units []unit
	for _, t := range targets {
		switch {
		case c.options.DirsOnly && t.Dir == nil:
		case t.File != nil:
			units = append(units, unit{t.Path, func(ctx context.Context) *unitResult { return c.file(ctx, t.File) }})
		case t.Partition != nil:
			units = append(units, unit{t.Path, func(ctx context.Context) *unitResult {
				return c.partition(ctx, t.Partition, environmentBeside(t.Partition), nil)
			}})
		case t.Dir != nil:
			d := &dirState{dir: t.Dir}
			units = append(units, unit{t.Path, func(ctx context.Context) *unitResult { return c.directory(ctx, d) }})
			if c.options.DirsOnly {
				continue
			}
			for _, ref := range c.options.Filter.Select(t.Dir.Partitions) {
				units = append(units, unit{ref.Path, func(ctx context.Context) *unitResult { return c.member(ctx, d, ref) }})
			}
		}
	}
	return units
}

// partition checks a partition directory.
func (c *checker) partition(ctx context.Context, p *logdir.Partition, env environment, dir *dirState) *unitResult {
	if p.HasName {
		env.marker = p.Dir.Marker
	}
	var check *partitionCheck
	new(logdir.Patience).Until(ctx, func() bool { return env.live }, func() bool {
		check = newPartitionCheck(ctx, c, p, env)
		check.inner = c.inner()
		if ctx.Err() == nil {
			check.all()
		}
		if ctx.Err() == nil {
			check.evidence()
		}
		if !env.live || !check.report.alarms() || ctx.Err() != nil {
			return true
		}
		now := check.listingNow()
		if now != nil {
			p = now
		}
		return now == nil
	})
	return &unitResult{report: check.report, partition: check, dir: dir, env: env}
}

// environmentBeside returns what the log directory around a partition or file
// shows, if only that partition or file was given. Faults of that directory are
// not reported.
func environmentBeside(p *logdir.Partition) environment {
	env := environment{live: logdir.HeldAround(p.Path)}
	if f, _, err := logdir.OpenFile(filepath.Join(logdir.Parent(p.Path), logdir.KindCleanShutdown.String())); err == nil {
		env.closedCleanly = true
		_ = f.Close()
	}
	return env
}
