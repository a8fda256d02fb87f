package ask

import (
	"fmt"
	"path"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/rewrite"
	"github.com/kafsck/kafsck/internal/outage/repair/suggest"
)

// Fetch returns the decision that names the segments which the operator must copy here for some new logs, or nil if
// all are here already. OfferFetches adds its choice.
func Fetch(changed ...*rewrite.Log) *decision.Decision {
	d := &decision.Decision{Kind: decision.Fetch}
	var nodes []int32
	var spans []offsets.Span
	named := make(map[decision.RemoteSegment]bool)
	for _, l := range changed {
		for _, piece := range l.Target.Pieces {
			from := piece.Source
			if from == nil || !from.RemoteSegments[piece.Segment.Base] {
				continue
			}
			d.Path = l.Replica.Path
			spans = append(spans, piece.Span)
			if !slices.Contains(nodes, from.Node) {
				nodes = append(nodes, from.Node)
			}
			file := path.Join(filepath.ToSlash(from.Path), logdir.FileName(piece.Segment.Base, logdir.KindLog))
			segment := decision.RemoteSegment{Node: from.Node, Path: file, Bytes: piece.Segment.Size}
			if !named[segment] {
				named[segment] = true
				d.Fetch = append(d.Fetch, segment)
			}
		}
	}
	if d.Fetch == nil {
		return nil
	}
	d.RecordsAtStake, d.ShortAdvice = offsets.Union(spans...).Count(), "fetch "+text.Count(len(d.Fetch), "segment")+" from "+survey.Brokers(nodes)
	d.Situation = fmt.Sprintf("it needs %s from %s", offsets.Union(spans...), survey.Brokers(nodes))
	return d
}

// OfferFetches gives each decision of the kind Fetch its step. The step of the first decision fetches the files of all.
// The others list only their own files, because otherwise the plan would name each file once per partition.
func OfferFetches(decisions []*decision.Decision, commands suggest.Commands) {
	first := true
	for _, d := range decisions {
		if d.Kind != decision.Fetch {
			continue
		}
		d.Recommended = commands.Fetch(d.Fetch)
		if first {
			d.Recommended = FetchAll(decisions, commands)
		}
		d.Choices = []advice.Step{d.Recommended}
		first = false
	}
}

// FetchAll returns one instruction that copies the segments of all decisions, and then repairs. It returns the zero
// Step if there is nothing to fetch.
func FetchAll(decisions []*decision.Decision, commands suggest.Commands) advice.Step {
	var files []decision.RemoteSegment
	for _, d := range decisions {
		files = append(files, d.Fetch...)
	}
	if files == nil {
		return advice.Step{}
	}
	return commands.Fetch(files)
}

// RepairElsewhere returns the decision about a replica on another machine that has to be repaired there first.
// about are the offsets that it lacks, or at which it has other records.
func (q Partition) RepairElsewhere(r *survey.Replica, about offsets.Spans) *decision.Decision {
	return &decision.Decision{Kind: decision.Elsewhere, Path: r.RemoteName(), RecordsAtStake: about.Count(), ShortAdvice: "repair " + r.Title() + " first",
		Situation: fmt.Sprintf("according to its digest (the .kfd file), %s has missing or different records at %s of %s", r.Title(), about, q.Seen.Name),
		Choices:   []advice.Step{advice.Do("repair " + r.Title() + " on its own machine: run kafsck repair with its log dirs and the .kfd files of the other brokers. Then write its digest (the .kfd file) again, and repeat this command with the new file")}}
}

// SpareElsewhere returns the decision about lost offsets that another machine has in a spare directory,
// such as orders-0.bak, or nil.
func (q Partition) SpareElsewhere(lost offsets.Spans) *decision.Decision {
	for _, r := range q.Seen.Replicas {
		if has := r.Spare.Intersect(offsets.Union(lost...)); has != nil {
			d := q.RepairElsewhere(r, has)
			d.Situation = fmt.Sprintf("only an unused copy on %s has %s of %s", r.Title(), has, q.Seen.Name)
			q.offerLoss(d, "accept their loss")
			return d
		}
	}
	return nil
}
