package cmd

import (
	"errors"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/diagnosis/check/indexcheck"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/segments/triage"
	"github.com/kafsck/kafsck/internal/ui"
	"github.com/kafsck/kafsck/rebuild"
)

// rebuildIndexFlags is the command line of rebuild-index.
type rebuildIndexFlags struct {
	rebuild.Options
	all           bool
	kinds         []string
	rule, damaged string
	typedPaths    []string
	repeated      []advice.Word // the flags that a suggested command must repeat
	isGiven       func(flag string) bool
}

func (o *rebuildIndexFlags) declare(f *flagSet) {
	f.bool(&o.all, "all", "confirm that all indexes of a log dir are to be written; a dry run doesn't need this")
	f.bool(&o.OnlyDamaged, "only-damaged", "write only the indexes that are missing or wrong; with this flag, a log dir doesn't need --all")
	f.bool(&o.Quick, "quick", "with --only-damaged, read a segment's log only if one of its indexes looks wrong")
	f.outputDir(&o.OutDir, "out-dir", "write the indexes below `DIR`; each partition gets a directory")
	f.bool(&o.InPlace, "in-place", "replace the indexes, and keep the old ones as NAME.bak-<UTC time>")
	f.choices(&o.kinds, "kinds", "rebuild only these `KIND,...`: offset, time, txn, or snapshot (producer snapshots, not included by default)", "offset", "time", "txn", "snapshot")
	f.choice(&o.rule, "rule", "build indexes by this `RULE`: recover, as a broker's recovery does, or append, as a leader that appends one batch at a time", "recover", "append")
	f.choice(&o.damaged, "damaged", "the `ACTION` if a log is damaged: refuse to index it, or prefix to index only the part before the damage", "refuse", "prefix")
	f.bool(&o.Verify, "verify", "check every written entry against the log")
}

func (o *rebuildIndexFlags) check(r *request) error {
	if err := o.Validate(); err != nil {
		return err
	}
	switch { // these flags would have no effect
	case o.Quick && !o.OnlyDamaged:
		return errors.New("--quick only works with --only-damaged")
	case o.Verify && o.isDryRun():
		return errors.New("--verify checks the written files, so it needs --in-place or --out-dir")
	}
	o.completeOptions(r)
	r.IndexMeansLog = true // if a PATH is an index, open the log of its segment instead
	// If --config may be another broker's file but its settings are used anyway, other commands note that this
	// limits their advice on deleting records. This command gives no such advice, so it omits the note.
	r.IgnoresRetention = true
	r.Scope = o.Scope() // which files the command has to read
	r.NeverWaits = !o.InPlace
	o.all = o.all || o.isDryRun() || o.OnlyDamaged || r.Filter.ChoosesPartitions()
	o.repeated = r.retyped(allFlagsBut("only-damaged", "out-dir", "in-place", "dry-run", "format", "output", "color", "no-color", "progress"))
	o.typedPaths, o.isGiven = r.paths, r.changed
	return nil
}

// completeOptions sets those options of the package rebuild that no flag sets directly.
func (o *rebuildIndexFlags) completeOptions(r *request) {
	if o.kinds == nil {
		o.kinds = kindsNamed(r.paths)
	}
	// If o.Kinds stays empty, all three indexes are rebuilt, unless only snapshots were requested.
	for _, kind := range []indexfile.Kind{indexfile.Offset, indexfile.Time, indexfile.Txn} {
		if slices.Contains(o.kinds, kind.String()) {
			o.Kinds = append(o.Kinds, kind)
		}
	}
	if o.rule == "append" {
		o.Rule = rebuild.Append
	}
	o.Snapshots = slices.Contains(o.kinds, "snapshot")
	o.Prefix = o.damaged == "prefix"
	o.SkipOldHashes = r.format != ui.JSON // only JSON shows the hashes
	o.Fit = o.OnlyDamaged                 // replace a damaged index even if segment.index.bytes is too small
	o.Config, o.Version = r.Config, r.Version
}

func (o *rebuildIndexFlags) isDryRun() bool { return !o.InPlace && o.OutDir == "" }

// bytesToRead returns the total of the progress bar. With --quick, the logs don't count.
func (o *rebuildIndexFlags) bytesToRead(s *store.Store) int64 {
	size := s.Size()
	if o.Quick {
		return size.All - size.Logs
	}
	return size.Logs
}

// checkWholeLogDirs refuses to write all indexes of a broker's log dir without --all, unless the user gave an archive of one
// partition, or a pattern such as data/*.
func (o *rebuildIndexFlags) checkWholeLogDirs(s *store.Store, fromArchive bool) error {
	for _, t := range s.Targets() {
		if t.LogDir == nil || t.FoundBySearch { // not a log dir, or one that kafsck only found below a PATH
			continue
		}
		// s.GivenPaths returns the PATHs with the matches of data/* folded back into data, so a log dir that is among
		// them but wasn't typed comes from a pattern.
		wasTyped := slices.ContainsFunc(o.typedPaths, func(path string) bool { return logdir.Joinable(path) == t.Path })
		byPattern := slices.Contains(s.GivenPaths(), t.Path) && !wasTyped
		isArchivedPartition := fromArchive && len(t.LogDir.Partitions) <= 1
		if !o.all && !byPattern && !isArchivedPartition && !triage.OnlyCopies(s) {
			return usageErrorf("%s is a log dir: add --only-damaged to write only the damaged indexes, or --all to rebuild the intact ones too", t.Path)
		}
	}
	return nil
}

// kindsNamed returns the kinds of the indexes at paths, or nil if a path is something else.
func kindsNamed(paths []string) (kinds []string) {
	for _, path := range paths {
		kind, isIndex := indexcheck.KindOf(logdir.ParseName(filepath.Base(path)).Kind)
		if !isIndex {
			return nil
		}
		kinds = append(kinds, kind.String())
	}
	return kinds
}
