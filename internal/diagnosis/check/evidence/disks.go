package evidence

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
)

// This file decides which log dirs are disks of one broker. Being given together doesn't show that: they may be
// two fixtures, a disk and its backup, or the old and the new volume of a container whose ids are fixed.

// Grouping divides the given log dirs into brokers. Two log dirs *fit* if one broker could use both. They are in one
// group if they also fit the same other log dirs, so that kafsck never chooses between a disk and its backup:
//
//	given                              groups
//	d1 d2 d3                           {d1 d2 d3}
//	d1 d2 d3 d3.bak                    {d1 d2} {d3} {d3.bak}
//	d1 d2 d3 d3.bak, with log.dirs     {d1 d2 d3} {d3.bak}
//
// It knows log dirs by their paths, so it also answers for a later listing.
type Grouping struct {
	dirs       []*logdir.Dir
	configured []*logdir.Dir
	clusters   func() Clusters
	fitting    map[string][]*logdir.Dir // the log dirs that fit each one, including itself
	groups     map[string][]*logdir.Dir
}

// GroupByBroker groups log dirs. config may be nil. clusters is only called if a node id comes with two metadata logs.
func GroupByBroker(dirs []*logdir.Dir, config *statefile.ServerProperties, clusters func() Clusters) *Grouping {
	g := &Grouping{dirs: dirs, clusters: clusters, fitting: map[string][]*logdir.Dir{}, groups: map[string][]*logdir.Dir{}}
	g.configured = logDirsWhere(dirs, func(d *logdir.Dir) bool { return isListedIn(config, d) })
	for _, d := range dirs {
		g.fitting[d.Path] = logDirsWhere(dirs, func(o *logdir.Dir) bool { return g.fit(d, o) })
	}
	for _, d := range dirs {
		own := g.fitting[d.Path]
		g.groups[d.Path] = logDirsWhere(own, func(o *logdir.Dir) bool { return slices.Equal(g.fitting[o.Path], own) })
	}
	return g
}

func logDirsWhere(dirs []*logdir.Dir, is func(*logdir.Dir) bool) (found []*logdir.Dir) {
	for _, d := range dirs {
		if is(d) {
			found = append(found, d)
		}
	}
	return slices.Clip(found)
}

// DisksOf returns the group of d in the given order, or only d if that wasn't given. The caller must not change the result.
func (g *Grouping) DisksOf(d *logdir.Dir) []*logdir.Dir {
	if group := g.groups[d.Path]; group != nil {
		return group
	}
	return []*logdir.Dir{d}
}

// isIncomplete reports whether the broker of d may have a given log dir that isn't in its group.
func (g *Grouping) isIncomplete(d *logdir.Dir) bool {
	return len(g.fitting[d.Path]) > len(g.groups[d.Path])
}

// fit reports whether one broker could use two log dirs. The configured ones are used together whatever their files say, so
// another log dir must fit all of them.
func (g *Grouping) fit(a, b *logdir.Dir) (shareNodeID bool) {
	withA := g.usedWith(a)
	if slices.Contains(withA, b) {
		return true
	}
	for _, x := range withA {
		for _, y := range g.usedWith(b) {
			if !haveOneNodeID(x, y) {
				continue
			}
			if conflict(x, y) != "" || areTwins(x, y) || g.areWholeNodes(x, y) {
				return false
			}
			shareNodeID = true
		}
	}
	return shareNodeID
}

func (g *Grouping) usedWith(d *logdir.Dir) []*logdir.Dir {
	if slices.Contains(g.configured, d) {
		return g.configured
	}
	return []*logdir.Dir{d}
}

func (g *Grouping) areConfiguredTogether(a, b *logdir.Dir) bool {
	return slices.Contains(g.configured, a) && slices.Contains(g.configured, b)
}

func haveOneNodeID(a, b *logdir.Dir) bool { return a.Node() >= 0 && a.Node() == b.Node() }

// conflict returns why the meta.properties of two log dirs keep a broker from using both, or "".
func conflict(a, b *logdir.Dir) string { return new(a.Meta().Value).Conflict(new(b.Meta().Value)) }

// areTwins reports whether two log dirs look like a disk and its backup.
func areTwins(a, b *logdir.Dir) bool {
	if !haveOneNodeID(a, b) || a.ClusterID() != b.ClusterID() {
		return false
	}
	idA := a.Meta().Value.DirectoryID
	idB := b.Meta().Value.DirectoryID
	if idA != nil && idB != nil {
		return *idA == *idB
	}
	// Before Kafka 3.7 there is no directory id, so the partitions decide. A duplicate that was made by hand has no line in
	// the checkpoints beside it. A broker that has run without one of two disks has created about half of its partitions twice.
	var loadedFromBoth int
	loadedFromA := loadedPartitions(a)
	loadedFromB := loadedPartitions(b)
	for name := range loadedFromA {
		if loadedFromB[name] {
			loadedFromBoth++
		}
	}
	const shareOfACopy = 2.0 / 3
	return float64(loadedFromBoth) > shareOfACopy*float64(max(len(loadedFromA), len(loadedFromB)))
}

// loadedPartitions returns the names of the directories in d that a broker has used there.
func loadedPartitions(d *logdir.Dir) map[string]bool {
	names := map[string]bool{}
	for _, ref := range d.Partitions {
		if name := ref.ParsedName; name.Marker == logdir.NoMarker && d.Lists(logdir.KindRecoveryPoints, name) {
			names[name.String()] = true
		}
	}
	return names
}

// Twins returns the other given log dirs that may be a backup of d, or its original.
func (d *Dir) Twins() []*logdir.Dir { return logDirsWhere(d.setup.Dirs, d.isTwinOf) }

// IsBrokerUnclear reports whether the operator must first say which of the given log dirs the broker uses together with d.
func (d *Dir) IsBrokerUnclear() bool {
	if d.Broker.HasAllDirsFromConfig {
		return false
	}
	return d.setup.Grouping.isIncomplete(d.Listing) || d.Twins() != nil
}

func (d *Dir) isTwinOf(o *logdir.Dir) bool {
	return o != d.Listing && areTwins(d.Listing, o) && !d.setup.Grouping.areConfiguredTogether(d.Listing, o)
}

// describeTwins says why two log dirs look like a disk and its backup.
func describeTwins(a, b *logdir.Dir) string {
	sign := "the same partitions in their checkpoints"
	if a.Meta().Value.DirectoryID != nil && b.Meta().Value.DirectoryID != nil {
		sign = "the same directory.id"
	}
	return fmt.Sprintf("%s and %s have %s, so one is probably a copy of the other", a.Path, b.Path, sign)
}

// areWholeNodes reports whether each of two log dirs has the files of a KRaft node of its own. A node has only one
// metadata log, so two logs mean two nodes, unless the configuration or a registration lists both log dirs.
func (g *Grouping) areWholeNodes(a, b *logdir.Dir) bool {
	if !a.Has(logdir.MetadataTopic, 0) || !b.Has(logdir.MetadataTopic, 0) {
		return false
	}
	id := b.Meta().Value.DirectoryID
	registeredTogether := id != nil && slices.Contains(g.clusters().otherRegisteredDisks(a), *id)
	return !registeredTogether && !g.areConfiguredTogether(a, b)
}

// otherRegisteredDisks returns the directory ids that a broker has registered together with the id of a log dir.
func (all Clusters) otherRegisteredDisks(d *logdir.Dir) (ids []statefile.UUID) {
	own := d.Meta().Value.DirectoryID
	if own == nil {
		return nil
	}
	for _, c := range all {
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
	case s.Grouping.areConfiguredTogether(a, b):
		return true
	case s.Found, s.Grouping.areWholeNodes(a, b):
		return false
	case areTwins(a, b):
		return !mayHaveSameContent(a, b)
	}
	// A directory without partitions is of no use as a fixture or a backup, so it is a new disk.
	oneIsNew := len(a.Partitions) == 0 || len(b.Partitions) == 0
	hasSeveralDisks := len(s.Clusters.otherRegisteredDisks(a)) > 0 || len(s.Clusters.otherRegisteredDisks(b)) > 0
	return oneIsNew || hasSeveralDisks || logdir.AreComplementary(a, b)
}

// mayHaveSameContent tells a backup from another disk to which somebody has only copied meta.properties.
func mayHaveSameContent(a, b *logdir.Dir) bool {
	isInB := func(ref logdir.PartitionRef) bool { return len(b.DirectoriesOf(ref.ParsedName)) > 0 }
	return len(a.Partitions)+len(b.Partitions) == 0 || slices.ContainsFunc(a.Partitions, isInB)
}

// clustersFor returns the copies of the metadata log that may describe a log dir. It leaves out the copy in another
// whole node with the same node id, because two nodes of one cluster never share an id.
func (s *Setup) clustersFor(d *logdir.Dir) Clusters {
	return slices.DeleteFunc(slices.Clone(s.Clusters), func(c *Cluster) bool {
		return !c.Named && slices.ContainsFunc(s.Dirs, func(o *logdir.Dir) bool {
			holdsCopy := o != d && c.Path == filepath.Join(o.Path, MetadataDir)
			return holdsCopy && haveOneNodeID(d, o) && s.Grouping.areWholeNodes(d, o)
		})
	})
}
