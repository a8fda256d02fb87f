package status

// This file sums up the records that are gone, so that one line can describe any number of partitions.

import (
	"cmp"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/offsets"
	"github.com/kafsck/kafsck/internal/repair"
	"github.com/kafsck/kafsck/internal/repair/decision"
	"github.com/kafsck/kafsck/internal/repair/planned"
	"github.com/kafsck/kafsck/internal/text"
)

// Loss describes the records that no given replica of a partition has intact.
type Loss struct {
	Partition string
	// Records counts the known ones. MayBeMore means that there may be others.
	Records   int64
	MayBeMore bool
	// MayBeFewer means that Records counts offsets, some of which compaction may have emptied before.
	MayBeFewer bool
	// StartUnknown means that retention may have deleted any number of them long ago.
	StartUnknown bool
	// Offsets are those of the known records, or nil if there is only a count.
	Offsets offsets.Spans
	// UnknownFrom is the offset from which an unknown number of records is lost, or nil.
	UnknownFrom *int64
	// AtEnd means that a crash has taken them from the end of the log.
	AtEnd bool
}

// UpToKnownEnd words a number of lost records if no file shows where their log began, nor where it ended. The number is
// then only an upper bound for the offsets that are known to have existed.
func UpToKnownEnd(records int64) string {
	return "up to " + text.Count(records, "record") + " (not counting any past the last known offset)"
}

// Losses have one entry for each partition, the largest first.
type Losses []Loss

func sortedLosses(byPartition map[string]Loss) Losses {
	return slices.SortedFunc(maps.Values(byPartition), func(a, b Loss) int {
		return cmp.Or(cmp.Compare(b.Records, a.Records), cmp.Compare(a.Partition, b.Partition))
	})
}

// with returns the loss with more offsets. A span whose Last is negative has no known end.
func (l Loss) with(spans ...offsets.Span) Loss {
	if i := slices.IndexFunc(spans, func(s offsets.Span) bool { return s.Last < 0 }); i >= 0 {
		l.MayBeMore = true
		l.UnknownFrom = new(spans[i].First)
	}
	l.Offsets = offsets.Union(slices.Concat(l.Offsets, spans)...)
	l.Records = l.Offsets.Count()
	return l
}

// touches reports whether a finding is known to be about some of the lost offsets.
func (l Loss) touches(f *finding.Finding) bool {
	if f.Offset < 0 {
		return false
	}
	span := offsets.Span{First: f.Offset, Last: max(f.Offset, f.LastOffset)}
	reachesUnknownEnd := l.UnknownFrom != nil && span.Last >= *l.UnknownFrom
	return l.Offsets.Intersect(offsets.Spans{span}) != nil || reachesUnknownEnd
}

// LossesOf sums up what a repair gives up.
func LossesOf(givenUp []*planned.Loss) Losses {
	spans := make(map[string]offsets.Spans)
	byPartition := make(map[string]Loss)
	for _, l := range givenUp {
		if spans[l.Partition] == nil {
			isAtEnd := l.Of != nil && l.Of.Seen.LostInCrash(l.First)
			startUnknown := l.Of != nil && l.Of.Seen.StartUnknown()
			isCompacted := l.Of != nil && l.Of.Seen.Compacted()
			byPartition[l.Partition] = Loss{Partition: l.Partition, AtEnd: isAtEnd, MayBeFewer: isCompacted && !isAtEnd, StartUnknown: startUnknown}
		}
		spans[l.Partition] = append(spans[l.Partition], l.Span)
	}
	for partition, loss := range byPartition {
		byPartition[partition] = loss.with(spans[partition]...)
	}
	return sortedLosses(byPartition)
}

// MissingIn sums up the records that some decisions are about.
func MissingIn(decisions []*decision.Decision) Losses {
	byPartition := make(map[string]Loss)
	for _, d := range decisions {
		if d.Missing != nil {
			partition := filepath.Base(d.Path)
			loss := byPartition[partition]
			loss.Partition = partition
			loss.StartUnknown = loss.StartUnknown || d.StartUnknown
			byPartition[partition] = loss.with(d.Missing...)
		}
	}
	return sortedLosses(byPartition)
}

// Losses returns the records that the advised repair gives up without asking, and those that are only missing so far,
// because another broker or a backup may have them. The latter are the ends that a crash has taken, and the records
// that a decision is about.
func (s *Report) Losses() (lost, missing Losses) {
	lost = LossesOf(s.Costs.Losses)
	advised := []advice.Step{s.Next}
	if s.Question != nil {
		advised = s.Question.OtherCases()
	}
	isAccepted := make(map[string]bool)
	for _, partition := range acceptedLosses(advised...) {
		isAccepted[partition] = true
	}
	byPartition := make(map[string]Loss)
	for _, p := range s.Problems {
		loss, found := lossOfReplica(p, isAccepted[p.Partition])
		// The replicas of a partition lack the same records, which count once.
		if found && loss.Records >= byPartition[p.Partition].Records {
			byPartition[p.Partition] = loss
		}
	}
	for _, l := range MissingIn(s.openDecisions) {
		if _, isKnown := byPartition[l.Partition]; !isKnown {
			byPartition[l.Partition] = l
		}
	}
	for _, l := range lost {
		delete(byPartition, l.Partition)
	}
	return lost, sortedLosses(byPartition)
}

// LossesAtStartup returns what is lost without the advised repair: the records that it gives up, and those that it
// keeps although startup would truncate them and no other replica has them.
func (s *Report) LossesAtStartup() Losses {
	givenUp := LossesOf(s.Costs.Losses).byPartition()
	byPartition := maps.Clone(givenUp)
	for _, p := range s.problemsOfFiles() {
		losesForGood := p.Lost && p.TruncatedAtStartup && p.Holder < 0
		// p.Records doesn't count a batch that can't be read to its end, so it may lack the records that are given up.
		records := max(p.Records, intactAfterDamage(p)+givenUp[p.Partition].Records)
		if p.Planned && losesForGood && records > byPartition[p.Partition].Records {
			byPartition[p.Partition] = Loss{Partition: p.Partition, Records: records}
		}
	}
	return sortedLosses(byPartition)
}

// intactAfterDamage counts the intact records that startup truncates along with damaged bytes. A repair keeps them.
func intactAfterDamage(p *repair.Remedy) int64 {
	if p.Replica == nil || p.Replica.Prediction == nil || p.Code.Class() != finding.BrokenBytes {
		return 0
	}
	return p.Replica.Prediction.Lost.IntactRecords
}

// Records counts the records that are known to be lost.
func (losses Losses) Records() (records int64) {
	for _, l := range losses {
		records += l.Records
	}
	return records
}

func (losses Losses) byPartition() map[string]Loss {
	all := make(map[string]Loss)
	for _, l := range losses {
		all[l.Partition] = l
	}
	return all
}

// Partitions returns the set of partitions that have a loss.
func (losses Losses) Partitions() map[string]bool {
	partitions := make(map[string]bool)
	for _, l := range losses {
		partitions[l.Partition] = true
	}
	return partitions
}

// LossObject is the JSON form of a Loss.
type LossObject struct {
	Partition string `json:"partition"`
	Records   int64  `json:"records"`
	MayBeMore bool   `json:"mayBeMore"`
}

func (losses Losses) objects(names Names) (all []LossObject) {
	for _, l := range losses {
		all = append(all, LossObject{names.Partition(l.Partition), names.Number(l.Records), l.MayBeMore})
	}
	return all
}

// lossOfReplica returns what a replica lacks, if a crash has taken it or if its loss is to be accepted.
func lossOfReplica(p *repair.Remedy, isAccepted bool) (loss Loss, found bool) {
	loss = Loss{Partition: p.Partition, AtEnd: p.IsLostEnd(), StartUnknown: p.StartUnknown}
	atStake := *cmp.Or(p.AtStake, &p.Records)
	switch d := p.WaitsFor; {
	case isAccepted && d != nil && d.Missing != nil:
		return loss.with(d.Missing...), true
	case isAccepted && d != nil && d.RecordsAtStake < 0:
		loss.MayBeMore = true
		return loss, true
	case loss.AtEnd && p.Action != advice.ToStart && atStake > 0:
		loss.Records = atStake
		loss.MayBeMore = true
		return loss, true
	}
	return Loss{}, false
}

// acceptedLosses returns the partitions in which the commands of some steps give up records with a flag.
func acceptedLosses(steps ...advice.Step) (partitions []string) {
	for _, step := range steps {
		for _, c := range step.Commands {
			partitions = append(partitions, c.ValuesOf("--accept-loss")...)
			for _, transaction := range slices.Concat(c.ValuesOf("--abort"), c.ValuesOf("--commit")) {
				partition, _, _ := strings.Cut(transaction, ":")
				partitions = append(partitions, partition)
			}
		}
		partitions = append(partitions, acceptedLosses(slices.Concat(step.More, step.Later)...)...)
	}
	return partitions
}
