package status

// This file weighs a problem. It only needs the fields of JSON, so it also works for those that a bundle has stored.

import (
	"cmp"

	"github.com/kafsck/kafsck/internal/advice"
	"github.com/kafsck/kafsck/internal/facts"
	"github.com/kafsck/kafsck/internal/finding"
)

// Gravity says how much a problem matters.
type Gravity struct {
	// Grave means that records are at stake, even if their number is unknown, or that a whole log dir is, and no
	// repair fixes that.
	Grave bool
	// Urgent means that it is an error that neither startup nor a rebuild from the log resolves.
	Urgent bool
}

// Gravity weighs the problem.
func (x *ProblemObject) Gravity() Gravity {
	resolvesItself := x.Action == advice.ToStart || x.Code.Class() == finding.Derived
	isUrgent := x.Severity == finding.Error.String() && !resolvesItself && !x.LostEnd
	losesRecords := x.RecordsAtStake() > 0 || x.LostEnd && !x.HasIntactCopy() && !resolvesItself
	needsOperator := isUrgent && x.Action != advice.ToRepair
	return Gravity{Grave: losesRecords || needsOperator && x.Partition == nil, Urgent: isUrgent}
}

// RecordsAtStake counts the records that the problem may cost. It is 0 if there are none, or if their number is unknown.
func (x *ProblemObject) RecordsAtStake() int64 {
	if x.IsOnlyInIndex() || x.Code == finding.SnapshotMissing {
		return 0
	}
	// Records also counts the intact records that startup would truncate after the damage, so AtStake is the better measure.
	return max(0, *cmp.Or(x.AtStake, new(int64(x.Records))))
}

// Stake returns the RecordsAtStake with their bounds.
func (x *ProblemObject) Stake() facts.RecordCount {
	count := facts.RecordCount{Records: x.RecordsAtStake(), Bounds: x.Bounds}
	count.MayBeFewer = count.MayBeFewer || x.StartUnknown // older bundles only have the latter
	return count
}

// IsOnlyInIndex reports whether the problem is a damaged index that makes startup remove no bytes of the log. Its offsets
// may be garbage.
func (x *ProblemObject) IsOnlyInIndex() bool {
	return x.Code.Area() == finding.AreaIndex && x.Bytes < 0
}

// HasIntactCopy reports whether another copy has every affected offset intact.
func (x *ProblemObject) HasIntactCopy() bool { return x.AtStake != nil && *x.AtStake == 0 }
