package logdir

import "github.com/kafsck/kafsck/recordbatch"

// The space of a deleted log stays in use for as long as a view keeps the log open, and a reader may stall for hours, as in
// "kafsck dump | less". So a reader tells the view which logs it no longer needs.

// Release closes a log that the reader has finished, or won't read. If the log is read after all, it is opened again. If
// the broker has deleted it by then, that is a GoneError, and Again returns ErrChanged.
//
// Release does nothing in these cases:
//
//   - The view is nested, because the outer reader may still need the log.
//   - The reader has been called again after ErrChanged, so that its second try doesn't fail for the same reason.
//   - The log is a .swap file, which has to be read to know the segments.
func (v *View) Release(log *Entry) {
	isLog := log != nil && log.ParsedName.Kind == KindLog && log.ParsedName.Suffix != Swap
	if isLog && !v.isRetry && v.shared.orNew().view.hasOneReader(v) {
		v.files.release(log)
	}
}

// KeepFirstHeader lets Entry.FirstHeader answer without opening a log after its release. first is nil if the log is empty.
func (v *View) KeepFirstHeader(log *Entry, first *recordbatch.Batch) {
	v.firstHeaders.Store(log.Name, first)
}

func (e *Entry) keptFirstHeader() (first *recordbatch.Batch, isKept bool) {
	if e == nil {
		return nil, false
	}
	if v := e.shared.orNew().view.get(); v != nil {
		if kept, isKept := v.firstHeaders.Load(e.Name); isKept {
			return kept.(*recordbatch.Batch), true
		}
	}
	return nil, false
}

// ReleaseAllBut calls Release for each log that isn't needed, including those with a suffix such as .deleted.
func (v *View) ReleaseAllBut(isNeeded func(log *Entry) bool) {
	for _, e := range v.Files() {
		if e.ParsedName.Kind == KindLog && !isNeeded(&e) {
			v.Release(&e)
		}
	}
}

// ReleaseAfter returns a function for a reader that goes through some files in order, and also reads the log of each
// index among them. The reader passes the index in files of each one that it has finished, and the function releases a
// log after the last file of its segment.
func (v *View) ReleaseAfter(files []Entry) (finished func(i int)) {
	lastOfSegment := make(map[int64]int) // by base offset
	for i := range files {
		if name := &files[i].ParsedName; name.Kind.IsSegment() {
			lastOfSegment[name.BaseOffset] = i
		}
	}
	logs := make(map[int64][]*Entry) // those whose segments have further files
	return func(i int) {
		if !files[i].ParsedName.Kind.IsSegment() {
			return
		}
		base := files[i].ParsedName.BaseOffset
		logs[base] = append(logs[base], &files[i], v.SegmentOf(&files[i]).Log)
		if i == lastOfSegment[base] {
			for _, log := range logs[base] {
				v.Release(log)
			}
			delete(logs, base)
		}
	}
}
