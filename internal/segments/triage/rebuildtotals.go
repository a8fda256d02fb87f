package triage

import (
	"cmp"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/base/stream/readonly"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/rebuild"
)

// This file sums up a run of rebuild-index, for its summary, its exit code and its next step.

// RebuildTotals are the results of all segments so far.
type RebuildTotals struct {
	Segments SegmentTotals
	Files    FileTotals
	Logs     LogTotals
	Needed   NeededFiles
	Failures int // errors that came without a plan for a segment
	// Outcome counts the faults that the run has seen, and not fixed.
	Outcome outcome.Outcome

	Partitions []string
	// IntervalSources counts the partitions by where their index.interval.bytes comes from.
	IntervalSources map[rebuild.Source]int

	options *rebuild.Options
}

// SegmentTotals count the segments. One can be both compared and refused, for example if only the writing has failed.
type SegmentTotals struct {
	All               int
	Remote            int
	Compared          int // their files were compared with rebuilt ones
	PassedQuickCheck  int // their logs weren't read
	PartlyChecked     int // they have kept their indexes, although their logs could not be read to the end
	Refused           int // an error has kept them from getting new indexes
	RefusedUncompared int

	// Why segments were refused.
	OutDirUsed       bool              // the output directory already has one of the files
	SettingsTooSmall *rebuild.Settings // the settings with which an index didn't fit, or nil
}

// FileState is what a run has found out about an old file.
type FileState uint8

// The states.
const (
	FileCorrect    FileState = iota // it isn't damaged, although it may differ from the rebuilt one
	FileUnreadable                  // it could not be read, although the disk works
	FileUnverified                  // it differs from the rebuilt one, and its log is too damaged to check it
	FilePastLog                     // it has entries for records that its log no longer has
	FileOptional                    // it doesn't exist, and a broker needs none
	FileRecovered                   // it is damaged, and a dry run leaves it to the recovery after a crash
	FileNeeded                      // it must be replaced, or is missing
)

// FileTotals count the indexes and producer snapshots.
type FileTotals struct {
	All int
	// Each file is counted in one of these, by its FileState.
	Correct, Unreadable, Unverified, PastLog, Optional, Recovered, Needed int

	// Advisable are the Needed files that don't fail a check, such as an .index that only makes fetches slow.
	Advisable int

	Identical   int      // the correct files whose entries equal the rebuilt ones
	SameBytes   int      // the correct indexes that equal the rebuilt ones byte for byte
	OnlyCorrect []string // the other correct indexes
	Kept        []string // the files that differ from the rebuilt ones, and may know more
	HarmfulKept int      // those of them that give clients wrong results all the same
	SparseIn    []string // the partitions with an .index that is intact, but skips long parts of the log

	Written          int
	Unneeded         int      // were written, or would be after a dry run, although the old ones were not damaged
	ReplacedUnneeded int      // the unneeded files that took the place of an old one
	Backups          []string // the paths of the old files

	// These count the indexes that were written with Options.Verify. The log can't confirm all entries of a .txnindex.
	Verified         int
	VerifiedEntries  int
	ConfirmedEntries int
}

// LogTotals say what is wrong with the logs themselves.
type LogTotals struct {
	FirstDamaged string // the first partition with a damaged log
	Faults       []*finding.Finding
	LostEnds     bool // a crash has taken the end of some log
	ZeroedEnds   bool // such an end may have had batches
	TooNew       bool // the chosen release can't read the format of some log
	CutShort     bool // some log was only indexed up to its damage
}

// NeededFiles describes the files in the state FileNeeded.
type NeededFiles struct {
	Paths      []string
	Faults     []*finding.Finding // the first fault of each file that has one
	AnyExist   bool               // otherwise all are missing
	Partitions []string
}

// mostLogFaults is how many faults are kept for choosing the next step.
const mostLogFaults = 1000

// NewRebuildTotals returns the totals of a run with these options, before its first segment.
func NewRebuildTotals(o *rebuild.Options) *RebuildTotals {
	return &RebuildTotals{
		options:         o,
		IntervalSources: map[rebuild.Source]int{},
	}
}

// IsDryRun reports whether the run writes nothing.
func (t *RebuildTotals) IsDryRun() bool { return !t.options.InPlace && t.options.OutDir == "" }

// OnlySnapshots reports whether the run rebuilds producer snapshots, and no indexes.
func (t *RebuildTotals) OnlySnapshots() bool { return t.options.Snapshots && len(t.options.Kinds) == 0 }

// OnlyRemote reports whether all segments are remote ones.
func (t *RebuildTotals) OnlyRemote() bool {
	return t.Segments.All > 0 && t.Segments.Remote == t.Segments.All
}

// Add counts the result for the next segment. The segments of a partition come one after the other.
func (t *RebuildTotals) Add(plan *rebuild.Plan) {
	partition := filepath.Dir(plan.Log)
	if !endsWith(t.Partitions, partition) {
		t.Partitions = append(t.Partitions, partition)
		t.IntervalSources[plan.Settings.IntervalSource]++
	}
	t.addSegment(plan)
	t.addLog(plan, partition)
	t.Outcome = max(t.Outcome, plan.Outcome())
	for i := range plan.Files {
		t.addFile(plan, &plan.Files[i], partition)
	}
}

func endsWith(list []string, last string) bool { return len(list) > 0 && list[len(list)-1] == last }

// IsRefused reports whether the error of a plan has kept its segment from getting new indexes.
func (t *RebuildTotals) IsRefused(plan *rebuild.Plan) bool {
	return plan.Err != nil && !logdir.IsDeletedByBroker(plan.Err) && !t.OnlyOldIndexIsUnreadable(plan)
}

// OnlyOldIndexIsUnreadable reports whether a dry run has built the new indexes, but a bad sector hides an old one.
func (t *RebuildTotals) OnlyOldIndexIsUnreadable(plan *rebuild.Plan) bool {
	return t.IsDryRun() && len(plan.Files) > 0 && readonly.IsDiskError(plan.Err)
}

func (t *RebuildTotals) addSegment(plan *rebuild.Plan) {
	s := &t.Segments
	s.All++
	if logdir.ParseName(filepath.Base(plan.Log)).RemoteID != "" {
		s.Remote++
	}
	if len(plan.Files) > 0 {
		s.Compared++
	}
	if plan.Unread {
		s.PassedQuickCheck++
	}
	if plan.Spared {
		s.PartlyChecked++
	}
	if !t.IsRefused(plan) {
		return
	}
	s.Refused++
	if len(plan.Files) == 0 {
		s.RefusedUncompared++
	}
	switch {
	case errors.Is(plan.Err, rebuild.ErrFull):
		s.SettingsTooSmall = new(plan.Settings)
	case errors.Is(plan.Err, fs.ErrExist) && t.options.OutDir != "":
		s.OutDirUsed = true
	}
}

// RecoveryAcceptsDamage reports whether a log has damaged bytes at which a broker's recovery doesn't stop.
func RecoveryAcceptsDamage(plan *rebuild.Plan) bool {
	return plan.DamagedBytes != nil && plan.Damage == nil && !plan.Spared
}

// endsEarlyForAReason reports whether a running broker or a crash explains why a log ends in unreadable bytes.
func endsEarlyForAReason(d *rebuild.Damage) bool { return d.InUse || d.Tail }

func (t *RebuildTotals) addLog(plan *rebuild.Plan, partition string) {
	logs := &t.Logs
	d := plan.Damage
	logs.LostEnds = logs.LostEnds || plan.LostEnd
	logs.ZeroedEnds = logs.ZeroedEnds || plan.LostEnd && plan.DamagedBytes != nil && plan.DamagedBytes.Detail.MayHideBatches
	logs.CutShort = logs.CutShort || d != nil
	logs.TooNew = logs.TooNew || d != nil && d.TooNew
	if t.hasFaultyLog(plan) {
		logs.FirstDamaged = cmp.Or(logs.FirstDamaged, partition)
		logs.add(t.FaultsOfLog(plan))
	}
}

// OnlyDoubtsEnds reports whether the worst result of the run is that a crash may have zeroed the last batches of a log.
func (t *RebuildTotals) OnlyDoubtsEnds() bool {
	return t.Logs.ZeroedEnds && t.Outcome == outcome.Incomplete && t.Failures == 0
}

// AddLostPartitions counts the findings about partitions whose directories are gone.
func (t *RebuildTotals) AddLostPartitions(lost []finding.Finding) {
	for i := range lost {
		t.Outcome = max(t.Outcome, finding.OutcomeOf(&lost[i]))
		t.Logs.FirstDamaged = cmp.Or(t.Logs.FirstDamaged, finding.ShownPath(&lost[i]))
	}
	t.Logs.add(lost)
}

func (logs *LogTotals) add(faults []finding.Finding) {
	for i := range min(len(faults), mostLogFaults-len(logs.Faults)) {
		logs.Faults = append(logs.Faults, &faults[i])
	}
}

// hasFaultyLog reports whether the log of a segment needs more than new indexes.
func (t *RebuildTotals) hasFaultyLog(plan *rebuild.Plan) bool {
	d := plan.Damage
	switch {
	case plan.Spared, plan.OffsetFault != nil, RecoveryAcceptsDamage(plan):
	case len(plan.Lost) > 0 && !plan.LostEnd: // the log looks intact but lacks records, which no rebuild brings back
	case t.IsRefused(plan) && errors.Is(plan.Err, rebuild.ErrDamaged):
	case plan.Err == nil && d != nil && !endsEarlyForAReason(d) && !d.TooNew: // it is indexed in part
	case plan.DamagedBytes != nil && plan.DamagedBytes.Detail.MayHideBatches && !plan.LostEnd:
	default:
		return false
	}
	return true
}

// FaultsOfLog returns the faults of a segment that new indexes can't fix.
func (t *RebuildTotals) FaultsOfLog(plan *rebuild.Plan) (faults []finding.Finding) {
	if !t.hasFaultyLog(plan) {
		return nil
	}
	for _, f := range []*finding.Finding{plan.OffsetFault, plan.DamagedBytes} {
		if f != nil {
			faults = append(faults, *f)
		}
	}
	return append(faults, plan.Lost...)
}

// StateOf classifies the old version of a file of a plan.
func (t *RebuildTotals) StateOf(plan *rebuild.Plan, x *rebuild.Index) FileState {
	switch {
	case x.Identical:
		return FileCorrect
	case x.LeftToRecovery && t.IsDryRun():
		return FileRecovered
	case t.options.Needs(x):
		return FileNeeded
	case x.Unreadable:
		return FileUnreadable
	case x.Before == nil && !plan.EndsAtDamage():
		return FileOptional
	case x.PastLog:
		return FilePastLog
	case plan.Damage != nil && !endsEarlyForAReason(plan.Damage):
		return FileUnverified
	}
	return FileCorrect
}

// IsVerified reports whether a file was checked against its log after it was written.
func (t *RebuildTotals) IsVerified(x *rebuild.Index) bool {
	return t.options.Verify && x.Written != "" && !x.Snapshot
}

func (t *RebuildTotals) addFile(plan *rebuild.Plan, x *rebuild.Index, partition string) {
	files := &t.Files
	files.All++
	switch t.StateOf(plan, x) {
	case FileCorrect:
		files.addCorrect(x)
	case FileUnreadable:
		files.Unreadable++
	case FileUnverified:
		files.Unverified++
	case FilePastLog:
		files.PastLog++
	case FileOptional:
		files.Optional++
	case FileRecovered:
		files.Recovered++
	case FileNeeded:
		files.Needed++
		if !failsCheck(plan, x) {
			files.Advisable++
		}
		t.Needed.add(plan, x, partition)
	}
	if x.Sparse && !slices.Contains(files.SparseIn, partition) {
		files.SparseIn = append(files.SparseIn, partition)
	}
	if x.Kept {
		files.Kept = append(files.Kept, x.File)
		if slices.ContainsFunc(plan.Remaining, func(f finding.Finding) bool { return f.File == x.File }) {
			files.HarmfulKept++
		}
	}
	t.addWritten(x)
}

// failsCheck reports whether a fault of the old file gives an exit code other than 0.
func failsCheck(plan *rebuild.Plan, x *rebuild.Index) bool {
	fails := func(f finding.Finding) bool {
		return filepath.Base(f.File) == filepath.Base(x.File) && finding.OutcomeOf(&f) != outcome.Fine
	}
	return x.Unreadable || x.Missing != nil && fails(*x.Missing) || slices.ContainsFunc(plan.Findings, fails)
}

// addWritten counts a file if the run has written it, or would after a dry run.
func (t *RebuildTotals) addWritten(x *rebuild.Index) {
	files := &t.Files
	isWritten := x.Written != ""
	isNeeded := t.options.Needs(x)
	wouldBeWritten := t.IsDryRun() && t.options.WritesInPlace(x)
	if isWritten {
		files.Written++
	}
	if (isWritten || wouldBeWritten) && !isNeeded {
		files.Unneeded++
		if x.Before != nil && !x.PastLog && !x.Unreadable {
			files.ReplacedUnneeded++
		}
	}
	if x.Backup != "" {
		files.Backups = append(files.Backups, x.Backup)
	}
	if t.IsVerified(x) {
		files.Verified++
		files.VerifiedEntries += x.Entries
		files.ConfirmedEntries += x.Verified
	}
}

// addCorrect counts an old file that has no fault. Even an Identical index may have other bytes than the rebuilt one,
// because it may be preallocated.
func (files *FileTotals) addCorrect(x *rebuild.Index) {
	files.Correct++
	if x.Identical {
		files.Identical++
	}
	switch {
	case x.Snapshot, x.Before == nil: // a broker writes the entries of a snapshot in any order
	case x.Identical && x.Before.Bytes == x.Bytes && x.UnknownOutcomes == nil:
		files.SameBytes++
	default:
		files.OnlyCorrect = append(files.OnlyCorrect, x.File)
	}
}

func (n *NeededFiles) add(plan *rebuild.Plan, x *rebuild.Index, partition string) {
	n.Paths = append(n.Paths, x.File)
	n.AnyExist = n.AnyExist || x.Before != nil
	if fault := plan.Fault(x); fault != nil {
		n.Faults = append(n.Faults, new(*fault)) // a copy, which doesn't keep the plan in memory
	}
	if !endsWith(n.Partitions, partition) {
		n.Partitions = append(n.Partitions, partition)
	}
}
