package triage

import (
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// UncheckedPartitions returns the words that follow "not checked:" if a log dir wasn't searched for missing partitions,
// and otherwise "". They name a partition that the checkpoints list, but that has no directory.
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
		if !files.HidesMissingPartitions() {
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
