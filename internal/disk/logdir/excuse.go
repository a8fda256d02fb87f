package logdir

import (
	"context"
	"errors"
	"io/fs"
	"path/filepath"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
)

// A log that a running broker is writing can look damaged: its last batch may be incomplete, or be followed by
// preallocated zeros. This file recognises that, to prevent false alarms.

// MidWrite is the explanation for an incomplete end of a file that a running broker is using.
const MidWrite = "a broker is running: it may be writing to the end of the file, or has preallocated it"

// liveWriteFilter finds out whether apparent damage is only a running
// broker's unfinished write. If in doubt, it rereads the log for up to a second.
type liveWriteFilter struct {
	fs          *FS
	damagedLog  string      // the last log whose damage has lasted, and whose further findings aren't worth a wait
	retryBudget retryBudget // retries a test with Until, for one second in total over all calls
}

// UnfinishedWrite says how a running broker explains a finding about the bytes of a log, or returns "" if it doesn't.
func (p *Partition) UnfinishedWrite(f *finding.Finding) string {
	if f.Code.IsTail() && p.WasActiveWhilePacked(ParseName(filepath.Base(f.File)).BaseOffset) {
		return MidWrite
	}
	shared := p.shared.orNew()
	shared.liveWritesMutex.Lock()
	defer shared.liveWritesMutex.Unlock()
	return shared.liveWrites.explain(f)
}

// Await polls a condition while a broker is running, and reports whether it became true. This is needed because a
// broker writes related files one after the other. All calls for one listing wait about a second in total.
func (p *Partition) Await(ctx context.Context, condition func() bool) bool {
	shared := p.shared.orNew()
	shared.liveWritesMutex.Lock()
	defer shared.liveWritesMutex.Unlock()
	change := brokerChange{fs: shared.fs, dir: p.Path, log: p.newestLogPath}
	return change.await(ctx, &shared.liveWrites.retryBudget, p.Locked, condition)
}

// explain has an answer if a broker is running on the log directory, and the finding is an incomplete end, or zeros up to
// the end, of the newest segment. It also has one if the damage is gone when the log is read again.
func (w *liveWriteFilter) explain(f *finding.Finding) string {
	// An unfinished write can only explain damage to a batch as a whole, not to a record inside it.
	isBrokenBatch := f.Detail.Record == nil && f.Code.IsUnreadable()
	if f.Severity == finding.Info || !isBrokenBatch {
		return ""
	}
	dir, name := f.Dir(), ParseName(filepath.Base(f.File))
	isLogInUse := name.Kind == KindLog && name.Suffix == NoSuffix && name.HasOffset
	switch {
	case !isLogInUse, w.fs.InArchive(f.File), !w.fs.Locked(Parent(dir)):
	case f.Code.IsTail() && w.isNewest(f.File):
		return MidWrite
	case w.wasTemporary(f):
		return "a running broker was writing here, or has since truncated or removed the log; it is intact now"
	}
	return ""
}

// isNewest reports whether a log belongs to the newest segment of its directory.
func (w *liveWriteFilter) isNewest(log string) bool {
	p, err := w.fs.Partition(filepath.Dir(log))
	return err == nil && p.NextBaseOffset(ParseName(filepath.Base(log)).BaseOffset) < 0 // no segment follows it
}

// wasTemporary reports whether the damage is gone by now. It reads each log again at least once.
func (w *liveWriteFilter) wasTemporary(f *finding.Finding) bool {
	if w.damagedLog == f.File {
		return false
	}
	change := brokerChange{fs: w.fs, dir: f.Dir(), log: func() string { return f.File }}
	if !change.await(context.Background(), &w.retryBudget, always, func() bool { return w.isIntactNow(f) }) {
		w.damagedLog = f.File
		return false
	}
	return true
}

// isIntactNow reads the damaged part again, and reports whether it is intact now.
func (w *liveWriteFilter) isIntactNow(f *finding.Finding) bool {
	r, size, err := w.fs.OpenFile(f.File)
	if errors.Is(err, fs.ErrNotExist) {
		// Deleted files remain for a while under another name.
		r, size, err = w.fs.OpenFile(f.File + "." + string(Deleted))
	}
	if err != nil {
		// The log no longer exists. A torn tail in it was harmless: brokers trim a
		// segment when they roll.
		return errors.Is(err, fs.ErrNotExist) && f.Code.IsTail()
	}
	defer func() { _ = r.Close() }()
	if size <= f.Position {
		return true // truncated
	}
	if w.isIntactBetween(r, size, f.Position, f) {
		return true
	}
	// If the log was truncated and written again, batches may begin elsewhere.
	for h, err := range recordbatch.Headers(r, size, 0) {
		if err != nil {
			return false
		}
		if h.EndPosition() > f.Position {
			return h.Position < f.Position && w.isIntactBetween(r, size, h.Position, f)
		}
	}
	return false
}

// isIntactBetween reports whether there are only intact batches from a position up
// to the end of the damage, or up to where the broker is writing now.
func (w *liveWriteFilter) isIntactBetween(r Opened, size, from int64, f *finding.Finding) bool {
	for batch, err := range recordbatch.NewScanner(r, size, recordbatch.Options{File: f.File, From: from}).Batches() {
		if damage, ok := errors.AsType[*recordbatch.CorruptError](err); ok {
			found := finding.FromCorrupt(damage)
			return found.Code.IsTail() && found.Position > f.Position && w.isNewest(f.File)
		}
		if err != nil {
			return false
		}
		if batch.EndPosition() >= f.EndPosition {
			break
		}
	}
	return true
}
