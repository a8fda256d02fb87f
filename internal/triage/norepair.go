package triage

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/situation"
	"github.com/kafsck/kafsck/internal/store"
)

// This file has the next steps for the findings that "kafsck repair" doesn't answer: data that couldn't be checked,
// warnings, and errors in copied partitions, which are in no broker's log dir.

// forUnchecked returns the step for a finding which says that something could not be checked.
func forUnchecked(s *store.Store, f *finding.Finding) advice.Step {
	switch {
	case f.Detail.NotKafka && len(s.GivenPaths()) > 1: // one of several given paths isn't Kafka's
		return advice.Do("correct the path " + f.File + ", or leave it out")
	case f.Detail.NotKafka:
		return advice.Do("correct the path: it must be a log dir, a partition directory, or one of Kafka's files in them")
	case f.Code == finding.IOError && isLogDir(s, f.File) && isLogDir(s, logdir.Parent(f.File)):
		return advice.Do("check the inner log dir by itself", advice.Kafsck("sanity-check").With(s.SettingFlags()...).Paths(f.File))
	case f.Code == finding.IOError:
		return advice.MakeReadable()
	}
	return advice.Explain(string(f.Code))
}

func isLogDir(s *store.Store, path string) bool {
	t, err := s.FS().Open(path)
	return err == nil && t.LogDir != nil
}

// forWarning returns the step for f, the worst of the warnings. p and d are its partition and its log dir, and may be
// nil. A log dir counts as used by a broker, running or not, if it has a meta.properties or is Graylog's journal.
func forWarning(s *store.Store, p *logdir.Partition, d *logdir.Dir, warnings []*finding.Finding, f *finding.Finding) advice.Step {
	status := func(paths ...string) advice.Step {
		return advice.Do("before you start the broker, check whether startup is safe (this changes nothing)",
			advice.Kafsck("status").With(s.SettingFlags()...).Paths(paths...))
	}
	switch {
	case f.Code == finding.FileName && f.Detail.RecordsAtRisk && p != nil && !s.FS().ReadOnly(p.Path):
		if step := renameSegments(s, p); len(step.Commands) > 0 {
			return step
		}
	case f.Detail.RecordsAtRisk && situation.IsInUse(d):
		// The command names the user's other log dirs too, because they may have copies of the records.
		return status(logDirsWith(s, d)...).WithInstruction("before you start the broker, find out how to keep those records (this changes nothing)")
	case f.Code.IsTail() && situation.IsInUse(d): // the log ends with an incomplete batch or with zeros
		return status(logDirsWith(s, d)...)
	case f.Code.IsTail() && p != nil && p.HasName: // the directory is named like orders-0
		// One command checks all partitions that have a warning in a log.
		step := status(partitionsOf(warnings, f)...)
		if isCopy(s, f.File) {
			step.Why = "the zeros are normal if the log was copied from a running broker with log.preallocate"
			step.Instruction = "only if a broker is to load this copy, check whether that is safe (this changes nothing)"
		}
		return step
	case f.Code == finding.PartitionDelete:
		return saveDeleted(warnings)
	case f.Code == finding.FileUnread:
		step := advice.Do("then check the file by itself", advice.Kafsck("sanity-check").With(s.SettingFlags()...).Paths(f.File))
		step.Why = "the result says nothing about the unread file. If it is a damaged archive, get a new copy of it"
		return step
	case f.Code == finding.FileOrphan && !situation.IsInUse(d):
		return addMissingLogs()
	}
	return advice.Explain(string(f.Code)).WithInstruction("read whether this warning needs any action")
}

// saveDeleted returns the step that copies the records out of the -delete directories, because the next startup
// removes them all.
func saveDeleted(warnings []*finding.Finding) advice.Step {
	var dirs []string
	for _, f := range warnings {
		if f.Code == finding.PartitionDelete {
			dirs = append(dirs, f.File)
		}
	}
	named, namedPhrase := advice.LimitDirectories(dirs)
	step := advice.Salvage(named).WithInstruction("if you still need the records, copy them before the broker starts")
	if len(named) < len(dirs) {
		step.Instruction = "if you still need the records, copy them out of " + namedPhrase
		step.More = []advice.Step{advice.Do("before the broker starts, repeat that for the other -delete directories, with another OUT")}
	}
	step.Why = "if the deletion was intended, there is nothing to do"
	return step
}

// renameSegments returns the step that gives a partition's segment files the names that a broker opens. It
// leaves out the files whose names are already right (Canonical), and those with a further suffix, such as .swap or
// .gz.
func renameSegments(s *store.Store, p *logdir.Partition) advice.Step {
	step := advice.Change("rename the segment, so that the broker loads it")
	for _, segment := range p.Segments {
		for _, e := range append(segment.Indexes(), segment.Log) {
			if e == nil || e.ParsedName.Canonical || e.ParsedName.Suffix != logdir.NoSuffix || s.FS().InArchive(e.Path) {
				continue
			}
			right := filepath.Join(p.Path, logdir.FileName(segment.BaseOffset, e.ParsedName.Kind))
			step.Commands = append(step.Commands, advice.Run("mv", "-n").Paths(e.Path, right))
		}
	}
	return step
}

func addMissingLogs() advice.Step {
	step := advice.Do("put the missing .log files back beside the other files, and run this command again")
	step.Why = "kafsck needs the .log of each segment. They are often left out of a copy, for example because of *.log in a .gitignore"
	return step
}

// forCopy returns the step for errors in files that were copied out of a broker's log dir. f is the worst of errs, and
// p is its partition or nil.
func forCopy(s *store.Store, p *logdir.Partition, errs []*finding.Finding, f *finding.Finding) advice.Step {
	step := remedyForCopy(s, p, errs, f)
	// The step covers the partitions and the logs. If there is another kind of error outside any partition, such as in
	// a log dir's checkpoint, say that it remains. Errors in logs and indexes are never in AreaOther.
	elsewhere := slices.IndexFunc(errs, func(o *finding.Finding) bool {
		other, _ := partitionAndLogDir(s, o.File)
		return other == nil && o.Code != f.Code && o.Code.Area() == finding.AreaOther
	})
	if elsewhere >= 0 {
		code := string(errs[elsewhere].Code)
		step.Later = append(step.Later, advice.Explain(code).WithInstruction("read how to fix the error in "+errs[elsewhere].File))
	}
	return step
}

// remedyForCopy returns the main step of forCopy.
func remedyForCopy(s *store.Store, p *logdir.Partition, errs []*finding.Finding, f *finding.Finding) advice.Step {
	name := logdir.ParseName(filepath.Base(f.File))
	inLogBytes := name.Kind == logdir.KindLog && f.Position >= 0
	switch {
	case f.Code == finding.MetadataGap:
		step := advice.Do("on the broker that these files came from, see how to restore the metadata log (this changes nothing)",
			advice.Kafsck("status").With(s.SettingFlags()...).With(advice.Placeholder("LOGDIR")))
		step.Why = "the right fix depends on the rest of the log dir, and on the other controllers"
		return step
	case isInLooseLog(s, f):
		return salvageLooseLog(s, errs, f)
	case p == nil: // the remedies below need a partition
	case inLogBytes && !allEmpty(s, partitionsOf(errs, f)):
		return salvageCopies(s, p, errs, f)
	// Suggest another replica only if no compressed or renamed segment here, which a broker ignores, may still have the
	// missing records.
	case f.Code == finding.RecordsMissing && p.HasName && !p.ParsedName.IsMetadata() && len(p.IgnoredLogs(f.Offset, f.LastOffset)) == 0:
		step := advice.SalvageWithOtherCopy(p.Path)
		step.Why = "only another replica or a backup of this partition can have the lost records"
		if isCopy(s, f.File) {
			step.Why = "capture these files again if the originals are complete. Otherwise, " + step.Why
			step.More = []advice.Step{acceptOnPurpose()}
		}
		return step
	case name.Kind == logdir.KindLeaderEpochCheckpoint:
		step := advice.Salvage([]string{p.Path}).WithInstruction("write a repaired copy of the partition, to use in place of " + filepath.Base(p.Path))
		step.Why = "kafsck can rebuild leader-epoch-checkpoint from the batches"
		return step
	case f.Code == finding.FileName && name.Kind.IsSegment() && !name.HasOffset && !s.FS().ReadOnly(p.Path):
		return advice.MoveAway(f.File).WithInstruction("move this file out of the partition directory")
	}
	step := advice.Explain(string(f.Code)).WithInstruction("read which one fits your case")
	step.Why = "the right fix depends on more than these files show"
	return step
}

// salvageCopies returns the step for the partitions with damaged logs. f is the worst of the errors, and is in p.
func salvageCopies(s *store.Store, p *logdir.Partition, errs []*finding.Finding, f *finding.Finding) advice.Step {
	// One command covers all directories with an error in a log. If an error is in the content of a batch, SalvageFlags
	// adds --decode, because salvage would otherwise copy that batch as it is.
	paths := partitionsOf(errs, f)
	step := advice.Salvage(paths, SalvageFlags(errs)...)
	step.Instruction = "don't start a broker on these files. Write a repaired copy with all intact records, and use that instead"
	if isCopy(s, f.File) {
		step.Instruction = "capture these files again if the originals are intact. Otherwise, write a repaired copy with all intact records"
		step.More = []advice.Step{acceptOnPurpose()}
	}
	if p.ParsedName.Marker.IsDeleteOrStray() && len(paths) == 1 {
		step.Instruction = "the broker no longer serves this directory. If you still need its records, copy the intact ones out"
	}
	if !hasNoIntactBatch(f) {
		return step
	}
	step.Why = "there is no intact batch in " + f.File
	if isOnlyLog := len(p.Logs()) == 1 && len(paths) == 1; isOnlyLog { // a plain copy would be empty
		step.Commands = advice.Salvage(paths, SalvageFlags(errs).Args("--heal")...).Commands
		step.Instruction = "let kafsck try to correct the damage in a copy. That only works for small damage such as a flipped bit"
	}
	step.More = slices.Insert(step.More, 0, advice.Do("if another replica or a backup has the damaged records, add --from with its directory to restore them"))
	return step
}

// hasNoIntactBatch reports whether the damage f begins at the start of its log, and no intact batch follows.
func hasNoIntactBatch(f *finding.Finding) bool {
	countedNone := f.Detail.LostBatches != nil && *f.Detail.LostBatches == 0
	return f.Position == 0 && (f.Code.IsTail() || countedNone)
}

// isInLooseLog reports whether f is about damaged bytes in a log that is outside any partition, or that
// doesn't have a segment's name.
func isInLooseLog(s *store.Store, f *finding.Finding) bool {
	if f.Code.Area() != finding.AreaLog || f.Position < 0 {
		return false
	}
	if info, err := s.FS().Stat(f.File); err != nil || info.Size() == 0 {
		return false
	}
	p, _ := partitionAndLogDir(s, f.File)
	hasSegmentName := kindOf(f) == logdir.KindLog && logdir.ParseName(filepath.Base(f.File)).HasOffset
	return p == nil || !hasSegmentName
}

// salvageLooseLog returns the step for the loose log of f. It names no other file, because salvage would merge
// them into one partition, and they may be unrelated.
func salvageLooseLog(s *store.Store, errs []*finding.Finding, f *finding.Finding) advice.Step {
	if f.Code == finding.LogGarbage && hasNoIntactBatch(f) {
		step := advice.Do("if it is a segment, get it from another replica or a backup")
		step.Why = f.File + " has no intact batch to save, and may not be a Kafka segment at all"
		return step
	}
	if hasNoIntactBatch(f) {
		step := advice.Do("capture the file again. If it is the same, the program that wrote it is at fault")
		step.Why = f.File + " has no intact batch to save"
		step.More = []advice.Step{acceptOnPurpose()}
		return step
	}
	step := advice.Salvage([]string{f.File}, SalvageFlags(errs)...)
	if !strings.EqualFold(filepath.Ext(f.File), logdir.KindLog.String()) { // salvage may not take it for a log
		var noPaths []string
		step = advice.Salvage(noPaths, SalvageFlags(errs).Args("--carve").Paths(f.File)...)
	}
	if len(errs) == 1 && f.Code.IsTail() && f.Position > 0 {
		step.Why = "the damage is at the end of the log, and doesn't affect the batches before it"
	}
	if slices.ContainsFunc(errs, func(o *finding.Finding) bool { return o.File != f.File && isInLooseLog(s, o) }) {
		step.More = []advice.Step{advice.Do("repeat that for each of the other damaged logs, with another OUT")}
	}
	if isCopy(s, f.File) {
		step.More = append(step.More, acceptOnPurpose())
	}
	return step
}

// ForLeftOut returns the step with which a run could also check the files that it has left out, if there is one.
func ForLeftOut(s *store.Store, c store.Coverage) advice.Step {
	for _, t := range c.LeftOut() {
		if s.FS().InArchive(t.First) {
			continue
		}
		p, d := partitionAndLogDir(s, t.First)
		// t counts the files that were left out for one reason (Reading), and First is the path of one of them.
		lacksLog := t.Reading == store.LogAbsent || t.Reading == store.NoLog
		needsLog := lacksLog && t.Fails
		switch {
		case t.Reading == store.IndexAbsent && p != nil:
			return FitToPlace(s, RebuildIndex(s, p.Path).WithInstruction("create the missing indexes of "+filepath.Base(p.Path)))
		case needsLog && p != nil && p.Unread() != nil: // the log may be among the files that could not be read
			return advice.MakeReadable()
		case situation.IsInUse(d): // a log may be missing there because the broker has deleted it
		case needsLog, t.Reading == store.IndexAlone: // IndexAlone is an index without its log that fails no run
			return addMissingLogs()
		}
	}
	return advice.Step{}
}

// allEmpty reports whether the partitions at paths are known to have only empty logs, and no .log.swap that would
// replace one at startup. There is nothing to salvage from them.
func allEmpty(s *store.Store, paths []string) bool {
	for _, path := range paths {
		p, _ := partitionAndLogDir(s, path)
		if p == nil || len(p.Logs()) == 0 || len(p.Swapped()) > 0 {
			return false
		}
		for _, log := range p.Logs() {
			if info, err := s.FS().Stat(log.Path); err != nil || info.Size() > 0 {
				return false
			}
		}
	}
	return true
}
