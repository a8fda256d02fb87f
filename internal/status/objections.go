package status

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/facts"
	"github.com/kafsck/kafsck/internal/facts/survey"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/repair"
	"github.com/kafsck/kafsck/internal/text"
)

// This file collects the objections to the preconditions of a safe startup. The reason of an objection may
// become the "start?" line, and people act on that line alone. So no reason may permit a startup, not even
// under a condition. A finding code's Claim is the precondition that it puts in question. Of a problem, Stops means
// that startup fails, Lost that it loses records, and Cut that it truncates the log.

// objection is a facts.Objection with its origin.
type objection struct {
	facts.Objection
	// At most one of these is set: the problem or unverified finding that causes it, or the step that resolves it.
	problem    *repair.Remedy
	unverified *finding.Finding
	next       advice.Step
}

func leavesOpen(precondition finding.Precondition, reason string) *objection {
	return &objection{Objection: facts.Objection{Precondition: precondition, Reason: reason}}
}

// objections returns all of them, the most important first.
func (s *Report) objections(ofPlan []repair.Objection) (all []*objection) {
	for _, p := range s.Problems {
		all = append(all, objectionsOf(p)...)
	}
	for _, o := range s.Objections {
		all = append(all, &objection{Objection: o})
	}
	for _, o := range ofPlan {
		all = append(all, &objection{Objection: o.Objection, next: o.Next})
	}
	for i := range s.Unverified {
		f := &s.Unverified[i]
		o := leavesOpen(f.Code.Claim(), f.Message)
		o.unverified = f
		all = append(all, o)
	}
	if s.allRunning() {
		all = append(all, &objection{Objection: facts.Objection{Precondition: finding.NeedsLoadableFiles, Refutes: true, Reason: s.runningReason()}})
	}
	return all
}

// runningReason says which kind of node is running on the log dirs.
func (s *Report) runningReason() string {
	if slices.ContainsFunc(s.Dirs, func(d *facts.LogDir) bool { return !d.Evidence.OnlyController() }) {
		return "a broker is running already"
	}
	return "a controller is running already"
}

// allRunning reports whether no broker is left that could be started.
func (s *Report) allRunning() bool {
	return s.Live && !s.Forecasts() && !slices.ContainsFunc(s.Dirs, (*facts.LogDir).Stopped)
}

// onlyRunning reports whether a running broker is the reason against startup, and no damage.
func (s *Report) onlyRunning() bool { return s.allRunning() && s.State != Damaged }

func (s *Report) runsOrMayStart() bool { return s.Start == facts.Yes || s.onlyRunning() }

// objectionsOf returns what a problem means for startup.
func objectionsOf(p *repair.Remedy) []*objection {
	reason, refutes := reasonOf(p)
	if reason == "" {
		return nil
	}
	precondition := p.Code.Claim()
	switch {
	case p.Absent():
		precondition = finding.NeedsAllPartitions
	case p.Stops && precondition != finding.NeedsOwnLogDir:
		precondition = finding.NeedsLoadableFiles
	}
	all := []*objection{{Objection: facts.Objection{Precondition: precondition, Refutes: refutes, Reason: reason}, problem: p}}
	isShort := p.Cut || p.Code.Class().HarmsLog()
	if isShort {
		mayLead := leavesOpen(finding.NeedsNoShortLeader, reason)
		mayLead.problem = p
		all = append(all, mayLead)
	}
	return all
}

// reasonOf says why a problem speaks against startup, or returns "" if it doesn't. refutes means that
// startup would certainly fail or lose records. A Holder below 0 means that no intact copy is known.
func reasonOf(p *repair.Remedy) (reason string, refutes bool) {
	name := cmp.Or(p.Partition, p.Path)
	records := "records"
	if p.Records >= 0 {
		records = text.Count(p.Records, "record")
	}
	if p.Records > 1 && p.Compacted && p.Code == finding.RecordsMissing {
		records = "up to " + records
	}
	about, _ := finding.Explain(p.Code)
	switch {
	// OfBroker means that the log dir doesn't suit its broker, for example because of a wrong id.
	case p.OfBroker(), p.Code == finding.MetaPropertiesConflict, p.Code == finding.RemoteUnreachable:
		return p.Finding.Message, true
	case p.Code == finding.OwnerMismatch:
		return p.Finding.Message, p.Stops
	case p.Code == finding.ReplicaBehind:
		return p.Finding.Message, false
	case p.Stops && p.Code == finding.FileName:
		return fmt.Sprintf("startup would fail at %s, because %s", p.Finding.File, about.Title), true
	case p.Stops:
		return fmt.Sprintf("startup would fail at %s, because %s", name, about.Title), true
	case p.Harmless, p.Action == advice.ToStart: // startup itself repairs the damage
		return "", false
	case p.Code == finding.RecordsMissing && p.Absent() && p.Records < 0: // it has left no offsets to count
		return p.Finding.Message, p.Lost
	case p.Code == finding.RecordsMissing && p.Holder < 0:
		return missingRecords(p, name, records), false
	case p.Code == finding.PartitionStray && p.Lost:
		return fmt.Sprintf("%s would be renamed to -stray with %s", name, records), true
	case p.Lost && p.Holder < 0:
		return fmt.Sprintf("%s would lose %s at startup", name, records), true
	case p.Code == finding.PartitionDelete:
		return "startup would delete " + name + ", which still has records", false
	case p.Code == finding.StrayRecords:
		return fmt.Sprintf("%s of %s are in a -stray directory", records, strings.TrimSuffix(name, filepath.Ext(name))), false
	}
	return "in " + name + ", " + about.Title, false
}

// missingRecords calls records lost only if no replica is left that may have them.
func missingRecords(p *repair.Remedy, name, records string) string {
	switch {
	case p.WaitsFor != nil && len(p.WaitsFor.IgnoredLogs) > 0:
		return fmt.Sprintf("%s lacks %s that may be in %s", name, records, p.WaitsFor.IgnoredLogs[0])
	case len(p.Unseen) > 0:
		return fmt.Sprintf("%s lacks %s that %s may have", name, records, survey.Brokers(p.Unseen))
	case !p.AllSeen:
		return fmt.Sprintf("%s lacks %s that another broker may have", name, records)
	}
	return fmt.Sprintf("%s has lost %s, which you must restore from a backup or give up", name, records)
}
