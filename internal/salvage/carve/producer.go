package carve

import "github.com/kafsck/kafsck/recordbatch"

// A batch doesn't name its partition. Producer sequences are counted per partition, so they help to
// decide whether two runs (series of consecutive batches) on a disk image belong together.

// producerBatches is how many batches at each end of a run are used to find its
// producers.
const producerBatches = 64

// producer is what a run shows about an idempotent producer.
type producer struct {
	id          int64
	epoch       int16
	first, last int32 // sequences
	batch       int64 // number within the run
}

// noteLast records the last sequences of each producer in the latest batches.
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
	contradiction evidence = iota // a sequence that can't follow
	unknown                       // no producer is in both runs
	goesOn                        // a producer's next sequence, or a later one that the missing offsets explain
)

// compare checks whether run b can follow run a, by the producer sequences at their ends.
func compare(a, b *run) evidence {
	missing := b.first - a.expected()
	result := unknown
	for i := range b.head {
		switch goOn(a.tail, &b.head[i], missing) {
		case contradiction:
			return contradiction
		case goesOn:
			result = goesOn
		}
	}
	return result
}

// goOn checks whether a producer continues where the producers of tail stopped. There are missing
// offsets between them: a sequence can't grow by more than that.
func goOn(tail []producer, next *producer, missing int64) evidence {
	for i := range tail {
		last := &tail[i]
		switch {
		case last.id != next.id:
			continue
		case next.epoch < last.epoch:
			return contradiction
		case next.epoch > last.epoch:
			return unknown // it starts again at 0
		}
		skipped := int64(next.first) - int64(recordbatch.AddSequence(last.last, 1))
		if skipped < 0 {
			skipped += 1 << 31 // it wraps around
		}
		if skipped > missing {
			return contradiction
		}
		return goesOn
	}
	return unknown
}
