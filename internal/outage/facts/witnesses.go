package facts

import (
	"context"
	"math"
	"slices"

	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/txnstate"
)

// A power cut takes a different number of seconds from each log. So a transaction that has lost its marker in one
// partition may have kept it in another, and an abort would hide half of a committed transaction.

// Witness is such a commit marker.
type Witness struct {
	Partition string
	Offset    int64
	// ByEpoch means that the producer epoch connects the two parts. With the older protocol, nothing but the times of their records
	// does, which a producer can choose.
	ByEpoch bool
}

// findWitnesses sets the Witness of some transactions, and reports whether it could read far enough back.
func (s *Report) findWitnesses(ctx context.Context, cluster string, open []*Unfinished) (complete bool) {
	if len(open) == 0 {
		return true
	}
	type session struct {
		producerID int64
		epoch      int16
	}
	earliest := int64(math.MaxInt64)
	latest := map[session]int64{}
	for _, t := range open {
		of := session{t.ProducerID, t.part.epoch}
		earliest = min(earliest, t.part.firstTime)
		latest[of] = max(latest[of], t.part.lastTime)
	}
	mayBeSame := func(part *transactionPart) bool {
		until, isOpen := latest[session{part.producerID, part.epoch}]
		return isOpen && (part.raisesEpoch() || part.firstTime <= until)
	}
	logs := slices.Concat(s.knownPartitions(cluster)...)
	search := tailSearch{logs: len(logs), suffices: reachesBack(earliest), keeps: mayBeSame}
	byProducer := map[int64][]*transactionPart{}
	complete = true
	for _, r := range logs {
		tail := search.read(ctx, r)
		complete = complete && !tail.isTooShort
		for _, part := range tail.ended {
			byProducer[part.producerID] = append(byProducer[part.producerID], part)
		}
	}
	for _, t := range open {
		if part := witnessOfCommit(t.part, byProducer[t.ProducerID]); part != nil && !t.beganAfter(part) {
			t.Witness = &Witness{part.replica.Name.String(), part.markerOffset, part.raisesEpoch()}
		}
	}
	return complete
}

// beganAfter reports whether the broker's clock shows that a part had ended before the transaction began, whatever the times
// of their records are.
func (t *Unfinished) beganAfter(part *transactionPart) bool {
	const oneRequest = 10 // milliseconds between the markers of one transaction on one broker
	previous := t.lookup.PreviousMarker
	isComparable := t.lookup.OnCoordinatorClock && previous != txnstate.UnknownTime && !part.raisesEpoch()
	return isComparable && part.markerTime <= previous+oneRequest
}

// witnessOfCommit returns one of a producer's ended parts which shows that an open part was committed, or nil.
func witnessOfCommit(open *transactionPart, ended []*transactionPart) *transactionPart {
	var simultaneous []*transactionPart
	for _, part := range ended {
		hasOwnMarker := part.markerEpoch == part.epoch || part.raisesEpoch()
		if part.epoch != open.epoch || !hasOwnMarker {
			continue
		}
		if part.committed && part.raisesEpoch() {
			return part
		}
		// A producer has one transaction at a time.
		if part.firstTime <= open.lastTime && open.firstTime <= part.lastTime {
			simultaneous = append(simultaneous, part)
		}
	}
	var witness *transactionPart
	hasPart := map[*Replica]bool{open.replica: true}
	for _, part := range simultaneous {
		// If two transactions of one log overlap, the producer's timestamps don't tell its transactions apart.
		if !part.committed || hasPart[part.replica] {
			return nil
		}
		hasPart[part.replica] = true
		if part.isDatedByBroker() == open.isDatedByBroker() {
			witness = part
		}
	}
	return witness
}

// raisesEpoch is true for every commit since Kafka 4, in which the epoch therefore identifies a transaction.
func (part *transactionPart) raisesEpoch() bool { return part.markerEpoch == part.epoch+1 }

// isDatedByBroker is true for committed offsets. An application may give its records the times of their input, which
// arrived while it was committing the offsets of its previous transaction.
func (part *transactionPart) isDatedByBroker() bool {
	return part.replica.Name.Topic == topics.ConsumerOffsets.String()
}
