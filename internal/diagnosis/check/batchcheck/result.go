package batchcheck

import (
	"slices"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
)

// Result is what the check of a batch has found.
type Result struct {
	Records     int64 // how many were decoded, or else the header's count, which is 1 in v0 and v1
	First, Last int64 // the offsets of the first and the last record; −1 if none was decoded

	Faults []finding.Finding // one for each code
	// Undecodable stands for the records of an InternalTopic that Kafka can't decode, or is nil. It isn't among the
	// Faults, because the batch itself is valid.
	Undecodable *finding.Finding
	// UnknownVersion is a warning about the first record that is no damage, but at which a coordinator fails, or nil.
	UnknownVersion *finding.Finding

	Marker           recordbatch.ControlType // how the transaction ended, if HasMarker
	CoordinatorEpoch int32                   // if HasMarker
	HasMarker        bool
	// HasKRaftRecord means that the batch has a KRAFT_VERSION or KRAFT_VOTERS record, on which Kafka 3.5 to 3.7 fail.
	HasKRaftRecord bool
	// HasGroupRecord means that a batch of __consumer_offsets has more than committed offsets.
	HasGroupRecord bool
	// LastDisproved means that the header's last offset is below its base offset, or below the offset of a record.
	LastDisproved bool
}

// Unreliable reports whether one of the faults is an error. The batch's header may then be wrong too.
func (r *Result) Unreliable() bool {
	for i := range r.Faults {
		if r.Faults[i].Severity == finding.Error {
			return true
		}
	}
	return false
}

// AllFaults returns the Faults and Undecodable.
func (r *Result) AllFaults() []finding.Finding {
	if r.Undecodable == nil {
		return r.Faults
	}
	return append(slices.Clip(r.Faults), *r.Undecodable)
}

// resetToOneRecord makes r the result for one record without a fault. offset is −1 if the record wasn't decoded.
func (r *Result) resetToOneRecord(offset int64) {
	*r = Result{}
	r.Records = 1
	r.First = offset
	r.Last = offset
}

// add adds a fault, or counts it in an earlier one with the same code.
func (r *Result) add(f finding.Finding) *finding.Finding {
	if f.Code == finding.BatchCRCMismatch { // of a message inside a wrapper, whose own checksum is right
		f.Broker = "recovery keeps the batch, because it checks only the wrapper's checksum; " + f.Readers().Name + " check each message, fail here and can't continue"
	}
	for i := range r.Faults {
		if r.Faults[i].Code == f.Code {
			r.Faults[i].Extend(&f)
			return &r.Faults[i]
		}
	}
	r.Faults = append(r.Faults, f)
	return &r.Faults[len(r.Faults)-1]
}
