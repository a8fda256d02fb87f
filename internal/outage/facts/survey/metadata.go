package survey

import (
	"io"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/outage/facts"
)

// These methods show a repair which nodes have an intact copy of the KRaft metadata log.

// HasNoMetadata reports whether the metadata log in a given log dir is missing, or has only been formatted. A
// controller's log without segments counts too, whereas a node that is only a broker fetches them again by itself.
func (r *Replica) HasNoMetadata() bool {
	files := r.LogDir.Evidence
	return r.DirectoryMissing() || files.HasBlankMetadataLog() || r.MayVote() && files.MetadataLacksLog()
}

// MetadataDamagedOn reports whether a node's metadata log is damaged or missing. The node's log dir or digest must
// have been given.
func (p *Partition) MetadataDamagedOn(node int32) bool {
	r := p.OnBroker(node)
	// An error in a file that can be rebuilt from the log, such as an index, doesn't count.
	if r != nil && r.LogDir != nil {
		return r.HasNoMetadata() || r.Found(DamagesMetadata)
	}
	return r == nil || p.cluster.Digest(node).MetadataSpoiled
}

// IntactImage returns the content of a node's metadata log, or nil if anything is wrong with it.
func (p *Partition) IntactImage(r *Replica) *evidence.Cluster {
	// A digest only lists the files of the metadata log if that log is intact.
	if b := p.cluster.Digest(r.Node); r.Listing == nil && b.MetadataFiles != nil {
		return b.Metadata.Cluster(r.Path, b.ClusterID, b.Node)
	}
	// This is stricter than MetadataDamagedOn: any finding that a repair would have to deal with rules the copy out.
	if r.LogDir == nil || r.Found(NeedsAction) || r.LogDir.Evidence.MetadataLacksLog() {
		return nil
	}
	if c, _ := p.cluster.Store.OwnMetadata(r.LogDir.Evidence.Listing); c.HasRun() && c.Undamaged {
		return c
	}
	return nil
}

// QuorumState returns the content of a node's quorum-state file, or "" unless it is intact.
func (p *Partition) QuorumState(r *Replica) string {
	switch {
	case r.Listing == nil:
		return p.cluster.Digest(r.Node).QuorumState
	case !r.Listing.Quorum().OK():
		return ""
	}
	whole := func(f io.ReaderAt, size int64) ([]byte, error) { return io.ReadAll(io.NewSectionReader(f, 0, size)) }
	return string(logdir.Parse(r.Listing.QuorumState, whole).Value)
}

// OtherVoterHasMetadata reports whether another controller of a log dir's cluster has an intact metadata log.
func (c *Cluster) OtherVoterHasMetadata(d *facts.LogDir) bool {
	for _, p := range c.Partitions {
		if !p.Name.IsMetadata() || p.ClusterID != d.Evidence.Listing.ClusterID() {
			continue
		}
		isOfOtherVoter := func(r *Replica) bool {
			return r.Node != d.Evidence.NodeID() && slices.Contains(c.VotersOf(d), r.Node) && p.IntactImage(r) != nil
		}
		if slices.ContainsFunc(p.Replicas, isOfOtherVoter) {
			return true
		}
	}
	return false
}
