package dump

import (
	"github.com/kafsck/kafsck/internal/check/evidence"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/offsets"
	"github.com/kafsck/kafsck/internal/text"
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
// been lost.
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
	for _, f := range r.store.LostRecords(p, wanted) {
		if gaps.Touches(offsets.Span{First: f.Offset, Last: f.LastOffset}) {
			r.sink.out.Findings(f)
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
			r.sink.out.Findings(f)
		}
	}
	if len(unproven) > 0 {
		r.sink.flushRows()
		r.sink.out.Note("note: %s: the output lacks %s, which the checkpoints list, but which has no directory here", d.Path, namePartitions(unproven))
	}
}

// namePartitions names the first of some partitions, and counts the others.
func namePartitions(all []logdir.PartitionDir) string {
	if more := len(all) - 1; more > 0 {
		return all[0].String() + " (and " + text.Count(more, "more partition") + ")"
	}
	return all[0].String()
}
