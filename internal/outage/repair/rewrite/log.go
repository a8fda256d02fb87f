package rewrite

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/verdict"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/leaderepoch"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/merge"
	"github.com/kafsck/kafsck/internal/outage/repair/replay"
	"github.com/kafsck/kafsck/internal/outage/repair/tiered"
	"github.com/kafsck/kafsck/internal/segments/salvage"
)

// Terms are what all new logs of one partition have in common.
type Terms struct {
	// Epochs is the leader epoch history for the batches and checkpoints that the repair writes.
	Epochs leaderepoch.History
	// LossAccepted means that the operator has given up the records that no copy has (--accept-loss).
	LossAccepted bool
	// AcceptedHoles are the offsets at which an accepted loss leaves a hole in a replica that may lead.
	AcceptedHoles offsets.Spans
	// EndUndecided means that the end of the log is lost, and stays missing until the operator decides the outcome of
	// the OpenTransactions.
	EndUndecided     bool
	OpenTransactions []salvage.Undecided
	// MustEndInRecord means that the topic's reader needs a record at the end of the log (topics.RecordAtEndOfLog).
	MustEndInRecord bool
	// Remote is the partition's part in remote storage.
	Remote tiered.Remote
	// Scratch makes a temporary file for the check of the record keys. It is nil without --apply.
	Scratch func() (replay.Scratch, error)
}

// MarksLostEnd reports whether a placeholder keeps the offsets of a lost end from being reused. The old message formats, which
// have no leader epochs, have no empty batches either.
func (t *Terms) MarksLostEnd() bool { return len(t.Epochs) > 0 && !t.MustEndInRecord }

// RecordsInAcceptedHoles returns the unconfirmed records that a replica has at the offsets that the operator chose to
// leave empty. The repair must drop them from that replica. In the repaired leader the hole gets the same leader epoch
// as these records, so Kafka would see no divergence and keep them, and no later plan would question them.
//
// For example, offsets 3-6 of the in-sync replica are damaged, and an out-of-sync replica has offsets 0-5 with a high
// watermark of 3. If the operator accepts the loss, the in-sync replica gets a hole from offset 3 on, and the other
// one must drop offsets 3-5.
func (t *Terms) RecordsInAcceptedHoles(r *survey.Replica) offsets.Spans {
	if t.AcceptedHoles == nil {
		return nil
	}
	if r.LogDir == nil { // it is on another machine, where a repair can't learn of this decision
		return nil
	}
	return r.Unconfirmed().Intersect(t.AcceptedHoles)
}

// Log is the log that a replica should have after the repair.
type Log struct {
	Partition *survey.Partition
	Replica   *survey.Replica
	Terms     *Terms
	Target    *merge.Target

	// Markers replace the lost transaction markers, and Undecided are the transactions for which no marker can be
	// written yet. FindMarkers sets both.
	Markers   []salvage.Marker
	Undecided []salvage.Undecided
	// KeysUnchecked means that Rehearse couldn't compare the record keys with the other copies, because too many of
	// them differ to fit into memory.
	KeysUnchecked bool

	// passed remembers what Rehearse has verified, so that Verify can skip most of that work.
	passed replay.Passed
}

// NeedsRecords reports whether the replica lacks records that another copy has, or has diverged ones.
func (l *Log) NeedsRecords() bool {
	return l.Target.Restored != nil || l.Target.Dropped != nil || l.Target.OnlyInOtherCompactedParts != nil
}

// Source returns the first other copy that supplies batches, or nil.
func (l *Log) Source() *verdict.Copy {
	for _, piece := range l.Target.Pieces {
		if piece.Source != nil && piece.Source != &l.Replica.Copy {
			return piece.Source
		}
	}
	return nil
}

// Earlier returns the state of the producers where the new log continues the records in remote storage.
func (l *Log) Earlier() salvage.Earlier { return l.Terms.Remote.Earlier(l.Target.Start()) }

// Holes returns the ranges of offsets that no copy supplies.
func (l *Log) Holes() []offsets.Span {
	return slices.Concat(l.Target.Omitted, merge.Holes(l.Target.Pieces), l.Target.OmittedEnd)
}

// writtenHoles returns the holes in the segments that are written.
func (l *Log) writtenHoles() (spans []offsets.Span) {
	for _, s := range l.Target.Writes {
		spans = append(spans, merge.Holes(s.Pieces)...)
	}
	return spans
}

// Losses returns the offsets that writing these logs of one partition gives up. If an unknown number of records at the
// end is given up too, the last span has Last = −1: {100, −1} means everything from offset 100 on.
func Losses(logs ...*Log) (lost offsets.Spans) {
	for _, l := range logs {
		leftOut := l.Target.Omitted.Plus(l.writtenHoles()).Plus(l.Target.OmittedEnd)
		lost = lost.Plus(l.Target.Lost.Intersect(leftOut))
	}
	if i := slices.IndexFunc(logs, (*Log).givesUpEnd); i >= 0 {
		lost = append(lost, offsets.Span{First: logs[i].Target.EndOfLoss(), Last: -1})
	}
	return lost
}

// givesUpEnd reports whether the new log ends at the highest known offset, although the old one may have continued.
func (l *Log) givesUpEnd() bool {
	v := l.Partition.Verdict
	closesEnd := l.Replica.EndLost() && l.Target.EndOfLoss() == v.End
	// That is only a loss if the copies together can't rule out later records.
	return closesEnd && v.TailLost && !l.Terms.EndUndecided
}

// ValidTo returns the highest offset that a checkpoint or snapshot of a new log may name.
func (l *Log) ValidTo() int64 {
	return newLogEnd{
		end:             l.Target.End,
		dropFrom:        l.Target.DropFrom,
		holes:           offsets.Union(merge.Holes(l.Target.Pieces)...),
		undecided:       l.Terms.EndUndecided,
		lossAccepted:    l.Terms.LossAccepted,
		hasPlaceholders: len(l.Terms.Epochs) > 0, // the old formats have neither leader epochs nor empty batches
	}.validTo()
}

// newLogEnd describes the end of a rewritten log.
type newLogEnd struct {
	// end is the end offset of the new log, including lost offsets. From dropFrom on, the replica's old batches are
	// dropped, so that an old checkpoint says nothing about the offsets there.
	end, dropFrom int64
	holes         offsets.Spans // the offsets that no copy has
	// undecided means that the end of the log is lost, and isn't given up yet because the operator must first
	// say how a transaction ended.
	undecided    bool
	lossAccepted bool // the operator has given the holes up with --accept-loss
	// hasPlaceholders means that the repair writes an empty batch at the last offset of each hole that is given up,
	// which needs the format of Kafka 0.11.
	hasPlaceholders bool
}

func (e newLogEnd) validTo() int64 {
	if e.undecided { // the old checkpoints are the evidence of the loss
		return e.dropFrom
	}
	// Without a placeholder, a log that ends in an accepted hole really ends where the hole begins. For example,
	// if the offsets 90 to 99 are given up, end is 100, but no checkpoint may name more than 90.
	endsInHole := e.holes != nil && e.holes.End() == e.end
	if endsInHole && e.lossAccepted && !e.hasPlaceholders {
		return min(e.dropFrom, e.holes[len(e.holes)-1].First)
	}
	return min(e.dropFrom, e.end)
}

// Text says what the new log changes. from names the other copies that supply batches.
func (l *Log) Text(from []string) string {
	repaired := l.Target
	var does []string
	if repaired.Dropped != nil {
		does = append(does, fmt.Sprintf("drop %s of another leader", repaired.Dropped))
	}
	switch base := l.Partition.ReplicaOf(repaired.BaseCopy); {
	case base != l.Replica && base.CleanedEnd() > 0:
		does = append(does, "copy the compacted part of "+base.Title()+" as a whole")
	case base != l.Replica:
		does = append(does, "copy the log of "+base.Title())
	}
	if tail := l.keptPastPreferred(); tail != nil {
		does = append(does, fmt.Sprintf("keep its own %s after the end of the preferred copy", tail))
	}
	switch {
	case repaired.Restored != nil && len(from) > 0:
		does = append(does, fmt.Sprintf("restore %s from %s", repaired.Restored, text.List(from, "and")))
	case repaired.Restored != nil:
		does = append(does, fmt.Sprintf("restore %s by correcting the damaged bytes", repaired.Restored))
	}
	if lost := Losses(l); lost != nil {
		change := l.lossText(lost)
		if repaired.Omitted != nil {
			change += fmt.Sprintf(", so that the log begins at offset %d", repaired.Start())
		}
		does = append(does, change)
	}
	if surplus := l.Replica.Surplus; surplus.Records > 0 {
		does = append(does, "remove "+SurplusText(surplus))
	}
	if remote := l.Terms.Remote; l.Replica.PresentOffsets() == nil && remote.Begin > l.Partition.Verdict.LogStart && remote.Orphans == nil {
		does = append(does, fmt.Sprintf("leave the offsets before %d in remote storage", remote.Begin))
	}
	switch start := l.Partition.Verdict.LogStart; {
	case start == 0 || repaired.End != start || len(repaired.Pieces) > 0:
	case len(repaired.Removes) > 0:
		does = append(does, fmt.Sprintf("remove the deleted records, so that the log continues at its start offset %d", start))
	default:
		does = append(does, fmt.Sprintf("create an empty log that continues at the start offset %d", start))
	}
	if len(l.Markers) > 0 {
		does = append(does, markersText(l.Markers))
	}
	// Earlier versions of kafsck marked a loss with an empty batch, at which the reader of an internal topic can hang.
	switch hangs := l.Replica.Found(survey.HangsCoordinator); {
	case hangs && l.Terms.MustEndInRecord:
		does = append(does, "remove the empty batch that keeps the brokers from using remote storage (on all replicas, before one starts)")
	case hangs:
		does = append(does, "replace the empty batch at which the transaction coordinator hangs")
	}
	if l.Replica.Found(survey.LacksTimestamp) {
		does = append(does, "correct the segments without a timestamp")
	}
	if len(does) == 0 && l.Replica.Found(func(f *finding.Finding) bool { return f.Detail.BeforeLogStart }) {
		return "remove the damaged bytes before the log start offset, whose records are already deleted"
	}
	return cmp.Or(strings.Join(does, ", "), "remove bytes that are no part of the log, such as garbage or repeated batches")
}

// keptPastPreferred returns the offsets after the end of the preferred copy at which the replica keeps its own batches.
// --prefer only decides where the copies differ, so the new log can be longer than that copy.
func (l *Log) keptPastPreferred() offsets.Spans {
	preferred := l.Partition.Preferred
	if preferred == nil || l.Target.BaseCopy == &l.Replica.Copy {
		return nil
	}
	var kept []offsets.Span
	for _, piece := range l.Target.Between(preferred.IntactEnd(), l.Target.End) {
		if piece.Source == &l.Replica.Copy {
			kept = append(kept, piece.Span)
		}
	}
	return offsets.Union(kept...)
}

// SurplusText describes the surplus records that a new log lacks.
func SurplusText(s survey.Surplus) string {
	return fmt.Sprintf("%s at the reused %s", text.Count(s.Records, "intact record"), s.Offsets)
}

// lossText says what the new log does about the lost offsets. The plan's list of losses mentions those that are unknown.
func (l *Log) lossText(lost offsets.Spans) string {
	known := offsets.Union(lost...)
	switch {
	case l.Replica.DirectoryMissing():
		return "create the missing directory again, and give up " + lost.String()
	case len(l.Target.Writes) == 0:
		return "give up " + lost.String()
	case known == nil:
		return "remove the damaged end of the log"
	case known[0].First >= l.Replica.IntactEnd() && l.Terms.MarksLostEnd():
		return "mark " + known.String() + " as lost"
	}
	return "rewrite the log without " + known.String()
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
	line := "write " + text.List(counts, "and")
	if slices.ContainsFunc(markers, func(m salvage.Marker) bool { return !m.Proved }) {
		return line
	}
	return line + " (the files prove the outcome)"
}
