package evidence

import (
	"fmt"
	"io"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
)

// A gap between two segments can come from compaction or from a lost file. This file decides which for one replica,
// whose files and log dir the stateBuilder holds. The weigh functions return no evidence if the gap is normal. With
// evidence alone, the offsets are reported as missing. With a caveat too, the loss is only reported as unverified.

// gap is a range of offsets between the last batch of a segment and the next segment.
type gap struct {
	before, after *logdir.Segment
	first         int64
}

func (g gap) last() int64 { return g.after.BaseOffset - 1 }

func (g gap) has(offset int64) bool { return g.first <= offset && offset <= g.last() }

// evidence returns what the name of the next segment shows about the gap. because is appended to the text.
func (g gap) evidence(because string) finding.Claim {
	return finding.Claim{File: g.after.Log.Path, Says: fmt.Sprintf("it begins at offset %d%s", g.after.BaseOffset, because), LastOffset: g.last()}
}

// unreached is the evidence of a gap that no cleaner explains.
func (g gap) unreached() finding.Claim {
	return g.evidence(fmt.Sprintf(", and compaction hasn't reached offset %d", g.first))
}

// weigh returns the evidence for the part of a gap that compaction doesn't explain, and where that
// part begins. If the evidence doesn't prove a loss, caveat says why.
func (a *stateBuilder) weigh(g gap, c Compaction) (first int64, evidence []finding.Claim, caveat string) {
	first, evidence, caveat = a.weighByPolicy(g, c)
	if provesWholeGap := evidence != nil && caveat == "" && first <= max(g.first, a.logStart()); provesWholeGap {
		return first, evidence, ""
	}
	if proof, ok := a.endsTransaction(g); ok {
		return g.first, []finding.Claim{proof}, ""
	}
	return first, evidence, caveat
}

// weighByPolicy is weigh without the proof by a missing marker, which holds under any cleanup policy.
func (a *stateBuilder) weighByPolicy(g gap, c Compaction) (first int64, evidence []finding.Claim, caveat string) {
	whole := g
	// Ignore the offsets that this replica's own cleaner may have reached, and those below the log start offset.
	cleanedTo := int64(0)
	if c.Policy != PolicyDelete {
		cleanedTo = c.Reach()
	}
	g.first = max(g.first, cleanedTo, a.logStart())
	if g.first > g.last() || a.wasGivenUp(whole) {
		return 0, nil, ""
	}
	// A topic whose cleanup.policy is unknown is treated as compacted.
	if c.Policy == PolicyDelete {
		first, evidence, caveat = a.weighUncompacted(g)
	} else {
		first, evidence, caveat = a.weighCompacted(g, cleanedTo)
	}
	// The formats v0 and v1 have no placeholder, and an empty segment can't enclose the gap without lowering the log end.
	isBeforeEmptyEnd := g.after.Log.Size == 0 && g.after == a.partition.Newest()
	if isBeforeEmptyEnd && a.SegmentEnds[g.before.BaseOffset].Legacy {
		caveat = "a repair that has accepted their loss leaves the same gap in this message format"
	}
	return first, evidence, caveat
}

// endsTransaction returns the proof that a gap had the marker of a transaction whose records are
// still there. Compaction removes a marker only after the records.
func (a *stateBuilder) endsTransaction(g gap) (finding.Claim, bool) {
	// A missing marker proves nothing while a broker is running, or while the cleaner's .swap files are waiting to
	// replace segments.
	if a.known.MissingMarkers == nil || a.logDir.BrokerRunning || len(a.swaps) > 0 {
		return finding.Claim{}, false
	}
	proof, exists := a.known.MissingMarkers()[g.last()]
	return proof, exists
}

// wasGivenUp reports whether a gap is a loss that an earlier repair has accepted. For example, a repair gives up offsets
// 252-261, and writes a placeholder at 261. A follower that fetches this log may roll at the placeholder, so that it has
// the gap between two segments. The gap is a new loss if this replica once had a batch in it.
func (a *stateBuilder) wasGivenUp(g gap) bool {
	first := g.after.Log.FirstHeader()
	endsInSubstitute := first != nil && first.Offset == g.after.BaseOffset && logcheck.SubstitutesLostData(first)
	if !endsInSubstitute {
		return false
	}
	_, wasHeld := a.producerEvidence(g)
	return !wasHeld
}

const compactedEarlier = "the topic was compacted earlier"

// weighUncompacted is weigh for a topic that isn't compacted now. It may have been compacted
// earlier, even if cleaner-offset-checkpoint doesn't list it: the replica may have fetched the
// gaps after the policy was changed, or the checkpoint may have been deleted.
func (a *stateBuilder) weighUncompacted(g gap) (first int64, evidence []finding.Claim, caveat string) {
	evidence = []finding.Claim{g.evidence(", and the topic isn't compacted")}
	traces := a.tracesAround(g, 0)
	if traces.compacted {
		return g.first, evidence, compactedEarlier
	}
	// A replica that once had a batch in the gap didn't fetch the gap, so other replicas' cleaners don't matter.
	if held, ok := a.producerEvidence(g); ok {
		return g.first, append(evidence, held), ""
	}
	// If each batch has one record, gaps inside the segments are all that the cleaner leaves.
	elsewhere := a.logDir.cleanedElsewhereTo(a.partition)
	if traces.gapped || elsewhere > g.last() {
		return g.first, evidence, compactedEarlier
	}
	return max(g.first, elsewhere), evidence, ""
}

// weighCompacted is weigh for a gap above the replica's offset in cleaner-offset-checkpoint.
func (a *stateBuilder) weighCompacted(g gap, cleanedTo int64) (first int64, evidence []finding.Claim, caveat string) {
	// The cleaner writes its checkpoint only after it has replaced the segments. So the gap counts as normal if
	// the cleaner may be at work, or has visibly got further than the checkpoint says.
	if a.logDir.BrokerRunning {
		return 0, nil, ""
	}
	if g.first = max(g.first, a.reachOfUnfinishedPass()); g.first > g.last() || a.visiblyCleaned(g, cleanedTo) {
		return 0, nil, ""
	}
	if a.logDir.MayComeFromUnseenDisk(a.partition) {
		return g.first, []finding.Claim{g.evidence("")}, "the partition may have been compacted in a log dir that wasn't given"
	}
	if held, ok := a.producerEvidence(g); ok { // this replica once had a batch in the gap
		return g.first, []finding.Claim{g.unreached(), held}, ""
	}
	// The remaining cases ask whether another replica's cleaner made the gap. For example, the leader has compacted
	// offsets 100-199 away, and this replica then fetches from 100: it gets the gap, although its cleaner never ran.
	switch g.first = max(g.first, a.logDir.cleanedElsewhereTo(a.partition)); {
	case g.first > g.last():
		return 0, nil, ""
	case a.allCleanersSeen(): // no replica has compacted these offsets
		return g.first, []finding.Claim{g.unreached()}, ""
	case a.sequenceJumps(g):
		return g.first, []finding.Claim{g.evidence(", after a gap in a producer's sequence")}, ""
	}
	return g.first, []finding.Claim{g.evidence("")}, "compaction on another replica may have removed them before this replica fetched them"
}

// reachOfUnfinishedPass returns the offset below which leftover files show the cleaner's work, or 0. The cleaner works
// through the log in order, and never touches the active segment. Its output is a .cleaned log and then a .swap log, and
// each segment that it has replaced is a .deleted log.
func (a *stateBuilder) reachOfUnfinishedPass() (reach int64) {
	var replaced []logdir.Entry
	for _, e := range a.partition.Leftovers {
		switch name := e.ParsedName; {
		case name.Kind != logdir.KindLog || name.BaseOffset >= a.partition.NewestBase():
		case name.Suffix == logdir.Cleaned:
			reach = max(reach, name.BaseOffset)
		case name.Suffix == logdir.Swap: // the segments that it replaces may not have been renamed yet
			reach = max(reach, a.partition.NextBaseOffset(name.BaseOffset))
		case name.Suffix == logdir.Deleted && name.BaseOffset >= a.StartOffset: // retention leaves the earlier ones
			replaced = append(replaced, e)
		}
	}
	if replaced == nil {
		return reach
	}
	return max(reach, readHeaders(newestOf(replaced)).NextOffset)
}

// producerEvidence returns the proof that this very replica once had a batch in the gap: the
// producer snapshot after it names that batch. A follower that fetched the gap never saw one.
func (a *stateBuilder) producerEvidence(g gap) (held finding.Claim, ok bool) {
	snapshot := g.after.Snapshot
	a.withFile(snapshot, func(r io.ReaderAt, size int64) {
		_, err := statefile.ScanProducerSnapshot(r, size, func(e statefile.ProducerEntry) error {
			if g.has(e.LastOffset) && e.LastOffset >= held.LastOffset {
				held = finding.Claim{File: snapshot.Path, Says: fmt.Sprintf("producer %d wrote offset %d", e.ProducerID, e.LastOffset), LastOffset: e.LastOffset}
			}
			return nil
		})
		ok = err == nil && held.File != ""
	})
	return held, ok
}

// sequenceJumps reports whether a producer's sequence numbers jump in the segment after the gap. It replaces
// producerEvidence if that segment has no snapshot, as before Kafka 2.8.
func (a *stateBuilder) sequenceJumps(g gap) bool {
	return g.after.Snapshot == nil && a.known.SequenceJumps[g.after.Log.Path]
}

// cleanedElsewhereTo returns the highest offset that the cleaner of another available log dir has reached, or 0.
func (d *Dir) cleanedElsewhereTo(p *logdir.Partition) (reach int64) {
	for _, other := range d.logDirsOfCluster() {
		if other != d.Listing {
			cleanedTo, _ := other.Checkpoint(logdir.KindCleanerOffsets).Value.Lookup(p.ParsedName.Topic, p.ParsedName.Partition)
			reach = max(reach, cleanedTo)
		}
	}
	return reach
}

// allCleanersSeen reports whether the cleaner's checkpoint of every replica is available.
func (a *stateBuilder) allCleanersSeen() bool {
	copies := a.logDir.Copies(a.partition.ParsedName.Topic, a.TopicID, a.partition.ParsedName.Partition)
	if !copies.Known || a.partition.ParsedName.Marker != logdir.NoMarker {
		return false
	}
	unseen := func(node int32) bool {
		return !slices.ContainsFunc(a.logDir.logDirsOfCluster(), func(d *logdir.Dir) bool {
			upToDate := d.Checkpoint(logdir.KindCleanerOffsets).OK() && !situation.DirIsRunning(d)
			return d.Node() == node && d.Has(a.partition.ParsedName.Topic, a.partition.ParsedName.Partition) && upToDate
		})
	}
	return !slices.ContainsFunc(copies.Others, unseen)
}

// logDirsOfCluster returns the available log dirs of the same cluster, including this one.
func (d *Dir) logDirsOfCluster() []*logdir.Dir {
	return slices.DeleteFunc(slices.Clone(d.setup.Dirs), func(o *logdir.Dir) bool { return o.ClusterID() != d.Listing.ClusterID() })
}
