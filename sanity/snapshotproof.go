package sanity

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
)

// After compaction, deletion or a loss, a correct producer snapshot can differ from a replay of the log. Two facts still hold:
// a marker ends a transaction, and nothing else does where the log is complete. This file checks a snapshot against them.

// snapshotProof looks for a transaction about which a snapshot is certainly wrong. The zero value finds none.
type snapshotProof struct {
	producers *producers
	file      string
	// reachesSnapshot means that no offsets are missing directly before the snapshot.
	reachesSnapshot bool
	listed          map[int64]int64 // the first offsets of the snapshot's open transactions, by producer

	finding *finding.Finding // about the first fault, or nil
	// lacksTransaction means that a broker which loads the file forgets records of an open transaction.
	lacksTransaction bool
}

// newSnapshotProof begins the check of a snapshot, after some of the log before it has been read.
func (p *partitionCheck) newSnapshotProof(snapshot *logdir.Entry) snapshotProof {
	offset := snapshot.ParsedName.BaseOffset
	followsAllProducers := !p.distrust.partition.any(tooManyProducers) && !p.producers.sawWrongOffsets
	if !p.verifiesChecksums() || !followsAllProducers || p.lastOffset >= offset {
		return snapshotProof{}
	}
	return snapshotProof{producers: &p.producers, file: snapshot.Path, reachesSnapshot: p.lastOffset+1 == offset, listed: map[int64]int64{}}
}

// add checks that the log hasn't ended the transaction of an entry, and has it if it must.
func (s *snapshotProof) add(e *statefile.ProducerEntry) {
	if s.producers == nil || !e.InTransaction() {
		return
	}
	first := e.CurrentTxnFirstOffset
	s.listed[e.ProducerID] = first
	beginsInCompletePart := s.reachesSnapshot && first >= s.producers.completeFrom
	inLog := s.producers.openSince(e.ProducerID)
	switch v := s.producers.get(e.ProducerID); {
	case v != nil && first < v.lastMarker:
		s.prove(v.lastMarker, "producer %d has %s in the snapshot, but has a marker at offset %d", e.ProducerID, describeOpen(first), v.lastMarker)
	case beginsInCompletePart && (inLog < 0 || inLog > first):
		s.prove(first, "producer %d has %s in the snapshot, but %s in the log", e.ProducerID, describeOpen(first), describeOpen(inLog))
	}
}

// end checks that the snapshot has listed all transactions that are certainly open.
func (s *snapshotProof) end() {
	if !s.reachesSnapshot {
		return
	}
	for v := range s.producers.inTransaction {
		certain := s.producers.certainlyOpenAt(v)
		switch first, isListed := s.listed[v.id]; {
		case certain < 0, isListed && first <= certain:
			continue
		case isListed:
			s.prove(certain, "producer %d has %s in the snapshot, but that transaction has records at offset %d", v.id, describeOpen(first), certain)
		default:
			s.prove(certain, "producer %d has a transaction open since offset %d, but the snapshot doesn't have it", v.id, certain)
		}
		s.lacksTransaction = true
	}
}

func (s *snapshotProof) prove(offset int64, format string, args ...any) {
	if s.finding != nil {
		return
	}
	s.finding = new(finding.At(finding.SnapshotMismatch, s.file))
	s.finding.Offset = offset
	s.finding.LastOffset = offset
	s.finding.Message = fmt.Sprintf(format, args...)
}
