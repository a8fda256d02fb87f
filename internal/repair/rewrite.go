package repair

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/facts/survey"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/offsets"
	"github.com/kafsck/kafsck/internal/repair/merge"
	"github.com/kafsck/kafsck/internal/salvage"
	"github.com/kafsck/kafsck/internal/text"
)

// This file makes the step that rewrites a log, and works out what that step gives up. A replica's repairedLog consists
// of pieces. Each piece is a range of offsets from one copy of the partition, or a hole (its Source is nil) if no copy
// has them. p.Verdict is the result of comparing all copies.

// rewrite adds the step of the repair plan that replaces a replica's log with its repairedLog.
func (p *partition) rewrite(r *replica) {
	repaired := r.repairedLog
	step := &Step{Kind: WriteLog, Restored: repaired.Restored.Count()}
	var from []string
	for _, s := range repaired.Writes {
		step.Files = append(step.Files, logdir.FileName(s.Base, logdir.KindLog))
		for _, piece := range s.Pieces {
			if piece.Source == nil {
				continue
			}
			source := piece.Segment
			// Estimate the size of the piece from its share of the offsets in its source segment.
			step.Bytes += int64(float64(source.Size) * float64(piece.Count()) / float64(source.End-source.Base))
			if title := p.ReplicaOf(piece.Source).Title(); piece.Source != &r.Copy && !slices.Contains(from, title) {
				step.Sources = append(step.Sources, piece.Source.Path)
				from = append(from, title)
			}
		}
	}
	for _, base := range repaired.Removes {
		step.Files = append(step.Files, logdir.FileName(base, logdir.KindLog))
	}
	slices.Sort(step.Files)
	step.Files = slices.Compact(step.Files)
	step.Text = p.rewriteText(r, from)
	r.logRewritten = true
	p.addStep(r, step)
}

// markersText describes the COMMIT and ABORT markers that the repair writes in place of lost ones.
func markersText(markers []salvage.Marker) string {
	var counts []string
	for _, outcome := range []salvage.Outcome{salvage.Commit, salvage.Abort} {
		others := func(m salvage.Marker) bool { return m.Outcome != outcome }
		if n := len(slices.DeleteFunc(slices.Clone(markers), others)); n > 0 {
			counts = append(counts, text.Count(n, strings.ToUpper(string(outcome))+" marker"))
		}
	}
	line := "write " + text.List(counts, "and") + " for " + text.Count(len(markers), "transaction") + " whose marker was lost"
	if slices.ContainsFunc(markers, func(m salvage.Marker) bool { return !m.Proved }) {
		return line
	}
	return line + " (the transaction indexes or __transaction_state show the outcome)"
}

// rewriteText says what the rewrite changes. from names the other copies that supply batches.
func (p *partition) rewriteText(r *replica, from []string) string {
	repaired := r.repairedLog
	var does []string
	if repaired.Dropped != nil { // the replica's diverged records
		does = append(does, fmt.Sprintf("drop %s of another leader", repaired.Dropped))
	}
	// BaseCopy supplies the compacted part, which ends at CleanedEnd.
	switch base := p.ReplicaOf(repaired.BaseCopy); {
	case base != r.Replica && base.CleanedEnd() > 0:
		does = append(does, "copy the compacted part of "+base.Title()+" as a whole")
	case base != r.Replica:
		does = append(does, "copy the log of "+base.Title())
	}
	switch {
	case repaired.Restored != nil && len(from) > 0:
		does = append(does, fmt.Sprintf("restore %s from %s", repaired.Restored, text.List(from, "and")))
	case repaired.Restored != nil:
		does = append(does, fmt.Sprintf("restore %s by correcting the damaged bytes", repaired.Restored))
	}
	if lost := p.losses([]*replica{r}); lost != nil {
		change := "rewrite the log without "
		if r.DirectoryMissing() {
			change = "create the missing directory again, and give up "
		}
		does = append(does, change+lost.String())
	}
	if len(r.markers) > 0 {
		does = append(does, markersText(r.markers))
	}
	// Earlier versions of kafsck marked a loss with an empty batch, on which Kafka before 4.0 can hang.
	if r.Found(survey.HangsCoordinator) {
		does = append(does, "replace the empty batch at which the transaction coordinator hangs")
	}
	return cmp.Or(strings.Join(does, ", "), "remove bytes that are no part of the log, such as garbage or repeated batches")
}

// losses returns the offsets that rewriting these replicas gives up. If an unknown number of records at the end of
// the log is given up too, the last span has Last = −1: {100, −1} means everything from offset 100 on.
func (p *partition) losses(changed []*replica) (lost offsets.Spans) {
	closesEnd := false
	for _, r := range changed {
		// Lost are the holes that count as a loss. This step only gives up those in the segments that it writes.
		lost = lost.Plus(r.repairedLog.Lost.Intersect(offsets.Union(r.writtenHoles()...)))
		// The old log may have continued after its last intact batch, and the new one ends at the highest known offset.
		if r.EndLost() && r.repairedLog.End == p.Verdict.End {
			closesEnd = true
		}
	}
	// That is only a loss if the copies together can't rule out later records (TailLost). The end isn't given up while
	// the operator still has to decide the outcome of open transactions there.
	if closesEnd && p.Verdict.TailLost && !p.lostEndUndecided {
		lost = append(lost, offsets.Span{First: p.Verdict.End, Last: -1})
	}
	return lost
}

// writtenHoles returns the holes in the segments that are written for a replica.
func (r *replica) writtenHoles() (spans []offsets.Span) {
	for _, s := range r.repairedLog.Writes {
		spans = append(spans, holes(s.Pieces)...)
	}
	return spans
}

func holes(pieces []merge.Piece) (spans []offsets.Span) {
	for _, piece := range pieces {
		if piece.Source == nil {
			spans = append(spans, piece.Span)
		}
	}
	return spans
}
