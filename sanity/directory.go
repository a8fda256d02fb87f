package sanity

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"

	"github.com/kafsck/kafsck/internal/finding"

	"github.com/kafsck/kafsck/internal/broker/kafkaversion"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/logdir/brokerlock"
	"github.com/kafsck/kafsck/internal/statefile"
)

// dirState is read once for all partitions of a log directory.
type dirState struct {
	dir  *logdir.Dir
	once sync.Once

	report  *report
	meta    *statefile.MetaProperties
	live    bool
	closed  bool
	offsets [4]statefile.PartitionOffsets // in the order of offsetCheckpoints
}

// offsetCheckpoints lists the four checkpoints, and what a broker does if one
// is broken.
var offsetCheckpoints = [4]struct {
	entry  func(*logdir.Dir) *logdir.Entry
	what   string
	broker string
}{
	{func(d *logdir.Dir) *logdir.Entry { return d.RecoveryPoints }, "recovery point", "the broker logs a warning and recovers every partition from its first segment on"},
	{func(d *logdir.Dir) *logdir.Entry { return d.HighWatermarks }, "high watermark", "the log directory goes offline"},
	{func(d *logdir.Dir) *logdir.Entry { return d.LogStarts }, "log start", "the broker logs a warning, and deleted records come back"},
	{func(d *logdir.Dir) *logdir.Entry { return d.CleanerOffsets }, "cleaner offset", "the log cleaner doesn't clean this log dir"},
}

// directory checks the files in a log directory outside its partitions.
func (c *checker) directory(_ context.Context, d *dirState) *unitResult {
	d.load(c)
	c.absent(d)
	return &unitResult{report: d.report, dir: d}
}

// load reads the small files of the directory, once.
func (d *dirState) load(c *checker) {
	d.once.Do(func() {
		d.report = &report{}
		d.closed = d.dir.CleanShutdown != nil
		d.lock()
		for _, issue := range d.dir.Issues {
			d.report.issue(issue, d.live)
		}
		d.names(c.reads)
		files := newPartitionCheck(context.Background(), c, &logdir.Partition{Path: d.dir.Path}, environment{live: d.live})
		files.report = d.report
		if e := d.dir.MetaProperties; e != nil {
			m, ok := readState(files, e, finding.MetaPropertiesMalformed, "the broker does not start", statefile.ReadMetaProperties)
			if ok {
				d.meta = &m
				d.identity(c.reads)
			}
		}
		for i, k := range offsetCheckpoints {
			if e := k.entry(d.dir); e != nil {
				read, _ := readState(files, e, finding.CheckpointMalformed, k.broker, statefile.ReadOffsetCheckpoint)
				d.offsets[i] = read.ByPartition()
			}
		}
		if e := d.dir.Bootstrap; e != nil {
			files.kraftCheckpoint(e)
		}
	})
}

// identity reports that meta.properties lacks an id. Only brokers with ZooKeeper
// start without the ids, and these have no metadata log.
func (d *dirState) identity(reads *release) {
	if reads == nil && d.dir.Has(logdir.MetadataTopic, 0) {
		reads = newRelease(kafkaversion.Latest)
	}
	reads.metaProperties(d)
}

// lock determines whether a broker is using the directory.
func (d *dirState) lock() {
	if d.dir.Lock == nil {
		return
	}
	h, err := brokerlock.Of(d.dir.Path)
	if err != nil {
		// Unknown: don't excuse anything with a running broker.
		return
	}
	d.live = h.Held
}

func (d *dirState) names(reads *release) {
	for i := range d.dir.Leftovers {
		e := &d.dir.Leftovers[i]
		f := finding.At(finding.FileLeftover, e.Path)
		f.Message, f.Broker = leftover(e.File.Suffix)
		d.report.add(f)
	}
	for i := range d.dir.UnknownDirs {
		f := finding.At(finding.FileName, d.dir.UnknownDirs[i].Path)
		f.Message = "the name of the directory is not TOPIC-PARTITION"
		f.Broker = "the broker does not start: the name isn't valid for a partition"
		if d.dir.MetaProperties != nil { // otherwise these may be files that somebody collected
			f.Severity = finding.Error
		}
		d.report.add(f)
	}
	if e := d.dir.RemoteIndexCache; e != nil && reads != nil && !reads.is(remoteCacheReleases) {
		d.report.add(reads.refusedName(e.Path, e.Name, remoteCacheReleases))
	}
}

// member checks a partition of a log directory.
func (c *checker) member(ctx context.Context, d *dirState, ref logdir.PartitionRef) *unitResult {
	d.load(c)
	env := environment{live: d.live, closedCleanly: d.closed, cleaned: d.cleaned(ref.Dir), marker: ref.Dir.Marker}
	env.recoveryPoint, _ = d.offsets[0].Lookup(ref.Dir.Topic, ref.Dir.Partition)
	env.logStart, _ = d.offsets[2].Lookup(ref.Dir.Topic, ref.Dir.Partition)
	p, err := ref.Open()
	if err != nil {
		check := newPartitionCheck(ctx, c, p, env)
		if !errors.Is(err, os.ErrNotExist) || !d.live {
			check.report.unreadable(ref.Path, -1, err)
		}
		return &unitResult{report: check.report, dir: d}
	}
	r := c.partition(ctx, p, env, d)
	if r.partition != nil {
		d.outOfRange(r.partition)
	}
	return r
}

// cleaned reports whether a log cleaner has worked on a partition.
func (d *dirState) cleaned(p logdir.PartitionDir) bool {
	_, ok := d.offsets[3].Lookup(p.Topic, p.Partition)
	return ok
}

// outOfRange compares the checkpointed log start with the end of a log. Package
// evidence compares the other checkpoints.
func (d *dirState) outOfRange(p *partitionCheck) {
	m := p.env.marker
	if p.endOffset < 0 || p.trust.partition.any(damaged) || m == logdir.Delete || m == logdir.Stray || d.live {
		return
	}
	const logStarts = 2
	offset, ok := d.offsets[logStarts].Lookup(p.p.Dir.Topic, p.p.Dir.Partition)
	if !ok || offset <= p.endOffset {
		return
	}
	f := finding.At(finding.CheckpointOffsetOutOfRange, d.dir.LogStarts.Path)
	f.Offset, f.LastOffset = offset, offset
	f.Message = fmt.Sprintf("the %s of %s is %d, but the log ends at %d", offsetCheckpoints[logStarts].what, p.p.Dir.String(), offset, p.endOffset)
	f.Broker = "the log would start after its end: the broker deletes all segments of the partition"
	f.Detail.Topic = p.p.Dir.Topic
	f.Detail.Partition = new(p.p.Dir.Partition)
	p.report.add(f)
}
