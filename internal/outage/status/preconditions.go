package status

import (
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts"
)

// This file finds the evidence for each precondition of a safe startup. It isn't enough that nothing objects: a newly
// formatted disk has no damage, but starting a broker on it can empty other replicas.

// Standing is how far a precondition is known to hold.
type Standing uint8

// The standings. A precondition that hasn't been examined is Open.
const (
	Open    Standing = iota // unverified
	Shown                   // verified
	Refuted                 // known to be false
)

// String returns the word that JSON has.
func (s Standing) String() string { return [...]string{"open", "shown", "refuted"}[s] }

// Precondition is a condition for starting the broker safely.
type Precondition struct {
	Name     finding.Precondition
	Standing Standing
	// Reason is what shows the precondition, what refutes it, or why it is open.
	Reason string
	// Next is what would show it, as far as that is known.
	Next advice.Step

	// strongestObjection is the first objection that refutes the precondition, or else the first that leaves it open,
	// or nil.
	strongestObjection *objection
}

// grounds describe the evidence for a precondition, or say which evidence is missing.
type grounds struct {
	enough bool
	text   string
}

func shownBy(what string) grounds { return grounds{enough: true, text: what} }
func lacking(why string) grounds  { return grounds{text: why} }

// preconditions is the fixed list.
var preconditions = []struct {
	name finding.Precondition
	show func(*Report) grounds
}{
	{finding.NeedsLoadableFiles, (*Report).showLoads},
	{finding.NeedsOwnLogDir, (*Report).showOwnLogDir},
	{finding.NeedsAllPartitions, (*Report).showAllPartitions},
	{finding.NeedsCompleteLogs, (*Report).showCompleteLogs},
	{finding.NeedsNoShortLeader, (*Report).showNoShortLeader},
}

// groundsFor returns what the report has in favour of a precondition.
func (s *Report) groundsFor(show func(*Report) grounds) grounds {
	switch {
	case s.interrupted:
		return lacking("the check was interrupted")
	case len(s.Unread) > 0:
		return lacking("not everything could be read: " + s.Unread[0].Error())
	case s.IsStored(): // the report was loaded from a support bundle
		return shownBy("the results that are stored in the bundle")
	case len(s.Dirs) == 0:
		return lacking("no log dir was read")
	}
	return show(s)
}

// showLoads returns the evidence that the broker can load its files: startup could be simulated for every replica.
func (s *Report) showLoads() grounds {
	for _, d := range s.Dirs {
		for _, r := range d.Replicas {
			if r.Err != nil {
				return lacking(fmt.Sprintf("kafsck can't predict how the broker loads %s: %v", r.Path, r.Err))
			}
		}
	}
	return shownBy("a simulation of broker startup")
}

// showOwnLogDir returns the evidence that each directory really is its broker's log dir.
func (s *Report) showOwnLogDir() grounds {
	var all []string
	for _, d := range s.Dirs {
		switch mode := d.Evidence.Broker.Mode; {
		// d is merely the parent directory of a partition that the user named. That is only acceptable if the user
		// asked for a forecast of what startup would do with the files.
		case d.OutsideLogDir && !s.Forecasts():
			return lacking("no broker has used " + d.Path + " as its log dir")
		case d.Evidence.MetaProperties != nil:
			all = append(all, "the ids in meta.properties")
		case d.Evidence.BrokerRunning:
			all = append(all, "the lock of a running broker")
		case mode == evidence.Graylog, mode == evidence.ZooKeeper:
			all = append(all, string(mode)+" needs no meta.properties")
		case !d.FullyChecked: // the user selected some partitions, so the log dir's own files weren't checked
			all = append(all, onlyChosen)
		default:
			return lacking("nothing shows which broker " + d.Path + " belongs to")
		}
	}
	return shownBy(distinct(all))
}

const onlyChosen = "only the selected partitions were checked"

// showAllPartitions returns the evidence that every partition which belongs in a log dir is there.
func (s *Report) showAllPartitions() grounds {
	var all []string
	for _, d := range s.Dirs {
		switch d.Census {
		case facts.ByCheckpoints:
			all = append(all, "the checkpoints of the broker's last run")
		case facts.ByMetadata:
			all = append(all, "the cluster's metadata")
		case facts.ByLeaders:
			all = append(all, "the "+text.Count(s.DescribedTopics, "topic")+" in the --leaders file")
		case facts.ByQuorum:
			all = append(all, "the --quorum file")
		case facts.OnlyChosen:
			all = append(all, onlyChosen)
		default:
			return lacking("nothing shows which partitions belong in " + d.Path)
		}
	}
	return shownBy(distinct(all))
}

// showCompleteLogs returns the evidence that no log has lost its beginning, its middle or its end.
func (s *Report) showCompleteLogs() grounds {
	if s.Full() { // the check has read every log completely
		return shownBy("every batch, and the offsets that the other files mention")
	}
	return shownBy("the ends of all logs, and the offsets that the other files mention; the contents of closed segments were not checked")
}

// showNoShortLeader returns the evidence that no replica which can be elected lacks committed records.
func (s *Report) showNoShortLeader() grounds {
	if !s.Complete {
		return lacking("the replicas were not compared")
	}
	// A replica is unproven if its own files can't show whether it has lost records, so that it needs a
	// comparison with another one. Either nothing replaces that comparison (NoEvidence), or the operator has
	// vouched for the replica with --assume-complete (ByOperator).
	if open := s.UnprovenWith(facts.NoEvidence); len(open) > 0 {
		return lacking(facts.UnprovenText(open))
	}
	shown := "none of these replicas that can be elected is known to lack committed records"
	if assumed := s.UnprovenWith(facts.ByOperator); len(assumed) > 0 {
		shown += "; --assume-complete replaces the comparison of " + text.Count(len(assumed), "partition")
	}
	return shownBy(shown)
}

// distinct lists each text once.
func distinct(texts []string) string {
	slices.Sort(texts)
	return text.List(slices.Compact(texts), "and")
}
