package evidence

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// Excuse is a reason why a healthy broker may lack the directory of a partition in the given log dirs.
type Excuse uint8

// The excuses.
const (
	// OnUnseenDisk means that somebody may have moved the directory to a log dir that wasn't given.
	OnUnseenDisk Excuse = iota + 1
	// StaleLine means that the partition may have been deleted or reassigned, and that an old release has kept its lines.
	StaleLine
)

// UnprovenAbsence describes a missing directory that has an Excuse. No repair may create it again, because the broker
// would then have it twice, or have a partition that isn't its own.
type UnprovenAbsence struct {
	Excuse  Excuse
	Finding finding.Finding
	// IfConfirmed is the state of the partition once another source has ruled the excuse out.
	IfConfirmed *PartitionState
}

// excusedIfPossible returns the state of a missing directory, without its losses if there is an excuse.
func (d *Dir) excusedIfPossible(a *stateBuilder) *PartitionState {
	name := a.partition.ParsedName
	f := finding.At(finding.RecordsUncertain, a.logAt(a.logStart()))
	f.Severity = finding.Warning
	f.Detail.DirectoryMissing = true
	f.Broker = "if the directory is lost, the broker creates the partition again without its records"
	_, f.Offset, f.LastOffset = a.Gone()
	for _, m := range a.Missing {
		f.Detail.Evidence = append(f.Detail.Evidence, m.Evidence...)
	}
	var excuse Excuse
	switch unseen := d.DisksToAskFor(); {
	case unseen > 0:
		excuse = OnUnseenDisk
		f.Message = fmt.Sprintf("the directory of %s is missing, but may be in the broker's %s that you didn't give", name, text.Plural(unseen, "log dir"))
	case a.Findings != nil && d.mayListFormerPartitions() && !d.wasRenamed(name):
		excuse = StaleLine
		f.Message = fmt.Sprintf("%s is either lost, or was deleted or reassigned: before Kafka 2.7, the checkpoints keep the last partition that has left a log dir", name)
	default:
		return a.PartitionState
	}
	state := &PartitionState{Path: a.Path, TopicID: a.TopicID, Topic: a.Topic}
	state.Unproven = &UnprovenAbsence{Excuse: excuse, Finding: f, IfConfirmed: a.PartitionState}
	if a.Findings != nil { // otherwise nothing shows that it had records, so it only matters for a startup
		if excuse == StaleLine { // every disk that such a release has drained looks like this
			f.Severity = finding.Info
		}
		state.Findings = []finding.Finding{f}
	}
	return state
}

// DisksToAskFor returns how many more log dirs of the broker the operator can give. A disk that is no longer in
// log.dirs doesn't count, and neither does one that a new disk has replaced.
func (d *Dir) DisksToAskFor() int {
	b := &d.Broker
	if b.HasAllDirsFromConfig {
		return 0
	}
	if d.setup.Grouping.isIncomplete(d.Listing) { // one of them only counts once it is given without its twin
		return max(1, d.Unseen())
	}
	if b.Config != nil && b.Config.Dirs() != nil && d.NodeID() >= 0 { // the disks are mounted at other paths
		configured := b.Config.LogDirs
		if b.Has(logdir.MetadataTopic, 0) { // one of the given directories may be a separate metadata.log.dir
			configured = b.Config.Dirs()
		}
		return max(0, len(configured)-len(b.Dirs))
	}
	newDisks := slices.DeleteFunc(slices.Clone(b.Dirs), func(o *logdir.Dir) bool {
		return wasUsedByBroker(o) || len(o.Partitions) > 0
	})
	return max(0, d.Unseen()-len(newDisks))
}

// MayHaveUnknownDisks reports whether nothing says how many log dirs the broker has, as with ZooKeeper.
func (d *Dir) MayHaveUnknownDisks() bool { return d.Broker.Config == nil && d.DiskCount() == 0 }

// mayListFormerPartitions reports whether both checkpoints may have stale lines. Since Kafka 1.1, each deletion rewrites the
// recovery points, so that only the line of the last partition stays.
func (d *Dir) mayListFormerPartitions() bool {
	if d.Broker.Mode != ZooKeeper || !d.Listing.IsEmptied() {
		return false
	}
	hasOneLine := len(d.Listing.Checkpoint(logdir.KindRecoveryPoints).Value.Lines) == 1
	release := d.setup.Version
	if release == (kafkaversion.Version{}) {
		return hasOneLine && d.Listing.MayKeepStaleRecoveryPoints()
	}
	return release.Before(1, 1) || release.Before(2, 7) && hasOneLine
}

// wasRenamed reports whether a directory such as orders-0.bak shows that a person, and not the broker, has taken a partition away.
func (d *Dir) wasRenamed(name logdir.PartitionDir) bool {
	return slices.ContainsFunc(d.Listing.UnknownDirs, func(e logdir.Entry) bool { return strings.HasPrefix(e.Name, name.String()) })
}
