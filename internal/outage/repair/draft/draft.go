package draft

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/crash"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/place"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/files"
	"github.com/kafsck/kafsck/internal/outage/repair/journal"
	"github.com/kafsck/kafsck/internal/outage/repair/merge"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
	"github.com/kafsck/kafsck/internal/outage/repair/replay"
	"github.com/kafsck/kafsck/internal/outage/repair/rewrite"
	"github.com/kafsck/kafsck/internal/segments/triage"
	"github.com/kafsck/kafsck/rebuild"
	"github.com/kafsck/kafsck/sanity"
)

// draft is a replica as the repair will leave it, in a log dir of its own.
type draft struct {
	store    *store.Store
	p        *survey.Partition
	r        *planned.Replica
	dir      place.Draft
	settings store.TopicFlags
	// changed has the names that were written (true) or removed (false). Untouched files have no entry.
	changed map[string]bool
	// truncated has the new sizes of the logs that are only shortened, by their paths in the draft.
	truncated map[string]int64
	// fileDates has the modification times that new logs need because they have no timestamps, by their names.
	fileDates map[string]time.Time
	// unknownOutcomes are those of the rebuilt files.
	unknownOutcomes []rebuild.UnknownOutcome
	// checksWholeLog means that the sanity check has found a fault in a window.
	checksWholeLog bool
}

// Result is a draft that has passed its checks.
type Result struct {
	// Changes are the file operations that put it in place.
	Changes []journal.Change
	// Note says which records of unknown outcome its new files leave visible, or is "".
	Note string
}

// Build builds the new files of a replica below a directory, and checks the result. If that fails a check, the error is a
// *rewrite.Refusal.
func Build(ctx context.Context, s *store.Store, r *planned.Replica, below string) (*Result, error) {
	d := &draft{
		store:     s,
		p:         r.Partition.Seen,
		r:         r,
		changed:   make(map[string]bool),
		truncated: make(map[string]int64),
		fileDates: make(map[string]time.Time),
	}
	logDir, err := place.NewDraft(below)
	if err != nil {
		return nil, err
	}
	defer logDir.Close()
	d.settings = d.replicaSettings()
	if err := d.begin(logDir); err != nil {
		return nil, err
	}
	derive := r.FilesToRebuild
	if r.Rewritten {
		stale, err := d.writeLogs(ctx)
		if err != nil {
			return nil, err
		}
		derive = append(stale, derive...)
	}
	// Rebuild and check in turns. Damage in a log hides the faults of its derived files, so the check of the
	// repaired log may ask for more of them. The loop ends because it asks for each file only once, except that
	// a .txnindex is rebuilt again after a snapshot was.
	for first := true; first || len(derive) > 0; first = false {
		err := d.derive(ctx, derive)
		if err == nil {
			derive, err = d.check(ctx)
		}
		if err != nil {
			return nil, err
		}
	}
	if r.Rewritten {
		// Read the new files as a consumer would, and compare the result with the other copies. The draft is refused
		// if, for example, a deleted key has a value again.
		if err := d.open(func(_ *store.Store, result *logdir.Partition) error { return r.Log.Verify(ctx, replay.CopyOf(result)) }); err != nil {
			return nil, err
		}
	}
	var changes []journal.Change
	for _, e := range r.Seen.Listing.Files() { // the replica's files before the repair
		if written, changed := d.changed[e.Name]; changed && !written {
			changes = append(changes, journal.MoveAway(e.Path))
		}
	}
	// If the old log ends in records that a later leader has replaced, leader-epoch-checkpoint must be put in place
	// after the segments. Otherwise a follower that starts in between wouldn't truncate those records.
	diverged := r.Seen.Diverged() != nil
	for _, name := range slices.Sorted(maps.Keys(d.changed)) {
		if size, isTruncated := d.truncated[d.dir.Path(name)]; isTruncated {
			changes = append(changes, journal.Truncate(filepath.Join(r.Seen.Path, name), size))
		} else if d.changed[name] {
			put := journal.Put(filepath.Join(r.Seen.Path, name), d.dir.StoredPath(name))
			put.Modified = d.fileDates[name]
			put.Diverged = diverged
			put.Recovered = crash.Recovers(r.Seen.Listing, name)
			changes = append(changes, put)
		}
	}
	result := &Result{Changes: changes}
	if d.unknownOutcomes != nil {
		result.Note = r.Seen.Path + ": " + rebuild.DescribeUnknownOutcomes(d.unknownOutcomes)
	}
	return result, nil
}

// begin fills the log dir, links the replica's files, and writes the small ones.
func (d *draft) begin(logDir place.Draft) (err error) {
	// The log dir gets the replica's checkpoint entries as they will be after the repair,
	// and the clean-shutdown marker if there is one.
	if d.dir, err = logDir.Mkdir(d.p.Name.String()); err != nil {
		return err
	}
	for _, kind := range logdir.Checkpoints {
		if offset := d.r.CheckpointAfter(kind); offset > 0 {
			entry := statefile.CheckpointEntry{Topic: d.r.Seen.Topic, Partition: d.r.Seen.Partition, Offset: offset}
			err = cmp.Or(err, logDir.WriteFile(kind.String(), statefile.AppendOffsetCheckpoint(nil, []statefile.CheckpointEntry{entry})))
		}
	}
	if marker := d.r.Seen.LogDir.Evidence.Listing.CleanShutdown; marker != nil {
		err = cmp.Or(err, logDir.Link(marker.Path))
	}
	// The lock file shows the check that the draft is in a broker's log dir, and is not a copy.
	err = cmp.Or(err, logDir.WriteFile(logdir.KindLock.String(), nil))
	for _, e := range d.r.Seen.Listing.Files() {
		err = cmp.Or(err, d.dir.Link(e.Path))
	}
	// A file with an unusable name may stay until the operator has decided about it, but it would fail the checks.
	for _, e := range d.r.Seen.UnusableNames() {
		if _, isPlanned := d.r.Contents[e.Name]; !isPlanned {
			err = cmp.Or(err, d.dir.Remove(e.Name))
		}
	}
	for name, content := range d.r.Contents {
		if content == nil {
			err = cmp.Or(err, d.remove(name))
		} else {
			err = cmp.Or(err, d.write(name, content))
		}
	}
	return err
}

func (d *draft) dirPath() string { return d.dir.Path("") }

func (d *draft) write(name string, content []byte) error {
	d.changed[name] = true
	return d.dir.WriteFile(name, content)
}

func (d *draft) remove(name string) error {
	d.changed[name] = false
	return d.dir.Remove(name)
}

// replicaSettings returns the settings with which to open the draft.
func (d *draft) replicaSettings() store.TopicFlags {
	c := &d.r.Seen.Config
	// The draft has no cluster metadata, so the settings are passed as if the user had typed them as flags. An
	// interval that the intact indexes suggest is better than a guessed one.
	flags := store.TopicFlags{IndexInterval: &c.IndexInterval.Value, MaxIndexSize: &c.MaxIndexSize.Value, Policy: d.r.Seen.Compaction.Policy}
	if interval, ok := d.store.SuggestedInterval(d.r.Seen.Listing); ok {
		flags.IndexInterval = &interval
	}
	// If any copy may be compacted, gaps in the draft's offsets are normal.
	if d.p.CleanedTo() > 0 {
		flags.Policy = evidence.PolicyCompact
	}
	return flags
}

// open lists the draft as it is now, with the settings of the replica.
func (d *draft) open(use func(*store.Store, *logdir.Partition) error) error {
	s, err := d.store.Staged(d.dirPath(), d.r.Seen.Listing, d.settings, d.truncated)
	if err != nil {
		return err
	}
	return use(s, s.Targets()[0].Partition)
}

// writeLogs writes the segments, and returns the names of the derived files that are missing or no longer fit.
func (d *draft) writeLogs(ctx context.Context) (stale []string, err error) {
	r, repaired := d.r, d.r.Log.Target
	// bases collects the base offsets of the segments whose indexes are stale.
	bases := slices.Clone(repaired.Removes)
	for _, base := range repaired.Removes {
		err = cmp.Or(err, d.remove(logdir.FileName(base, logdir.KindLog)))
	}
	for _, s := range repaired.Writes {
		if err == nil {
			err = d.writeLog(ctx, s)
		}
		bases = append(bases, s.Base)
		// If the segment is new, the one before it may have been the active one, or longer, so its indexes are
		// stale too.
		before := sort.Search(len(r.Seen.Segments), func(i int) bool { return r.Seen.Segments[i].Base >= s.Base }) - 1
		if isNew := r.Seen.Logs[s.Base] == nil; isNew && before >= 0 {
			bases = append(bases, r.Seen.Segments[before].Base)
		}
		// Without a snapshot, a broker forgets the producers after a clean shutdown. So if the replica keeps none,
		// one is built at the end of each written segment. The replica keeps none if even its oldest snapshot covers
		// batches that the repair drops, for example because they have diverged.
		keepsSnapshot := len(r.Seen.Listing.Snapshots) > 0 && r.Seen.Listing.Snapshots[0].ParsedName.BaseOffset <= repaired.DropFrom
		if !keepsSnapshot {
			stale = append(stale, logdir.FileName(s.End(), logdir.KindProducerSnapshot))
		}
	}
	for _, s := range r.Seen.Listing.Segments {
		// Indexes without a .log are stale too.
		if s.Log == nil {
			bases = append(bases, s.BaseOffset)
		}
	}
	for _, base := range bases {
		for _, kind := range logdir.IndexKinds {
			stale = append(stale, logdir.FileName(base, kind))
		}
	}
	slices.Sort(bases)
	for _, e := range r.Seen.Listing.Leftovers {
		_, rebuilt := slices.BinarySearch(bases, e.ParsedName.BaseOffset)
		if e.ParsedName.Suffix == logdir.Swap && rebuilt { // startup would put it over the new index
			err = cmp.Or(err, d.remove(e.Name))
		}
	}
	ownCopy, compactedSource := repaired.Copy, repaired.BaseCopy
	log := rewrittenLog{
		validTo:     r.Log.ValidTo(),
		otherBase:   compactedSource != ownCopy,
		fetchedGaps: offsets.Span{First: repaired.CleanerOffset() + 1, Last: compactedSource.CleanedEnd()},
	}
	for _, e := range r.Seen.Listing.Snapshots {
		switch log.snapshotRemedy(e.ParsedName.BaseOffset) {
		case planned.Rebuild:
			stale = append(stale, e.Name)
		case planned.MoveAway:
			err = cmp.Or(err, d.remove(e.Name))
		}
	}
	// The snapshot at the beginning of a tiered log can't be rebuilt, and the other derived files depend on it.
	if earlier := r.Log.Earlier(); earlier.Known() {
		name := logdir.FileName(earlier.Offset, logdir.KindProducerSnapshot)
		stale = slices.DeleteFunc(stale, func(other string) bool { return other == name })
		err = cmp.Or(err, d.write(name, statefile.AppendProducerSnapshot(nil, earlier.Producers)))
	}
	return stale, err
}

// writeLog writes the .log of one segment.
func (d *draft) writeLog(ctx context.Context, s merge.Segment) error {
	name := logdir.FileName(s.Base, logdir.KindLog)
	d.changed[name] = true
	if s.Truncated {
		if done, err := d.truncate(ctx, name, s); done || err != nil {
			return err
		}
	}
	return d.dir.Write(name, func(w io.Writer) (err error) {
		d.fileDates[name], err = d.r.Log.WriteSegment(ctx, w, s)
		return err
	})
}

// rewrittenLog is what decides whether the old producer snapshots fit a new log.
type rewrittenLog struct {
	// validTo is the highest offset at which an old snapshot can still be right: the end of the new log, or the offset
	// from which the replica's own batches were dropped.
	validTo int64
	// otherBase means that the compacted part of the new log comes from another copy.
	otherBase bool
	// fetchedGaps is the range in which that part may have gaps that cleaner-offset-checkpoint doesn't explain. A
	// follower gets such gaps by fetching from a leader that has compacted further. For example, the checkpoint is at
	// 100, the other copy lacks 150-199, and the replica's old snapshot 200 says that a producer wrote offset 199.
	// kafsck would take that snapshot as proof that the new log has lost records.
	fetchedGaps offsets.Span
}

// snapshotRemedy returns what happens to the old producer snapshot at an offset: it is built again from the new log
// (Rebuild), removed without a replacement (MoveAway), or kept ("").
func (l rewrittenLog) snapshotRemedy(offset int64) planned.StepKind {
	switch {
	case offset > l.validTo: // it describes batches that the new log doesn't have
		return planned.Rebuild
	case !l.otherBase: // the compacted part is still the replica's own
		return ""
	case l.fetchedGaps.Has(offset): // it would make a gap look like a loss
		return planned.MoveAway
	}
	return planned.Rebuild // the old log may have left transactions open that the other copy has ended
}

// derive removes files, and rebuilds those of them that the logs call for.
func (d *draft) derive(ctx context.Context, names []string) error {
	if len(names) == 0 {
		return nil
	}
	wanted, bases, kinds := make(map[string]bool), make(map[int64]bool), make(map[logdir.Kind]bool)
	for _, name := range names {
		if err := d.remove(name); err != nil {
			return err
		}
		file := logdir.ParseName(name)
		wanted[name] = true
		kinds[file.Kind] = true
		if file.Kind.IsIndex() {
			bases[file.BaseOffset] = true
		}
	}
	o := rebuild.Options{
		Kinds:         []indexfile.Kind{indexfile.Offset, indexfile.Time},
		Snapshots:     kinds[logdir.KindProducerSnapshot],
		Fit:           true, // use a larger interval if the entries would exceed segment.index.bytes
		Content:       true,
		SkipOldChecks: true, // the wanted files are gone, and the others don't matter
		SkipOldHashes: true, // hashing the existing index files is slow, and nothing here uses the result
	}
	if kinds[logdir.KindTxnIndex] {
		o.Kinds = append(o.Kinds, indexfile.Txn)
	}
	return d.open(func(s *store.Store, listing *logdir.Partition) error {
		listing = listing.AfterSwaps() // as startup will leave it, with complete .swap files in place
		segments := slices.DeleteFunc(slices.Clone(listing.Segments), func(s logdir.Segment) bool { return !bases[s.BaseOffset] })
		const logStart = 0 // so that the indexes also cover transactions that began before the real log start
		for plan, err := range rebuild.In(s, o).RemovedFrom(d.r.Seen.Listing).Partition(ctx, listing, segments, logStart) {
			if err != nil {
				return err
			}
			if plan.Err != nil {
				return cmp.Or(ctx.Err(), d.refuse("its indexes can't be rebuilt", plan.Err.Error()))
			}
			for _, f := range plan.Files {
				noAborts := f.Kind == indexfile.Txn && f.Bytes == 0 // a broker writes no such file
				if name := filepath.Base(f.File); wanted[name] && !noAborts {
					d.unknownOutcomes = append(d.unknownOutcomes, f.UnknownOutcomes...)
					if err := d.write(name, f.Content()); err != nil {
						return err
					}
				}
			}
		}
		return nil
	})
}

// refuse returns a refusal whose message names the replica's directory instead of the staging area.
func (d *draft) refuse(what, why string) error {
	return &rewrite.Refusal{Kind: decision.CheckFailed, Reason: what + ": " + strings.ReplaceAll(why, d.dirPath(), d.r.Seen.Path)}
}

// check runs a sanity check, which includes the model of broker startup. It returns
// more files to derive, or a refusal if there are none and the draft has an error that the repair should
// have removed.
func (d *draft) check(ctx context.Context) (derive []string, err error) {
	var fault *finding.Finding
	var txnIndexes []string // the .txnindex files that are wrong although they were rebuilt
	derived := files.NewDerived(d.r.Log, d.r.Rewritten)
	// Nothing can be derived from a log that stays damaged.
	logIsIntact := d.r.Rewritten || !d.p.Verdict.Damaged(&d.r.Seen.Copy)
	err = d.open(func(s *store.Store, result *logdir.Partition) error {
		_, err := sanity.In(s).CheckWithin(ctx, sanity.Options{Depth: sanity.Checksums}, d.toCheck(ctx, s, result), func(f *finding.Finding) error {
			name, fixable := derived.FileThatFixes(f)
			_, alreadyRebuilt := d.changed[name]
			if fixable && alreadyRebuilt && triage.SpoilsTxnIndex(f) { // a new .txnindex is still wrong
				txnIndexes = append(txnIndexes, name)
			}
			switch {
			case fixable && !alreadyRebuilt && logIsIntact:
				derive = append(derive, name)
			case f.Severity == finding.Error && fault == nil && !d.expects(f):
				fault = new(*f)
			}
			return nil
		})
		return err
	})
	isSnapshot := func(name string) bool { return logdir.ParseName(name).Kind == logdir.KindProducerSnapshot }
	// A .txnindex that is still wrong may have been built from a wrong snapshot, so it is rebuilt with the new
	// one.
	if slices.ContainsFunc(derive, isSnapshot) {
		derive = append(derive, txnIndexes...)
	}
	if err == nil && derive == nil && fault != nil {
		// A window can only accept a result, because the cause of its fault may be the snapshot that it has trusted.
		if !d.checksWholeLog {
			d.checksWholeLog = true
			return d.check(ctx)
		}
		err = d.refuse("the result fails the check", fmt.Sprintf("%s in %s: %s", fault.Code, filepath.Base(fault.File), fault.Message))
	}
	return derive, err
}

// expects reports whether an error of the draft is one that the steps aren't meant to remove.
func (d *draft) expects(f *finding.Finding) bool {
	switch {
	case f.Code == finding.OwnerMismatch: // the owners are set later, when the repair is applied
		return true
	case f.Code == finding.LogStartLost: // the checkpoint belongs to the log dir, and may wait for a decision
		return true
	// A gap that passes for compaction has had a marker, which no step writes. The new .txnindex only shows that.
	case f.Code == finding.TxnMarkerMissing && !d.r.Rewritten:
		return true
	case !d.r.Rewritten: // only the files that were replaced must be right
		return !d.changed[filepath.Base(f.File)]
	// Records may stay missing if the lost end of the log waits for the operator's decision, or if the log has no
	// leader epochs: such an old format has no empty batch that could mark the loss.
	case f.Code == finding.RecordsMissing:
		return d.r.Log.Terms.EndUndecided || len(d.r.Log.Terms.Epochs) == 0
	}
	// A malformed batch with a valid checksum is copied as it is, so its finding stays.
	sameCode := func(old *finding.Finding) bool { return old.Code == f.Code }
	hadIt := func(o *survey.Replica) bool { return o.Found(sameCode) }
	return f.Code.Class() == finding.BadContent && slices.ContainsFunc(d.p.Replicas, hadIt)
}
