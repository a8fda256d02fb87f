package evidence

import (
	"cmp"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// This file examines unknown subdirectories of a log dir, which keep a broker from starting. If a
// volume is mounted one level too high, such a subdirectory is the real log dir. Moving it away
// would let the broker start, but without any topics.

// Inside is what a directory within a log dir holds, at any depth.
type Inside struct {
	// LogDir is the path of a log dir in it, or "".
	LogDir string
	// OnlyHere is a partition in it that the broker doesn't have, or "".
	OnlyHere string
	// MayBeNewer means that a log dir in it may have committed records that the broker lacks.
	MayBeNewer bool
	// Err is why not all of it could be listed.
	Err error
}

// Harmless reports whether it is certain that the broker needs nothing in the directory.
func (i Inside) Harmless() bool { return i == Inside{} }

// IsBackup reports whether the directory holds a log dir, and the broker has everything in that log
// dir.
func (i Inside) IsBackup() bool {
	return i.LogDir != "" && i == Inside{LogDir: i.LogDir}
}

// LookInto searches a subdirectory of the log dir, at any depth, for log dirs and partitions.
func (d *Dir) LookInto(path string) (inside Inside) {
	fsys := d.Listing.FS()
	found, err := fsys.Find(path)
	inside.Err = err
	for _, at := range found {
		inner := fsys.ListLogDir(at)
		inside.Err = cmp.Or(inside.Err, inner.Unread())
		names := inner.Partitions
		// If what was found is itself a partition directory, that is the partition to look at.
		if name, ok := logdir.ParsePartitionDir(filepath.Base(at)); ok && at != path && len(names) == 0 {
			names = []logdir.PartitionRef{{ParsedName: name}}
		}
		for _, ref := range names {
			inUse := ref.ParsedName.Marker == logdir.NoMarker // its name has no suffix such as -delete
			if inUse && !d.Broker.Has(ref.ParsedName.Topic, ref.ParsedName.Partition) {
				inside.OnlyHere = ref.ParsedName.String()
			}
		}
		// A directory with only partitions, and no meta.properties or checkpoints, counts as a log dir too if
		// the outer log dir has no topics.
		replacesOuter := hasTopics(inner) && !hasTopics(d.Listing)
		if inner.MetaProperties != nil || wasUsedByBroker(inner) || replacesOuter {
			inside.LogDir = cmp.Or(inside.LogDir, at)
			// The inner log dir may be the newer one if no broker has run on the outer one (no history), or if
			// it has a higher high watermark.
			inside.MayBeNewer = inside.MayBeNewer || !d.HasHistory() || !d.Broker.reaches(inner)
		}
	}
	return inside
}

// reaches reports whether the broker's high watermarks are at least as high as in another log dir.
// A broker that has run on the wrong directory has all its partitions too, but they may be empty.
// The result is false if the other log dir has no valid checkpoint of high watermarks.
func (b *Broker) reaches(other *logdir.Dir) bool {
	theirs := other.Checkpoint(logdir.KindHighWatermarks)
	for _, entry := range theirs.Value.Sorted() {
		reached := func(d *logdir.Dir) bool {
			own, _ := d.Checkpoint(logdir.KindHighWatermarks).Value.Lookup(entry.Topic, entry.Partition)
			return own >= entry.Offset
		}
		if !slices.ContainsFunc(b.Dirs, reached) {
			return false
		}
	}
	return theirs.OK()
}

// nested adds a finding for each subdirectory of f's log dir that holds another log dir, and lists it in f.Nested. It
// reports whether the startup checks should continue. They shouldn't if there is an inner log dir and the outer one has
// no topics, because the inner one is then the real log dir.
func (f *startupCheck) nested() bool {
	// Subdirectories do no harm if the broker is already running, or if this is only a metadata directory, from
	// which no partitions are loaded. A directory without meta.properties is just a collection of files, unless the
	// configuration names it, or a broker has left its checkpoints there: with ZooKeeper, the broker only writes that
	// file after it has loaded the logs.
	isLogDir := f.MetaProperties != nil || f.Broker.HasAllDirsFromConfig || wasUsedByBroker(f.Listing)
	if f.BrokerRunning || !isLogDir || f.OnlyMetadata() {
		return true
	}
	var paths []string
	for _, e := range f.Listing.UnknownDirs {
		paths = append(paths, e.Path)
	}
	nothingWasLoaded := len(f.Listing.Checkpoint(logdir.KindHighWatermarks).Value.Sorted()) == 0
	// A volume with a name such as data-0 looks like a partition. So if the broker has never checkpointed a
	// partition here, look into the partition directories too.
	if nothingWasLoaded {
		for _, ref := range f.Listing.Partitions {
			paths = append(paths, ref.Path)
		}
	}
	for _, path := range paths {
		if inner := f.LookInto(path).LogDir; inner != "" {
			f.Nested = append(f.Nested, path)
			f.reportError(finding.LogDirsWrong, path, "the broker fails to start, or finds none of its partitions", "%s is a log dir within the log dir %s", inner, f.Path)
		}
	}
	isOwnTopic := func(ref logdir.PartitionRef) bool {
		return !ref.ParsedName.IsMetadata() && !slices.Contains(f.Nested, ref.Path)
	}
	return f.Nested == nil || slices.ContainsFunc(f.Listing.Partitions, isOwnTopic)
}
