package repair

import (
	"slices"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/ask"
	"github.com/kafsck/kafsck/internal/outage/repair/impact"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
	"github.com/kafsck/kafsck/internal/outage/repair/refetch"
)

// Unloadable are the replicas of __consumer_offsets that make a group coordinator fail when it loads them, even after
// the plan has been applied. That happens to a replica that missed transaction markers while its broker was away. Kafka
// wrote the files like this, so they don't count as damage. The plan only changes them after the operator has named a
// better copy with --prefer, or has shown a running leader with --leaders.
type Unloadable struct {
	Paths []string
	// Remedy is the next thing to do about them.
	Remedy advice.Step
	// NeedsRunningBroker means that nothing helps while the broker is stopped, so that they are no objection to its startup.
	NeedsRunningBroker bool

	replicas    []*planned.Replica
	shortAdvice string // the Remedy in a few words, for the table of status
	asksLeaders bool   // Remedy is to save the output of kafka-topics.sh for --leaders
}

// Message says what is wrong.
func (u *Unloadable) Message() string { return UnloadableMessage(u.Paths) }

// UnloadableMessage is the Message for the paths of such replicas. It is "" if there are none.
func UnloadableMessage(paths []string) string {
	if len(paths) == 0 {
		return ""
	}
	what := paths[0]
	if len(paths) > 1 {
		what += " and " + text.Count(len(paths)-1, "more replica")
	}
	return "the group coordinator can't load " + what + ": groups don't work while such a replica leads"
}

// Unloadable returns the replicas that no step repairs, or nil if there are none.
func (plan *Plan) Unloadable() *Unloadable {
	var u Unloadable
	var prefer advice.Command
	var preventElection advice.Step
	mayBeLed := false
	for _, p := range plan.partitions {
		left := slices.DeleteFunc(unloadable(p), (*planned.Replica).GetsOtherLog)
		if len(left) == 0 {
			continue
		}
		for _, r := range left {
			u.Paths = append(u.Paths, r.Seen.Path)
			u.replicas = append(u.replicas, r)
		}
		if source := loadable(p.Seen); source != nil {
			prefer = append(prefer, ask.PreferFlags(source)...)
		} else if p.Seen.UnreadReplicas().Any() && !p.Seen.InCurrentLeadersFile {
			// Some replicas weren't read, and no current --leaders file shows whether one of them leads.
			mayBeLed = true
		} else if p.Seen.InCurrentLeadersFile && p.Seen.RunningLeader >= 0 && left[0].Seen.MayLead() {
			// That file shows a running leader, but this replica could be elected before it has fetched the log again.
			_, preventElection = plan.elections.WhyElectable(p.Seen, left[0].Seen, plan.Commands())
		}
	}
	// Choose one remedy for all of them. A copy that loads is best. Otherwise find out whether another broker
	// leads, or keep this broker from being elected, so that it can fetch the partition again.
	switch {
	case u.Paths == nil:
		return nil
	case prefer != nil:
		u.Remedy = plan.Commands().Apply("copy the compacted part of a replica that loads", prefer...)
		u.shortAdvice = "repair it from a replica that loads"
	case mayBeLed:
		u.Remedy = plan.Commands().AskLeaders()
		u.shortAdvice = "fetch it again"
		u.asksLeaders = true
	case !preventElection.IsZero():
		u.Remedy = preventElection
		u.shortAdvice = "keep this broker from being elected"
	case u.loadsSince() != "":
		u.Remedy = advice.Do("upgrade the broker to Kafka " + u.loadsSince() + " or later, whose coordinator loads these records (KAFKA-19862)")
		u.shortAdvice = "upgrade Kafka"
	default:
		save := advice.Kafsck("groups", "--format", "csv").Paths(u.Paths...)
		u.Remedy = advice.Do(`the coordinator can't load any copy here, so save the offsets with "` + save.Line() + `", start the broker, and import them into new groups whose names map to another partition of __consumer_offsets`)
		u.NeedsRunningBroker = true
	}
	return &u
}

// loadsSince returns the release that loads all the replicas as they are, or "".
func (u *Unloadable) loadsSince() (release string) {
	for _, r := range u.replicas {
		if release = loadFailure(r).Detail.LoadsSince; release == "" {
			break
		}
	}
	return release
}

// loadFailure returns the finding that makes a replica unloadable.
func loadFailure(r *planned.Replica) *finding.Finding {
	findings := r.Seen.Findings
	return findings[slices.IndexFunc(findings, func(f *finding.Finding) bool { return f.Code == finding.CoordinatorFails })]
}

// objectForCoordinators objects to starting the broker while a replica is unloadable, even if the plan would replace
// it. left are the others, or nil.
func (a *adviser) objectForCoordinators(left *Unloadable) {
	replaced := &Unloadable{Remedy: a.commands.Apply("replace the replicas that don't load"), shortAdvice: "repair it by replacing its log"}
	for _, p := range a.partitions {
		for _, r := range unloadable(p) {
			if r.GetsOtherLog() {
				replaced.Paths = append(replaced.Paths, r.Seen.Path)
				replaced.replicas = append(replaced.replicas, r)
			}
		}
	}
	if replaced.Paths != nil {
		a.objections = append(a.objections, replaced.objection())
	}
	if left != nil && !left.NeedsRunningBroker {
		a.objections = append(a.objections, left.objection())
	}
}

func (u *Unloadable) objection() Objection {
	o := Objection{Precondition: finding.NeedsLoadableFiles, Reason: u.Message(), Next: u.Remedy}
	for _, r := range u.replicas {
		o.Unloadable = append(o.Unloadable, u.remedyFor(r, loadFailure(r)))
	}
	return o
}

// remedyFor only has a command if the plan replaces the replica, because the other remedies need the operator's choice.
func (u *Unloadable) remedyFor(r *planned.Replica, f *finding.Finding) *Remedy {
	remedy := withOwnImpact(r.Seen.CheckResult.NewProblem(f))
	remedy.Records = 0 // they are all intact
	remedy.Why = u.shortAdvice
	remedy.Action = advice.ToRestore
	remedy.Planned = r.GetsOtherLog()
	remedy.AfterRepair.Outcome = impact.AwaitsDecision
	if remedy.Planned {
		remedy.Step = u.Remedy
		remedy.AfterRepair.Outcome = impact.Fixed
	}
	return remedy
}

// unloadable returns the replicas in the log dirs that no coordinator loads. It returns none if the copies weren't
// compared, or if the partition waits for a decision, which comes first.
func unloadable(p *planned.Partition) []*planned.Replica {
	if p.Seen.Verdict == nil || p.Seen.Err != nil || p.Pending != nil {
		return nil
	}
	return p.Where(func(r *planned.Replica) bool { return r.Seen.LogDir != nil && r.Seen.Unloadable() })
}

// loadable returns the best copy whose compacted part can replace that of the others, or nil.
// The compacted part is the part below the cleaner offset. The copy must be in a given log dir, and must reach
// as far as any copy is compacted (CleanedTo), or two compacted parts would be mixed.
func loadable(p *survey.Partition) *survey.Replica {
	if p.Preferred != nil {
		return nil // the operator's choice didn't help
	}
	for _, o := range ask.Preferable(p) {
		loads := o.LogDir != nil && !o.Unloadable() && !o.KeepsDeleted
		if loads && !p.Verdict.Damaged(&o.Copy) && o.IntactEnd() >= p.CleanedTo() {
			return o
		}
	}
	return nil
}

// refetchUnloadable moves away the unloadable replicas that a running broker leads, so that they are fetched again.
func refetchUnloadable(work *planned.Work, replicas []*planned.Replica, elections *refetch.Elections) {
	for _, r := range replicas {
		if r.Partition.Seen.RunningLeader < 0 || !slices.Contains(unloadable(r.Partition), r) || r.GetsOtherLog() || !elections.MayMoveAway(r) {
			continue
		}
		work.Steps = slices.DeleteFunc(work.Steps, func(s *planned.Step) bool { return slices.Contains(r.Steps, s) })
		r.Changes = planned.Changes{} // all of it is fetched again, so its other repairs aren't needed
		work.AddStep(r, refetch.MoveAway(r))
	}
}
