package dump

import (
	"github.com/kafsck/kafsck/internal/check/evidence"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/offsets"
	"github.com/kafsck/kafsck/internal/store"
)

// A missing segment, or one that is cut between two batches, leaves no damaged bytes to report. So a
// dump collects gaps in the offsets in r.gaps, and then asks the store whether the partition's other files prove that
// records were lost there.

// noteGapsAround remembers the gaps around a log that was read up to its end. end is the offset after its
// last batch. A file that was named by itself is dumped without its neighbours, as by Kafka's tool.
func (r *run) noteGapsAround(log *logdir.Entry, end int64) {
	// Only the logs that a broker serves count, and not a .deleted one, for example. The map is nil for a named file.
	if r.servedInDir[log.Name] {
		r.gaps = append(r.gaps, evidence.GapsAround(log.Partition(), log.ParsedName.BaseOffset, end)...)
	}
}

// reportLosses reports the records that the dump of a partition would have shown if they hadn't
// been lost, and the gaps that leave this in doubt.
func (r *run) reportLosses(p *logdir.Partition) {
	wanted := r.wantedOffsets()
	if hasNoLog := len(r.servedInDir) == 0; hasNoLog {
		r.gaps = append(r.gaps, offsets.All)
	}
	gaps := offsets.Union(r.gaps...).Within(wanted)
	r.gaps = nil
	// A log that couldn't be opened, such as a link to an unmounted disk, also leaves a gap, but proves no loss.
	if len(gaps) == 0 || p.Unread() != nil || r.stopReason() != nil {
		return
	}
	for _, f := range r.store.Lacking(p, offsets.Span{First: gaps[0].First, Last: gaps[len(gaps)-1].Last}) {
		if gaps.Touches(offsets.Span{First: f.Offset, Last: f.LastOffset}) {
			r.sink.isIncomplete = r.sink.isIncomplete || f.Code != finding.RecordsMissing
			r.sink.flushRows()
			r.sink.report(f)
		}
	}
}

// reportMissingPartitions reports the chosen partitions that have had records in a log dir, but have no directory there.
func (r *run) reportMissingPartitions(d *logdir.Dir) {
	if r.stopReason() != nil {
		return
	}
	lost, unproven := r.store.MissingPartitions(d)
	for _, f := range lost {
		if f.LastOffset >= r.FromOffset && f.Offset <= r.ToOffset {
			r.sink.flushRows()
			r.sink.report(f)
		}
	}
	r.reportOmissions(unproven...)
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
