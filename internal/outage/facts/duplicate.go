package facts

import (
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
)

// If a broker has two directories for a partition, that is their only problem. Their other faults only matter in the one
// that stays, and many are no faults at all: the segments that one of them lacks may be in the other.

// IsDuplicate reports whether the replica's broker has another directory for the partition.
func (r *Replica) IsDuplicate() bool { return r.State != nil && r.State.Duplicates != nil }

// DuplicateFinding returns the finding partition-duplicate, or nil. Only one of two directories has it.
func (r *Replica) DuplicateFinding() *finding.Finding {
	if i := slices.IndexFunc(r.Findings, func(f *finding.Finding) bool { return f.Code == finding.PartitionDuplicate }); i >= 0 {
		return r.Findings[i]
	}
	return nil
}

// predictDuplicateFailure adds to the Prediction, which is only about the directory's own files.
func (r *Replica) predictDuplicateFailure() {
	loadsByItself := r.Prediction != nil && r.Prediction.Loads
	if loadsByItself && r.DuplicateFinding() != nil && r.State.Duplicates.FailStartup() {
		r.Prediction.Loads = false
		r.Prediction.Failure = startup.Duplicate(r.Partition, r.State.Duplicates.Others()[0].Path)
	}
}

func (r *Replica) problemsOfDuplicate() []*Problem {
	f := r.DuplicateFinding()
	if f == nil {
		return nil
	}
	p := r.NewProblem(f)
	// Startup loads a directory before it sets it aside.
	p.FailsStartup = r.State.Duplicates.FailStartup() || r.Prediction != nil && !r.Prediction.Loads
	return []*Problem{p}
}

// LoseWithDuplicate notes that consumers can't get some records once startup has set this duplicate aside.
func (r *Replica) LoseWithDuplicate(lost offsets.Spans, records int64) {
	if records == 0 {
		return
	}
	for _, p := range []*Problem{r.worstProblem, &r.reported[0]} { // a duplicate has only one problem
		p.Lost = true
		p.Records, p.FirstOffset, p.LastOffset = records, lost[0].First, lost.End()-1
	}
}
