//go:build unix

package singlenode

import (
	"encoding/binary"
	"maps"
	"math/rand/v2"
	"slices"

	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// This file simulates a broker with transactional producers, for histories that no capture has. The coordinator's records have the
// epochs and versions that Kafka 3.9 and 4.4 store.

const (
	simulatedTopic      = "t"
	simulatedPartitions = 3
	simulationStart     = 1_700_000_000_000
	newerProtocol       = 2
)

// transaction is what its producer knows of a transaction.
type transaction struct {
	outcome outcome
	version uint16 // of its producer's protocol
	// completedAt is when its coordinator has stored the completion, or 0.
	completedAt int64
}

func (t *transaction) isCompletedAt(moment int64) bool {
	return 0 < t.completedAt && t.completedAt <= moment
}

// written is a batch in a simulated log. of is nil for a state of the coordinator.
type written struct {
	batchtest.Batch
	at       int64 // on the broker's clock
	of       *transaction
	isMarker bool
}

// simulatedLog is one partition of a topic, until that is deleted.
type simulatedLog struct {
	createdAt int64
	batches   []written
}

type simulation struct {
	random *rand.Rand
	now    int64
	// version is the cluster's transaction version.
	version uint16
	// mayForgetSequences lets a client begin at 0 again in a topic that was created again. The Java client doesn't.
	mayForgetSequences bool

	producers []*producer
	states    simulatedLog
	// incarnations has the partitions of the topic, each time that it was created.
	incarnations [][]simulatedLog
}

type producer struct {
	*simulation
	id    int64
	epoch int16
	// clientVersion is the transaction version that it speaks.
	clientVersion uint16
	// disorder is how many milliseconds the times of its records may be off.
	disorder  int64
	sequences map[int]int32 // by partition

	current    *transaction
	began      int64
	partitions map[int]bool
	// ending are the remaining steps with which the coordinator ends the current transaction.
	ending []func()
}

func simulate(random *rand.Rand, mayForgetSequences bool) *simulation {
	s := &simulation{random: random, now: simulationStart, mayForgetSequences: mayForgetSequences}
	s.version = []uint16{0, newerProtocol, newerProtocol}[random.IntN(3)]
	for id := range int64(4) {
		p := &producer{simulation: s, id: id, sequences: map[int]int32{}, partitions: map[int]bool{}}
		p.clientVersion = s.version * uint16(random.IntN(2))
		p.disorder = []int64{0, 1000}[random.IntN(2)]
		p.store("Empty", s.version)
		s.producers = append(s.producers, p)
	}
	s.createTopic()
	recreatesOften := random.IntN(2) == 0
	for range 300 {
		s.now += 1 + random.Int64N(20)
		if recreatesOften && random.IntN(50) == 0 {
			s.createTopic()
		} else {
			s.producers[random.IntN(len(s.producers))].step()
		}
	}
	return s
}

func (s *simulation) createTopic() {
	s.incarnations = append(s.incarnations, slices.Repeat([]simulatedLog{{createdAt: s.now}}, simulatedPartitions))
	for _, p := range s.producers {
		if s.mayForgetSequences && s.random.IntN(2) == 0 {
			clear(p.sequences)
		}
	}
}

func (s *simulation) append(log *simulatedLog, w written) {
	w.BaseOffset = int64(len(log.batches))
	w.at = s.now
	log.batches = append(log.batches, w)
}

func (s *simulation) partition(number int) *simulatedLog {
	return &s.incarnations[len(s.incarnations)-1][number]
}

func (p *producer) step() {
	switch {
	case len(p.ending) > 0:
		p.ending[0]()
		p.ending = p.ending[1:]
	case p.current == nil || p.random.IntN(2) == 0:
		p.send(p.random.IntN(simulatedPartitions))
	case p.random.IntN(5) == 0:
		p.fence()
	default:
		p.end([]outcome{committed, aborted}[p.random.IntN(2)], p.clientVersion, p.clientVersion == newerProtocol)
	}
}

func (p *producer) send(partition int) {
	if p.current == nil {
		p.current, p.began = &transaction{outcome: open, version: p.clientVersion}, p.now
	}
	if !p.partitions[partition] {
		p.partitions[partition] = true
		p.store("Ongoing", p.clientVersion)
	}
	batch := batchtest.NewBatch(0, p.now-p.random.Int64N(1+p.disorder), batchtest.KV("k", "v"))
	batch = batch.WithProducer(p.id, p.epoch, p.sequences[partition]).WithAttributes(batchtest.AttrTransactional)
	p.sequences[partition]++
	p.append(p.partition(partition), written{Batch: batch, of: p.current})
}

// fence aborts the transaction as for a timeout or a new instance of the producer. That stores the cluster's version.
func (p *producer) fence() {
	p.end(aborted, p.version, true)
	p.ending = append(p.ending, func() {
		p.epoch++
		p.store("Empty", p.version)
	})
}

func (p *producer) end(how outcome, version uint16, raisesEpoch bool) {
	if raisesEpoch {
		p.epoch++
		clear(p.sequences)
	}
	p.current.outcome = how
	name := map[outcome]string{committed: "Commit", aborted: "Abort"}[how]
	p.store("Prepare"+name, version)
	for _, partition := range slices.Sorted(maps.Keys(p.partitions)) {
		p.ending = append(p.ending, func() {
			marker := batchtest.Marker(0, p.now, p.id, p.epoch, how == committed, 0)
			p.append(p.partition(partition), written{Batch: marker, of: p.current, isMarker: true})
		})
	}
	p.ending = append(p.ending, func() {
		clear(p.partitions)
		p.store("Complete"+name, version)
		p.current.completedAt = p.now
		p.current = nil
	})
}

// store appends a TransactionLogValue of version 1 to the coordinator's log.
func (p *producer) store(state string, version uint16) {
	be := binary.BigEndian
	value := be.AppendUint64([]byte{0, 1}, uint64(p.id))
	value = be.AppendUint16(value, uint16(p.epoch))
	value = be.AppendUint32(value, 60_000) // the timeout
	value = append(value, byte(slices.Index(topics.TransactionStates[:], state)))
	if len(p.partitions) == 0 {
		value = append(value, 1) // no topics
	} else {
		value = append(value, 2, 2, simulatedTopic[0], byte(1+len(p.partitions))) // one topic
		for _, partition := range slices.Sorted(maps.Keys(p.partitions)) {
			value = be.AppendUint32(value, uint32(partition))
		}
		value = append(value, 0) // no tagged fields
	}
	value = be.AppendUint64(value, uint64(p.now))
	value = be.AppendUint64(value, uint64(p.began))
	value = be.AppendUint16(append(value, 1, 2, 2), version) // one tagged field, its tag and its size
	key := []byte{0, 0, 0, 1, byte('a' + p.id)}
	p.append(&p.states, written{Batch: batchtest.NewBatch(0, p.now, batchtest.Record{Key: key, Value: value})})
}

// drawMoment leaves time after it, in which most transactions end.
func (s *simulation) drawMoment() int64 {
	return simulationStart + 300 + s.random.Int64N((s.now-simulationStart)*3/4)
}

// topicAt returns the partitions that the topic had at a moment.
func (s *simulation) topicAt(moment int64) (partitions []simulatedLog) {
	for _, incarnation := range s.incarnations {
		if incarnation[0].createdAt <= moment {
			partitions = incarnation
		}
	}
	return partitions
}

func (log simulatedLog) until(moment int64) []written {
	return slices.DeleteFunc(slices.Clone(log.batches), func(w written) bool { return w.at > moment })
}

// afterRetention removes some first batches, up to a point at which no transaction is open.
func afterRetention(random *rand.Rand, batches []written) []written {
	starts := []int{0}
	isOpen := map[*transaction]bool{}
	for i, w := range batches {
		if len(isOpen) == 0 {
			starts = append(starts, i)
		}
		isOpen[w.of] = true
		if w.isMarker {
			delete(isOpen, w.of)
		}
	}
	return batches[[]int{0, 0, starts[len(starts)-1]}[random.IntN(3)]:]
}
