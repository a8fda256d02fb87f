package carve

import "github.com/kafsck/kafsck/recordbatch"

// A batch doesn't name its partition. Producer sequences are counted per partition, so they help to decide whether two
// runs on a disk image belong together.

// producerBatches is how many batches at each end of a run are used to find its
// producers.
const producerBatches = 64

// producer is what a run shows about an idempotent producer.
type producer struct {
	id          int64
	epoch       int16
	first, last int32 // the first and the last sequence number of the batch
	batch       int64 // the number of its batch within the run
}

// noteLast adds p to tail, which has the latest batch of each producer among the last producerBatches batches.
func noteLast(tail []producer, p *producer) []producer {
	kept := tail[:0]
	for i := range tail {
		if tail[i].id != p.id && tail[i].batch > p.batch-producerBatches {
			kept = append(kept, tail[i])
		}
	}
	return append(kept, *p)
}

// evidence is how well the producers at the end of one run match those at the
// start of another.
type evidence uint8

const (
	contradiction     evidence = iota // a sequence that can't follow
	unknown                           // no producer is in both runs
	producerContinues                 // a producer's next sequence, or a later one that the missing offsets explain
)

// compareProducers checks whether run b can follow run a, by the producer sequences at their ends.
func compareProducers(a, b *run) evidence {
	missing := b.first - a.nextOffset()
	result := unknown
	for i := range b.firstProducers {
		switch compareProducer(a.lastProducers, &b.firstProducers[i], missing) {
		case contradiction:
			return contradiction
		case producerContinues:
			result = producerContinues
		}
	}
	return result
}

// compareProducer checks whether the producer next continues its sequence from tail, the producers at the
// end of the earlier run. missing is the number of offsets between the two runs, and the sequence can't
// have skipped more numbers than that. For example, if the earlier run ends with sequence 9 and 5 offsets are
// missing, the producer can continue with 10 to 15.
func compareProducer(tail []producer, next *producer, missing int64) evidence {
	for i := range tail {
		last := &tail[i]
		switch {
		case last.id != next.id:
			continue
		case next.epoch < last.epoch:
			return contradiction
		case next.epoch > last.epoch:
			return unknown // in a new epoch, the sequence starts again at 0
		}
		skipped := int64(next.first) - int64(recordbatch.AddSequence(last.last, 1))
		if skipped < 0 {
			skipped += 1 << 31 // it wraps around
		}
		if skipped > missing {
			return contradiction
		}
		return producerContinues
	}
	return unknown
}
