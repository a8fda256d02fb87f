package usage

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding/advice"
)

// Options configure a scan.
type Options struct {
	// Now is the current time, for the age of data.
	Now time.Time
	// Propose also finds out which segments can be deleted to free space, as Report.Free needs.
	Propose bool
	// LastResorts also proposes unexpired segments if no other replica is in sync, or if the broker's default
	// cleanup.policy is unknown. It reads the groups, to begin with the segments that they no longer need.
	LastResorts bool
}

// scan is the state of one run of "kafsck usage", which shows what takes the space in log dirs and why it is still
// there. Its store holds the inputs.
type scan struct {
	options Options
	store   *store.Store
	report  Report
	seen    map[any]string // the files with several hard links, and the path under which each was counted
	errs    []error
	// disproved has the brokers that evidently run with a longer retention than kafsck assumes, because they have kept
	// a segment that should have been deleted. A broker is identified by its first log dir.
	disproved map[*logdir.Dir]bool
}

// Scan measures log dirs and partitions. The error joins everything that could not
// be read, and the report has the rest.
func Scan(ctx context.Context, from *store.Store, o Options) (*Report, error) {
	s := &scan{store: from, options: o, seen: map[any]string{}, disproved: map[*logdir.Dir]bool{}}
	// Report the metadata logs, and the log dirs' own small files, that can't be read.
	_, err := from.Clusters()
	s.fail(err)
	for _, d := range from.Dirs() {
		s.fail(from.DirEvidence(d).Unread())
	}
	if o.LastResorts {
		s.report.consumers, s.report.AllGroupsSeen = loadConsumers(ctx, from)
	}
	targets := namedTargets(from)
	s.report.Disks = disksOf(from.FS(), targets)
	for p, err := range from.Partitions() {
		if ctx.Err() != nil {
			break
		}
		if s.fail(err); err == nil && !isOtherDisk(from, p.LogDir()) {
			s.measurePartition(ctx, p)
		}
	}
	for _, t := range targets {
		if t.File != nil {
			s.fail(fmt.Errorf("%s: is a file: usage takes log dirs and partition directories", t.Path))
		} else if t.LogDir != nil {
			s.measureOtherFiles(t.LogDir)
		}
	}
	// If kafsck has the wrong retention settings for a broker, data that has only expired by those isn't safe to
	// delete. This waits until all partitions are measured, because any of them may have the overdue segment.
	for _, u := range s.report.Partitions {
		if s.disproved[u.broker] {
			u.distrustBrokerRetention()
		}
	}
	s.report.tools = from.Tools()
	s.report.tools.Local = true
	s.report.Recheck = statusCommand(from).Paths(from.GivenPaths()...)
	s.report.ListMovable = listMovable(from)
	s.report.total()
	return &s.report, errors.Join(append(s.errs, ctx.Err())...)
}

// statusCommand returns kafsck status with the settings of this run, and without paths.
func statusCommand(from *store.Store) advice.Command {
	status := advice.Kafsck("status").With(from.SettingFlags()...)
	// If the server.properties in --config applies to none of the log dirs, kafsck status would report the mismatch.
	if from.IgnoresProperties() {
		return status.WithoutFlag("--config")
	}
	return status
}

// listMovable returns the commands that list the replicas which can be moved off the disk, because other brokers lead
// them.
func listMovable(from *store.Store) advice.Step {
	return advice.Do("",
		from.Tools().SaveLeaders(advice.Literal(advice.LeadersFile)),
		statusCommand(from).Args("--leaders", advice.LeadersFile).Paths(from.GivenPaths()...))
}

// fail records an error, unless it is nil or about a path that a running broker has deleted. The scan goes on.
func (s *scan) fail(err error) {
	if err != nil && !logdir.IsDeletedByBroker(err) {
		s.errs = append(s.errs, err)
	}
}

// measureOtherFiles measures the files of a log dir that are outside its partition directories.
func (s *scan) measureOtherFiles(d *logdir.Dir) {
	partitions := map[string]bool{}
	for _, ref := range d.Partitions {
		partitions[filepath.Base(ref.Path)] = true
	}
	sizes := s.sizes(d.Path, partitions)
	for _, bytes := range sizes {
		s.report.Bytes += bytes
	}
	s.noteForeign(d.Path, slices.Concat(d.Other, d.UnknownDirs), sizes)
}

// sizes measures the entries of a directory by name, also those that aren't Kafka's.
func (s *scan) sizes(dir string, except map[string]bool) map[string]int64 {
	entries, err := os.ReadDir(s.store.FS().UnpackedPath(dir))
	s.fail(s.store.FS().ExplainMissing(dir, err))
	sizes := make(map[string]int64, len(entries))
	for _, e := range entries {
		if !except[e.Name()] {
			sizes[e.Name()] = s.measure(filepath.Join(dir, e.Name()), e)
		}
	}
	return sizes
}

// measure returns the disk space of a file, or of all files below a directory. A
// file with several hard links counts once. A file that a running broker has just
// deleted counts as 0.
func (s *scan) measure(path string, e fs.DirEntry) (bytes int64) {
	info, err := e.Info()
	if err != nil {
		s.fail(s.store.FS().ExplainMissing(path, err))
		return 0
	}
	if !info.IsDir() {
		d := logdir.StatOnDisk(info)
		if d.Shared != nil { // it identifies a file with several hard links
			if first, isSeen := s.seen[d.Shared]; isSeen && first != path {
				return 0
			}
			s.seen[d.Shared] = path
		}
		return d.Bytes
	}
	for _, size := range s.sizes(path, nil) {
		bytes += size
	}
	return bytes
}
