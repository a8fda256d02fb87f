package sanity

import (
	"context"

	"github.com/kafsck/kafsck/internal/finding"

	"github.com/kafsck/kafsck/internal/broker/kafkaversion"
	"github.com/kafsck/kafsck/internal/logdir"
)

// dirCheck checks the files in a log directory outside its partitions.
type dirCheck struct {
	dir    *logdir.Dir
	report *report
}

// brokenCheckpoint says what a broker does if an offset checkpoint is malformed.
var brokenCheckpoint = map[logdir.Kind]string{
	logdir.KindRecoveryPoints: "the broker logs a warning and recovers every partition from its first segment on",
	logdir.KindHighWatermarks: "the log directory goes offline",
	logdir.KindLogStarts:      "the broker logs a warning, and deleted records come back",
	logdir.KindCleanerOffsets: "the log cleaner doesn't clean this log dir",
}

// directory checks a log directory without its partitions.
func (c *checker) directory(ctx context.Context, dir *logdir.Dir) *unitResult {
	d := c.dirFiles(ctx, dir)
	for _, issue := range dir.Issues {
		d.report.issue(issue, dir.Running())
	}
	d.names(c.reads)
	if says := c.store.DirEvidence(dir); says.Unread() == nil {
		for _, account := range says.Absent(dir.Partitions, *c.store.Filter()) {
			for _, f := range account.Findings {
				d.report.add(f)
			}
		}
	}
	return &unitResult{report: d.report, dir: dir}
}

// dirFiles checks the content of the small files.
func (c *checker) dirFiles(ctx context.Context, dir *logdir.Dir) *dirCheck {
	files := newPartitionCheck(ctx, c, &logdir.Partition{Path: dir.Path}, environment{live: dir.Running()})
	d := &dirCheck{dir, files.report}
	if checkState(files, dir.Meta(), finding.MetaPropertiesMalformed, "the broker does not start") {
		d.identity(c.reads)
	}
	for _, kind := range logdir.Checkpoints {
		checkState(files, dir.Checkpoint(kind), finding.CheckpointMalformed, brokenCheckpoint[kind])
	}
	if dir.Bootstrap != nil {
		files.kraftCheckpoint(dir.Bootstrap)
	}
	return d
}

// identity reports that meta.properties lacks an id. Only brokers with ZooKeeper
// start without the ids, and these have no metadata log.
func (d *dirCheck) identity(reads *release) {
	if reads == nil && d.dir.Has(logdir.MetadataTopic, 0) {
		reads = newRelease(kafkaversion.Latest)
	}
	reads.metaProperties(d)
}

func (d *dirCheck) names(reads *release) {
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
