package status

// This file counts what a problem puts at stake. It only needs the fields of JSON, so it also works for those that a bundle
// has stored.

import (
	"cmp"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts"
)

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

// NamesAffectedOffsets reports whether the problem's offsets belong to damage of the log. A gap may only be the first of several,
// which aren't all counted if remote storage has some of them.
func (x *ProblemObject) NamesAffectedOffsets() bool {
	isCountedGap := x.Records == x.LastOffset-x.FirstOffset+1
	return x.Code.Class().HarmsLog() && (x.Code != finding.RecordsMissing || isCountedGap)
}
