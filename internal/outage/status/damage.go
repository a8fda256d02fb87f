package status

// This file makes the table that status, repair and recovery share. It has one row for each damaged partition.

import (
	"cmp"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/order"
	"github.com/kafsck/kafsck/internal/base/text/jsonvalue"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair"
	"github.com/kafsck/kafsck/internal/outage/repair/impact"
	"github.com/kafsck/kafsck/internal/segments/triage/faults"
)

// Damage has a row for each damaged partition, and for each damaged path outside the partitions. Those that the answer is
// about come first, and then the worst.
type Damage []*DamageRow

// DamageRow says what the faults in all given replicas of a partition cost. It is also the JSON form.
type DamageRow struct {
	// Partition is nil for a log dir, or a file in one.
	Partition *string `json:"partition"`
	// Path and Code belong to the worst fault.
	Path string       `json:"path"`
	Code finding.Code `json:"code"`
	// LostEnd means that a power cut or a crash explains that fault.
	LostEnd bool `json:"lostEnd,omitempty"`
	// FurtherFaults counts the others that startup doesn't remove.
	FurtherFaults int           `json:"furtherFaults,omitempty"`
	IfStarted     impact.Impact `json:"ifStarted"`
	AfterRepair   impact.Impact `json:"afterRepair"`
	// LeftToStartup means that no fault needs a repair.
	LeftToStartup bool `json:"leftToStartup,omitempty"`
	// Cut is present if startup truncates a log.
	Cut *CutObject `json:"startupCuts,omitempty"`
	// HidesRecords means that startup sets the log end offset before some records that stay in the file.
	HidesRecords bool `json:"hidesRecords,omitempty"`
	// Coordinator says whether the coordinator of an internal topic loads the worst replica, if the broker starts now.
	Coordinator topiclog.Load `json:"coordinator,omitempty"`
	// Groups is present if a partition of __consumer_offsets may lack records.
	Groups *GroupsAtRisk `json:"groupsAtRisk,omitempty"`

	replicas  []*facts.Replica
	avoidable facts.RecordCount // see repair.Figures
	reach     *repair.Reach     // nil without such figures
	// isPostponed means that the advised repair leaves the row's loss to a later step.
	isPostponed bool
}

// CutObject is the place at which startup truncates a log.
type CutObject struct {
	File       string `json:"file"`
	BaseOffset int64  `json:"baseOffset"`
	Position   int64  `json:"position"`
}

// Place returns the partition, or else the path.
func (row *DamageRow) Place() string { return *cmp.Or(row.Partition, &row.Path) }

// CostsRecords reports whether records are lost, or may be, with or without the repair.
func (row *DamageRow) CostsRecords() bool {
	failsBesideLoss := row.IfStarted.Outcome == impact.StartupFails && row.IfStarted.Count() != facts.RecordCount{}
	return row.IfStarted.CostsRecords() || row.AfterRepair.CostsRecords() || failsBesideLoss
}

// IsHarmless reports whether the broker deals with the damage by itself, and loses nothing.
func (row *DamageRow) IsHarmless() bool { return row.LeftToStartup && row.IfStarted.IsHarmless() }

// PreventsReuse reports whether new records only avoid the offsets of lost ones because of the advised repair.
func (row *DamageRow) PreventsReuse() bool {
	after := row.AfterRepair
	marksLostEnd := after.Outcome == impact.Loses && !after.ReusesOffsets && after.Count() == row.IfStarted.Count()
	return row.IfStarted.ReusesOffsets && marksLostEnd && !row.isPostponed
}

// postpone marks the rows of some losses.
func (d Damage) postpone(losses Losses) {
	rowOf := d.ByPlace()
	for _, l := range losses {
		if row := rowOf[l.Partition]; row != nil {
			row.isPostponed = true
		}
	}
}

// CompareRows puts the worse row first.
func CompareRows(a, b *DamageRow) int {
	return cmp.Or(
		order.TrueFirst(!a.IsHarmless(), !b.IsHarmless()),
		order.TrueFirst(a.CostsRecords(), b.CostsRecords()),
		impact.Compare(a.worst(), b.worst()),
		impact.Compare(a.AfterRepair, b.AfterRepair))
}

// worst only looks beyond startup for a loss, because a pending decision says nothing about the extent of the damage.
func (row *DamageRow) worst() impact.Impact {
	if row.AfterRepair.CostsRecords() {
		return impact.Worse(row.IfStarted, row.AfterRepair)
	}
	return row.IfStarted
}

// Where returns the rows that satisfy a condition.
func (d Damage) Where(is func(*DamageRow) bool) Damage {
	return slices.DeleteFunc(slices.Clone(d), func(row *DamageRow) bool { return !is(row) })
}

// ByPlace indexes the rows by their partition or path.
func (d Damage) ByPlace() map[string]*DamageRow {
	rowOf := make(map[string]*DamageRow)
	for _, row := range d {
		rowOf[row.Place()] = row
	}
	return rowOf
}

// NeedingRepair returns the rows that aren't left to startup.
func (d Damage) NeedingRepair() Damage {
	return d.Where(func(row *DamageRow) bool { return !row.LeftToStartup })
}

// damageBuilder merges all that is known about one place into its row.
type damageBuilder struct {
	rows  Damage
	rowAt map[string]*DamageRow
}

// damageOf makes the table. A row has the worst impacts of its problems, and the figures of its partition.
func damageOf(problems []*repair.Remedy, leftToStartup []repair.StartupRepair, figures []repair.Figures) Damage {
	b := damageBuilder{rowAt: make(map[string]*DamageRow)}
	for _, p := range problems {
		b.add(p.Replica, DamageRow{
			Partition: jsonvalue.OrNull(p.Partition), Path: p.Path, Code: p.Code, LostEnd: p.IsLostEnd(),
			IfStarted: p.IfStarted, AfterRepair: p.AfterRepair, LeftToStartup: p.Action == advice.ToStart,
		})
	}
	for _, f := range figures {
		b.addFigures(f)
	}
	for _, r := range leftToStartup {
		b.add(r.Replica, DamageRow{
			Partition: new(r.Partition), Path: r.Path, Code: r.Replica.FaultLeftToStartup(), LostEnd: r.Replica.LostEnd,
			IfStarted: r.Impact, AfterRepair: r.Impact, LeftToStartup: true,
		})
	}
	for _, row := range b.rows {
		row.FurtherFaults = max(0, row.countFaults()-1)
		row.Coordinator = row.worstLoad()
		row.HidesRecords = slices.ContainsFunc(row.replicas, hidesRecords)
	}
	slices.SortStableFunc(b.rows, CompareRows)
	return b.rows
}

// addFigures also makes a row for a loss of the repair for which no problem is listed.
func (b *damageBuilder) addFigures(f repair.Figures) {
	more := DamageRow{Partition: &f.Partition, Path: f.Partition, Code: finding.RecordsMissing, IfStarted: f.IfStarted, AfterRepair: f.AfterRepair}
	var r *facts.Replica
	switch listed := b.rowAt[f.Partition]; {
	case f.Cause != nil:
		r = f.Cause.Replica
		more.Path, more.Code, more.LostEnd = f.Cause.Path, causeOfLoss(f), f.Cause.IsLostEnd()
	case listed != nil && !listed.LeftToStartup:
		more.Path, more.Code, more.LostEnd = listed.Path, listed.Code, listed.LostEnd
	}
	b.add(r, more)
	row := b.rowAt[f.Partition]
	row.avoidable = f.Avoidable
	row.reach = &f.Reach
	if row.IfStarted.Outcome == impact.StartupFails {
		row.IfStarted = f.IfStarted.WithFailedStartup()
	}
}

// causeOfLoss returns the code of the Cause, unless that fault can be corrected, and another one costs records for good.
func causeOfLoss(f repair.Figures) finding.Code {
	gone := f.AfterRepair
	if gone.Outcome != impact.Loses || gone.FirstOffset == nil || f.Avoidable.Records > 0 {
		return f.Cause.Code
	}
	lost := survey.Loss{Offsets: offsets.Spans{{First: *gone.FirstOffset, Last: *cmp.Or(gone.LastOffset, gone.FirstOffset)}}}
	return cmp.Or(otherCause(f.Cause, lost), f.Cause.Finding).Code
}

func (b *damageBuilder) add(r *facts.Replica, more DamageRow) {
	more.Cut = cutOf(r)
	row := b.rowAt[more.Place()]
	if row == nil {
		row = &more
		b.rowAt[more.Place()] = row
		b.rows = append(b.rows, row)
	}
	harm := cmp.Or(row.IfStarted.Harm, more.IfStarted.Harm)
	if more.happensFirst(row) {
		row.Path, row.Code, row.LostEnd = more.Path, more.Code, more.LostEnd
		row.IfStarted = more.IfStarted
		row.Cut = cmp.Or(more.Cut, row.Cut)
	}
	row.IfStarted.Harm = cmp.Or(row.IfStarted.Harm, harm) // an index misleads beside a loss too
	row.AfterRepair = impact.Worse(row.AfterRepair, more.AfterRepair)
	row.LeftToStartup = row.LeftToStartup && more.LeftToStartup
	if r != nil && !slices.Contains(row.replicas, r) {
		row.replicas = append(row.replicas, r)
	}
}

// happensFirst reports whether a fault describes a startup better than another of its partition. That is the worse one,
// except that a failure prevents whatever else startup would do.
func (row *DamageRow) happensFirst(other *DamageRow) bool {
	fails := func(row *DamageRow) bool { return row.IfStarted.Outcome == impact.StartupFails }
	return cmp.Or(order.TrueFirst(fails(row), fails(other)), impact.Compare(row.IfStarted, other.IfStarted)) < 0
}

func (row *DamageRow) countFaults() (count int) {
	for _, r := range row.replicas {
		count += len(faults.Group(r.LastingFindings()))
	}
	return count
}

// cutOf returns where startup first removes data from a replica, or nil.
func cutOf(r *facts.Replica) *CutObject {
	if r == nil || r.Prediction == nil || !r.Prediction.Loads || !r.Prediction.Lost.Any() {
		return nil
	}
	for i := range r.Prediction.Decisions {
		if d := &r.Prediction.Decisions[i]; d.Action == startup.Truncate || d.Lost.Any() {
			return &CutObject{File: filepath.Clean(d.File), BaseOffset: d.BaseOffset, Position: max(0, d.Position)}
		}
	}
	return nil
}

func hidesRecords(r *facts.Replica) bool {
	return r.Prediction != nil && r.Prediction.Loads && r.Prediction.PastEnd.IntactRecords > 0
}

// Objects returns the JSON form.
func (d Damage) Objects(names Names) (all Damage) {
	for _, row := range d {
		all = append(all, row.object(names))
	}
	return all
}

func (row *DamageRow) object(names Names) *DamageRow {
	o := *row
	o.replicas = nil
	o.avoidable = facts.RecordCount{}
	o.reach = nil
	if names != Verbatim {
		o.Groups = row.Groups.withoutNames()
	}
	o.Path = names.Path(row.Path)
	if row.Partition != nil {
		o.Partition = new(names.Partition(*row.Partition))
	}
	if row.Cut != nil {
		o.Cut = &CutObject{names.Path(row.Cut.File), row.Cut.BaseOffset, row.Cut.Position}
	}
	o.IfStarted = impactObject(names, row.IfStarted)
	o.AfterRepair = impactObject(names, row.AfterRepair)
	return &o
}

func impactObject(names Names, i impact.Impact) impact.Impact {
	i.Records = max(0, names.Number(i.Records))
	for _, offset := range []**int64{&i.FirstOffset, &i.LastOffset} {
		if *offset != nil {
			*offset = new(names.Number(**offset))
		}
	}
	return i
}

// DamageOfStored makes the table for a bundle of an earlier release, which only has the problems.
func DamageOfStored(problems []ProblemObject) Damage {
	b := damageBuilder{rowAt: make(map[string]*DamageRow)}
	for _, p := range problems {
		row := DamageRow{Partition: p.Partition, Path: p.Path, Code: p.Code, LostEnd: p.LostEnd, LeftToStartup: p.Action == advice.ToStart}
		row.AfterRepair.Outcome = impact.Unknown
		switch {
		case row.LeftToStartup && !p.Code.Class().HarmsLog():
			row.IfStarted.Outcome = impact.Fixed
		case p.RecordsAtStake() > 0:
			row.IfStarted = impact.Of(impact.MayLose, p.Stake(), nil)
		default:
			row.IfStarted.Outcome = impact.Unknown
		}
		b.add(nil, row)
	}
	slices.SortStableFunc(b.rows, CompareRows)
	return b.rows
}
