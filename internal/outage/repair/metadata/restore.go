package metadata

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/inventory"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/ask"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/journal"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
)

// restore plans to replace a controller's log by the newest intact copy, if that is safe. It reports whether it has
// added a step that can be taken right away.
func (pl *planner) restore(ctx context.Context, r *planned.Replica) bool {
	var source *survey.Replica
	var image *evidence.Cluster
	for _, o := range pl.seen.Replicas {
		c := pl.seen.IntactImage(o)
		if c == nil || o == r.Seen {
			continue
		}
		if image == nil || c.NewerThan(image) {
			source, image = o, c
		}
	}
	if source == nil && pl.awaitOtherRepair(ctx, r) {
		return false
	}
	why := "none of the given log dirs has an intact copy"
	if ask.HasBackup(pl.seen) { // rebuild-metadata adds the topics that were created after the backup
		why += ". The backup may be outdated, so only kafsck rebuild-metadata can use it"
	}
	if source != nil {
		why = pl.whyOutdated(image, r.Seen.Node)
	}
	if why != "" {
		d := metadataDecision(r.Seen, "the controller's metadata log is damaged or missing, and "+why)
		pl.adviser().RecommendRebuild(d, r.Seen.LogDir)
		pl.work.Await(pl.partition, d)
		return false
	}
	files := cmp.Or(source.Listing, source.FetchedFiles)
	if source.Listing == nil && !fetchedIntact(ctx, source, pl.in.Cluster.Digest(source.Node)) {
		pl.work.Await(pl.partition, fetchWhole(r.Seen, source, pl.in.Cluster.Digest(source.Node)))
		return false
	}
	step := &planned.Step{Kind: planned.RestoreMetadata, Sources: []string{files.Path}, Text: fmt.Sprintf("replace it by the copy of node %d, the newest intact one", source.Node)}
	step.Changes = []journal.Change{journal.Put(r.Seen.Path, files.FS().UnpackedPath(files.Path))}
	for _, e := range files.Files() {
		step.Bytes += e.AllocatedBytes
	}
	// The old log's offsets after the copy are lost, up to its former end, or to where it had diverged. If the copy
	// ends with offset 99, and the old log reached 150 but diverged at 120, 100 to 119 are lost.
	for _, span := range offsets.Between(image.LastOffset+1, min(r.Seen.HighestKnownEnd(), r.Seen.DivergesAt)) {
		pl.work.AddLoss(pl.partition, span)
	}
	r.DirReplaced = true
	pl.work.AddStep(r, step)
	return true
}

// awaitOtherRepair is for a controller r that has no intact copy to restore from. It reports whether another copy
// will be intact after its own repair, and if so plans to restore r only after that repair.
func (pl *planner) awaitOtherRepair(ctx context.Context, r *planned.Replica) bool {
	for _, o := range pl.partition.Local() {
		// The error can be ignored, because it occurs again when that copy is planned.
		repairable, _ := isRepairable(ctx, o.Log, pl.in.Cluster)
		// o must have a fault to repair, and must need no segments from another machine.
		repairedInThisRound := repairable && o.Seen.Found(survey.NeedsAction) && ask.Fetch(o.Log) == nil
		// A repair runs in rounds. A postponed step is only a placeholder that the next round plans again, so it can't
		// be used in the last round.
		if repairedInThisRound && !pl.in.LastRound {
			r.DirReplaced = true
			pl.work.AddStep(r, &planned.Step{Kind: planned.RestoreMetadata, Postponed: true, Text: fmt.Sprintf("it is missing or damaged too, so replace it with the repaired metadata log of node %d", o.Seen.Node)})
			return true
		}
	}
	for _, o := range pl.partition.Replicas {
		// A copy on another machine can only be repaired there. Ask for that if it still has intact batches, and its
		// repaired log would get offsets back and have no holes left.
		onOtherMachine := o.Seen.Listing == nil
		becomesWhole := o.Log.Target.Restored != nil && o.Seen.PresentOffsets() != nil && o.Log.Holes() == nil
		if onOtherMachine && becomesWhole {
			pl.work.Await(pl.partition, ask.Partition{Seen: pl.seen, Cluster: pl.in.Cluster, Commands: pl.in.Commands}.RepairElsewhere(o.Seen, o.Log.Target.Restored))
			return true
		}
	}
	return false
}

// fetchedIntact reports whether all files of a copy on another machine were fetched intact.
func fetchedIntact(ctx context.Context, source *survey.Replica, b *inventory.Broker) bool {
	// No segment may still be only on the other machine, and the files must match the digest's list.
	if source.FetchedFiles == nil || len(source.RemoteSegments) > 0 || !slices.Equal(survey.FilesOf(source.FetchedFiles), b.MetadataFiles) {
		return false
	}
	c, err := evidence.Replay(ctx, source.FetchedFiles)
	replaysToItsEnd := err == nil && c.Undamaged && c.LastOffset == b.Metadata.Offset
	return replaysToItsEnd && !source.FetchedFiles.Quorum().Damaged()
}

// fetchWhole returns the task for the operator to copy source's whole directory from its machine.
func fetchWhole(r, source *survey.Replica, b *inventory.Broker) *decision.Decision {
	d := &decision.Decision{Kind: decision.Fetch, Path: r.Path, RecordsAtStake: decision.UnknownCount, ShortAdvice: "fetch the metadata log from " + source.Title(),
		Situation: "the controller's metadata log is " + damagedOrMissing(r) + ", and " + source.Title() + " has the newest intact copy"}
	for _, f := range b.MetadataFiles {
		file := path.Join(filepath.ToSlash(source.Path), f.Name)
		d.Fetch = append(d.Fetch, decision.RemoteSegment{Node: source.Node, Path: file, Bytes: f.Size, WithSiblings: true})
	}
	return d
}

// whyOutdated returns why an image may be too old to give to a controller, or "". If no other voter's log is undamaged,
// every broker must be stopped and its log dirs or digest given, because any other broker could have a newer copy.
func (pl *planner) whyOutdated(image *evidence.Cluster, controller int32) string {
	otherVoterIntact := slices.ContainsFunc(pl.voters, func(node int32) bool { return node != controller && !pl.seen.MetadataDamagedOn(node) })
	for _, b := range image.SortedBrokers() {
		if !otherVoterIntact && !pl.in.Cluster.Stopped(b.ID) {
			return fmt.Sprintf("broker %d may have a newer copy", b.ID)
		}
	}
	if unknown := unknownPartition(image, pl.in.Cluster, pl.seen.ClusterID); unknown != "" {
		return "the newest intact copy doesn't know " + unknown
	}
	return ""
}

// unknownPartition names a replica that an image doesn't assign to the broker that has it, or returns "". Directories
// with the suffix -delete, -future or -stray don't count.
func unknownPartition(image *evidence.Cluster, cluster *survey.Cluster, clusterID string) string {
	for _, d := range cluster.Report.Dirs {
		for _, ref := range d.Evidence.Listing.Partitions {
			name := ref.ParsedName
			if name.Marker != logdir.NoMarker || name.IsMetadata() || d.Evidence.Listing.ClusterID() != clusterID {
				continue
			}
			listing, _ := ref.Open()
			if !slices.Contains(assignedIn(image, name.Topic, listing.TopicID().Value, name.Partition), d.Evidence.NodeID()) {
				return ref.Path
			}
		}
	}
	// The same goes for the brokers that are known from their digests.
	for _, b := range cluster.Remote {
		for _, r := range b.Replicas {
			if r.Topic != logdir.MetadataTopic && len(r.Segments) > 0 && !slices.Contains(assignedIn(image, r.Topic, r.TopicID, r.Partition), b.Node) {
				return fmt.Sprintf("%s on broker %d", r.Path, b.Node)
			}
		}
	}
	return ""
}

func assignedIn(image *evidence.Cluster, name string, id statefile.UUID, number int32) []int32 {
	if topic := image.Topic(name, id); topic != nil && topic.Partitions[number] != nil {
		return topic.Partitions[number].Replicas
	}
	return nil
}
