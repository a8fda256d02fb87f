package survey

import (
	"context"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/inventory"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/recordbatch"
)

// After a power cut, nearly every log of a broker is intact up to a missing or damaged end. The first check outlines
// these logs while it reads them, so that the inventory and the search for lost markers only need their last batches.
// Whatever an outline can't describe is read again as a whole.

// The outlines of all replicas are in memory together, so their size is limited.
const (
	mostOutlinedEpochs    = 64
	mostOutlinedProducers = 256
)

// outline describes the batches that the first check has read in a replica.
type outline struct {
	// irregular means that a batch follows damage, that offsets don't rise, or that there are too many producers. The
	// other fields are then void.
	irregular   bool
	afterDamage bool

	last batchPlace // the latest batch
	// runs has the batches of its log, with one run for each leader epoch. It is nil unless that log only has ordinary
	// batches with a record for each offset.
	runs      []epochRun
	producers map[int64]outlinedProducer // only transactional ones
}

// batchPlace says where a batch is.
type batchPlace struct {
	offsets.Span
	log                   string
	position, endPosition int64
}

type epochRun struct {
	inventory.Run
	batches int64
}

type outlinedProducer struct {
	inTransaction bool
	// since is the producer's last marker from a coordinator, whose epoch a new marker needs, or else its first batch.
	since     batchPlace
	hasMarker bool
}

// add notes the next item of a log. A nil outline ignores it.
func (o *outline) add(log string, item *recordbatch.Item) {
	if o == nil || o.irregular {
		return
	}
	if item.Err != nil {
		o.afterDamage = true
		return
	}
	b := &item.Batch
	here := batchPlace{offsets.Span{First: b.BaseOffset(), Last: b.LastOffset()}, log, b.Position, b.EndPosition()}
	goesBack := o.last.log != "" && here.First <= o.last.Last
	if o.afterDamage || goesBack || len(o.producers) > mostOutlinedProducers {
		*o = outline{irregular: true}
		return
	}
	o.extendRuns(b, here)
	if b.IsTransactional() && b.Count > 0 {
		o.noteProducer(b, here)
	}
	o.last = here
}

func (o *outline) extendRuns(b *recordbatch.Batch, here batchPlace) {
	run := epochRun{inventory.Run{Span: here.Span, Epoch: b.PartitionLeaderEpoch}, 1}
	isOrdinary := !b.IsLegacy() && !logcheck.Compacted(b) && !logcheck.SubstitutesLostData(b)
	n := len(o.runs)
	continues := isOrdinary && n > 0 && here.First == o.last.Last+1
	switch {
	case isOrdinary && here.position == 0:
		o.runs = []epochRun{run}
	case continues && run.Epoch == o.runs[n-1].Epoch:
		o.runs[n-1].Last = run.Last
		o.runs[n-1].batches++
	case continues && run.Epoch > o.runs[n-1].Epoch && n < mostOutlinedEpochs:
		o.runs = append(o.runs, run)
	default:
		o.runs = nil
	}
}

func (o *outline) noteProducer(b *recordbatch.Batch, here batchPlace) {
	if o.producers == nil {
		o.producers = make(map[int64]outlinedProducer)
	}
	producer, isKnown := o.producers[b.ProducerID]
	isFromCoordinator := b.IsControl() && !logcheck.SubstitutesLostData(b)
	if !isKnown || isFromCoordinator {
		producer.since = here
	}
	producer.hasMarker = producer.hasMarker || isFromCoordinator
	producer.inTransaction = !b.IsControl()
	o.producers[b.ProducerID] = producer
}

// describes reports whether the runs are all that a scan of a log would find. seen is the map of the log.
func (o *outline) describes(ctx context.Context, log *Log, seen *logcheck.Map) bool {
	if o == nil || o.runs == nil || o.last.log != log.Path || o.runs[0].First != log.ParsedName.BaseOffset {
		return false
	}
	if hasFaultInRuns := seen.Holes != nil && seen.Holes[0].Finding.Position < o.last.endPosition; hasFaultInRuns {
		return false
	}
	// The damage after the last batch may be a batch that can be corrected.
	endsWithLast := false
	for e, err := range log.batchesFrom(ctx, o.last.position) {
		if err != nil || e.Span != o.last.Span || e.Healed != nil {
			return false
		}
		endsWithLast = true
	}
	return endsWithLast
}

// addOutlined adds what the replica's outline knows of a log to its segment. It returns the batches that remain to be
// scanned, and the position up to which the log was added.
func (s *inventoryBuilder) addOutlined(ctx context.Context, log *Log, segment *inventory.Segment) (rest Batches, position int64) {
	if !s.outline.describes(ctx, log, s.mapOf(log)) {
		return log.read(ctx, s.misfits.add), 0
	}
	log.regular = true
	log.last = s.outline.last
	for _, run := range s.outline.runs {
		s.add(segment, batchSummary{Run: run.Run})
		s.epochs.AddRun(run.Epoch, run.First, run.batches)
	}
	return func(func(*intact.Entry, error) bool) {}, s.outline.last.endPosition
}

// IntactTo returns the path of the log with the replica's last intact batch, and the position of that batch, if all
// earlier batches of that log are known to be intact and consecutive. Otherwise it returns nil.
func (r *Replica) IntactTo() map[string]int64 {
	o := r.outline
	if o == nil || o.runs == nil || o.last.Last+1 != r.IntactEnd() {
		return nil
	}
	return map[string]int64{o.last.log: o.last.position}
}

// OpenAtEnd yields enough of the replica's last batches to describe the transactions that are open after them. kept are
// the offsets of the replica that the caller uses, and openBefore the transactions that it takes to be open unless it gets a
// batch of their producer. The result is nil if only reading all batches can show the open transactions.
func (r *Replica) OpenAtEnd(ctx context.Context, kept offsets.Span, openBefore []statefile.ProducerEntry) Batches {
	o := r.outline
	if o == nil || o.last.log == "" || o.last.Last != kept.Last || len(r.Listing.Swapped()) > 0 {
		return nil
	}
	for _, earlier := range r.transactionalBeforeWindow() {
		later := o.producers[earlier.ProducerID]
		if mayBeOpen := earlier.InTransaction() || later.inTransaction; mayBeOpen && !later.hasMarker {
			return nil
		}
	}
	from := o.last
	for _, producer := range o.producers {
		if producer.inTransaction && producer.since.First < from.First {
			from = producer.since
		}
	}
	for _, p := range openBefore {
		if producer, hasBatch := o.producers[p.ProducerID]; hasBatch && producer.since.First < from.First {
			from = producer.since
		}
	}
	if from.First < kept.First {
		return nil
	}
	return func(yield func(*intact.Entry, error) bool) {
		for _, s := range r.Segments {
			if s.End <= from.First {
				continue
			}
			log := r.Logs[s.Base]
			var position int64
			if log.Path == from.log {
				position = from.position
			}
			for e, err := range log.batchesFrom(ctx, position) {
				if !yield(e, err) {
					return
				}
			}
		}
	}
}
