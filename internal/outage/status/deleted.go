package status

// A -delete directory keeps a broker from getting a yes, because a deletion by mistake can't be undone after startup. This file
// describes such directories, and says how to answer that question.

import (
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/repair/impact"
)

// DeletedObject sums up the -delete directories that still have records.
type DeletedObject struct {
	Partitions []string `json:"partitions"`
	Records    int64    `json:"records"`
	// IsAnswer means that they are the reason not to start.
	IsAnswer bool `json:"isReason,omitempty"`
}

func (s *Report) deletedObject(names Names) DeletedObject {
	o := DeletedObject{IsAnswer: s.mainObjection.isAboutDeletedPartition()}
	for _, d := range s.Dirs {
		for _, r := range d.Replicas {
			if f := r.Deletion(); f != nil {
				o.Partitions = append(o.Partitions, names.Partition(r.Name.String()))
				o.Records += max(0, names.Number(f.Records()))
			}
		}
	}
	return o
}

// IsDeletedPartition reports whether the row only says that startup removes a -delete directory.
func (row *DamageRow) IsDeletedPartition() bool {
	return row.Code == finding.PartitionDelete && row.IfStarted.Outcome == impact.Discards
}

// offerToLetDelete adds an alternative to the advice to save the records that the broker removes once it starts. The deletion
// may be intended, so the operator may skip that step if nothing else speaks against startup. Any other objection would have
// become the main one.
func (a adviser) offerToLetDelete() {
	r := a.report
	if r.mainObjection == nil || !r.mainObjection.isAboutDeletion() || !r.onlyDeletionsRemain() {
		return
	}
	usual := advice.Do("if the partitions were deleted or reassigned on purpose, just start the broker")
	if r.mainObjection.isAboutDeletedPartition() && !r.BrokerRunning {
		usual = a.Commands().AcceptDeletion(r.deletedObject(Verbatim).Partitions)
	}
	usual.IsUsualCase = true
	r.Next.More = append(r.Next.More, usual)
	if step := r.forHangingTransactions(); !step.IsZero() {
		r.Next.Later = append(r.Next.Later, step)
	}
}
