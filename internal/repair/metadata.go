package repair

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/evidence"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/repair/inventory"
	"github.com/kafsck/kafsck/internal/repair/journal"
	"github.com/kafsck/kafsck/internal/status"
)

// planMetadata plans the copies of the metadata log. They are merged like replicas if
// that leaves no hole. Otherwise a broker fetches its copy again, and a controller gets
// the newest intact one. No controller changes unless all voters were seen.
func (p *partition) planMetadata(ctx context.Context) error {
	voters := p.local()[0].dir.Says.Broker.Voters
	quorumSeen := len(voters) > 0 && !slices.ContainsFunc(voters, func(node int32) bool { return p.on(node) == nil })
	mayVote := func(r *replica) bool { return r.dir.Says.Broker.Role != evidence.RoleBroker }
	for _, r := range p.local() {
		r.MayLead = mayVote(r) && (len(voters) == 1 || r.found(spoilsMetadata))
	}
	p.accepted = false
	if err := p.merge(ctx); err != nil {
		return err
	}
	// A broker's copy must never be newer than the controllers' log, so these come first.
	restored := false
	for _, r := range slices.Concat(slices.DeleteFunc(p.local(), func(r *replica) bool { return !mayVote(r) }), slices.DeleteFunc(p.local(), mayVote)) {
		if !r.absent() && !r.changes() && !r.found(spoilsMetadata) {
			continue
		}
		mendable, err := p.mendable(ctx, r)
		switch {
		case err != nil:
			return err
		case mayVote(r) && !quorumSeen && mendable && r.seen.Problem() != nil && r.seen.Problem().Harmless: // the start cuts a torn tail
		case mayVote(r) && !quorumSeen:
			p.askMetadata(r, "its metadata log is damaged or missing, it may be a controller, and not all voters were seen", len(voters) != 1)
		case mendable && (mayVote(r) || !restored):
			p.mendMetadata(r)
		case mayVote(r):
			restored = p.restoreMetadata(r, voters) || restored
		case p.blocked == nil: // else it may be the best copy that is left
			r.replaced = true
			p.addStep(r, &Step{Kind: MoveAway, Text: "move it away: this node is no controller, and fetches it again", changes: []journal.Change{journal.MoveAway(r.Path)}})
		}
		r.handle(func(f *finding.Finding) bool { return r.replaced || spoilsMetadata(f) })
		p.plan.anyMayLead = p.plan.anyMayLead || mayVote(r) && (r.replaced || r.target.Gains != nil)
	}
	return nil
}

// spoilsMetadata reports whether a finding is about more than a derived file.
func spoilsMetadata(f *finding.Finding) bool {
	return f.Severity == finding.Error && slices.Contains([]remedy{byMerge, byMetadata, byChoice}, remedyOf(f.Code))
}

// mendable reports whether a copy can be repaired without losing a record.
func (p *partition) mendable(ctx context.Context, r *replica) (bool, error) {
	if r.absent() || holes(r.target.Pieces) != nil || p.losses([]*replica{r}) != nil || r.changes() && r.Held() == nil {
		return false, nil
	}
	// The log must continue an intact snapshot, or begin at 0, and reach the newest one.
	continues := r.Start() == 0
	for _, e := range r.listing.Checkpoints {
		if !r.damagedFile(e) {
			continues = continues || e.File.BaseOffset >= r.Start()
		} else if r.target.End < max(1, e.File.BaseOffset) {
			return false, nil
		}
	}
	if !continues || r.found(func(f *finding.Finding) bool {
		inLog := f.Code != finding.KRaftCheckpointMalformed && f.Code != finding.QuorumStateMalformed
		return spoilsMetadata(f) && (remedyOf(f.Code) == byChoice || inLog && !r.changes())
	}) {
		return false, nil
	}
	err := p.checkPlanned(ctx, r)
	if _, refused := errors.AsType[*refusal](err); refused {
		return false, nil
	}
	return true, err
}

func (r *replica) damagedFile(e logdir.Entry) bool {
	return r.found(func(f *finding.Finding) bool { return f.File == e.Path && spoilsMetadata(f) })
}

func (p *partition) mendMetadata(r *replica) {
	if e := r.listing.QuorumState; e != nil && r.damagedFile(*e) {
		p.moveOut(r, *e, "the node takes the epoch from its log")
	}
	for _, e := range r.listing.Checkpoints {
		if r.damagedFile(e) {
			p.moveOut(r, e, "the log has the same records")
		}
	}
	if r.changes() {
		p.rewrite(r)
		r.steps[len(r.steps)-1].Kind = RestoreMetadata
	}
}

// restoreMetadata replaces a controller's log by the newest intact copy, if that is safe.
func (p *partition) restoreMetadata(r *replica, voters []int32) bool {
	var source *replica
	var image *evidence.Cluster
	for _, o := range p.local() {
		c, _ := p.plan.store.Copy(o.dir.Says.Listing)
		if c != nil && c.Whole && o != r && !o.found(needsAction) && (image == nil || c.NewerThan(image)) {
			source, image = o, c
		}
	}
	why := "no node has an intact copy"
	if source != nil {
		why = p.outdates(image, slices.ContainsFunc(voters, func(node int32) bool {
			return !p.on(node).absent() && !p.on(node).found(spoilsMetadata) && node != r.Node
		}))
	}
	if why != "" {
		p.askMetadata(r, "the controller's metadata log is damaged or missing, and "+why, false)
		return false
	}
	step := &Step{Kind: RestoreMetadata, Sources: []string{source.Path}, Text: fmt.Sprintf("replace it by the copy of node %d, the newest intact one", source.Node)}
	if !r.absent() {
		step.changes = append(step.changes, journal.MoveAway(r.Path))
	}
	step.changes = append(step.changes, journal.Put(r.Path, source.Path))
	for _, e := range source.listing.Files() {
		step.Bytes += e.Stored
	}
	for _, span := range inventory.Between(image.LastOffset+1, min(r.Reached(), r.Limit)) {
		p.plan.Losses = append(p.plan.Losses, &Loss{p.name.String(), span, p})
	}
	r.replaced = true
	p.addStep(r, step)
	return true
}

// outdates returns why a copy may be too old for a controller, or "".
func (p *partition) outdates(image *evidence.Cluster, voterIntact bool) string {
	for _, b := range image.SortedBrokers() {
		if !voterIntact && !slices.ContainsFunc(p.plan.report.Dirs, func(d *status.LogDir) bool { return d.Says.Node() == b.ID && !d.Says.Live }) {
			return fmt.Sprintf("broker %d may have a newer copy", b.ID)
		}
	}
	for _, d := range p.plan.report.Dirs {
		for _, ref := range d.Says.Listing.Partitions {
			if ref.Dir.Marker != logdir.NoMarker || ref.Dir.IsMetadata() || clusterID(d.Says.Listing) != p.cluster {
				continue
			}
			listing, _ := ref.Open()
			if !slices.Contains(assignedIn(image, listing), d.Says.Node()) {
				return fmt.Sprintf("the newest intact copy doesn't know %s", ref.Path)
			}
		}
	}
	return ""
}

func assignedIn(image *evidence.Cluster, p *logdir.Partition) []int32 {
	if topic := image.Topic(p.Dir.Topic, p.TopicID().Value); topic != nil && topic.Partitions[p.Dir.Partition] != nil {
		return topic.Partitions[p.Dir.Partition].Replicas
	}
	return nil
}

// askMetadata leaves a controller to the operator. others means that other voters may be intact.
func (p *partition) askMetadata(r *replica, stake string, others bool) {
	d := &Decision{Kind: Metadata, Path: r.Path, Offsets: -1, Stake: stake, brief: "give the log dirs of all controllers"}
	if others {
		d.Choices = []advice.Step{advice.Do("stop all controllers, and give their log dirs too")}
		if !r.absent() {
			d.Choices = append(d.Choices, advice.MoveAway(r.Path).Because("only if a majority of the other controllers is running, let this node fetch the log again"))
		}
	} else {
		d.recommend(status.RebuildMetadata, p.plan.rebuildMetadata())
	}
	p.blocked = d
	p.ask(d)
}

func (plan *Plan) rebuildMetadata() advice.Step {
	var dirs []string
	for _, d := range plan.report.Dirs {
		dirs = append(dirs, d.Path)
	}
	return advice.RebuildMetadata(dirs...)
}
