package transactions

import (
	"context"
	"slices"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/facts"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/situation"
	"github.com/kafsck/kafsck/internal/store"
)

// After a power cut, a repair ends the open transactions. This file asks the rules of kafsck status which logs that
// concerns, so that the two commands can't disagree.

// powerCut is what status finds in the log dirs of a run. It is read on first use.
type powerCut struct {
	report *facts.Report
	// lostEnds has the replicas whose ends a repair gives up, by path.
	lostEnds map[string]*facts.Replica
}

func (c *powerCut) read(ctx context.Context, s *store.Store) {
	c.lostEnds = map[string]*facts.Replica{}
	mayHaveLostPower := func(d *logdir.Dir) bool { return facts.PowerCutOf(ctx, s, d) != facts.NoPowerCut }
	if !slices.ContainsFunc(s.Dirs(), mayHaveLostPower) {
		return
	}
	report, err := facts.Read(ctx, s, facts.Options{Depth: facts.Quick})
	if err != nil { // the run was interrupted, or has single files, about which status says nothing
		return
	}
	c.report = report
	for _, r := range slices.Concat(report.Partitions()...) {
		if r.HasProvedLostEnd() {
			c.lostEnds[r.Partition.Path] = r
		}
	}
}

// notePowerCut reports a lost end after an open transaction, and sets the outcomes that the coordinators show.
func (s *scan) notePowerCut(ctx context.Context) {
	r := &s.report
	if len(r.OpenList) == 0 || !situation.HasCrashed(s.partition) {
		return
	}
	if s.powerCut.lostEnds == nil {
		s.powerCut.read(ctx, s.store)
	}
	replica := s.powerCut.lostEnds[s.partition.Path]
	if replica == nil {
		return
	}
	r.Damaged = true
	r.awaitsRepair = true
	for _, f := range replica.Findings {
		if f.Code == finding.RecordsMissing {
			r.Findings = append(r.Findings, *f)
		}
	}
	outcomes := map[int64]*State{}
	for _, t := range s.powerCut.report.Unfinished(ctx, replica) {
		if t.IsDecided() {
			outcomes[t.ProducerID] = outcomeOf(t.Completion.Committed)
		}
	}
	for _, t := range r.OpenList {
		t.Decided = outcomes[t.ProducerID]
	}
}

// stepAfterPowerCut names the whole log dirs, because one repair covers all their partitions.
func (r *Report) stepAfterPowerCut() advice.Step {
	status := advice.Kafsck("status")
	for _, d := range r.scan.store.Dirs() {
		status = status.Paths(d.Path)
	}
	step := advice.Do("before you start the broker, find out whether it needs a repair", status)
	step.Why = "don't abort the transaction, because a power cut may have taken its marker. A repair or another replica can supply that"
	return step
}
