package survey

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/check/intact"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/offsets"
	"github.com/kafsck/kafsck/internal/replicas/verdict"
	"github.com/kafsck/kafsck/internal/statefile"
	"github.com/kafsck/kafsck/internal/store"
)

// A directory that isn't named like a partition prevents startup, so it can't stay. Like a SoleCopy, it may have records that
// nothing misses, for example if the replica and its checkpoints were restored from an older backup.

// SoleFolder is such a directory, or one below it, with intact records at offsets that no copy of its partition has.
type SoleFolder struct {
	Path      string
	Partition *Partition
	// Earlier are the offsets before the first segment, which retention may have deleted. None is below a known log start.
	Earlier offsets.Spans
	// Offsets reach from the first to the last of the other records, and Records is their number.
	Offsets offsets.Spans
	Records int64

	fit folderFit
}

// folderFit says how well the batches of a directory fit a partition. A lower value is better.
type folderFit int

const (
	sharesBatch folderFit = iota
	fitUnknown
	hasOtherBatch
)

// SoleFoldersIn returns the sole folders that would be moved away with a directory.
func (p *Partition) SoleFoldersIn(dir string) []SoleFolder {
	return slices.DeleteFunc(slices.Clone(p.soleFolders), func(f SoleFolder) bool { return f.Path != dir && !isInside(f.Path, dir) })
}

// ContinuesLog reports whether the directory has records past the end of the log.
func (f SoleFolder) ContinuesLog() bool { return f.Offsets.End() > f.Partition.Verdict.End }

// findSoleFolders needs the verdicts of all partitions, because a topic id doesn't show from which of them a directory comes.
func (c *Cluster) findSoleFolders(ctx context.Context) error {
	for _, d := range c.Report.Dirs {
		if d.Evidence.BrokerRunning {
			continue
		}
		listing := d.Evidence.Listing
		for _, e := range listing.UnknownDirs {
			if !d.Evidence.LookInto(e.Path).Harmless() {
				continue // no plan moves it
			}
			if err := c.examineFolder(ctx, listing.FS().Folder(e.Path), nil); err != nil {
				c.Report.Unread = append(c.Report.Unread, err)
			}
		}
	}
	return ctx.Err()
}

// examineFolder compares a directory and those below it with the partitions that fit them best.
func (c *Cluster) examineFolder(ctx context.Context, folder logdir.Folder, ownersOfParent []*Partition) error {
	if folder.ParsedName.Marker.IsDeleteOrStray() {
		return nil // Kafka has removed it on purpose
	}
	owners := c.possibleOwners(folder, ownersOfParent)
	var comparisons []SoleFolder
	for _, p := range owners {
		f, err := p.compareFolder(ctx, folder)
		if err != nil {
			return err
		}
		comparisons = append(comparisons, f)
	}
	if comparisons != nil {
		best := slices.MinFunc(comparisons, func(a, b SoleFolder) int { return cmp.Or(cmp.Compare(a.fit, b.fit), cmp.Compare(a.Records, b.Records)) })
		if p := best.Partition; best.Offsets != nil || best.Earlier != nil {
			p.soleFolders = append(p.soleFolders, best)
		}
	}
	for _, inner := range folder.Inside {
		if err := c.examineFolder(ctx, inner, owners); err != nil {
			return err
		}
	}
	return nil
}

// possibleOwners returns the partitions that a directory's topic id or name points to, or else its parent's possible owners.
func (c *Cluster) possibleOwners(folder logdir.Folder, ofParent []*Partition) (owners []*Partition) {
	name, id := filepath.Base(folder.Path), folder.TopicID().Value
	for _, p := range c.Partitions {
		hasSameID := id == p.TopicID && id != statefile.ZeroUUID
		isNamed := strings.Contains(name, p.Name.String()) && p.isNamedIn(name)
		if (hasSameID || isNamed) && p.wasCompared() {
			owners = append(owners, p)
		}
	}
	if owners == nil {
		owners = slices.Clone(ofParent)
	}
	return slices.DeleteFunc(owners, func(p *Partition) bool {
		return spareSearch{partition: p}.ownerOf(folder, ownerUnknown) == ofAnotherPartition
	})
}

// compareFolder only reads the logs whose names leave room for offsets that the partition lacks. It leaves the offsets that are
// known to be lost, and the spares that have them, to searchLogDirs.
func (p *Partition) compareFolder(ctx context.Context, folder logdir.Folder) (f SoleFolder, err error) {
	f = SoleFolder{Path: folder.Path, Partition: p}
	lacked := verdict.Onward(p.Verdict.LogStart).Minus(p.mayBeLost())
	for _, r := range p.Replicas {
		lacked = lacked.Minus(r.PresentOrCompacted())
	}
	logs := slices.DeleteFunc(slices.Concat(folder.Logs(), folder.FormerLogs()), func(log logdir.Entry) bool {
		return isUnusable(log) || slices.Contains(p.Spares, log.Path) || slices.Contains(p.Spares, folder.Path)
	})
	slices.SortStableFunc(logs, func(a, b logdir.Entry) int { return cmp.Compare(a.ParsedName.BaseOffset, b.ParsedName.BaseOffset) })
	for _, log := range logs {
		if !lacked.Touches(store.OffsetsOf(folder.Partition, log.ParsedName.BaseOffset)) {
			continue
		}
		for batch, err := range p.batchesOf(ctx, log) {
			if err != nil {
				return f, err
			}
			if lacked.Touches(batch.Span) && !p.hasTruncated(batch) {
				f.add(batch)
			}
		}
	}
	f.fit, err = p.fitOf(ctx, logs)
	return f, err
}

func (f *SoleFolder) add(batch *intact.Entry) {
	switch {
	case batch.Records == 0:
	case f.Partition.mayHaveExpired(batch.Last):
		f.Earlier.Widen(batch.Span)
	case batch.First >= f.Offsets.End(): // a directory may have two versions of a log
		f.Offsets.Widen(batch.Span)
		f.Records += batch.Records
	}
}

// mayHaveExpired reports whether retention may have deleted an offset that is above the checkpointed log start. A clean
// shutdown writes that checkpoint, so a line in it is then up to date.
func (p *Partition) mayHaveExpired(offset int64) bool {
	knowsStart := func(r *Replica) bool { return r.LogDir != nil && r.LogStart > 0 && r.LogDir.Evidence.Listing.Clean() }
	mayHaveDeleted := func(r *Replica) bool { return !r.Backup && offset < r.Start() && !knowsStart(r) }
	return offset < p.Verdict.Start && slices.ContainsFunc(p.Replicas, mayHaveDeleted)
}

// hasTruncated reports whether a later leader epoch had begun by the offset of a batch, so that Kafka has dropped it.
func (p *Partition) hasTruncated(batch *intact.Entry) bool {
	written := batch.Batch.PartitionLeaderEpoch
	epoch, known := p.Verdict.Epochs.At(batch.First)
	return known && written >= 0 && written < epoch
}

// fitOf compares the first batch of some logs whose offsets a replica has too.
func (p *Partition) fitOf(ctx context.Context, logs []logdir.Entry) (folderFit, error) {
	r := p.Local()[0]
	present := r.PresentOffsets()
	for _, log := range logs {
		for batch, err := range p.batchesOf(ctx, log) {
			if err != nil {
				return fitUnknown, err
			}
			if present.Covers(batch.Span) {
				return p.fitOfBatch(ctx, r, batch)
			}
		}
	}
	return fitUnknown, nil
}

func (p *Partition) fitOfBatch(ctx context.Context, r *Replica, batch *intact.Entry) (folderFit, error) {
	cursor := NewCursor(r.Within(ctx, batch.Span))
	defer cursor.Stop()
	switch {
	case cursor.reaches(batch):
		return sharesBatch, nil
	case p.Compacted(): // the cleaner may have removed or rewritten it
		return fitUnknown, cursor.Err
	}
	return hasOtherBatch, cursor.Err
}
