package ui

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"maps"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/store"
	"github.com/kafsck/kafsck/internal/text"
	"github.com/kafsck/kafsck/internal/triage"
	"github.com/kafsck/kafsck/rebuild"
)

// A rebuild.Plan is the result for one segment. Each of its Files is a rebuilt index or producer snapshot: Before
// describes the old file, or is nil, and Written is the path of the new one, or "". plan.Damage is where a broker's
// recovery would stop reading the log. That is no fault if a running broker is writing there (InUse), or if it is an
// incomplete last batch after a crash (Tail).
//
// The coverage says which files the run has left out, and v.Paths are the paths that the user typed.

// RebuildIndex prints the result of rebuild-index for each segment, then a summary and the next
// step. flags are the flags that a suggested command must repeat.
func (p *Printer) RebuildIndex(plans iter.Seq2[*rebuild.Plan, error], o *rebuild.Options, flags []advice.Word, s *store.Store) {
	v := &rebuildView{Printer: p, options: o, fsys: s.FS(), sources: map[rebuild.Source]int{}, byInterval: map[int64][]string{}, outFiles: map[string][]string{}}
	v.configPath = s.ConfigPath()
	v.filtered = s.Filter().ChoosesPartitions() || s.Filter().ChoosesSegments()
	for plan, err := range plans {
		switch {
		case errors.Is(err, context.Canceled):
			return
		case err != nil:
			v.failed++
			p.Failed(err)
		default:
			v.printPlan(plan)
		}
	}
	p.StopProgress()
	v.coverage = s.Coverage()
	p.exitByCoverage(v.coverage)
	p.noteLeftOut(v.coverage)
	if p.JSON() && o.Quick {
		p.Object(rebuildQuickJSON{"rebuild-quick", v.segments, v.segments - v.unread})
	}
	if p.JSON() {
		return
	}
	if v.segments == 0 && p.Code() != ExitOK {
		if v.failed == 0 && v.failsForLeftOut() {
			p.Note("nothing was rebuilt: an index is built from its .log, and kafsck found none that it can use")
			if !p.Quiet {
				p.closeWith(triage.ForLeftOutOfRebuild(s, v.coverage))
			}
		}
		return
	}
	if p.Format == Table {
		p.Table([]string{"file", "kind", "entries", "bytes", "before", "identical", "written"}, v.rows)
		p.noteBelowTable(`"entries" and "bytes" describe the rebuilt file, and "identical" says whether the old file is the same.`)
		p.noteBelowTable(`"before" counts the entries of the old file ("-": it is missing). "written" is the path of the new file ("-": not written).`)
	}
	v.summary()
	if p.Quiet {
		return
	}
	if step := v.next(s, flags); step.IsZero() {
		v.allClear()
	} else {
		p.Next(step)
	}
}

// rebuildView collects the results of rebuild-index for the summary and the next step.
type rebuildView struct {
	*Printer
	options  *rebuild.Options
	fsys     *logdir.FS
	coverage store.Coverage
	filtered bool // flags such as --topic or --newest select partitions or segments
	rows     [][]string

	configPath string // the value of --config

	// The current partition.
	partition       string
	settings        rebuild.Settings
	settingsPrinted bool
	intervalPrinted bool

	sources    map[rebuild.Source]int // partitions by the source of their interval
	partitions []string
	byInterval map[int64][]string // partitions to rebuild, by the interval that their intact indexes suggest

	segments int
	compared int // segments whose files were compared with rebuilt ones
	unread   int // segments that passed the check of --quick
	spared   int // segments that kept their indexes, although their logs could not be read to the end
	refused  int // segments that could not be rebuilt
	skipped  int // refused segments whose files were not compared either
	failed   int // errors that came without a plan for a segment

	// Why segments were refused.
	prefixHelps bool              // --damaged=prefix would give a segment new indexes
	outDirUsed  bool              // --out-dir already has one of the files
	tooSmall    *rebuild.Settings // the settings with which an index didn't fit, or nil

	// Each of the files is counted as one of correct, unverified, pastLog, optional and needed.
	files      int
	correct    int // the old file isn't damaged, although it may differ from the rebuilt one
	unverified int // the old file differs from the rebuilt one, and its log is too damaged to check it
	pastLog    int // the old file has entries for records that its log no longer has
	optional   int // there is no old file, and a broker needs none
	needed     int // the old file must be replaced, or is missing

	written    int
	unneeded   int // files that were written, or would be after a dry run, although the old ones were not damaged
	replaced   int // the unneeded files that took the place of an old one
	backups    bool
	damagedLog string // the first partition with a damaged log
	tooNew     bool   // the chosen release can't read the format of some log

	neededFiles []string
	neededExist bool     // some of the needed files exist; otherwise all are missing
	sparse      []string // the partitions with an .index that is intact, but sparse

	readOnly bool                // one of the partitions is read-only
	outFiles map[string][]string // what was written to --out-dir, by partition
}

func (v *rebuildView) printPlan(plan *rebuild.Plan) {
	if dir := filepath.Dir(plan.Log); dir != v.partition {
		v.partition = dir
		v.settingsPrinted = false
		v.intervalPrinted = false
		v.partitions = append(v.partitions, dir)
		v.sources[plan.Settings.IntervalSource]++
		if !v.readOnly && !v.FromArchive {
			v.readOnly = v.fsys.ReadOnly(dir)
		}
	}
	v.segments++
	if len(plan.Files) > 0 {
		v.compared++
	}
	if plan.Unread {
		v.unread++
	}
	if plan.Spared {
		v.spared++
		v.damagedLog = cmp.Or(v.damagedLog, v.partition)
	}
	for _, note := range plan.Notes { // they come first, because they explain the settings
		v.Note("note: %s: %s", plan.Log, note)
	}
	v.settings = plan.Settings
	for i := range plan.Files {
		v.addFile(plan, &plan.Files[i])
	}
	if v.JSON() || v.Format == Table && !v.Quiet {
		v.Show(plan.Findings...)
	}
	if plan.OffsetFault != nil {
		v.Show(*plan.OffsetFault)
		v.Exit(ExitDamage)
		v.damagedLog = cmp.Or(v.damagedLog, v.partition)
	}
	if len(plan.Lost) > 0 {
		v.Show(plan.Lost...)
		v.damagedLog = cmp.Or(v.damagedLog, v.partition)
	}
	if plan.Damage != nil && plan.Damage.TooNew {
		v.tooNew = true
	}
	v.printLogProblem(plan)
}

// noSuggestion is the key in byInterval for the partitions whose indexes suggest no other interval than their settings.
const noSuggestion = -1

// printSuggestedInterval names the interval that fits the intact indexes, once for each partition.
func (v *rebuildView) printSuggestedInterval() {
	if v.settings.Suggested == nil || v.intervalPrinted || v.Format != Text {
		return
	}
	v.printSettings()
	v.Wrap("  ", "  ", fmt.Sprintf("(%d works, but to match the intact indexes, which seem to use %d, add --interval %[2]d)", v.settings.Interval, *v.settings.Suggested))
	v.intervalPrinted = true
}

// countNeeded notes that a file of the partition has to be written.
func (v *rebuildView) countNeeded() {
	v.needed++
	v.printSuggestedInterval()
	interval := *cmp.Or(v.settings.Suggested, new(int64(noSuggestion)))
	// The files of a partition come one after the other.
	if list := v.byInterval[interval]; len(list) == 0 || list[len(list)-1] != v.partition {
		v.byInterval[interval] = append(list, v.partition)
	}
}

func (v *rebuildView) addFile(plan *rebuild.Plan, x *rebuild.Index) {
	// Snapshots are only checked for damage with --only-damaged. Otherwise any difference counts.
	snapshotDiffers := x.Snapshot && !x.Identical && !v.options.OnlyDamaged
	needed := x.Damaged || snapshotDiffers
	v.files++
	switch {
	case x.Identical:
		v.correct++
	case needed:
		v.countNeeded()
		v.neededFiles = append(v.neededFiles, x.File)
		v.neededExist = v.neededExist || x.Before != nil
	case x.Before == nil:
		v.optional++
	case x.PastLog:
		v.pastLog++
	case plan.Damage != nil && !plan.Damage.InUse && !plan.Damage.Tail:
		v.unverified++
	default:
		v.correct++
	}
	if x.Sparse && !slices.Contains(v.sparse, v.partition) {
		v.sparse = append(v.sparse, v.partition)
	}
	if x.Written != "" {
		v.written++
	}
	wouldWrite := v.isDryRun() && v.options.WritesInPlace(x)
	if (x.Written != "" || wouldWrite) && !needed {
		v.unneeded++
		if x.Before != nil && !x.PastLog {
			v.replaced++
		}
		v.printSuggestedInterval()
	}
	if x.Written != "" && needed && v.options.OutDir != "" {
		v.outFiles[v.partition] = append(v.outFiles[v.partition], x.Written)
	}
	v.backups = v.backups || x.Backup != ""
	switch {
	case v.JSON():
		v.Object(rebuiltObject(plan, x, v.options.Rule))
	case v.Format == Table:
		before := "-"
		if x.Before != nil {
			before = text.Int(x.Before.Entries)
		}
		v.rows = append(v.rows, []string{x.File, rebuiltKind(x), text.Int(x.Entries), text.Int(x.Bytes), before, strconv.FormatBool(x.Identical), cmp.Or(x.Written, "-")})
	case needed:
		v.printFault(plan, x)
	}
}

func (v *rebuildView) onlySnapshots() bool { return v.options.Snapshots && len(v.options.Kinds) == 0 }

// printSettings names the partition and its settings, once.
func (v *rebuildView) printSettings() {
	if v.settingsPrinted {
		return
	}
	s := &v.settings
	interval := fmt.Sprintf("%s: using index.interval.bytes %d", v.partition, s.Interval)
	size := fmt.Sprintf("segment.index.bytes %d from %s", s.MaxIndexSize, settingSource(s.MaxIndexSizeSource, v.configPath))
	line := interval + " from " + settingSource(s.IntervalSource, v.configPath)
	switch {
	case v.onlySnapshots(): // the settings don't affect the content of snapshots
		line = v.partition + ":"
	case s.MaxIndexSizeSource == store.FromDefault:
	case s.MaxIndexSizeSource == s.IntervalSource:
		line = interval + " and " + size
	default:
		line += ", and " + size
	}
	v.Wrap("", "    ", line)
	v.settingsPrinted = true
}

func (v *rebuildView) printFault(plan *rebuild.Plan, x *rebuild.Index) {
	verb := "is "
	if x.Written != "" && v.options.InPlace {
		verb = "was "
	}
	fault := plan.Fault(x)
	hasOldIndex := x.Before != nil && !x.Snapshot
	tooLarge := fault == nil && hasOldIndex && x.Before.Bytes > int64(plan.Settings.MaxIndexSize)
	state := "damaged"
	switch {
	case tooLarge:
		state = "too large"
	case x.Before == nil:
		state = "missing"
	case !x.Damaged:
		state = "different from a replay of the log"
	}
	action := "would be rebuilt"
	if x.Written != "" {
		action = v.paint(green, "rebuilt")
	}
	switch {
	case x.Entries == 0: // an empty index is normal for a short log, but "0 entries" looks like a failure
	case x.Snapshot:
		action += " with " + text.Count(x.Entries, "producer")
	default:
		action += " with " + text.Count(x.Entries, "entry")
	}
	v.printSettings()
	v.Line("  %s %s: %s", text.Quote(filepath.Base(x.File)), v.paint(red, verb+state), action)
	switch {
	case fault != nil:
		v.Wrap("    ", "      ", fmt.Sprintf("%s: %s", fault.Code, fault.Message))
		if x.Written == "" && fault.Broker != "" {
			v.Wrap("    without a rebuild: ", "      ", fault.Broker)
		}
	case tooLarge:
		v.Wrap("    ", "      ", "the old file is larger than segment.index.bytes, so the broker can't open it at startup")
	}
}

// printLogProblem reports a segment that was refused, or indexed only in part.
func (v *rebuildView) printLogProblem(plan *rebuild.Plan) {
	_, gone := errors.AsType[*logdir.GoneError](plan.Err)
	switch d := plan.Damage; {
	case gone: // a running broker has deleted the segment
		v.Failed(plan.Err)
	case plan.Err != nil:
		v.refused++
		if len(plan.Files) == 0 {
			v.skipped++
		}
		if v.JSON() {
			v.Object(rebuildRefusedObject(plan))
		}
		v.Failed(plan.Err)
		switch {
		case errors.Is(plan.Err, rebuild.ErrDamaged):
			v.damagedLog = cmp.Or(v.damagedLog, v.partition)
			if d != nil { // snapshots are refused without a Damage
				v.prefixHelps = true
			}
		case errors.Is(plan.Err, rebuild.ErrFull):
			v.tooSmall = &plan.Settings
		case errors.Is(plan.Err, fs.ErrExist) && v.options.OutDir != "":
			v.outDirUsed = true
		}
	case d != nil && d.InUse:
		v.Note("note: %s: position %d: a broker is writing there, or has preallocated the space, so the last %s are not indexed", plan.Log, d.Position, text.Count(d.Left, "byte"))
	case d != nil && d.Tail:
		v.Note("note: %s: the last %s are not a complete batch, which is common after a crash, so they are not indexed", plan.Log, text.Count(d.Left, "byte"))
	case d != nil && d.TooNew:
		v.Exit(ExitDamage)
		v.Note("note: %s: the last %s are not indexed, from %v", plan.Log, text.Count(d.Left, "byte"), d)
	case d != nil:
		v.Exit(ExitDamage)
		v.damagedLog = cmp.Or(v.damagedLog, v.partition)
		v.Note("note: %s: the last %s are not indexed, because the log is damaged at %v", plan.Log, text.Count(d.Left, "byte"), d)
	}
}

func (v *rebuildView) summary() {
	var sources []string
	for _, source := range slices.Sorted(maps.Keys(v.sources)) {
		sources = append(sources, fmt.Sprintf("from %s for %s", settingSource(source, v.configPath), text.Count(v.sources[source], "partition")))
	}
	switch {
	case v.files == 0: // nothing was built, so the settings don't matter
	case len(v.partitions) == 1:
		v.printSettings()
	case v.unneeded > 0, v.Format == Table: // partitions with a damaged file have already printed their settings
		v.Wrap("", "  ", "in total, using index.interval.bytes "+text.List(sources, "and"))
	}
	if v.files > 0 {
		v.Wrap("", "  ", v.checkedFiles())
	}
	if v.spared > 0 {
		v.Wrap("", "  ", fmt.Sprintf("checked in part: %s whose log can't be read to its end", text.Count(v.spared, "segment")))
	}
	if v.unread > 0 {
		v.Wrap("", "  ", fmt.Sprintf("%s passed the quick check, which can miss a wrong entry; for a full check, leave out --quick", v.unreadSegments()))
	}
	if v.refused > 0 {
		v.Wrap("", "  ", v.refusedSegments())
	}
	hasUnchecked := v.refused == 0 && v.Code() == ExitFailed
	if v.failed > 0 || hasUnchecked {
		v.Wrap("", "  ", "the result is incomplete: fix what is reported above, and run this again")
	}
	v.printWritten()
}

// refusedSegments says what could not be done, in words that don't contradict the count of the checked files.
func (v *rebuildView) refusedSegments() string {
	noneCompared := v.skipped == v.refused
	switch {
	case v.onlySnapshots():
		return fmt.Sprintf("could not rebuild the snapshots of %s, for the reason given above", text.Count(v.refused, "partition"))
	case v.outDirUsed && v.skipped == 0:
		return fmt.Sprintf("could not write the new indexes of %s, for the reason given above", text.Count(v.refused, "segment"))
	case noneCompared && v.compared > 0:
		return fmt.Sprintf("could not rebuild the indexes of %s, for the reason given above", text.Count(v.refused, "other segment"))
	}
	return fmt.Sprintf("could not rebuild the indexes of %s, for the reason given above", text.Count(v.refused, "segment"))
}

// unreadSegments counts the segments whose logs --quick didn't read.
func (v *rebuildView) unreadSegments() string {
	if v.compared > 0 {
		return text.Count(v.unread, "other segment")
	}
	return text.Count(v.unread, "segment")
}

// checkedFiles says in what state the existing files were.
func (v *rebuildView) checkedFiles() string {
	noun := "index file"
	if v.options.Snapshots {
		noun = "file"
	}
	var states []string
	if v.correct > 0 {
		states = append(states, countIs(v.correct, "correct"))
	}
	if v.unverified > 0 {
		states = append(states, text.Number(v.unverified)+" could only be checked up to the damage in the log")
	}
	if v.pastLog > 0 {
		states = append(states, countIs(v.pastLog, "pointing past the end of the log"))
	}
	if v.optional > 0 {
		states = append(states, countIs(v.optional, "absent but not needed"))
	}
	switch {
	case v.needed > 0 && v.written > 0:
		states = append(states, text.Number(v.needed)+" had to be rebuilt")
	case v.needed > 0:
		states = append(states, text.Number(v.needed)+" must be rebuilt")
	}
	if v.onlySnapshots() { // they belong to a partition, not to one of its segments
		return fmt.Sprintf("checked %s: %s", text.Count(v.files, "producer snapshot"), text.List(states, "and"))
	}
	return fmt.Sprintf("checked %s of %s: %s", text.Count(v.files, noun), text.Count(v.compared, "segment"), text.List(states, "and"))
}

// countIs returns, for example, "1 is correct" or "2 are correct".
func countIs(n int, state string) string {
	if n == 1 {
		return "1 is " + state
	}
	return text.Number(n) + " are " + state
}

// printWritten says which files the run has changed.
func (v *rebuildView) printWritten() {
	files := text.Count(v.written, "file")
	if v.replaced > 0 && v.options.OutDir == "" && v.unverified == 0 {
		verb := "replaced"
		if v.isDryRun() {
			verb = "would replace"
		}
		v.Fit("%s %s, because the rebuilt version has different entries (for example, a different interval); to keep undamaged files, add --only-damaged", verb, text.Count(v.replaced, "undamaged file"))
	}
	switch {
	case v.backups:
		v.Line("wrote %s; each old file is kept as NAME.bak-<UTC time>", files)
	case v.written > 0 && v.options.OutDir != "":
		v.Line("wrote %s to the directory %s, and left the original files unchanged", files, text.Quote(v.options.OutDir))
	case v.written > 0:
		v.Line("wrote %s", files)
	case !v.isDryRun():
		v.Line("no file was written")
	case v.unneeded > 0:
		v.Fit("this was a dry run, so no file was changed; --in-place would write %s", text.Count(v.needed+v.unneeded, "file"))
	case v.needed > 0 || len(v.sparse) > 0:
		v.Line("this was a dry run, so no file was changed")
	}
}

func (v *rebuildView) isDryRun() bool { return !v.options.InPlace && v.options.OutDir == "" }

// failsForLeftOut reports whether the files that the run has left out are enough to fail it.
func (v *rebuildView) failsForLeftOut() bool {
	const foundDamage = false
	return v.coverage.Fails(foundDamage)
}

func (v *rebuildView) wholeRun() triage.RebuildRun {
	onlyInArchives := v.needed > 0 && !slices.ContainsFunc(v.neededFiles, v.isUnpacked)
	return triage.RebuildRun{
		InPlace:    v.options.InPlace,
		ToOutDir:   v.options.OutDir != "",
		Needed:     v.needed > 0,
		Written:    v.written > 0,
		Refused:    v.refused+v.failed > 0,
		Failed:     v.Code() != ExitOK,
		LogDamaged: v.damagedLog != "",
		TooNew:     v.tooNew,
		LeftOut:    v.failsForLeftOut(),
		TooLarge:   v.tooSmall != nil,
		OutDirUsed: v.outDirUsed,
		Sparse:     len(v.sparse) > 0,
		ReadOnly:   v.readOnly,
		Archived:   v.FromArchive || onlyInArchives,
	}
}

// next fills in the paths and flags of the step that package triage has chosen.
func (v *rebuildView) next(s *store.Store, flags []advice.Word) advice.Step {
	switch v.wholeRun().FollowUp() {
	case triage.UpgradeKafka:
		return triage.NewerRelease(s)
	case triage.ExamineLog:
		return v.examineLog()
	case triage.ExamineLeftOut:
		return triage.ForLeftOutOfRebuild(s, v.coverage)
	case triage.MakeRoom:
		return v.makeRoom()
	case triage.OtherOutDir:
		step := advice.Do("repeat the command with a new directory for --out-dir")
		step.Why = "kafsck doesn't overwrite files in the output directory"
		return step
	case triage.WriteFiles:
		return v.writeStep(flags)
	case triage.CheckAgain:
		return advice.Do("check the result before you start the broker", v.checkAgain())
	case triage.WriteDenser:
		step := advice.RebuildSparseIndex()
		step.Commands[0] = step.Commands[0].With(flags...).Paths(v.sparse...)
		step.Why = "no index is damaged, but some have so few entries that lookups are slow"
		return step
	case triage.UseOriginals:
		step := advice.Do("run kafsck rebuild-index with --only-damaged --in-place on the broker's own files")
		step.Why = "kafsck can't change compressed or archived files, so the originals still need the rebuild"
		return step
	case triage.CopyBack:
		return v.copyBack()
	}
	return advice.Step{}
}

func (v *rebuildView) examineLog() advice.Step {
	step := advice.Do("find out how to repair the log", advice.Kafsck("status", "--full").Paths(v.damagedLog))
	step.Why = "the log itself is damaged, and a new index can't fix that"
	if v.onlySnapshots() {
		step.Instruction = "find out how to repair it"
		step.Why = "snapshots are rebuilt by replaying the log, so the damage must be repaired first"
	}
	if v.prefixHelps {
		step.More = []advice.Step{advice.Do("if you only need an index of the part before the damage, run rebuild-index again with --damaged=prefix")}
	}
	return step
}

// makeRoom returns the step after a new index didn't fit into segment.index.bytes.
func (v *rebuildView) makeRoom() advice.Step {
	// The option Fit already accepts too many entries. With it, an index only fails if the limit has no room for a
	// single one.
	if v.tooSmall.MaxIndexSizeSource == store.FromFlag || v.options.Fit {
		step := advice.Do("repeat the command with a larger --max-index-size")
		step.Why = "the flag --max-index-size sets segment.index.bytes for the rebuild"
		return step
	}
	step := advice.Do("raise segment.index.bytes, or repeat the command with --only-damaged")
	step.Why = "with --only-damaged, kafsck replaces a damaged index in spite of this limit. A broker accepts a larger index for a closed segment, and for the active segment kafsck writes fewer entries"
	return step
}

// isUnpacked reports whether a file is neither compressed nor in an archive.
func (v *rebuildView) isUnpacked(path string) bool { return !v.fsys.InArchive(path) }

// allClear reports that no index needs a rebuild, and how far that was checked.
func (v *rebuildView) allClear() {
	switch {
	case v.Code() != ExitOK: // the errors have been printed
	case v.segments == 0:
		v.Line("nothing was checked: there is no log")
	case v.unread > 0:
		v.Line("no index looks damaged")
	case v.coverage.Worst() >= store.Partial:
		v.Line("no index is damaged among those that were checked")
	case len(v.options.Kinds) > 0:
		v.Line("no index of these kinds is damaged")
	default:
		v.Line("no index is damaged")
	}
}

// copyBack returns the commands that put the files of --out-dir in place. cp keeps the owner
// and the ACL of a file that it overwrites.
func (v *rebuildView) copyBack() advice.Step {
	step := advice.Change("once its disk is writable, copy the new files into it as the broker's user")
	step.Why = "the partition still has the old files, because it is read-only"
	for _, partition := range v.partitions {
		if files := v.outFiles[partition]; files != nil {
			step.Commands = append(step.Commands, advice.Run("cp").Paths(files...).Paths(partition))
		}
	}
	return step
}

// writeStep returns the rebuild-index command that writes the files which this run found necessary.
func (v *rebuildView) writeStep(flags []advice.Word) advice.Step {
	step := advice.RebuildIndex()
	switch allSnapshots := v.options.Snapshots && !v.options.OnlyDamaged; {
	case v.readOnly && allSnapshots:
		step = advice.Do("write the files to another disk", advice.Kafsck("rebuild-index", "--out-dir").With(advice.Out))
	case v.readOnly:
		step = advice.RebuildIndexElsewhere()
	case allSnapshots:
		step = advice.Change("write the rebuilt files", advice.Kafsck("rebuild-index", "--in-place"))
	case v.needed > 0 && !v.neededExist && !v.options.Snapshots:
		step = step.WithInstruction("create the missing indexes")
	}
	if v.addsInterval() {
		step.Instruction += " to match the intact ones"
	}
	command := step.Commands[0].With(flags...)
	step.Commands = v.withIntervals(command)
	return step
}

// oneRunOnly reports whether one command must cover all partitions, because separate ones would all
// write to the same output directory.
func (v *rebuildView) oneRunOnly() bool { return v.readOnly && len(v.partitions) > 1 }

// addsInterval reports whether a suggested command has another interval than this run.
func (v *rebuildView) addsInterval() bool {
	isSuggestion := func(interval int64) bool { return interval != noSuggestion }
	return !v.oneRunOnly() && slices.ContainsFunc(slices.Collect(maps.Keys(v.byInterval)), isSuggestion)
}

// withIntervals completes a command with the paths and the suggested interval. Partitions
// that suggest different intervals get a command each.
func (v *rebuildView) withIntervals(command advice.Command) (commands []advice.Command) {
	if v.oneRunOnly() || len(v.byInterval) == 0 {
		return []advice.Command{command.Paths(v.Paths...)}
	}
	for _, interval := range slices.Sorted(maps.Keys(v.byInterval)) {
		next := slices.Clone(command)
		paths := v.byInterval[interval]
		if interval != noSuggestion {
			next = next.Flag("--interval", text.Int(interval))
		}
		if len(v.byInterval) == 1 {
			paths = v.damagedPaths(paths)
		}
		commands = append(commands, next.Paths(paths...))
	}
	return commands
}

// damagedPaths returns only the logs whose indexes are damaged, as the advice of sanity-check does.
// For several partitions, or if flags select among them, it returns the paths that the user typed.
func (v *rebuildView) damagedPaths(partitions []string) []string {
	if len(partitions) > 1 || v.options.Snapshots || v.filtered {
		return v.Paths
	}
	p, err := v.fsys.Partition(partitions[0])
	if err != nil || v.segments < len(p.Logs()) || len(p.Logs()) == 0 { // single logs were named
		return v.Paths
	}
	var names []string
	for _, file := range v.neededFiles {
		names = append(names, filepath.Base(file))
	}
	return triage.PathsToIndex(p, p.Path, names)
}

// checkAgain returns the status command to run after a rebuild. It only gets --quick if the user has chosen that
// for the rebuild, because a quick check doesn't compare all entries of a closed segment with its log.
func (v *rebuildView) checkAgain() advice.Command {
	status, paths := advice.Kafsck("status"), v.Paths
	namesLogs := slices.ContainsFunc(paths, func(path string) bool { return logdir.ParseName(filepath.Base(path)).Kind.IsSegment() })
	if v.options.Quick {
		status = status.Args("--quick")
	}
	if namesLogs || len(v.partitions) == 1 {
		paths = v.partitions
		v.Paths = slices.Concat(v.Paths, paths) // paths in v.Paths are printed as they are spelled there
	} else if len(paths) == 0 { // the log dirs came from --config
		paths = []string{logdir.Parent(v.partition)}
	}
	return status.Paths(paths...)
}
