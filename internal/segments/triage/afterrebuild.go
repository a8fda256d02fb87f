package triage

import (
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding/advice"
)

// RebuildRun is the outcome of rebuild-index, as far as it decides what the user should do next.
type RebuildRun struct {
	// InPlace and ToOutDir say where the run was to write. A dry run has neither.
	InPlace, ToOutDir bool
	// Needed, Written and Refused mean that some file had to be rebuilt, was written, or was refused.
	Needed, Written, Refused bool
	// Failed means that something couldn't be done or checked.
	Failed     bool
	LogDamaged bool // some .log is damaged
	DiskFails  bool // the disk could not read some file
	Crashed    bool // a crash has left incomplete logs, or damaged indexes that startup rebuilds
	TooNew     bool // some .log has intact batches that the chosen Kafka release can't read
	LeftOut    bool // the run fails because of files that it didn't check
	// TooLarge means that a new index didn't fit into segment.index.bytes. OutDirUsed means that the output
	// directory already had one of the files.
	TooLarge   bool
	OutDirUsed bool
	// Sparse means that some index is intact, but has so few entries that lookups are slow. ReadOnly means that
	// the files are on a read-only file system.
	Sparse   bool
	ReadOnly bool
	// Archived means that the files to rebuild are in an archive.
	Archived bool
	// Remote means that they belong to remote segments.
	Remote bool
}

// Run returns the outcome of a finished run. failed is as in RebuildRun, and fromArchive that its input is an
// archive.
func (t *RebuildTotals) Run(s *store.Store, c store.Coverage, failed, fromArchive bool) RebuildRun {
	isPlainFile := func(path string) bool { return !s.FS().InArchive(path) }
	onlyInArchives := t.Files.Needed > 0 && !slices.ContainsFunc(t.Needed.Paths, isPlainFile)
	return RebuildRun{
		InPlace:    t.options.InPlace,
		ToOutDir:   t.options.OutDir != "",
		Needed:     t.Files.Needed > 0,
		Written:    t.Files.Written > 0,
		Refused:    t.Segments.Refused+t.Failures > 0,
		Failed:     failed && !t.OnlyDoubtsEnds(),
		LogDamaged: t.Logs.FirstDamaged != "",
		DiskFails:  len(s.FS().DiskErrors()) > 0,
		Crashed:    t.Logs.LostEnds || t.Files.Recovered > 0,
		TooNew:     t.Logs.TooNew,
		LeftOut:    c.Outcome() != outcome.Fine,
		TooLarge:   t.Segments.SettingsTooSmall != nil,
		OutDirUsed: t.Segments.OutDirUsed,
		Sparse:     len(t.Files.SparseIn) > 0,
		ReadOnly:   !fromArchive && slices.ContainsFunc(t.Partitions, s.FS().ReadOnly),
		Archived:   fromArchive || onlyInArchives,
		Remote:     t.OnlyRemote(),
	}
}

// FollowUp is the kind of step that follows rebuild-index.
type FollowUp uint8

// The follow-ups.
const (
	NoFollowUp       FollowUp = iota
	ExamineLog                // an index can't be rebuilt from a damaged log
	WriteFiles                // run again, with flags that let it write
	CheckAgain                // verify the new files before the broker starts
	WriteDenser               // rebuild the sparse indexes with more entries
	UseOriginals              // run it on the broker's own files
	MakeRoom                  // run again, with flags that let the index fit
	OtherOutDir               // run again, with an empty output directory
	UpgradeKafka              // use a Kafka release that can read the logs
	ExamineLeftOut            // check the files that the run skipped, or whether a missing .log means lost records
	WriteForUpload            // write the indexes of remote segments to an output directory
	Upload                    // replace those in remote storage by the new files
	LeaveFailingDisk          // save or replace the files that have bad sectors
	CheckStartup              // find out whether the broker may start after a crash
)

// FollowUp chooses the next step. TooNew comes before LogDamaged, because a release that is too old also makes
// intact files look damaged.
func (r RebuildRun) FollowUp() FollowUp {
	writable := !r.Archived && !r.Remote && !r.ReadOnly
	switch {
	case r.DiskFails && r.Failed:
		return LeaveFailingDisk
	case r.TooNew:
		return UpgradeKafka
	case r.LogDamaged:
		return ExamineLog
	// The files couldn't be replaced in place, but another run can write them to an output directory.
	case r.ReadOnly && r.InPlace && r.Refused:
		return WriteFiles
	case r.TooLarge:
		return MakeRoom
	case r.OutDirUsed:
		return OtherOutDir
	case r.LeftOut:
		return ExamineLeftOut
	case r.Failed:
		return NoFollowUp
	case r.InPlace && r.Written:
		return CheckAgain
	case !r.Needed && r.Crashed:
		return CheckStartup
	case !r.Needed && r.Sparse && writable:
		return WriteDenser
	case !r.Needed:
		return NoFollowUp
	case r.Remote && r.ToOutDir:
		return Upload
	case r.Remote:
		return WriteForUpload
	case r.Archived:
		return UseOriginals
	}
	return WriteFiles // after a dry run or --out-dir, the broker's own files still need the rebuild
}

// wholeLogDirs replaces each of a broker's partitions by its log dir, because kafsck status needs all partitions to say
// whether the broker may start.
func wholeLogDirs(s *store.Store, paths []string) (whole []string) {
	for _, path := range paths {
		if p, d := partitionAndLogDir(s, path); p != nil && situation.IsInUse(d) {
			path = d.Path
		}
		if !slices.Contains(whole, path) {
			whole = append(whole, path)
		}
	}
	return whole
}

// ForLeftOutOfRebuild returns the step that checks the files which rebuild-index has left out, or the zero Step. If an
// index has lost its .log, it suggests kafsck status, because rebuild-index doesn't find out whether records are lost.
func ForLeftOutOfRebuild(s *store.Store, c store.Coverage) advice.Step {
	leftOut := c.LeftOut()
	// Each t counts the files that were skipped for one reason (Reading), and First is the path of one of them.
	i := slices.IndexFunc(leftOut, func(t store.Tally) bool { return t.Reading == store.LogAbsent && !s.FS().InArchive(t.First) })
	if i < 0 {
		return ForLeftOut(s, c)
	}
	index := leftOut[i].First
	if log := ignoredLogOf(s, index); log != "" {
		return because("a .log is missing, but its records may be in "+log,
			advice.Do("turn that file into a plain .log again (decompress it if necessary), and run this command again"))
	}
	if step := ForLeftOut(s, c); !step.IsZero() { // for example, create missing indexes or make files readable
		return step
	}
	status := advice.Kafsck("status").With(s.SettingFlags()...).Paths(logdir.Parent(index))
	return because("a .log is missing, and a new index can't fix that", advice.Do("find out whether records are lost", status))
}

// ignoredLogOf returns the path of a file such as 450.log.gz, which may be the missing log of an index, or "".
func ignoredLogOf(s *store.Store, index string) string {
	p, _ := partitionAndLogDir(s, index)
	if p == nil {
		return ""
	}
	base := logdir.ParseName(filepath.Base(index)).BaseOffset
	names := p.IgnoredLogs(base, base)
	if len(names) == 0 {
		return ""
	}
	return filepath.Join(p.Path, names[0])
}
