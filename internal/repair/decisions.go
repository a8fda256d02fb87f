package repair

import (
	"cmp"
	"fmt"
	"path"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/repair/inventory"
	"github.com/kafsck/kafsck/internal/salvage"
	"github.com/kafsck/kafsck/internal/text"
)

// ask adds a decision to the plan. Several partitions may wait for the same one.
func (p *partition) ask(d *Decision) {
	if d.Kind != EmptyLogDir || !slices.Contains(p.plan.Decisions, d) {
		p.plan.Decisions = append(p.plan.Decisions, d)
	}
}

func (p *partition) acceptLoss(reason string) advice.Step {
	return p.plan.Command(reason, advice.Run().Flag("--accept-loss", p.name.String())...)
}

func (p *partition) fromBackup() advice.Step {
	return p.plan.Command("take them from a backup", advice.Literal("--from"), advice.Placeholder("BACKUP"))
}

func (p *partition) preferring(r *replica) advice.Step {
	name := advice.Path(r.Path)
	if r.listing == nil {
		name = advice.Literal(r.remoteName())
	}
	return p.plan.Command("where the copies differ, take that of "+r.title(), advice.Literal("--prefer"), name)
}

func brokersText(nodes []int32) string {
	var ids []string
	for _, node := range nodes {
		ids = append(ids, text.Int(node))
	}
	return text.Plural(len(nodes), "broker") + " " + text.List(ids, "and")
}

func countOf(lost []inventory.Span) int64 { return cmp.Or(inventory.Union(lost...).Count(), -1) }

func (p *partition) unseenReplica(r *replica, lost []inventory.Span) *Decision {
	who := "another broker"
	if p.assigned != nil {
		who = brokersText(p.unseen())
	}
	d := &Decision{Kind: Unseen, Path: r.Path, Offsets: countOf(lost), brief: who + " may have the records",
		Stake: fmt.Sprintf("no copy here has %s, but %s may", offsetsText(lost), who)}
	if p.startMends(r) {
		d.Choices = append(d.Choices, advice.Do("start the broker: it follows, and fetches them again"))
	}
	accept := p.acceptLoss("if no other replica or backup has the records, give them up")
	d.Choices = append(d.Choices, advice.Do("give the other log dirs too; for a broker on another machine, give the file that this writes there", digestCommand))
	if !r.absent() && len(p.replicas) == 1 {
		d.Choices = append(d.Choices, advice.MoveAway(r.Path).Because("only if a running broker leads the partition now, let this one fetch all of it again"))
	}
	d.Choices = append(d.Choices, accept)
	// With ZooKeeper no file shows that all replicas were given.
	if p.assigned == nil && (p.plan.report.BrokerID < 0 && r.Node >= 0 || len(p.plan.options.Remote) > 0) {
		d.next = accept
	}
	return d
}

func (p *partition) unseenBucket(r *replica, lost []inventory.Span) *Decision {
	return &Decision{Kind: Unseen, Path: r.Path, Offsets: countOf(lost), brief: "remote storage may have the records",
		Stake: "no replica has " + offsetsText(lost) + ", but the topic is tiered, and their segment may be uploaded",
		Choices: []advice.Step{
			p.fromBackup().Because("download the segment to BACKUP/" + p.name.String() + ", under its name on the broker, and take them from it"),
			p.acceptLoss("if remote storage doesn't have the records, give them up"),
		}}
}

// digestCommand writes the file that stands for a broker on another machine.
var digestCommand = advice.Kafsck("scrub", "--digest").With(advice.Placeholder("FILE"), advice.Placeholder("LOGDIR"))

func (p *partition) lostRecords(r *replica, lost []inventory.Span) *Decision {
	d := &Decision{Kind: Lost, Path: r.Path, Offsets: countOf(lost), Stake: "no replica has " + offsetsText(lost),
		brief: "restore a backup: no replica has them", Choices: []advice.Step{p.fromBackup()}}
	if len(p.merged.Epochs) == 0 { // no filler can close the hole
		d.Choices = append(d.Choices, advice.Do("if no backup has the records, start the broker without them"))
		return d
	}
	d.next = p.acceptLoss("if no backup has the records, give them up")
	d.Choices = append(d.Choices, d.next)
	return d
}

func (p *partition) disputed(r *replica) *Decision {
	dropped := r.Held().Minus(inventory.Between(0, r.Limit))
	return &Decision{Kind: Conflict, Path: r.Path, Offsets: dropped.Count(), brief: "the last leader lacks these records",
		Stake:   fmt.Sprintf("%s has %s, but a later leader doesn't: the start truncates them", r.title(), offsetsText(dropped)),
		Choices: []advice.Step{p.preferring(r), p.acceptLoss("give them up")}}
}

// refused returns the decision about a result that didn't pass the check.
func (p *partition) refused(r *replica, why *refusal) *Decision {
	d := &Decision{Kind: why.kind, Path: r.Path, Offsets: -1, Stake: why.reason, brief: "choose between the copies"}
	if why.kind == Conflict || why.kind == Compaction {
		for _, o := range p.replicas {
			if o.Held() != nil && (o != r || why.kind == Conflict) {
				d.Choices = append(d.Choices, p.preferring(o))
			}
		}
		// A whole log that is less compacted has old values again, but also their tombstones.
		if s := r.target.StaleSource; s != nil && !s.Damaged() && s.Missing == nil && s.Remote == nil && s.End() >= p.cleanedTo() {
			d.next = p.preferring(p.replicaOf(s)).Because("if overwritten values may come back until the cleaner runs, take the other copy")
		}
	} else {
		d.brief = "it can't be repaired safely"
		d.Choices = append(d.Choices, p.salvage(r))
		d.recommendWithoutSwaps(r)
	}
	if r.target.Stale != nil {
		d.Choices = append(d.Choices, p.acceptLoss("leave these records out"))
	}
	return d
}

// salvage returns the step that copies what is intact in a replica and the others at hand.
func (p *partition) salvage(r *replica) advice.Step {
	var flags advice.Command
	for _, o := range p.local() {
		switch {
		case o.absent() || o == r:
		case r.absent():
			r = o
		default:
			flags = flags.Args("--from").Paths(o.Path)
		}
	}
	if r.dir.Says.Meta != nil && r.listing.TopicID().OK() {
		flags = flags.Args("--heal", "--for").Paths(r.dir.Path)
	}
	return advice.Salvage([]string{r.Path}, flags...)
}

func (p *partition) undecided(r *replica, u salvage.Undecided) *Decision {
	id := TransactionID{p.name.String(), u.FirstOffset}
	d := &Decision{Kind: Transaction, Path: r.Path, Offsets: u.Records, brief: "decide how a transaction ended",
		Stake: fmt.Sprintf("the marker of producer %d's transaction (%s from offset %d) may have been at the lost %s, and no file shows its outcome",
			u.ProducerID, text.Count(u.Records, "record"), u.FirstOffset, offsetsText([]inventory.Span{u.Hole})),
		Choices: []advice.Step{
			p.plan.Command("hide its records from read_committed consumers", advice.Run().Flag("--abort", id.String())...),
			p.plan.Command("show its records", advice.Run().Flag("--commit", id.String())...),
		}}
	if u.Chosen != "" {
		d.Stake = fmt.Sprintf("--%s %s needs a marker at the lost %s, but other transactions need that room", u.Chosen, id, offsetsText([]inventory.Span{u.Hole}))
		d.Choices = []advice.Step{advice.Do("not all of them have ended there: give one of them the other outcome"), p.salvage(r)}
	}
	return d
}

// isEmpty reports whether no broker has stored a topic in a log dir.
func isEmpty(d *logdir.Dir) bool {
	return !slices.ContainsFunc(d.Partitions, func(ref logdir.PartitionRef) bool { return !ref.Dir.IsMetadata() }) && d.HighWatermarks == nil && d.RecoveryPoints == nil
}

// emptyLogDir returns the one decision for all replicas that belong in an empty log dir.
func (plan *Plan) emptyLogDir(r *replica) *Decision {
	for _, d := range plan.Decisions {
		if d.Kind == EmptyLogDir && d.Path == r.dir.Path {
			d.Offsets += r.target.Gains.Count()
			return d
		}
	}
	fill := plan.Command("if the disk is new, fill it from the other replicas", advice.Literal("--fill"), advice.Path(r.dir.Path))
	return &Decision{Kind: EmptyLogDir, Path: r.dir.Path, Offsets: r.target.Gains.Count(), brief: "mount the disk, or fill the new one", next: fill,
		Stake:   fmt.Sprintf("the log dir is empty, but %s may lead: the other replicas then delete their records", r.title()),
		Choices: []advice.Step{advice.Do("check that the right disk is mounted"), fill}}
}

// fetch returns the decision that names the segments to bring here, or nil if all are.
func (p *partition) fetch(changed []*replica) *Decision {
	d := &Decision{Kind: Fetch}
	var nodes []int32
	var spans []inventory.Span
	for _, r := range changed {
		for _, piece := range r.target.Pieces {
			from := piece.From
			if from == nil || !from.Remote[piece.Segment.Base] {
				continue
			}
			d.Path, spans = r.Path, append(spans, piece.Span)
			if !slices.Contains(nodes, from.Node) {
				nodes = append(nodes, from.Node)
			}
			segment := RemoteSegment{from.Node, path.Join(filepath.ToSlash(from.Path), logdir.FileName(piece.Segment.Base, logdir.KindLog)), piece.Segment.Size}
			if !slices.Contains(d.Fetch, segment) {
				d.Fetch = append(d.Fetch, segment)
			}
		}
	}
	if d.Fetch == nil {
		return nil
	}
	d.Offsets, d.brief = countOf(spans), "fetch "+text.Count(len(d.Fetch), "segment")+" from "+brokersText(nodes)
	d.Stake = fmt.Sprintf("it needs %s from %s", offsetsText(inventory.Union(spans...)), brokersText(nodes))
	d.Choices = []advice.Step{p.plan.fetching(d.brief, d.Fetch)}
	return d
}

// elsewhere returns the decision about a replica in a digest that has to change.
func (p *partition) elsewhere(r *replica, offsets inventory.Spans) *Decision {
	return &Decision{Kind: Elsewhere, Path: r.remoteName(), Offsets: offsets.Count(), brief: "repair " + r.title() + " first",
		Stake:   fmt.Sprintf("%s lacks %s of %s, or has other records there", r.title(), offsetsText(offsets), p.name),
		Choices: []advice.Step{advice.Do("run kafsck repair on " + r.title() + " with the digests of the others, then make its digest again")}}
}
