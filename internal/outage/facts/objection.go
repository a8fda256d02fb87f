package facts

import (
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
)

// kafsck only says that a broker may start if a fixed list of preconditions holds, for example that all its partitions
// are present. This file has the types for that answer, and records why a precondition is false or couldn't be
// verified. Objections that belong to one replica aren't recorded here.

// When is the answer to whether the broker may be started.
type When string

// The answers.
const (
	Yes   When = "yes"
	No    When = "no"    // records would be lost permanently, or the broker doesn't start
	Later When = "later" // another step comes first
)

// Objection says why a precondition of a safe startup is false or unverified.
type Objection struct {
	Precondition finding.Precondition
	// Refutes means that startup would fail or lose records. Otherwise the precondition is only unverified.
	Refutes bool
	Reason  string
}

// MarkUnverified records that a precondition is unverified, for a reason that doesn't belong to one replica.
func (s *Report) MarkUnverified(precondition finding.Precondition, reason string) {
	s.Objections = append(s.Objections, Objection{Precondition: precondition, Reason: reason})
}

// Refute records that startup would fail or lose records, for a reason that doesn't belong to one replica.
func (s *Report) Refute(precondition finding.Precondition, reason string) {
	s.Objections = append(s.Objections, Objection{Precondition: precondition, Refutes: true, Reason: reason})
}

// AddUnverified adds a finding about a log dir that the given files can neither confirm nor rule out.
func (s *Report) AddUnverified(d *LogDir, f finding.Finding) {
	d.unverified = append(slices.Clip(d.unverified), f)
	s.Unverified = append(s.Unverified, f)
}

// Withdraw removes the unverified findings that a later source has ruled out.
func (s *Report) Withdraw(answered func(finding.Finding) bool) {
	s.Unverified = slices.DeleteFunc(s.Unverified, answered)
	for _, d := range s.Dirs {
		d.unverified = slices.DeleteFunc(slices.Clone(d.unverified), answered)
	}
}

// Census names the source from which kafsck knows which partitions belong in a log dir.
type Census uint8

// The kinds of census.
const (
	Uncounted     Census = iota // no source is available
	ByCheckpoints               // its broker has run, and has listed the partitions in its checkpoint files
	ByMetadata                  // the KRaft metadata log of a cluster that has run
	ByLeaders                   // the --leaders file
	ByQuorum                    // it has only the metadata log, which the running controllers supply
	OnlyChosen                  // none is needed: the user asked about some partitions, not about the log dir
)

// Forecasts reports whether the report was read with Options.Forecast, which prepares the detailed prediction of
// startup that Report.Forecast returns.
func (s *Report) Forecasts() bool { return s.options.Forecast }

// Stopped reports whether the log dir's broker is stopped, which means that it is running on none of its log dirs. A broker
// that has stopped during the check doesn't count, because the check has excused its unfinished writes.
func (d *LogDir) Stopped() bool {
	return !d.Evidence.BrokerRunning && !slices.ContainsFunc(d.Evidence.Broker.Dirs, situation.DirIsRunning)
}

// IsUnused reports whether the log dir has neither records nor any trace of a startup. A broker without partitions only leaves its
// lock and empty checkpoints, which don't show what belongs there, because a failed startup leaves them too.
func (d *LogDir) IsUnused() bool {
	listing := d.Evidence.Listing
	wasStarted := listing != nil && (listing.Lock != nil || listing.RecoveryPoints != nil)
	return d.New && !d.HasRecords() && !wasStarted
}

// HasRecords reports whether any selected partition in the log dir, except the metadata log, has records.
func (d *LogDir) HasRecords() bool {
	return slices.ContainsFunc(d.Replicas, func(r *Replica) bool {
		if r.Partition == nil || r.Name.IsMetadata() {
			return false
		}
		return slices.ContainsFunc(r.Partition.Logs(), func(log logdir.Entry) bool { return log.Size > 0 })
	})
}
