package evidence

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/order"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// This file decides whether a broker has a partition twice, and what its startup then does (LogManager.loadLog). It fails if it
// loads both directories. But it first sets aside one that lacks its topic id, such as the rest of an interrupted mv. That
// one is a duplicate too, because it may have records that the other lacks, and because a repair would give it the id.

// Duplicates are the directories that one broker has for a partition. There are at least two, and the first is the one that
// the broker is most likely to serve.
type Duplicates []Duplicate

// Duplicate is one of them.
type Duplicate struct {
	Path   string
	LogDir *logdir.Dir
	// IsSetAside means that startup renames it to -stray.
	IsSetAside bool

	name  logdir.PartitionDir
	isOwn bool // the PartitionState is about this directory
}

// FailStartup reports whether the broker loads more than one of them.
func (all Duplicates) FailStartup() bool { return len(all) > 1 && !all[1].IsSetAside }

// Others returns all but the directory whose state they belong to.
func (all Duplicates) Others() []Duplicate {
	return slices.DeleteFunc(slices.Clone(all), func(d Duplicate) bool { return d.isOwn })
}

// Finding returns the finding for the directory whose state they belong to. The first directory has none if another one
// is checked, so that two directories are one fault.
func (all Duplicates) Finding(isChecked func(*logdir.Dir) bool) (f finding.Finding, exists bool) {
	i := slices.IndexFunc(all, func(d Duplicate) bool { return d.isOwn })
	others := all.Others()
	isReportedElsewhere := i == 0 && slices.ContainsFunc(others, func(d Duplicate) bool { return isChecked(d.LogDir) })
	if i < 0 || isReportedElsewhere {
		return f, false
	}
	own := all[i]
	f = finding.At(finding.PartitionDuplicate, own.Path)
	f.Message = fmt.Sprintf("%s is also in %s", own.name, others[0].Path)
	switch {
	case all[0].IsSetAside:
		f.Broker = "neither directory has a partition.metadata, so startup renames both to -stray, and the partition begins empty"
	case !all.FailStartup():
		f.Broker = fmt.Sprintf("%s has no partition.metadata, so startup renames it to -stray, and serves only %s", all[1].Path, all[0].Path)
	case own.name.Marker != others[0].name.Marker:
		f.Message = "it is moving to the log dir that already has " + own.name.String()
		f.Broker = "the broker stops with DirectoryNotEmptyException"
	}
	return f, true
}

func (a *stateBuilder) findDuplicates() {
	d, own := a.logDir, a.partition
	if !own.HasName || !d.Broker.loadsPartitionsFrom(d.Listing) {
		return
	}
	var all Duplicates
	for _, disk := range d.Broker.Dirs {
		for _, ref := range disk.DirectoriesOf(own.ParsedName) {
			isOnOwnDisk := disk.Path == d.Listing.Path
			if isOnOwnDisk && filepath.Base(ref.Path) == filepath.Base(own.Path) {
				all = append(all, Duplicate{Path: own.Path, LogDir: disk, IsSetAside: d.lacksTopicID(own), name: own.ParsedName, isOwn: true})
				continue
			}
			mayMoveOntoItself := isOnOwnDisk && a.recoversMoveOntoItself()
			collides := ref.ParsedName.Marker == own.ParsedName.Marker || mayMoveOntoItself
			if !collides || !d.Broker.loadsPartitionsFrom(disk) {
				continue
			}
			// A running broker may have ended a move since the listing. The check of that directory reports any other error.
			if other, err := ref.Open(); err == nil && d.mayServe(other) {
				all = append(all, Duplicate{Path: ref.Path, LogDir: disk, IsSetAside: d.lacksTopicID(other), name: ref.ParsedName})
			}
		}
	}
	if all = all.distinct(); len(all) > 1 && d.mayServe(own) {
		slices.SortStableFunc(all, func(x, y Duplicate) int {
			return cmp.Or(order.TrueFirst(!x.IsSetAside, !y.IsSetAside), order.TrueFirst(x.name.Marker != logdir.Future, y.name.Marker != logdir.Future))
		})
		a.Duplicates = all
	}
}

// distinct leaves out further paths of one directory, because a configuration may list a log dir twice.
func (all Duplicates) distinct() (distinct Duplicates) {
	for _, d := range all {
		i := slices.IndexFunc(distinct, func(earlier Duplicate) bool { return logdir.Same(earlier.Path, d.Path) })
		if i < 0 {
			distinct = append(distinct, d)
		} else if d.isOwn {
			distinct[i] = d
		}
	}
	return distinct
}

// recoversMoveOntoItself reports whether startup renames a -future directory in this log dir to the partition's name, which
// fails if that exists (LogManager.recoverAbandonedFutureLogs).
func (a *stateBuilder) recoversMoveOntoItself() bool {
	return a.Topic != nil && !a.logDir.BrokerRunning && a.logDir.Registered()
}

// mayServe reports whether a directory takes the place of its partition, at least once it has its topic id. One that the
// cluster has deleted or moved doesn't. But before Kafka 3.7, a broker only finds that out after it has loaded all logs.
func (d *Dir) mayServe(p *logdir.Partition) bool {
	if p.ParsedName.IsMetadata() || p.ParsedName.Marker.IsDeleteOrStray() {
		return false
	}
	return d.lacksTopicID(p) || d.Broker.Release.Before(3, 7) || d.strayReason(p) == ""
}

// lacksTopicID reports whether startup sets a directory aside because it has no partition.metadata.
func (d *Dir) lacksTopicID(p *logdir.Partition) bool {
	return d.Broker.Mode == KRaft && !d.Broker.Release.Before(3, 7) && p.TopicID().Absent()
}
