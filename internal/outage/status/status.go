package status

import (
	"context"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/impact"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
	"github.com/kafsck/kafsck/internal/segments/triage"
)

// Report is the result of kafsck status: whether the data is damaged, whether the broker may start, and
// what to do first. It embeds a copy of what the check of the log dirs has found.
type Report struct {
	facts.Report
	// Problems replaces the embedded list with one that also has the remedy of each problem, the worst first.
	Problems []*repair.Remedy
	// State says whether the data is damaged, healthy, or only partly checked. Start says whether the broker may
	// be started: yes, no, or later (after a repair or with more evidence). Reason explains any answer but yes.
	State  State
	Start  facts.When
	Reason string
	// IfStarted says what happens if the broker is started although the answer is later.
	IfStarted Outcome
	// Preconditions are in a fixed order.
	Preconditions []Precondition
	// First adds two fields: Next, the first thing that the operator should do, and Question, which is set if that is
	// to query the running cluster.
	repair.First
	// Costs describe the side effects of the repair in Next: the records that it gives up or brings back.
	Costs repair.Costs
	// LastResorts are the decisions that have choices left if the answer to the Question doesn't resolve them.
	LastResorts []decision.Group
	// CatchUp is the repair that copies the missing records to lagging replicas, so that the brokers can be
	// started in any order.
	CatchUp advice.Step
	// FasterStart is an optional step that shortens a safe startup.
	FasterStart advice.Step
	// Table says what each damaged partition loses.
	Table Damage
	// UnevenEnds counts the partitions that need --catch-up if all their brokers have lost power.
	UnevenEnds int

	openDecisions []*decision.Decision // of the plan
	allObjections []*objection
	mainObjection *objection // the objection that Reason describes
	nextObjection *objection // the one that NextReason describes, or nil
	plainRestart  string     // the last sentence of Reason if startup loses no further records, or ""
	interrupted   bool       // the run was stopped before it had checked everything
	// lostLogStarts is the decision that Next is about, if it is of that kind, and otherwise nil.
	lostLogStarts *decision.Decision
	// configuredBrokerRuns means that the broker of --config is running, although others may be stopped.
	configuredBrokerRuns bool
	// unloadableRisk are the replicas whose groups only a running broker can help, or nil.
	unloadableRisk *repair.Unloadable
	// foundBelowPaths means that the log dirs were found below a path, and no configuration names them.
	// The output then says that its answer only holds if log.dirs lists those log dirs.
	foundBelowPaths bool
	// needsNewerRelease means that the release in --kafka-version can't read the logs, and that Next says so.
	needsNewerRelease bool
	// uncheckedPartitions is the result of triage.UncheckedPartitions.
	uncheckedPartitions string
	// urgent are the partitions that Next is about although others may have worse damage. Their rows come first.
	urgent []string
	// diskFails means that Next is about a bad sector.
	diskFails bool
	// savesDeletedLog means that Next is to be carried out beside the running broker, so it also applies to an archive.
	savesDeletedLog bool
}

// Read checks the log dirs, plans their repair, and decides whether the broker may start.
// It changes no file: the plan only supplies the remedies.
func Read(ctx context.Context, s *store.Store, o repair.Options, reading facts.Options) (*Report, error) {
	plan, err := repair.Preview(ctx, s, o, reading)
	if err != nil {
		return nil, err
	}
	r := newReport(plan, s)
	if r.Applies() {
		r.Costs = plan.CostsOfApplying(ctx)
		r.tabulate(plan, r.Costs.Losses)
		r.Table.postpone(r.Advice(WithCommands).LeavesMissing)
	} else {
		r.tabulate(plan, plan.Costs().Losses)
	}
	return r, nil
}

// newReport leaves the Table to its caller, who knows which repair it is about.
func newReport(plan *repair.Plan, s *store.Store) *Report {
	remedies, objections := plan.Remedies()
	r := &Report{Report: *plan.Facts(), Problems: remedies}
	r.Unread = plan.Unread // the read errors of the check, plus those that planning has met
	r.uncheckedPartitions = triage.UncheckedPartitions(s)
	r.UnevenEnds = plan.UnevenEnds()
	r.openDecisions = plan.OpenDecisions()
	if u := plan.Unloadable(); u != nil && u.NeedsRunningBroker {
		r.unloadableRisk = u
	}
	r.foundBelowPaths = s.FoundBelowPaths() && s.Properties() == nil
	r.configuredBrokerRuns = s.Properties() != nil && slices.ContainsFunc(r.Dirs, func(d *facts.LogDir) bool {
		return d.Evidence.BrokerRunning && s.Misfit(d.Evidence.Listing) == ""
	})
	r.decide(objections)         // sets State, Start, Reason and Preconditions
	adviser{plan, r, s}.advise() // adds what the operator should do
	r.nextObjection = adviser{plan, r, s}.objectionForNext()
	if r.Next.Purpose.Decision == string(decision.LostLogStart) {
		r.lostLogStarts = plan.LostLogStarts()
	}
	plan.Gate.HandOver(r.nextSteps()...)
	return r
}

// nextSteps returns the steps of the report that a script may run.
func (s *Report) nextSteps() []*advice.Step {
	steps := append(s.Question.NextSteps(), &s.Next, &s.CatchUp)
	for _, p := range s.Problems {
		steps = append(steps, &p.Step)
	}
	for i := range s.Preconditions {
		steps = append(steps, &s.Preconditions[i].Next)
	}
	return steps
}

// tabulate sets the Table, given the losses of the repair.
func (s *Report) tabulate(plan *repair.Plan, givenUp []*planned.Loss) {
	s.Table = damageOf(s.listedProblems(), plan.StartupRepairs(), repair.FiguresOf(s.Problems, givenUp))
	s.Table.nameGroups(plan)
	s.putRowsOfAnswerFirst()
	if s.needsNewerRelease { // such a release also makes intact files look damaged
		for _, row := range s.Table.NeedingRepair() {
			row.AfterRepair = impact.Impact{Outcome: impact.AwaitsRelease}
		}
	}
}

// Unplanned gives a verdict without a repair plan, and therefore without advice.
func Unplanned(found *facts.Report) *Report {
	r := withoutRemedies(found)
	r.decide(nil /* no objections from a plan */)
	return r
}

// SoFar gives a verdict on what an interrupted run has found. It never allows a startup.
func SoFar(interruption *facts.InterruptedError) *Report {
	r := withoutRemedies(interruption.Report)
	r.interrupted = true
	r.decide(nil /* no objections from a plan */)
	return r
}

func withoutRemedies(found *facts.Report) *Report {
	problems := repair.WithoutRemedies(found)
	return &Report{Report: *found, Problems: problems, Table: damageOf(problems, nil, nil)}
}

// Full reports whether everything was read.
func (s *Report) Full() bool { return s.Report.Full() && !s.interrupted }

// Forecast is the result of kafsck recovery: the status, and what the next broker startup would do.
type Forecast struct {
	*Report
	*facts.Forecast
}

// Forecast returns the forecast of a report that was read with facts.Options.Forecast.
func (s *Report) Forecast(ctx context.Context) *Forecast {
	return &Forecast{s, s.Report.Forecast(ctx)}
}
