package evidence

import (
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/statefile"
)

// This file decides whether two log dirs are disks of one broker. Being given together doesn't show that: they may be
// two fixtures, a disk and its backup, or the old and the new volume of a container whose ids are fixed.

// ofOneBroker reports whether the files of two log dirs show that they belong to one broker.
func (s *Setup) ofOneBroker(a, b *logdir.Dir) bool {
	return haveOneNodeID(a, b) && conflict(a, b) == "" && !s.areWholeNodes(a, b)
}

func haveOneNodeID(a, b *logdir.Dir) bool { return a.Node() >= 0 && a.Node() == b.Node() }

// conflict returns why the meta.properties of two log dirs keep a broker from using both, or "".
func conflict(a, b *logdir.Dir) string { return new(a.Meta().Value).Conflict(new(b.Meta().Value)) }

// areWholeNodes reports whether each of two log dirs has the files of a KRaft node of its own. A node has only one
// metadata log, so two logs mean two nodes, unless the configuration or a registration lists both log dirs.
func (s *Setup) areWholeNodes(a, b *logdir.Dir) bool {
	if !a.Has(logdir.MetadataTopic, 0) || !b.Has(logdir.MetadataTopic, 0) {
		return false
	}
	id := b.Meta().Value.DirectoryID
	registeredTogether := id != nil && slices.Contains(s.otherRegisteredDisks(a), *id)
	configuredTogether := s.isConfigured(a) && s.isConfigured(b)
	return !registeredTogether && !configuredTogether
}

// otherRegisteredDisks returns the directory ids that a broker has registered together with the id of a log dir.
func (s *Setup) otherRegisteredDisks(d *logdir.Dir) (ids []statefile.UUID) {
	own := d.Meta().Value.DirectoryID
	if own == nil {
		return nil
	}
	for _, c := range s.Clusters {
		if b := c.Brokers[d.Node()]; b != nil && slices.Contains(b.LogDirs, *own) {
			ids = append(ids, b.LogDirs...)
		}
	}
	return slices.DeleteFunc(ids, func(id statefile.UUID) bool { return id == *own })
}

// wouldStartTogether reports whether there is evidence that one broker is going to use two log dirs, although their ids
// conflict. Only then is the conflict a fault.
func (s *Setup) wouldStartTogether(a, b *logdir.Dir) bool {
	switch {
	case s.isConfigured(a) && s.isConfigured(b):
		return true
	case s.Found, s.areWholeNodes(a, b):
		return false
	}
	// A directory without partitions is of no use as a fixture or a backup, so it is a new disk.
	oneIsNew := len(a.Partitions) == 0 || len(b.Partitions) == 0
	hasSeveralDisks := len(s.otherRegisteredDisks(a)) > 0 || len(s.otherRegisteredDisks(b)) > 0
	return oneIsNew || hasSeveralDisks || logdir.AreComplementary(a, b)
}

// clustersFor returns the copies of the metadata log that may describe a log dir. It leaves out the copy in another
// whole node with the same node id, because two nodes of one cluster never share an id.
func (s *Setup) clustersFor(d *logdir.Dir) Clusters {
	return slices.DeleteFunc(slices.Clone(s.Clusters), func(c *Cluster) bool {
		return !c.Named && slices.ContainsFunc(s.Dirs, func(o *logdir.Dir) bool {
			holdsCopy := o != d && c.Path == filepath.Join(o.Path, MetadataDir)
			return holdsCopy && haveOneNodeID(d, o) && s.areWholeNodes(d, o)
		})
	})
}
