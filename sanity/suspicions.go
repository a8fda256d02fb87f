package sanity

import (
	"context"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/check/confirm"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
)

// This file says which results of a check are only suspicions beside a running broker, what to read again for each, and
// how its outcome changes the result. Package confirm explains the method, and heldresults.go applies it to a run.

// suspicion is a confirm.Suspicion about the result of one unit.
type suspicion struct {
	confirm.Suspicion
	// isReported means that the result already has an error for it, which stays unless the fault is gone.
	isReported bool
	// ifConfirmed and ifUnconfirmed change the result. They may be nil.
	ifConfirmed, ifUnconfirmed func()
	// ifGone is called if the fault no longer shows. It reports whether the partition must be checked again.
	ifGone func() (isOutdated bool)
	// now is the last listing of the log dir that Shows was given.
	now *logdir.Dir
}

// newSuspicion returns a suspicion that shows for as long as the function says so.
func newSuspicion(dir *logdir.Dir, name logdir.PartitionDir, fault confirm.Fault, shows func(now *logdir.Dir) bool) *suspicion {
	s := &suspicion{LogDir: dir, Subject: name.String(), Fault: fault}
	s.Shows = func(now *logdir.Dir) bool {
		s.now = now
		return shows(now)
	}
	return s
}

// suspicionsOf returns what must be confirmed before a result is reported. Nothing in an archive can be.
func (c *checker) suspicionsOf(ctx context.Context, r *unitResult) (all []*suspicion) {
	if r.interrupted {
		return nil
	}
	for _, name := range r.suspectedAbsent {
		all = append(all, c.suspectAbsence(r, name))
	}
	p := r.partition
	if p == nil || p.singleFile || p.known.Place.Value != situation.Running {
		return all
	}
	all = append(all, p.suspectLosses(ctx)...)
	if p.partitionState.Duplicates != nil {
		all = append(all, p.suspectDuplicate())
	}
	for _, f := range r.report.findings {
		if isMissingAbort(f) {
			all = append(all, p.suspectMissingAbort(f))
		}
	}
	return all
}

func isMissingAbort(f *finding.Finding) bool {
	return f.Code == finding.TxnIndexEntryMissing && f.Severity == finding.Error
}

// suspectLosses returns the suspicions that a running broker's partition has lost records.
func (p *partitionCheck) suspectLosses(ctx context.Context) (all []*suspicion) {
	if p.mayHaveLostEnd() {
		all = append(all, p.suspectEnd(ctx))
	}
	if p.known.Suffix.IsDeleteOrStray() {
		return all
	}
	open := p.checker.openLogs.Of(p.listing.FS(), p.listing.LogDir().Path)
	if newest := p.listing.Newest(); newest != nil && open.IsReplaced(newest.Log.Path) {
		all = append(all, p.suspectReplacement(newest.Log.Path, open))
	}
	if lastCopies := open.LastCopiesIn(p.listing.Path); len(lastCopies) > 0 {
		all = append(all, p.suspectDeletion(lastCopies))
		for _, s := range all {
			s.IsProved = true
		}
	} else if p.partitionState.SuspectedBeginning != nil {
		all = append(all, p.suspectBeginning())
	}
	return all
}

// suspectDuplicate is the suspicion that the broker has a partition twice. It may instead be ending a move between its log
// dirs, because it renames the new directory before the old one.
func (p *partitionCheck) suspectDuplicate() *suspicion {
	isGone := func(d evidence.Duplicate) bool {
		_, err := p.listing.FS().Stat(d.Path)
		return err != nil
	}
	fault := confirm.Fault{Path: p.listing.Path, Offset: -1}
	s := newSuspicion(p.listing.LogDir(), p.listing.ParsedName, fault, func(*logdir.Dir) bool {
		return !slices.ContainsFunc(p.partitionState.Duplicates, isGone)
	})
	s.isReported = true
	s.ifGone = func() bool {
		p.partitionState.Duplicates = nil
		return false
	}
	return s
}

// mayHaveLostEnd reports whether the log seems to have lost its end in a way that timing can explain.
func (p *partitionCheck) mayHaveLostEnd() bool {
	lost := p.partitionState.LostEnd()
	if lost == nil {
		return p.partitionState.EndsBeforeWatermark(p.listing)
	}
	// The checkpoints say nothing about the metadata log, so they have no bearing on a .log that it lacks.
	lacksMetadataLog := p.known.MetadataLog && lost.Position < 0
	return !lacksMetadataLog
}

// suspectAbsence is the suspicion that somebody has deleted the directory of a partition. The broker may instead have
// deleted or moved the partition since its last checkpoint.
func (c *checker) suspectAbsence(r *unitResult, name logdir.PartitionDir) *suspicion {
	path := r.dir.Absent(name).Path
	s := newSuspicion(r.dir, name, confirm.Fault{Path: path, Offset: -1}, func(now *logdir.Dir) bool {
		return evidence.LacksListed(now, name)
	})
	s.ifConfirmed = func() {
		r.forgetUncertainAbsence(path)
		r.addAbsent(c.store.DirEvidence(r.dir).ConfirmedAbsent(name, s.now))
	}
	s.ifGone = func() bool {
		r.forgetUncertainAbsence(path)
		return false
	}
	return s
}

// forgetUncertainAbsence removes the warning that the directory of a partition may be lost.
func (r *unitResult) forgetUncertainAbsence(path string) {
	r.absent = slices.DeleteFunc(r.absent, func(state *evidence.PartitionState) bool { return state.Path == path })
	r.report.drop(func(f *finding.Finding) bool {
		return f.Code == finding.RecordsUncertain && f.Dir() == path
	})
}

// suspectEnd is the suspicion that a log has lost its end. The high watermark may instead be that of a deleted topic,
// or from before a follower's truncation. And a follower records the leader epochs of a fetch before it appends it.
func (p *partitionCheck) suspectEnd(ctx context.Context) *suspicion {
	checked := p.partitionState
	var (
		latest     *evidence.PartitionState // nil if the last look has failed
		isSameLog  bool
		timesShown int
	)
	fault := confirm.Fault{Path: p.listing.Path, Offset: checked.EndOffset}
	s := newSuspicion(p.listing.LogDir(), p.listing.ParsedName, fault, func(now *logdir.Dir) bool {
		latest = p.readEndsAgain(ctx, now)
		isSameLog = latest != nil && latest.TopicID == checked.TopicID && latest.EndOffset == checked.EndOffset
		shows := isSameLog && latest.LostEnd() != nil
		if shows {
			timesShown++
		}
		return shows
	})
	s.isReported = checked.LostEnd() != nil
	s.ifConfirmed = func() {
		p.partitionState = checked.WithEndOf(latest)
		p.report.drop(checked.IsAboutEnd)
		for _, f := range p.partitionState.Findings {
			if checked.IsAboutEnd(&f) {
				p.report.add(f)
			}
		}
	}
	if !s.isReported {
		s.ifUnconfirmed = func() { p.report.add(latest.LostEnd().UnconfirmedFinding()) }
	}
	s.ifGone = func() bool {
		// If somebody has truncated the log, the broker's next append restores its end, but leaves a hole of zeros.
		mayHaveHole := timesShown > 0 && !isSameLog
		return s.isReported || mayHaveHole
	}
	return s
}

// suspectBeginning is the suspicion that somebody has deleted the oldest segments. The broker may instead have done so
// itself, and not yet have written its leader epochs.
func (p *partitionCheck) suspectBeginning() *suspicion {
	checked := p.partitionState
	fault := confirm.Fault{Path: checked.SuspectedBeginning.File, Offset: checked.StartOffset}
	s := newSuspicion(p.listing.LogDir(), p.listing.ParsedName, fault, func(now *logdir.Dir) bool {
		listing, err := p.listing.RelistAfter(now)
		return err == nil && checked.StillBeginsLate(listing)
	})
	s.ifConfirmed = func() {
		var added []finding.Finding
		p.partitionState, added = p.checker.store.Evidence(p.listing).WithConfirmedBeginning(p.listing, p.partitionState)
		for _, f := range added {
			p.report.add(f)
		}
	}
	s.ifUnconfirmed = func() { p.report.add(checked.SuspectedBeginning.UnconfirmedFinding()) }
	s.ifGone = func() bool { return false }
	return s
}

// readEndsAgain returns the state that the ends of the logs have now, or nil if they can't be read.
func (p *partitionCheck) readEndsAgain(ctx context.Context, now *logdir.Dir) (state *evidence.PartitionState) {
	listing, err := p.listing.RelistAfter(now)
	if err != nil {
		return nil
	}
	err = listing.View(ctx, func(v *logdir.View) (unread error) {
		state, unread = p.checker.store.Evidence(v.Partition).Partition(v.Partition, evidence.Known{WatermarkReadFirst: true})
		return unread
	})
	if err != nil {
		return nil
	}
	return state
}

// suspectReplacement is the suspicion that somebody has replaced the newest log with a copy, so that the broker appends
// to a deleted file. The broker may instead be about to close a log that it has deleted and created again.
func (p *partitionCheck) suspectReplacement(log string, open *logdir.OpenLogs) *suspicion {
	fault := confirm.Fault{Path: log, Offset: -1}
	s := newSuspicion(p.listing.LogDir(), p.listing.ParsedName, fault, func(*logdir.Dir) bool { return open.IsReplaced(log) })
	s.ifConfirmed = func() { p.report.add(evidence.ReplacedLogFinding(log, true /* isConfirmed */)) }
	s.ifUnconfirmed = func() { p.report.add(evidence.ReplacedLogFinding(log, false /* isConfirmed */)) }
	s.ifGone = func() bool { return false }
	return s
}

// suspectMissingAbort is the suspicion that a .txnindex lacks an entry. The broker may instead be about to append it, or
// have deleted the records of the transaction without a new checkpoint or segment to show for it yet.
func (p *partitionCheck) suspectMissingAbort(f *finding.Finding) *suspicion {
	base := logdir.ParseName(baseName(f.File)).BaseOffset
	checkedSize := sizeOfLog(p.listing, base)
	fault := confirm.Fault{Path: f.File, Offset: f.LastOffset}
	s := newSuspicion(p.listing.LogDir(), p.listing.ParsedName, fault, func(now *logdir.Dir) bool {
		listing, err := p.listing.RelistAfter(now)
		if err != nil {
			return false
		}
		wasReplaced := sizeOfLog(listing, base) < checkedSize
		logStart := situation.LogStartOf(listing)
		mayBeDeleted := logStart != p.known.LogStart && max(logStart.Value, logStart.ReplayFrom()) > f.Offset
		return !wasReplaced && !mayBeDeleted && !p.txnIndexHas(f.File, f.LastOffset)
	})
	s.isReported = true
	s.ifGone = func() bool { return true }
	return s
}

// sizeOfLog returns the size of the log with a base offset, or −1 if there is none.
func sizeOfLog(p *logdir.Partition, base int64) int64 {
	if i, found := p.FindSegment(base); found && p.Segments[i].Log != nil {
		return p.Segments[i].Log.Size
	}
	return -1
}
