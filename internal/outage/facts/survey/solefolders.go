package survey

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/diagnosis/check/loose"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
)

// A directory prevents startup if it isn't named like a partition, or has the id of another topic. So it can't stay. Like a SoleCopy,
// it may have records that nothing misses, for example if the replica and its checkpoints were restored from an older backup.

// SoleFolder is such a directory, or one below it, that its partition needs, or may need.
type SoleFolder struct {
	Path      string
	Partition *Partition
	loose.Need
	// EmptyLogs are all that the partition's first local replica needs from it, or nil.
	EmptyLogs []string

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

// ContinuesLog reports whether the directory has records of the same log past its end.
func (f SoleFolder) ContinuesLog() bool {
	return f.Records > 0 && f.Doubt != loose.Contradicts && f.Extent.End() > f.Partition.Verdict.End
}

// findSoleFolders needs the verdicts of all partitions, because a topic id doesn't show from which of them a directory comes.
func (c *Cluster) findSoleFolders(ctx context.Context) error {
	examine := func(path string) {
		if err := c.examineFolder(ctx, c.Store.FS().Folder(path), nil); err != nil {
			c.Report.Unread = append(c.Report.Unread, err)
		}
	}
	for _, d := range c.Report.Dirs {
		if d.Evidence.BrokerRunning {
			continue
		}
		for _, e := range d.Evidence.Listing.UnknownDirs {
			if !d.Evidence.LookInto(e.Path).Harmless() {
				continue // no plan moves it
			}
			examine(e.Path)
		}
	}
	for _, p := range c.Partitions {
		for _, r := range p.InGivenLogDirs {
			if r.HasIDOfAnotherTopic() {
				examine(r.Path)
			}
		}
	}
	return ctx.Err()
}

// HasIDOfAnotherTopic reports whether the directory only has the name of a partition, as the copy orders-backup-0 does.
func (r *Replica) HasIDOfAnotherTopic() bool {
	isMismatch := func(f *finding.Finding) bool { return f.Code == finding.TopicIDMismatch }
	return r.Found(isMismatch) && r.Config.Topic != nil && r.Config.Topic.Name != r.Topic
}

// MayNeed reports whether some partition lacks records that a directory with another name may have.
func (c *Cluster) MayNeed(dir string) bool {
	return slices.ContainsFunc(c.Partitions, func(p *Partition) bool { return p.HasSpareIn(dir) || len(p.SoleFoldersIn(dir)) > 0 })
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
		p := best.Partition
		p.HasFolder = p.HasFolder || len(logsIn(folder.Partition)) > 0
		if best.Verdict() != loose.MayGo || best.EmptyLogs != nil {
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

func (p *Partition) compareFolder(ctx context.Context, folder logdir.Folder) (SoleFolder, error) {
	f := SoleFolder{Path: folder.Path, Partition: p}
	log := p.log()
	if p.HasSpareIn(folder.Path) { // the decision about the lost offsets covers them
		log.Covered = log.Covered.Plus(p.mayBeLost())
	}
	logs := logsIn(folder.Partition)
	needs, err := loose.Compare(ctx, log, logs...)
	if err != nil {
		return f, err
	}
	f.Need = needs.Total()
	// An empty log has no batch that could show its partition, so the name must.
	suppliesNoRecords := f.Verdict() == loose.MayGo && !p.HasSpareIn(folder.Path)
	if suppliesNoRecords && p.Verdict.Lost != nil && p.isNamedIn(filepath.Base(folder.Path)) {
		f.EmptyLogs = p.Local()[0].EmptyLogsIn(folder.Partition)
	}
	f.fit, err = p.fitOf(ctx, slices.DeleteFunc(logs, isUnusable))
	return f, err
}

// fitOf compares the first batch of some logs whose offsets a replica has too.
func (p *Partition) fitOf(ctx context.Context, logs []logdir.Entry) (folderFit, error) {
	r := p.Local()[0]
	present := r.PresentOffsets()
	for _, log := range logs {
		const noNextSegment = -1
		for batch, err := range newLog(log, noNextSegment, nil /* no other file confirms its offsets */, p.Compacted()).Batches(ctx) {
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
	for own, err := range r.Within(ctx, batch.Span) {
		if err != nil {
			return fitUnknown, err
		}
		if own.Span == batch.Span && own.Batch.CRC == batch.Batch.CRC {
			return sharesBatch, nil
		}
	}
	if p.Compacted() { // the cleaner may have removed or rewritten it
		return fitUnknown, nil
	}
	return hasOtherBatch, nil
}
