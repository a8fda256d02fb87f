package evidence

import (
	"slices"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// This file finds mistakes in the log.dirs setting: a path at the wrong level, a directory that is listed twice, and
// one that is left out. A directory is "configured" if the broker's configuration is available and names it.

// isAtRightLevel checks that a path in log.dirs is the log dir itself, and not a directory above or below
// it. It returns false after reporting a wrong path, and the other startup checks are then skipped.
func (f *startupCheck) isAtRightLevel() bool {
	d := f.Listing
	// A path with meta.properties or partitions is a log dir, so only a configured path with neither is suspect.
	if !f.Broker.HasAllDirsFromConfig || !d.Meta().Absent() || len(d.Partitions) > 0 {
		return true
	}
	near, _ := d.FS().Find(d.Path) // candidates below the path; an error here is reported separately
	// If the path is a partition, or any other new directory beside partitions, the log dir is its parent.
	if parent := logdir.Parent(d.Path); hasTopics(d.FS().ListLogDir(parent)) {
		near = append(near, parent)
	}
	for _, path := range near {
		if o := d.FS().ListLogDir(path); o.Meta().OK() && !f.setup.isConfigured(o) {
			f.reportError(finding.LogDirsWrong, f.Path, "the broker finds none of its partitions", "the configuration names %s, but the log dir is %s", f.Path, path)
			return false
		}
	}
	return true
}

// reportListedTwice reports a directory that the configuration has under two names, even if they differ
// only by a slash (MetaPropertiesEnsemble.verify, LogManager.createAndValidateLogDirs).
func (f *startupCheck) reportListedTwice() {
	b := &f.Broker
	if !b.HasAllDirsFromConfig {
		return
	}
	// Neither Dirs nor LogDirs has exact repetitions: those are in Repeated.
	names := b.Config.Dirs()
	if b.Mode != KRaft {
		names = b.Config.LogDirs
	}
	// Since 4.2 Kafka drops an exact repetition (KIP-1161). Nor does one matter for a directory that only holds
	// the metadata log, from which no partitions are loaded.
	if b.Release.Before(4, 2) && !f.OnlyMetadata() {
		names = slices.Concat(names, b.Config.Repeated)
	}
	names = slices.DeleteFunc(slices.Clone(names), func(path string) bool { return !isAt(f.Listing, path) })
	if len(names) > 1 {
		f.reportError(finding.LogDirsWrong, f.Path, brokerDoesNotStart, "the configuration names one directory twice: %s and %s", names[0], names[1])
	}
}

// reportNotInLogDirs reports a log dir with partitions that the user gave, and that log.dirs omits although it lists
// another log dir of the same broker. It skips a log dir whose directory id is in a broker's registration
// (f.Registered), because the check of those ids covers it. It also skips one that shares partitions with a
// configured log dir, because that is only a copy.
func (f *startupCheck) reportNotInLogDirs() {
	// For a log dir that isn't configured, f.Broker.Dirs has the log dirs of the same broker that the user gave.
	i := slices.IndexFunc(f.Broker.Dirs, f.setup.isConfigured)
	if f.Broker.HasAllDirsFromConfig || i < 0 || len(f.Listing.Partitions) == 0 || f.Registered() {
		return
	}
	configured := f.setup.brokerOf(f.Broker.Dirs[i]) // the same broker, with the log dirs in its configuration
	isCopy := slices.ContainsFunc(f.Listing.Partitions, func(ref logdir.PartitionRef) bool {
		return ref.ParsedName.Marker == logdir.NoMarker && configured.Has(ref.ParsedName.Topic, ref.ParsedName.Partition)
	})
	if !isCopy {
		f.reportError(finding.LogDirsWrong, f.Path, "the broker recreates these partitions without any records", "log.dirs doesn't list %s, which holds %s", f.Path, text.Count(len(f.Listing.Partitions), "partition"))
	}
}
