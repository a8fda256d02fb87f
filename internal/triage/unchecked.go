package triage

import (
	"slices"

	"github.com/kafsck/kafsck/internal/check/evidence"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/store"
)

// HidesMissingPartitions reports whether an unusable meta.properties has switched off the search for missing partitions. That search
// looks up the node's id in the cluster's metadata. With ZooKeeper, or beside a running broker, it uses the checkpoints instead.
func HidesMissingPartitions(d *evidence.Dir) bool {
	return d.Listing.MetaProperties != nil && d.NodeID() < 0 && d.Broker.Mode != evidence.ZooKeeper && !d.BrokerRunning
}

// UncheckedPartitions returns the words that follow "not checked:" if that has happened in a log dir, and otherwise "". They
// name a partition that the checkpoints list, but that has no directory.
func UncheckedPartitions(s *store.Store) (unchecked string) {
	const question, remedy = "whether partitions are missing", " (needs meta.properties)"
	for _, t := range s.Targets() {
		d := t.LogDir
		if d == nil || d.MetaProperties == nil {
			continue
		}
		if meta := d.Meta().Value; meta.ID() >= 0 { // the usual case, which needn't read the metadata log
			continue
		}
		files := s.DirEvidence(d)
		if !HidesMissingPartitions(files) {
			continue
		}
		for _, name := range evidence.ListedWithoutDirectory(d, *s.Filter()) {
			hasDirectory := func(other *logdir.Dir) bool { return len(other.DirectoriesOf(name)) > 0 }
			if !slices.ContainsFunc(files.Broker.Dirs, hasDirectory) {
				return question + ", such as " + name.String() + ", which has no directory" + remedy
			}
		}
		unchecked = question + remedy
	}
	return unchecked
}
