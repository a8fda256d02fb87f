package facts

// This file says what consumers find in a replica after a startup with its files as they are.

import (
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
	"github.com/kafsck/kafsck/internal/kafka/topics"
)

// Removal is the part of a log that startup truncates, deletes, or leaves past the log end.
type Removal struct {
	// Offsets include all from the new log end offset on, whether or not the log had them.
	Offsets offsets.Spans
	// IntactRecords counts the records in the batches whose checksum is right. After compaction, there are far fewer of them
	// than offsets. DamagedRecords is what the headers of the other batches declare.
	IntactRecords, DamagedRecords int64
	// Expired are the further offsets that the first retention pass deletes too early. Their records weren't counted.
	Expired offsets.Spans
}

// RemovedByStartup returns what the next startup takes from the replica. A startup that fails may have truncated logs by then.
func (r *Replica) RemovedByStartup() (removal Removal) {
	if e := r.ExpiresEarly; e != nil {
		removal.Expired = offsets.Between(e.FirstOffset, e.LastOffset+1)
	}
	prediction := r.Prediction
	if prediction == nil {
		return removal
	}
	var spans []offsets.Span
	for i := range prediction.Decisions {
		if d := &prediction.Decisions[i]; d.Lost.Any() {
			spans = append(spans, r.offsetsRemovedBy(d))
		}
	}
	if prediction.Loads {
		spans = append(spans, offsets.Span{First: prediction.LogEnd, Last: offsets.All.Last})
	}
	lost := prediction.Lost
	lost.Add(prediction.PastEnd)
	removal.Offsets = offsets.Union(spans...)
	removal.IntactRecords = lost.IntactRecords
	removal.DamagedRecords = lost.Records - lost.IntactRecords
	return removal
}

// offsetsRemovedBy returns the offsets from where startup cuts a segment to where the next one begins. It goes by the names of
// the files as far as it can, because a damaged header can declare any offset.
func (r *Replica) offsetsRemovedBy(d *startup.Decision) offsets.Span {
	span := r.Partition.OffsetsOf(d.BaseOffset)
	if d.SizeAfter > 0 || d.Action == startup.Remove { // a .swap file replaces the first part of a log that is removed
		span.First = max(d.BaseOffset, d.Lost.FirstOffset)
	}
	return span
}

// SetAsideByStartup returns how many records the directory has if startup treats it as a stray, although they are still needed.
// The count is negative if it is unknown.
func (r *Replica) SetAsideByStartup() (records int64, isSetAside bool) {
	for _, f := range r.Findings {
		if f.Code == finding.PartitionStray && f.Severity == finding.Error {
			return f.Records(), true
		}
	}
	return 0, false
}

// LogEndAfterStartup returns the offset that the next record gets.
func (r *Replica) LogEndAfterStartup() int64 {
	switch {
	case r.Prediction != nil:
		return r.Prediction.LogEnd
	case r.State != nil:
		return r.State.EndOffset
	}
	return 0
}

// StopsConsumers reports whether damaged bytes stay in the part of the log that the broker serves after startup. It is
// false for the topics that only Kafka itself loads; see Load.
func (r *Replica) StopsConsumers() bool {
	if r.Name.IsMetadata() || topics.ForDirectory(r.Name.String()).HasCoordinator() {
		return false
	}
	return slices.ContainsFunc(r.Findings, func(f *finding.Finding) bool {
		staysInLog := f.Code.Class() == finding.BrokenBytes && r.logDamageOutlastsStartup(f)
		return staysInLog && !f.Detail.BeforeLogStart && !r.isPastLogEnd(f)
	})
}

// isPastLogEnd reports whether no fetch reaches a fault, because the log ends before it after startup.
func (r *Replica) isPastLogEnd(f *finding.Finding) bool {
	if r.Prediction == nil || !r.isInNewestLog(f) {
		return false
	}
	return f.Offset < 0 || f.Offset >= r.Prediction.LogEnd
}
