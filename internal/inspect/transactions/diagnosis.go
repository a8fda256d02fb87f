package transactions

import (
	"context"
	"slices"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/facts"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/repair/decision"
	"github.com/kafsck/kafsck/internal/situation"
	"github.com/kafsck/kafsck/internal/store"
)

// A repair ends the transactions that are open after a power cut, and those that their coordinator won't end correctly. This
// file asks the rules of kafsck status which logs that concerns, so that the two commands can't disagree.

// diagnosis is what status finds in the log dirs of a run. Each part is read on first use.
type diagnosis struct {
	mayHaveLostPower *bool
	report           *facts.Report
	replicas         map[string]*facts.Replica // by path
}

func (d *diagnosis) suspectsPowerCut(ctx context.Context, s *store.Store) bool {
	if d.mayHaveLostPower == nil {
		isSuspect := func(dir *logdir.Dir) bool { return facts.PowerCutOf(ctx, s, dir) != facts.NoPowerCut }
		d.mayHaveLostPower = new(slices.ContainsFunc(s.Dirs(), isSuspect))
	}
	return *d.mayHaveLostPower
}

// replica returns nil if the run was interrupted, or has single files, about which status says nothing.
func (d *diagnosis) replica(ctx context.Context, s *store.Store, path string) *facts.Replica {
	if d.replicas == nil {
		d.replicas = map[string]*facts.Replica{}
		if report, err := facts.Read(ctx, s, facts.Options{Depth: facts.Quick, NeedsOutcomes: true}); err == nil {
			d.report = report
			for _, r := range slices.Concat(report.Partitions()...) {
				if r.Partition != nil {
					d.replicas[r.Partition.Path] = r
				}
			}
		}
	}
	return d.replicas[path]
}

// repairCause says why a repair ends the open transactions of a partition.
type repairCause uint8

const (
	noRepair repairCause = iota
	endIsLost
	areAbandoned
)

// noteRepair sets the repairCause, and the outcomes that other logs show. It reports a lost end too.
func (s *scan) noteRepair(ctx context.Context) {
	r := &s.report
	if len(r.OpenList) == 0 {
		return
	}
	mayLackEnd := situation.HasCrashed(s.partition) && s.diagnosis.suspectsPowerCut(ctx, s.store)
	mayBeAbandoned := !situation.Of(s.partition).Running() && s.isOnlyReplica()
	if !mayLackEnd && !mayBeAbandoned {
		return
	}
	switch replica := s.diagnosis.replica(ctx, s.store, s.partition.Path); {
	case replica == nil:
	case mayLackEnd && replica.HasProvedLostEnd():
		r.Damaged = true
		r.repairCause = endIsLost
		for _, f := range replica.Findings {
			if f.Code == finding.RecordsMissing {
				r.Findings = append(r.Findings, *f)
			}
		}
		r.noteEndedByRepair(s.diagnosis.report.Unfinished(ctx, replica))
	case replica.Abandoned != nil:
		r.repairCause = areAbandoned
		r.noteEndedByRepair(slices.Concat(replica.Abandoned.Transactions, replica.EndedOnRequest))
	default:
		r.noteEndedByRepair(replica.EndedOnRequest)
	}
}

// noteEndedByRepair marks the open transactions that a repair can end, and gives them the outcomes that it would recommend.
func (r *Report) noteEndedByRepair(all []*facts.Unfinished) {
	byProducer := map[int64]*facts.Unfinished{}
	for _, unfinished := range all {
		byProducer[unfinished.ProducerID] = unfinished
	}
	for _, t := range r.OpenList {
		unfinished := byProducer[t.ProducerID]
		if unfinished == nil {
			continue
		}
		t.nameInRepair = &decision.TransactionID{Partition: r.Partition, FirstOffset: unfinished.FirstOffset}
		if unfinished.HasOutcome() {
			t.Decided = outcomeOf(unfinished.WasCommitted())
		}
	}
}

func (r *Report) awaitsRepair() bool { return r.repairCause != noRepair }

// stepBeforeStartup is the advice if the partition awaitsRepair.
func (r *Report) stepBeforeStartup() advice.Step {
	if r.repairCause == areAbandoned {
		step := r.stepToRepair()
		step.Why = "don't use Kafka's tool, and don't wait for the coordinator, which won't end the transaction correctly. A repair writes the marker that it needs"
		return step
	}
	step := advice.Do("before you start the broker, find out whether it needs a repair", r.withLogDirs(advice.Kafsck("status")))
	step.Why = "don't abort the transaction, because a power cut may have taken its marker. A repair or another replica can supply that"
	return step
}

// withLogDirs names the whole log dirs in a command, because one repair covers all their partitions.
func (r *Report) withLogDirs(command advice.Command) advice.Command {
	for _, d := range r.scan.store.Dirs() {
		command = command.Paths(d.Path)
	}
	return command
}
