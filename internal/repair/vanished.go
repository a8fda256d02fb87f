package repair

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/repair/inventory"
	"github.com/kafsck/kafsck/internal/repair/journal"
	"github.com/kafsck/kafsck/internal/statefile"
)

// vanished reports whether the metadata has the partition, but no replica has a directory,
// and no checkpoint is left to show what it held.
func (p *partition) vanished() bool {
	return p.assigned != nil && len(p.unseen()) == 0 && p.merged.End == 0 && !slices.ContainsFunc(p.replicas, func(r *replica) bool {
		return len(r.Segments) > 0 || r.dir != nil && (!r.absent() || r.dir.Says.Listing.Checkpoint(logdir.KindHighWatermarks).OK())
	})
}

// planVanished asks about a partition that has left no trace. Once the loss is accepted,
// it makes the directories that a broker would.
func (p *partition) planVanished() {
	first := p.local()[0]
	if !p.accepted && !p.plan.fills(first.dir.Path) {
		d := &Decision{Kind: Vanished, Path: first.Path, Offsets: -1, brief: "mount its disk, or restore a backup",
			Stake: fmt.Sprintf("%s is on no disk of %s: the start makes it again, empty", p.name, brokersText(p.assigned)),
			next:  p.acceptLoss("if no disk or backup has the records, give them up")}
		d.Choices = []advice.Step{advice.Do("check that the right disk is mounted"), p.fromBackup(), d.next}
		p.block(d)
		return
	}
	id := statefile.AppendPartitionMetadata(nil, statefile.PartitionMetadata{TopicID: p.id})
	for _, r := range p.local() {
		r.replaced = true
		p.addStep(r, &Step{Kind: WriteTopicID, Text: "make it again, empty",
			changes: []journal.Change{journal.Write(filepath.Join(r.Path, logdir.KindPartitionMetadata.String()), id)}})
	}
	p.plan.Losses = append(p.plan.Losses, &Loss{p.name.String(), inventory.Span{Last: -1}, p})
}
