package repair

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/diagnosis/check/window"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
)

// readQuickly implements repair --quick, which avoids reading every log of a large broker. It plans after a quick check,
// reads in depth the partitions that need it, and plans again. It repeats this until each step rests on segments that were
// read. A partition for which its windows turn out not to be enough is read in full.
func readQuickly(ctx context.Context, s *store.Store, o Options) (*Plan, error) {
	reading := facts.Options{Depth: facts.Quick}
	for {
		plan, err := read(ctx, s, o, reading)
		if err != nil {
			return nil, err
		}
		toRead := slices.DeleteFunc(slices.Clone(plan.partitions), wasReadEnough)
		if len(toRead) == 0 {
			return plan, nil
		}
		if reading.Deepening == nil {
			reading.Deepening = plan.cluster.Report.Deepening()
		}
		for _, p := range toRead {
			wanted := window.Whole()
			if !p.Seen.InDepth() && !p.Seen.HasFolder {
				wanted = offsetsToPlanFrom(p)
			}
			reading.Deepening.Add(p.Seen.Name, wanted) // the next pass reuses the quick results for the other partitions
		}
	}
}

func wasReadEnough(p *planned.Partition) bool {
	if !p.Seen.InDepth() {
		return !needsCloserLook(p)
	}
	return p.Seen.InFull() || restsOnWhatWasRead(p)
}

// needsCloserLook reports whether the check, the comparison of the replicas or the operator has
// singled out the partition.
func needsCloserLook(p *planned.Partition) bool {
	return p.Pending != nil || p.Seen.HasFolder || isNamedByOperator(p) || slices.ContainsFunc(p.Given, isSingledOut)
}

func isNamedByOperator(p *planned.Partition) bool {
	hasFromCopy := slices.ContainsFunc(p.Replicas, func(r *planned.Replica) bool { return r.Seen.Backup || r.Seen.FetchedFiles != nil })
	return p.Seen.Preferred != nil || hasFromCopy
}

// isSingledOut reports whether the plan has something to do for the replica, or its worst problem is one that startup
// doesn't repair without a loss.
func isSingledOut(r *planned.Replica) bool {
	problem := r.Seen.CheckResult.Problem()
	harmful := problem != nil && !problem.Harmless
	inPlan := len(r.Steps) > 0 || len(r.Decisions) > 0 || r.LogMustChange() || r.MovesLogStart()
	return inPlan || harmful
}

// withFolders adds the partitions with a copy such as orders-0.bak to a deepening, which may be nil. That copy has to leave the
// log dir, and may be the only intact one.
func (plan *Plan) withFolders(deepening *facts.Deepening) *facts.Deepening {
	for _, p := range plan.cluster.Partitions {
		if p.HasFolder && !p.InFull() {
			deepening = cmp.Or(deepening, plan.cluster.Report.Deepening())
			deepening.Add(p.Name, window.Whole())
		}
	}
	return deepening
}

// quickFindsAgain reports whether the advice should suggest repair --quick, because that would find the same
// problems. This requires a report from a quick check.
func quickFindsAgain(report *facts.Report, reading facts.Options) bool {
	if !reading.Forecast {
		return report.Quick()
	}
	// A forecast predicts startup in detail. It may assume a crash that hasn't happened: on request (Unclean,
	// NoRecoveryPoint), or because a partition was given without its log dir. A repair wouldn't assume that.
	hasPartialDir := slices.ContainsFunc(report.Dirs, func(d *facts.LogDir) bool { return !d.FullyChecked })
	assumesCrash := reading.Unclean || reading.NoRecoveryPoint || hasPartialDir
	// Logs of up to FullUpTo bytes are small enough to read in full, so --quick isn't worth suggesting for them.
	return report.Quick() && !assumesCrash && report.LogBytes > facts.FullUpTo
}

// Narrowing returns flags for the suggested repair, so that it doesn't read all logs again after a full check
// has just read them. They select the partitions that have steps, or are --quick if no partition has any. It
// returns nil if the logs are small (up to facts.FullUpTo bytes), if the repair is already limited, or if no
// such flags cover all steps.
func (plan *Plan) Narrowing() advice.Command {
	if plan.options.Quick || plan.cluster.Report.LogBytes <= facts.FullUpTo || plan.cluster.Store.Filter().ChoosesPartitions() {
		return nil
	}
	var topics, numbers []string
	for _, s := range plan.Steps {
		if s.Of != nil && canBeSelected(s.Of) {
			topics, numbers = append(topics, s.Of.Seen.Name.Topic), append(numbers, text.Int(s.Of.Seen.Name.Partition))
		}
	}
	switch onlyOfLogDirs := !slices.ContainsFunc(plan.Steps, func(s *planned.Step) bool { return s.Of != nil }); {
	case onlyOfLogDirs: // a quick check reads all small files
		return advice.Run("--quick")
	case len(topics) == len(plan.Steps): // every step belongs to a partition that --topic can select
		distinct := func(all []string) string { return strings.Join(slices.Compact(slices.Sorted(slices.Values(all))), ",") }
		return advice.Run().Flag("--topic", distinct(topics)).Flag("--partition", distinct(numbers))
	}
	return nil
}
