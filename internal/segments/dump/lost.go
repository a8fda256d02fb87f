package dump

import (
	"github.com/kafsck/kafsck/internal/diagnosis/assess"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// A missing segment, or one that is cut between two batches, leaves no damaged bytes to report. So a dump asks what is
// missing beside each log that it has read, and reports that after the partition, or after a named file.

// withLosses dumps some files of a view, and then reports what is missing beside the logs among them.
func (r *run) withLosses(v *logdir.View, dumpFiles func()) {
	r.loaded = v.Loaded()
	dumpFiles()
	if r.stopReason() == nil {
		r.reportLosses(r.missing)
	}
	r.loaded, r.missing = nil, nil
}

// followTransactions prepares for the batches of a log. The open transactions are kept if it follows the previous log, also if
// the user has named the files one by one.
func (r *run) followTransactions(log *logdir.Entry) {
	previous := r.previousLog
	isInSameDir := previous != nil && logdir.Parent(previous.Path) == logdir.Parent(log.Path)
	if !isInSameDir || r.loaded == nil || r.loaded.NextBaseOffset(previous.ParsedName.BaseOffset) != log.ParsedName.BaseOffset {
		r.open = nil
	}
	r.previousLog = new(*log)
}

// noteMissingBeside remembers what is missing next to a log that was read up to its end. end is the offset after its last batch.
func (r *run) noteMissingBeside(log *logdir.Entry, end int64) {
	// A log that couldn't be opened, such as a link to an unmounted disk, also leaves a gap, but proves no loss.
	if r.loaded != nil && r.loaded.Unread() == nil && r.stopReason() == nil {
		r.missing = append(r.missing, assess.In(r.store).MissingBeside(r.loaded, log, assess.LogEnd{Offset: end, Open: r.open}, r.wantedOffsets())...)
	}
}

// noteMissingBeforeLogs remembers what is missing of wanted offsets that end before the first log, so that no log is read.
func (r *run) noteMissingBeforeLogs(v *logdir.View, isChosen func(logdir.Entry) bool) {
	if logs := v.Logs(); len(logs) > 0 && logs[0].ParsedName.BaseOffset > r.ToOffset && isChosen(logs[0]) {
		r.noteMissingBeside(&logs[0], logs[0].ParsedName.BaseOffset)
	}
}

// reportLosses reports the records that the dump would have shown if they hadn't been lost, and the gaps that leave this in doubt.
func (r *run) reportLosses(missing []finding.Finding) {
	for _, f := range missing {
		r.sink.isIncomplete = r.sink.isIncomplete || !f.Code.IsProvedLack()
		r.sink.flushRows()
		r.sink.report(f)
	}
}

// Needs says on which data the dump depends.
func (o *Options) Needs() assess.Needs {
	return assess.Needs{Offsets: new(o.wantedOffsets()), ListsRecords: true}
}

// reportMissingPartitions reports the chosen partitions that have had records, but have no directory or no log.
func (r *run) reportMissingPartitions() {
	if r.stopReason() == nil {
		lost, unproven := r.sink.out.TakeMissingPartitions()
		r.reportLosses(lost)
		r.reportOmissions(unproven...)
	}
}

// reportRemoteRecords says which offsets of a partition are only in tiered storage. The result is incomplete if the user has
// asked for an offset or a range that reaches them.
func (r *run) reportRemoteRecords(v *logdir.View) {
	bounds := r.store.Bounds(v.Partition)
	if !bounds.Remote(r.FromOffset, r.ToOffset) || r.beginsAtLocalTime(v) {
		return
	}
	message := bounds.RemoteNote() + ". kafsck reads only local files, so fetch these offsets from a running broker"
	if isRange := r.byOffset() || r.byTime(); isRange && r.Tail == 0 {
		r.reportOmissions(store.Omission{Reason: store.RangeIsRemote, Path: v.Path, Message: message})
	} else {
		r.sink.out.Note("note: %s: %s", v.Path, message)
	}
}

// noteFirstSelected tells the store where --tail or --from-time begins, because no earlier log matters to such a dump.
func (r *run) noteFirstSelected(v *logdir.View, files []logdir.Entry) {
	switch {
	case !v.LockHeld || len(files) == 0:
	case r.tailStarts[files[0].Path] != nil:
		r.store.NeedsOnlyFrom(v.Partition, r.tailStarts[files[0].Path].first.offset)
	case r.beginsAtLocalTime(v):
		r.store.NeedsOnlyFrom(v.Partition, v.Logs()[0].ParsedName.BaseOffset)
	}
}

// beginsAtLocalTime reports whether the range of times begins no earlier than the oldest local record.
func (r *run) beginsAtLocalTime(v *logdir.View) bool {
	logs := v.Logs()
	if !r.byTime() || len(logs) == 0 {
		return false
	}
	first := logs[0].FirstHeader()
	return first != nil && first.FirstTimestamp() >= 0 && r.FromTime >= min(first.FirstTimestamp(), first.MaxTimestamp)
}

func (r *run) reportOmissions(all ...store.Omission) {
	if len(all) > 0 {
		r.sink.isIncomplete = true
		r.sink.flushRows()
		r.sink.out.ReportOmissions(all...)
	}
}
