package salvage

import (
	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/segments/salvage/metadata"
	"github.com/kafsck/kafsck/internal/segments/salvage/standalone"
)

const fromReplica = "if another replica has records that this result lacks, run salvage again with a new --out-dir, and add --from with the path of that replica"

// FollowUp chooses the step after a salvage: how to recover missing records, or else how to use the result.
type FollowUp struct {
	Request *Request
	// Again is the user's command without --out-dir.
	Again advice.Command
	// Archived means that the sources are in an archive, whose files a command can't name.
	Archived bool
	// Failed means that something couldn't be read or done, and HasErrors that the run has reported an error.
	Failed, HasErrors bool

	shortfall       Shortfall
	emptyPartitions int    // those of which no batch was saved
	skippedFiles    bool   // a partition is incomplete for another reason than bad sectors
	metadataLog     string // the copy of __cluster_metadata-0, if the user salvaged that partition
}

// Add counts the summary of one partition.
func (f *FollowUp) Add(s *Summary) {
	f.shortfall.Add(s)
	f.skippedFiles = f.skippedFiles || s.Outcome == outcome.Failed && s.Unreadable == 0
	if s.Batches == 0 {
		f.emptyPartitions++
	}
	if s.Partition == metadata.Directory && s.Cut == nil {
		f.metadataLog = s.Directory
	}
}

// SavedNothing reports whether the output directory has no batches. It is false for a resumed run,
// because an earlier run may have saved some.
func (f *FollowUp) SavedNothing() bool {
	return f.emptyPartitions > 0 && f.emptyPartitions == f.shortfall.partitions && !f.Request.Resume
}

// AfterEmptyResult returns the next step if nothing was saved. It prefers --carve if intact batches were left out
// because their offsets don't fit their segment's name, since --carve ignores file names.
func (f *FollowUp) AfterEmptyResult() advice.Step {
	if carve := f.shortfall.Carve(); !carve.IsZero() && !f.Archived {
		return carve
	}
	return f.Retry()
}

// Next returns the step that recovers more records if there is one, and otherwise the step that uses the result.
func (f *FollowUp) Next(r *Result) advice.Step {
	step := f.Retry()
	switch {
	case r.Broker == nil && step.IsZero() && f.metadataLog != "":
		return advice.Do("check that a controller can replay the saved metadata log", advice.Kafsck("cluster").Paths(f.metadataLog))
	case r.Broker == nil: // there is no readme to point to
	case step.IsZero():
		return use(r.Broker, "read how to start Kafka on the result, and how to copy its topics into another cluster")
	case len(step.Commands) == 0 && !f.hasErrorsToFix():
		// The only retry is with another replica. Only the operator knows whether there is one, so offer both ways.
		step = use(r.Broker, "read how to start Kafka on this result")
		step.Instruction = "otherwise, " + step.Instruction
		step.Why = fromReplica
	default:
		step.More = append(step.More, advice.Do("to use this result as it is, read "+r.Broker.Readme))
	}
	return step
}

// use returns the step that shows the readme of a result. An open question about deleted records comes first.
func use(b *standalone.Broker, readReadme string) advice.Step {
	if b.HasLostStart {
		return advice.Do("decide about the records that may be deleted, before you start Kafka on the result as "+b.Readme+" describes",
			advice.Kafsck("status").Paths(b.Directory))
	}
	return advice.Do(readReadme, advice.Run("cat").Paths(b.Readme))
}

// hasErrorsToFix reports whether the run has failed for a reason that the operator can remove, unlike a bad sector.
func (f *FollowUp) hasErrorsToFix() bool {
	return f.Failed && (f.HasErrors || f.skippedFiles || f.SavedNothing())
}

// Retry returns the step with which another run may save more, or the zero Step. If possible, that is the user's
// command with --heal for correctable batches, or with --from for skipped files. Any other step has no command.
func (f *FollowUp) Retry() advice.Step {
	step := f.shortfall.Retry(f.Again, f.Archived)
	switch {
	case step.IsZero() && f.hasErrorsToFix():
		step = advice.Do("fix those errors, and run salvage again with a new --out-dir")
		step.Why = "salvage could not read or copy everything, because of the errors above"
		if f.shortfall.partitions == 0 {
			step.Why = "this run saved nothing, because of the errors above"
		}
	case step.IsZero() && f.shortfall.NeedsReplica():
		return advice.Do(fromReplica)
	}
	if f.shortfall.NeedsReplica() {
		step.More = append(step.More, advice.Do("if another broker has a replica, also add --from with the path of that replica"))
	}
	return step
}

// BeforeInstallation returns the step that precedes the Installation of a result for Request.For. If another run can recover more
// records, that run is the step, because the result also replaces the other replicas.
func (f *FollowUp) BeforeInstallation() (step advice.Step, isRetry bool) {
	retry := f.shortfall.Retry(f.Again, f.Archived)
	if f.SavedNothing() {
		retry = f.AfterEmptyResult()
	}
	if retry.IsZero() {
		return advice.Do("to install this result, carry out these steps in order"), false
	}
	return retry, true
}

// Installation returns how to move the result into the log dir of Request.For.
func (r *Result) Installation() []advice.ProcedureStep {
	return []advice.ProcedureStep{
		{Text: "Stop all brokers that have a replica. If the partition has only the replica that you salvaged, continue with step 4."},
		{Text: "If there are replicas that this salvage hasn't read, start over and add them with --from, because they may have more records."},
		{Text: "For each other broker with a replica, repeat your salvage command with that broker's log dir in --for, and a new --out-dir. " +
			"A replica that keeps the old log could become the leader, and undo the salvage."},
		{
			Text: "Run the commands below, and any that step 3 has printed. They copy the result into the log dir, " +
				"and keep the old directory in NAME.replaced. " + advice.WhyDeleteSuffix + " " + advice.IfInstallationFails,
			Commands: r.Steps,
		},
		advice.StartWhenSafe("brokers"),
	}
}

// ListOpenTransactions returns the command that shows the transactions which are still open in the result.
func (s *Summary) ListOpenTransactions() advice.Command {
	return advice.Kafsck("transactions").Paths(s.Directory)
}
