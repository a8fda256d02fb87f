package cluster

import (
	"bytes"
	"errors"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/topics"
	"github.com/kafsck/kafsck/internal/topics/message"
	"github.com/kafsck/kafsck/internal/topics/topiclog"
	"github.com/kafsck/kafsck/recordbatch"
)

// The types of the records that begin and end a metadata transaction.
const (
	beginTransaction = "BEGIN_TRANSACTION_RECORD"
	endTransaction   = "END_TRANSACTION_RECORD"
	abortTransaction = "ABORT_TRANSACTION_RECORD"
)

// replay applies the records of the KRaft metadata log or of a snapshot to an image. It holds back the records of a
// metadata transaction until its end, because it may be aborted.
type replay struct {
	image   *Image
	records int64 // decoded records, without control records
	skipped int64 // records that couldn't be decoded

	// open means that a metadata transaction has begun; name and pending are its name and its records.
	open    bool
	name    *string
	pending []pendingRecord
}

type pendingRecord struct {
	offset int64
	value  []byte
}

// errUnmatchedTransaction means that a transaction begins inside another, or that none is open at
// an end.
var errUnmatchedTransaction = errors.New("transactions of metadata records don't match")

// record applies r or holds it back. It returns an error if a record refers to something that doesn't exist, such as
// an unknown topic, or if the beginnings and ends of transactions don't match.
func (p *replay) record(r *topiclog.Record) error {
	if r.Err != nil {
		p.skipped++
		return nil
	}
	p.records++
	switch r.Type {
	case beginTransaction:
		wasOpen := p.open
		p.open, p.name, p.pending = true, r.Value.Get("name").TextOrNil(), nil
		if wasOpen {
			return errUnmatchedTransaction
		}
	case endTransaction, abortTransaction:
		return p.end(r.Type == endTransaction)
	default:
		if p.open {
			p.pending = append(p.pending, pendingRecord{r.Offset, bytes.Clone(r.RawValue)})
			return nil
		}
		return p.image.apply(r.Type, &r.Value.Value)
	}
	return nil
}

// end ends the open transaction, and applies or discards its records.
func (p *replay) end(apply bool) error {
	pending := p.pending
	wasOpen := p.open
	p.open, p.name, p.pending = false, nil, nil
	if !wasOpen {
		return errUnmatchedTransaction
	}
	var errs []error
	for _, r := range pending {
		if apply {
			var noKey []byte
			d := topics.ClusterMetadata.Decode(r.offset, noKey, r.value)
			errs = append(errs, p.image.apply(d.Type, &d.Value.Value))
		}
	}
	return errors.Join(errs...)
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

// missingReferenceFinding returns the finding for a record that refers to something that doesn't
// exist.
func missingReferenceFinding(file string, b *recordbatch.Batch, offset int64, err error) finding.Finding {
	f := finding.At(finding.MetadataReference, file)
	f.Position, f.EndPosition = b.Position, b.EndPosition()
	f.Offset, f.LastOffset = offset, offset
	f.Message = err.Error()
	return f
}
