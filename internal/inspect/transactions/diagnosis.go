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

// noteRepair sets the repairCause, and the outcomes that the coordinators show. It reports a lost end too.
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
	replica := s.diagnosis.replica(ctx, s.store, s.partition.Path)
	switch {
	case replica == nil:
		return
	case mayLackEnd && replica.HasProvedLostEnd():
		r.Damaged = true
		r.repairCause = endIsLost
		for _, f := range replica.Findings {
			if f.Code == finding.RecordsMissing {
				r.Findings = append(r.Findings, *f)
			}
		}
	case replica.Abandoned != nil:
		r.repairCause = areAbandoned
	default:
		r.noteHangingCommits(replica.HangingCommits)
		return
	}
	outcomes := map[int64]*State{}
	for _, t := range s.diagnosis.report.Unfinished(ctx, replica) {
		if t.IsDecided() && !replica.Abandoned.IsPending(t.ProducerID) {
			outcomes[t.ProducerID] = outcomeOf(t.Completion.Committed)
		}
	}
	for _, t := range r.OpenList {
		t.Decided = outcomes[t.ProducerID]
	}
}

func (r *Report) noteHangingCommits(commits []*facts.Unfinished) {
	for _, t := range r.OpenList {
		for _, commit := range commits {
			if commit.ProducerID == t.ProducerID {
				t.Decided = new(Committed)
				t.toCommit = &decision.TransactionID{Partition: r.Partition, FirstOffset: commit.FirstOffset}
			}
		}
	}
}

func (r *Report) awaitsRepair() bool { return r.repairCause != noRepair }

// stepBeforeStartup is the advice if the partition awaitsRepair. It names the whole log dirs, because one repair covers all
// their partitions.
func (r *Report) stepBeforeStartup() advice.Step {
	status := advice.Kafsck("status")
	for _, d := range r.scan.store.Dirs() {
		status = status.Paths(d.Path)
	}
	if r.repairCause == areAbandoned {
		step := advice.Do("before you start the broker, get the command for that repair", status)
		step.Why = "don't abort the transaction or wait for its coordinator, which won't end it correctly. A repair writes the marker that it needs"
		return step
	}
	step := advice.Do("before you start the broker, find out whether it needs a repair", status)
	step.Why = "don't abort the transaction, because a power cut may have taken its marker. A repair or another replica can supply that"
	return step
}
