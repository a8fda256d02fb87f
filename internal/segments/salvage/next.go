package salvage

import (
	"slices"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/finding/advice"
)

// Shortfall adds up what the result of kafsck salvage lacks, so that its output can suggest how to recover more: with
// --heal, which corrects damaged batches, with --from, which adds a source, or from another replica. The zero value
// means that nothing is missing.
type Shortfall struct {
	partitions int      // all that were salvaged
	incomplete bool     // at least one lacks records
	beyondHeal bool     // at least one lacks more records than --heal can recover
	healable   Healable // in the partitions that lack records
	unusedLogs []string // skipped files with segments, in those partitions
	misnamed   []string // segments whose batches don't fit the file's name
}

// Add counts the summary of one partition.
func (f *Shortfall) Add(s *Summary) {
	f.partitions++
	f.misnamed = append(f.misnamed, s.OutOfPlaceLogs...)
	if !s.LacksRecords() {
		return
	}
	f.incomplete = true
	// If the end of the log is damaged, the number of lost records is unknown, so --heal may not recover them all.
	f.beyondHeal = f.beyondHeal || s.TailDamaged || s.LostOffsets > s.Healable.Records
	f.healable.Batches += s.Healable.Batches
	f.healable.Records += s.Healable.Records
	f.unusedLogs = append(f.unusedLogs, s.UnusedLogs...)
}

// NeedsReplica reports whether some of the missing records may only be available from another replica.
func (f *Shortfall) NeedsReplica() bool { return f.incomplete && f.beyondHeal }

// Retry returns the step that recovers more records from the same machine, or the zero Step. again is the user's
// command without --out-dir. archived means that the sources are in an archive, whose files --from can't name.
func (f *Shortfall) Retry(again advice.Command, archived bool) advice.Step {
	var logs []string
	// With several partitions, --from can't tell to which one a file belongs.
	if f.partitions == 1 && !archived {
		logs = f.unusedLogs
	}
	for _, path := range logs {
		again = again.Args("--from").Paths(path)
	}
	const skipped = "the skipped files may have the missing records"
	heal := "--heal can recover up to " + text.Count(f.healable.Records, "record") + " from " + text.Count(f.healable.Batches, "damaged batch")
	var step advice.Step
	switch {
	case f.healable.Batches > 0 && len(logs) > 0:
		step = advice.Step{Why: skipped + ", and " + heal, Instruction: "run salvage again with both"}
	case f.healable.Batches > 0:
		step = advice.Step{Why: "the option " + heal, Instruction: "run salvage again with it"}
	case len(logs) > 0:
		step = advice.Step{Why: skipped, Instruction: "run salvage again with them"}
	default:
		return step
	}
	if f.healable.Batches > 0 {
		again = again.Args("--heal")
	}
	step.Commands = []advice.Command{again.Args("--out-dir").With(advice.Out)}
	return step
}

// Carve returns the step that saves the batches of segments with a wrong name, or the zero Step. Salvage has left them
// out because their offsets don't fit that name. --carve finds batches in any file, whatever its name.
func (f *Shortfall) Carve() advice.Step {
	if len(f.misnamed) == 0 {
		return advice.Step{}
	}
	command := advice.Kafsck("salvage")
	for _, path := range slices.Compact(slices.Clone(f.misnamed)) {
		command = command.Args("--carve").Paths(path)
	}
	step := advice.Do("save them with --carve, which ignores the file's name", command.Args("--out-dir").With(advice.Out))
	step.Why = "the batches that were left out as out-of-place are intact"
	return step
}
