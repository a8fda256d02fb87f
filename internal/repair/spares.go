package repair

import (
	"context"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"sort"
	"strings"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/evidence"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/repair/inventory"
	"github.com/kafsck/kafsck/internal/statefile"
)

// spares returns the directories in the log dirs that are no replicas, but have the
// partition's id: in a copy of a log dir, in one without meta.properties, or orders-0.bak.
func (p *partition) spares() (spares []*replica) {
	for _, d := range p.plan.report.Dirs {
		for _, path := range p.namesakes(d.Says.Listing) {
			known := func(r *replica) bool {
				unread := r.found(func(f *finding.Finding) bool { return f.Code == finding.IOError })
				return r.listing != nil && logdir.Same(r.Path, path) && (unread || slices.Contains(p.replicas, r))
			}
			if d.Says.Live || slices.ContainsFunc(slices.Concat(p.replicas, p.inDirs), known) {
				continue
			}
			listing, err := p.plan.store.FS().Partition(path)
			sameCluster := p.cluster != "" && p.cluster == evidence.ClusterID(d.Says.Listing) || slices.ContainsFunc(p.replicas, func(r *replica) bool { return r.dir == d })
			if unknown := p.id == statefile.ZeroUUID; err == nil && (unknown && sameCluster || !unknown && listing.TopicID().Value == p.id) {
				spares = append(spares, p.plan.newReplica(listing, nil))
			}
		}
	}
	return spares
}

// namesakes returns the directories whose names begin with that of the partition.
func (p *partition) namesakes(d *logdir.Dir) (paths []string) {
	name := p.name.String()
	add := func(path string) {
		if rest, ok := strings.CutPrefix(filepath.Base(path), name); ok && strings.TrimLeft(rest, "0123456789") == rest {
			paths = append(paths, path)
		}
	}
	if ref, ok := d.Ref(p.name.Topic, p.name.Partition); ok {
		add(ref.Path)
	}
	for _, e := range d.UnknownDirs {
		add(e.Path)
	}
	// Only its id tells orders-0-20240101 from a partition of another topic.
	from := sort.Search(len(d.Partitions), func(i int) bool { return d.Partitions[i].Dir.Topic >= name })
	for _, ref := range d.Partitions[from:] {
		if p.id == statefile.ZeroUUID || !strings.HasPrefix(ref.Dir.Topic, name) {
			break
		}
		add(ref.Path)
	}
	return paths
}

// useSpares merges again with the spares that have what the replicas have lost. If nothing
// shows whether one has diverged, it returns the decision about it instead.
func (p *partition) useSpares(ctx context.Context) (*Decision, error) {
	lost := p.merged.Lost
	if p.merged.TailLost || p.vanished() {
		lost = lost.Plus(inventory.Between(p.merged.End, math.MaxInt64))
	}
	if lost == nil {
		return nil, nil
	}
	judged := len(p.assigned) == 1 || slices.ContainsFunc(p.replicas, func(r *replica) bool { return len(r.Epochs) > 0 || r.Held() != nil })
	for _, spare := range p.spares() {
		spare.peerCompacted = p.replicas[0].peerCompacted
		if err := spare.survey(ctx, allLogs); err != nil {
			return nil, err
		}
		has := spare.Held().Intersect(lost)
		if has == nil || !judged && p.accepted {
			continue
		}
		if p.usedSpares = append(p.usedSpares, spare.Path); !judged {
			return &Decision{Kind: Unseen, Path: p.local()[0].Path, Offsets: has.Count(), brief: spare.Path + " may have the records",
				Stake:   fmt.Sprintf("only %s has %s, and no leader epochs are left to show that they weren't truncated later", spare.Path, offsetsText(has)),
				Choices: []advice.Step{p.preferring(spare), p.acceptLoss("give them up")}}, nil
		}
		p.replicas = append(p.replicas, spare)
	}
	if p.usedSpares == nil {
		return nil, nil
	}
	return nil, p.merge(ctx)
}

// awaited reports whether a directory is a spare of a partition that waits for a decision.
func (plan *Plan) awaited(path string) bool {
	return slices.ContainsFunc(plan.partitions, func(p *partition) bool { return p.blocked != nil && slices.Contains(p.usedSpares, path) })
}

// noteSpares adds to a replica's inventory what only its broker's other directories have.
func (p *partition) noteSpares(ctx context.Context, r *replica) error {
	if r.Missing == nil {
		return nil
	}
	for _, o := range append(p.where((*replica).future), p.spares()...) {
		if err := o.survey(ctx, allLogs); err != nil {
			return err
		}
		r.Spare = r.Spare.Plus(o.Held().Intersect(r.Missing))
	}
	return nil
}

// spareElsewhere returns the decision about lost offsets that another machine can restore
// by itself, or nil.
func (p *partition) spareElsewhere(lost []inventory.Span) *Decision {
	for _, r := range p.replicas {
		if has := r.Spare.Intersect(inventory.Union(lost...)); has != nil {
			d := p.elsewhere(r, has)
			d.Stake = fmt.Sprintf("only another directory on %s has %s of %s", r.title(), offsetsText(has), p.name)
			d.Choices = append(d.Choices, p.acceptLoss("give them up"))
			return d
		}
	}
	return nil
}
