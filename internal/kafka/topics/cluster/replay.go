package cluster

import (
	"bytes"
	"errors"
	"slices"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/message"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
	"github.com/kafsck/kafsck/recordbatch"
)

// The types of the records that begin and end a metadata transaction.
const (
	beginTransaction = "BEGIN_TRANSACTION_RECORD"
	endTransaction   = "END_TRANSACTION_RECORD"
	abortTransaction = "ABORT_TRANSACTION_RECORD"
)

// replay applies the records of the KRaft metadata log or of a snapshot to an image, and reports those at which
// Kafka's replay fails. It holds back the records of a metadata transaction until its end, because it may be aborted.
type replay struct {
	image      *Image
	report     func(finding.Finding)
	inSnapshot bool
	// incomplete means that the image lacks earlier records, so that it can't show whether Kafka accepts a later one.
	incomplete bool

	records int64 // decoded records, without control records
	skipped int64 // records that couldn't be decoded
	// firstFailure is where the first record is that Kafka refuses or can't decode; nil if there is none.
	firstFailure *location
	// refusedBySome has the first record that each range of releases refuses.
	refusedBySome []Refusal

	// open means that a metadata transaction has begun; name and pending are its name and its records.
	open      bool
	name      *string
	pending   []pendingRecord
	discarded int // the number of transactions whose records were checked, but not applied
}

// location is where a record is.
type location struct {
	file                  string
	position, endPosition int64 // of its batch
	baseOffset            int64 // of its batch
	offset                int64
}

type pendingRecord struct {
	location
	value []byte
}

// Refusal is a record that only some of the releases that can run the cluster fail to replay.
type Refusal struct {
	Releases kafkaversion.Range
	Reason   string
}

// The errors for records that begin or end a metadata transaction.
var (
	errNestedTransaction     = errors.New("a transaction of metadata records begins inside another one")
	errNoTransaction         = errors.New("a transaction of metadata records ends, but none has begun")
	errTransactionInSnapshot = errors.New("a snapshot can't contain a transaction of metadata records")
)

// record applies a record of a file, or holds it back.
func (p *replay) record(file string, r *topiclog.Record) {
	at := location{file: file, position: r.Batch.Position, endPosition: r.Batch.EndPosition(), baseOffset: r.Batch.BaseOffset(), offset: r.Offset}
	if r.Err != nil {
		p.skipped++
		if r.Damaged() { // the reader has reported it
			p.noteFailure(at)
		}
		// A record of an unknown type, such as a vendor's own, is taken to change nothing that Kafka's records refer to.
		_, unknownType := errors.AsType[*topics.UnknownTypeError](r.Err)
		p.incomplete = p.incomplete || !unknownType
		return
	}
	p.records++
	isBoundary := r.Type == beginTransaction || r.Type == endTransaction || r.Type == abortTransaction
	switch {
	case isBoundary && p.inSnapshot:
		p.refuse(at, errTransactionInSnapshot)
	case r.Type == beginTransaction:
		if p.open {
			p.checkPending()
			p.refuse(at, errNestedTransaction)
		}
		p.open, p.name, p.pending = true, r.Value.Get("name").TextOrNil(), nil
	case isBoundary:
		p.end(at, r.Type == endTransaction)
	case p.open:
		p.pending = append(p.pending, pendingRecord{at, bytes.Clone(r.RawValue)})
	default:
		p.apply(p.image, at, r.Type, &r.Value.Value)
	}
}

// apply applies a record to an image, and reports it if Kafka refuses it.
func (p *replay) apply(im *Image, at location, kind string, v *message.Value) {
	err := im.apply(kind, v)
	some, dependsOnRelease := errors.AsType[*releaseError](err)
	switch {
	case err == nil:
	case !dependsOnRelease || im.needsOneOf(some.releases):
		p.refuse(at, err)
	case !p.incomplete && !slices.ContainsFunc(p.refusedBySome, func(r Refusal) bool { return r.Releases == some.releases }):
		p.refusedBySome = append(p.refusedBySome, Refusal{Releases: some.releases, Reason: some.reason})
	}
}

// refuse reports a record at which Kafka's replay fails.
func (p *replay) refuse(at location, err error) {
	if p.incomplete {
		return
	}
	f := finding.At(finding.MetadataReference, at.file)
	f.Position, f.EndPosition = at.position, at.endPosition
	f.Offset, f.LastOffset = at.offset, at.offset
	f.Message = err.Error()
	p.report(f)
	p.noteFailure(at)
}

// noteFailure keeps the earliest failure. The records of a transaction are checked late, so it may not come first.
func (p *replay) noteFailure(at location) {
	if p.firstFailure == nil || at.offset < p.firstFailure.offset {
		p.firstFailure = &at
	}
}

// end ends the open transaction, and applies or discards its records.
func (p *replay) end(at location, commit bool) {
	switch {
	case !p.open:
		p.refuse(at, errNoTransaction)
	case commit:
		p.applyPending(p.image)
	default:
		p.checkPending()
	}
	p.open, p.name, p.pending = false, nil, nil
}

func (p *replay) applyPending(im *Image) {
	for _, r := range p.pending {
		var noKey []byte
		d := topics.ClusterMetadata.Decode(r.offset, noKey, r.value)
		p.apply(im, r.location, d.Type, &d.Value.Value)
	}
}

// mostDiscarded limits the transactions that checkPending checks, because each costs a copy of the image. Kafka only
// aborts one if its controller fails while it creates the cluster or migrates it from ZooKeeper.
const mostDiscarded = 10

// checkPending checks the records of a transaction that isn't committed, without changing the image. Kafka applies
// them as they come, and only takes them back at an abort, so it fails at a wrong one too.
func (p *replay) checkPending() {
	if len(p.pending) > 0 && p.discarded < mostDiscarded {
		p.discarded++
		p.applyPending(p.image.scratchCopy())
	}
}

// control applies a control record of the quorum. It returns the timestamp in the
// header of a snapshot (a .checkpoint file), and −1 for other records.
func (p *replay) control(c recordbatch.Control, value []byte) (timestamp int64) {
	if c.IsEndTransaction {
		return -1
	}
	m, err := message.ReadControl(int16(c.Type), value)
	if err != nil {
		p.skipped++
		return -1
	}
	switch c.Type {
	case recordbatch.ControlLeaderChange:
		p.image.LeaderID = int32(m.Get("leaderId").Int)
	case recordbatch.ControlSnapshotHeader:
		return m.Get("lastContainedLogTimestamp").Int
	case recordbatch.ControlKRaftVersion:
		p.image.KRaftVersion = int16(m.Get("kRaftVersion").Int)
	case recordbatch.ControlKRaftVoters:
		p.image.Voters = voters(m.Get("voters"))
	}
	return -1
}

func voters(v *message.Value) []Voter {
	list := make([]Voter, len(v.Items))
	for i := range v.Items {
		item := &v.Items[i]
		list[i] = Voter{
			ID: int32(item.Get("voterId").Int), DirectoryID: item.Get("voterDirectoryId").UUID(),
			Endpoints: endpoints(item.Get("endpoints")),
		}
	}
	return list
}
