package logdir

import "slices"

// GivenLogDirs are the log dirs that the user has given.
type GivenLogDirs interface {
	// Dirs returns all of them.
	Dirs() []*Dir
	// DisksOf returns those that belong to the broker of d, including d.
	DisksOf(d *Dir) []*Dir
	// ConfiguredDirs returns the log dirs that a given server.properties names, whether or not they were given too.
	ConfiguredDirs() []string
}

// SetGivenLogDirs tells the FS how to find the log dirs that the user has given. Call it before the FS is shared.
func (fsys *FS) SetGivenLogDirs(given GivenLogDirs) { fsys.given = given }

// OtherReplicas returns the replicas of a partition in the other given log dirs of its cluster. It lists them once, and
// leaves out those that can't be listed or have another topic id.
func (p *Partition) OtherReplicas() []*Partition {
	shared := p.shared.orNew()
	shared.otherReplicasOnce.Do(func() { shared.otherReplicas = p.listOtherReplicas() })
	return shared.otherReplicas
}

func (p *Partition) listOtherReplicas() (others []*Partition) {
	own := p.LogDir()
	if own == nil {
		return nil
	}
	hasSameName := func(ref PartitionRef) bool { return ref.ParsedName == p.ParsedName }
	for _, d := range own.givenLogDirs() {
		if d == own || d.ClusterID() != own.ClusterID() {
			continue
		}
		i := slices.IndexFunc(d.Partitions, hasSameName)
		if i < 0 {
			continue
		}
		if other, err := d.Partitions[i].Open(); err == nil && other.TopicID().Value == p.TopicID().Value {
			others = append(others, other)
		}
	}
	return others
}

// ClusterID returns the cluster id in meta.properties, or "". d may be nil.
func (d *Dir) ClusterID() string {
	if id := d.Meta().Value.ClusterID; id != nil {
		return *id
	}
	return ""
}
