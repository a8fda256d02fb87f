package survey

import (
	"context"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
)

// Surplus counts the intact records of a replica whose offsets belong to other records of its log, as after a failed
// append. A repaired log lacks them although it lacks no offset, so the inventory can't show their loss.
type Surplus struct {
	Records int64
	Offsets offsets.Spans
	// OutlastsStartup means that a plain restart would keep some of them.
	OutlastsStartup bool
	// HasEarlier means that some of them are stored before the batches that keep their offsets, and HasLater that some
	// are stored after those.
	HasEarlier, HasLater bool
}

// CountWith returns the number of records that a repair removes if it also gives up some offsets. Those may belong to a
// surplus batch, which only goes as a whole.
func (s Surplus) CountWith(lost offsets.Spans) int64 {
	return s.Records + offsets.Union(lost...).Minus(s.Offsets).Count()
}

// misfit is a batch with a right checksum that isn't usable because of its offsets.
type misfit struct {
	offsets.Span
	file              string
	position, records int64
	crc               uint32
	compacted         bool
	afterDamage       bool
	goesBack          bool // it begins before the end of the usable batch before it
}

// misfits collects the batches that may be surplus while the logs of a replica are read.
type misfits struct {
	// pending are those since the last usable batch.
	pending, withoutRoom []misfit
}

func (m *misfits) add(e *intact.Entry) {
	if e.Batch.IsControl() || e.SubstitutesLostData() {
		return
	}
	m.pending = append(m.pending, misfit{
		Span: e.Span, file: e.Log.Path, position: e.FromPosition, records: e.Records, crc: e.Batch.CRC,
		compacted: e.Compacted(), afterDamage: e.AfterLoss,
	})
}

// enclose decides about the pending batches. previous are the offsets of the usable batch before them, and next is where
// the log continues, or −1 if it ends. If they fit in between, their base offsets are damaged, and the inventory lists
// their true offsets as missing. After damage, they may only be the value of a damaged record.
func (m *misfits) enclose(previous offsets.Span, next int64) {
	if len(m.pending) == 0 {
		return
	}
	var needed int64
	for _, b := range m.pending {
		needed += b.Count()
	}
	room := next - previous.Last - 1
	if next < 0 {
		room = m.pending[0].Count() // damage changes one base offset, and not a series of them
	}
	lacksRoom := needed > room && !m.pending[0].afterDamage
	fillsRoom := next >= 0 && needed == room
	for _, b := range m.pending {
		isAttempt := b.First == previous.First || b.First == next
		if lacksRoom || isAttempt && !fillsRoom {
			b.goesBack = b.First <= previous.Last
			m.withoutRoom = append(m.withoutRoom, b)
		}
	}
	m.pending = m.pending[:0]
}

// countSurplus counts the candidates whose offsets the replica's log has, but with other records.
func (r *Replica) countSurplus(ctx context.Context, candidates []misfit) (surplus Surplus, err error) {
	if len(candidates) == 0 {
		return surplus, nil
	}
	present := r.PresentOffsets()
	byLastOffset := make(map[int64][]misfit)
	sought := offsets.Span{First: offsets.All.Last}
	for _, b := range candidates {
		if present.Touches(b.Span) && b.Last >= r.LogStart {
			byLastOffset[b.Last] = append(byLastOffset[b.Last], b)
			sought.First = min(sought.First, b.First)
			sought.Last = max(sought.Last, b.Last)
		}
	}
	if len(byLastOffset) == 0 {
		return surplus, nil
	}
	for kept, err := range r.Within(ctx, sought) {
		if err != nil {
			return surplus, err
		}
		// An interrupted compaction leaves two versions of a batch.
		isCopy := func(b misfit) bool { return b.crc == kept.Batch.CRC || b.compacted || kept.Compacted() }
		if rivals, found := byLastOffset[kept.Last]; found {
			byLastOffset[kept.Last] = slices.DeleteFunc(rivals, isCopy)
		}
	}
	var spans []offsets.Span
	for _, batches := range byLastOffset {
		for _, b := range batches {
			spans = append(spans, b.Span)
			surplus.Records += b.records
			surplus.HasEarlier = surplus.HasEarlier || !b.goesBack
			surplus.HasLater = surplus.HasLater || b.goesBack
			surplus.OutlastsStartup = surplus.OutlastsStartup || !r.startupRemoves(b)
		}
	}
	surplus.Offsets = offsets.Union(spans...)
	return surplus, nil
}

func (r *Replica) startupRemoves(b misfit) bool {
	if r.CheckResult == nil || r.CheckResult.Prediction == nil {
		return false
	}
	return slices.ContainsFunc(r.CheckResult.Prediction.Decisions, func(d startup.Decision) bool {
		return d.File == b.file && d.Lost.RemovesData() && d.SizeAfter <= b.position
	})
}
