package triage

import (
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/sniff"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
)

// This file has the steps for errors in copies, which kafsck repair doesn't handle because no broker uses them.

// orAccept adds the alternative to replacing a damaged copy.
func orAccept(step advice.Step) advice.Step {
	step.More = append(step.More, advice.Do("if the damage is intended, kafsck sanity-check --baseline can accept it in your CI job"))
	return step
}

// captureTornFile returns the step for a copied log that ends inside a batch. It also says how to save the intact batches.
func captureTornFile(f *fault) advice.Step {
	torn := *f
	torn.Finding = TornEndOfCopy(f.store, f.peers, f.Finding)
	step := orAccept(advice.Do("capture the file again, preferably from a closed segment or a stopped broker"))
	step.Why = torn.File + " is incomplete. That usually happens if a copy or a download is interrupted, or if a broker is still writing the file"
	if f.place == inCopy && !hasNoIntactBatch(torn.Finding) {
		step.More = append(step.More, salvage(&torn).WithInstruction("if the original is gone, write a repaired copy with all intact records"))
	}
	return step
}

// stopConversion returns the step for converted line endings. A repair is only the last resort, because it may lose
// records of which git still has the originals, and git would convert its result again.
func stopConversion(f *fault) advice.Step {
	lastResort := seeRepairPlan
	if f.place == inCopy {
		lastResort = healConvertedLogs
	}
	step := because("a program has converted the line endings in these files", advice.Do(finding.StopGitConversion))
	step.More = []advice.Step{advice.Do(finding.CopyOriginalsAgain), lastResort(f).WithInstruction(finding.CorrectConvertedBatches)}
	return step
}

// conversion returns the finding about a log with converted line endings, or nil. It looks at all errors, because the conversion
// also damages the other files, whose findings may rank first. Only sanity-check reports the cause, and other commands the damage.
func (f *fault) conversion() *finding.Finding {
	isConversion := func(o *finding.Finding) bool { return o.Code == finding.LogTextConverted }
	if i := slices.IndexFunc(f.peers, isConversion); i >= 0 {
		return f.peers[i]
	}
	if f.partition == nil {
		return nil
	}
	damage := evidence.DamageByFile(f.peers)
	for _, log := range f.partition.Logs() {
		if found := evidence.Converted(&log, damage[log.Path]); found != nil {
			return &found.Finding
		}
	}
	return nil
}

func healConvertedLogs(f *fault) advice.Step {
	converted := *f
	converted.Finding = f.conversion()
	converted.partition, converted.logDir = partitionAndLogDir(f.store, converted.File)
	return salvage(&converted, "--heal")
}

func captureArchivedFiles(*fault) advice.Step {
	return because(archivesStay,
		orAccept(advice.Do("capture the files again. If the originals are damaged too, run kafsck on them to get advice on a repair")))
}

func pasteAgain(*fault) advice.Step {
	return because("the text ends inside a batch. Programs often shorten long values when they print them",
		advice.Do("paste all bytes of the batch. If these are all, fix the program that wrote it"))
}

func fixWriter(*fault) advice.Step {
	return advice.Do("check that the text is complete and unchanged. If it is, fix the program that wrote these bytes")
}

// acceptZerosOfCopy returns the step for zeros that may have replaced the last batches of a copied log.
func acceptZerosOfCopy(f *fault) advice.Step {
	step := advice.Do("capture the file again, preferably from a closed segment or a stopped broker")
	if f.place == inCopy {
		step.More = append(step.More, salvage(f).WithInstruction("to accept the log as it is, write a copy without the zeros"))
	}
	return because("the zeros are only harmless if the log was preallocated", orAccept(step))
}

func restoreMetadataOnBroker(f *fault) advice.Step {
	return because("the right fix depends on the rest of the log dir, and on the other controllers",
		advice.Do("on the broker that these files came from, see how to restore the metadata log (this changes nothing)",
			f.kafsck("status").With(advice.Placeholder("LOGDIR"))))
}

func mergeWithOtherCopy(f *fault) advice.Step {
	return because("capture these files again if the originals are complete. Otherwise, only another replica or a backup of this partition can have the lost records",
		orAccept(advice.SalvageWithOtherCopy(f.partition.Path)))
}

// addLogsOrMerge returns the step for a copy without any .log, whose originals most likely still exist.
func addLogsOrMerge(f *fault) advice.Step {
	step := addMissingLogs()
	if needsOtherReplica(f) {
		step.More = append(step.More, advice.Do("if the originals are gone too, only another replica or a backup can have the records"))
	}
	return step
}

func salvageForEpochs(f *fault) advice.Step {
	path := f.partition.Path
	return because("kafsck can rebuild leader-epoch-checkpoint from the batches",
		advice.Salvage([]string{path}).WithInstruction("write a repaired copy of the partition, to use in place of "+filepath.Base(path)))
}

func moveOutOfPartition(f *fault) advice.Step {
	return advice.MoveFilesAway(f.File).WithInstruction("move this file out of the partition directory")
}

func explainChoices(f *fault) advice.Step {
	return because("the right fix depends on more than these files show", explain(f).WithInstruction("read which one fits your case"))
}

// SalvageFlags returns --decode if a finding is about the content of a batch, because kafsck salvage would otherwise
// copy that batch as it is.
func SalvageFlags(findings []*finding.Finding) advice.Command {
	isInBatch := func(f *finding.Finding) bool {
		return f.SpoilsContent() || f.Code == finding.RecordUndecodable && f.Severity == finding.Error
	}
	if slices.ContainsFunc(findings, isInBatch) {
		return advice.Run("--decode")
	}
	return nil
}

// salvage returns the step that copies the intact records of all partitions with an error in a log. For a loose log, it
// names no other file, because salvage would merge them into one partition, and they may be unrelated.
func salvage(f *fault, moreFlags ...string) advice.Step {
	flags := SalvageFlags(f.peers).Args(moreFlags...)
	switch {
	case !isInLooseLog(f):
		return advice.Salvage(partitionsOf(f.peers, f.Finding), flags...)
	case strings.EqualFold(filepath.Ext(f.File), logdir.KindLog.String()):
		return advice.Salvage([]string{f.File}, flags...)
	}
	return advice.Salvage(nil, flags.Args("--carve").Paths(f.File)...) // salvage may not take the file for a log
}

// salvageCopies returns the step for the partitions with damaged logs.
func salvageCopies(f *fault) advice.Step {
	if isSavedAsUTF16(f) {
		return copyAgain(f)
	}
	paths := partitionsOf(f.peers, f.Finding)
	step := salvage(f).WithInstruction("capture these files again if the originals are intact. Otherwise, write a repaired copy with all intact records")
	if f.partition.ParsedName.Marker.IsDeleteOrStray() && len(paths) == 1 {
		step.Instruction = "the broker no longer serves this directory. If you still need its records, copy the intact ones out"
	}
	if !hasNoIntactBatch(f.Finding) {
		return orAccept(step)
	}
	if isOnlyLog := len(f.partition.Logs()) == 1 && len(paths) == 1; isOnlyLog { // a plain copy would be empty
		step = advice.Salvage(paths, SalvageFlags(f.peers).Args("--heal")...)
		step.Instruction = "let kafsck try to correct the damage in a copy. That only works for small damage such as a flipped bit"
	}
	step.More = []advice.Step{advice.Do("if another replica or a backup has the damaged records, add --from with its directory to restore them")}
	return because("there is no intact batch in "+f.File, orAccept(step))
}

func salvageLooseLog(f *fault) advice.Step {
	switch {
	case isSavedAsUTF16(f):
		return copyAgain(f)
	case hasNoIntactBatch(f.Finding) && f.Code == finding.LogGarbage:
		return because(f.File+" has no intact batch to save, and may not be a Kafka segment at all",
			advice.Do("if it is a segment, get it from another replica or a backup"))
	case hasNoIntactBatch(f.Finding):
		return because(f.File+" has no intact batch to save",
			orAccept(advice.Do("capture the file again. If it is the same, the program that wrote it is at fault")))
	}
	step := salvage(f)
	if len(f.peers) == 1 && f.Code.IsTail() && f.Position > 0 {
		step.Why = "the damage is at the end of the log, and doesn't affect the batches before it"
	}
	if slices.ContainsFunc(f.peers, func(o *finding.Finding) bool { return o.File != f.File && hasLooseLog(f.store, o) }) {
		step.More = []advice.Step{advice.Do("repeat that for each of the other damaged logs, with another OUT")}
	}
	return orAccept(step)
}

// isSavedAsUTF16 reports whether the damaged file was converted to text, from which salvage can save nothing.
func isSavedAsUTF16(f *fault) bool {
	if f.Position != 0 {
		return false
	}
	target, err := f.store.FS().Open(f.File)
	if err != nil || target.File == nil {
		return false
	}
	return logdir.Parse(target.File, func(r io.ReaderAt, size int64) (bool, error) {
		return sniff.IsMangledAsUTF16(r, size), nil
	}).Value
}

func copyAgain(f *fault) advice.Step {
	return because(f.File+" has no intact batch to save", orAccept(advice.Do(logdir.CopyWithoutConversion)))
}

// hasNoIntactBatch reports whether the damage f begins at the start of its log, and no intact batch follows.
func hasNoIntactBatch(f *finding.Finding) bool {
	countedNone := f.Detail.LostBatches != nil && *f.Detail.LostBatches == 0
	return f.Position == 0 && (f.Code.IsTail() || countedNone)
}
