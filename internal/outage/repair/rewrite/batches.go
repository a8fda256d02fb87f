package rewrite

import (
	"cmp"
	"context"
	"io"
	"iter"
	"maps"
	"slices"
	"sort"
	"time"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/inventory"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/verdict"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/broker/leaderepoch"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/merge"
	"github.com/kafsck/kafsck/internal/segments/salvage"
	"github.com/kafsck/kafsck/recordbatch"
)

// splice yields the batches of pieces, reading each piece from the copy that supplies it. It reads
// each log once.
func (l *Log) splice(ctx context.Context, pieces []merge.Piece) survey.Batches {
	return func(yield func(*intact.Entry, error) bool) {
		// Each copy has one open cursor. reading says which of the copy's segments it is in.
		cursors, reading := map[*verdict.Copy]*intact.Cursor{}, map[*verdict.Copy]*inventory.Segment{}
		defer func() {
			for _, c := range cursors {
				c.Stop()
			}
		}()
		for _, piece := range pieces {
			from := piece.Source
			if from == nil {
				continue
			}
			if reading[from] != piece.Segment {
				if c := cursors[from]; c != nil {
					c.Stop()
				}
				cursors[from] = intact.NewCursor(l.Partition.ReplicaOf(from).Logs[piece.Segment.Base].BatchesNear(ctx, piece.First))
				reading[from] = piece.Segment
			}
			for k := range cursors[from].UpTo(piece.Last) {
				// Skip the batches before the piece, whose offsets come from another copy.
				if k.Last >= piece.First && !yield(k, nil) {
					return
				}
			}
			if err := cursors[from].Err; err != nil {
				yield(nil, err)
				return
			}
		}
	}
}

// batchesOf yields the batches of pieces, with the markers that were in their holes.
func (l *Log) batchesOf(ctx context.Context, pieces []merge.Piece) iter.Seq2[*recordbatch.Batch, error] {
	return func(yield func(*recordbatch.Batch, error) bool) {
		timestamp, err := l.timestampBefore(ctx, pieces)
		if err != nil {
			yield(nil, err)
			return
		}
		c := intact.NewCursor(l.splice(ctx, pieces))
		defer c.Stop()
		for _, piece := range pieces {
			for e := range c.UpTo(piece.Last) {
				// A copy may have an empty placeholder from an earlier repair. In __transaction_state, that can
				// hang the transaction coordinator, so it is replaced by one with a record.
				e.ReplaceUnsafePlaceholder(l.Partition.Name.String())
				timestamp = latestKnown(timestamp, &e.Batch)
				if !yield(&e.Batch, nil) {
					return
				}
			}
			if c.Err != nil {
				yield(nil, c.Err)
				return
			}
			if piece.Source != nil {
				continue
			}
			for _, data := range l.closeHole(piece.Span, timestamp) {
				if !yield(&intact.Made(data).Batch, nil) {
					return
				}
			}
		}
	}
}

// timestampBefore returns the timestamp for a hole with which pieces begin, which is that of the target's batch before
// it. It is logcheck.NoTimestamp if there is no such hole or batch.
func (l *Log) timestampBefore(ctx context.Context, pieces []merge.Piece) (timestamp int64, err error) {
	timestamp = logcheck.NoTimestamp
	if len(pieces) == 0 || pieces[0].Source != nil {
		return timestamp, nil
	}
	all := l.Target.Pieces
	i := sort.Search(len(all), func(i int) bool { return all[i].Last >= pieces[0].First }) - 1
	for i >= 0 && all[i].Source == nil {
		i--
	}
	if i < 0 {
		return timestamp, nil
	}
	lastBatch := all[i]
	lastBatch.First = lastBatch.Last
	if timestamp, err = l.lastTimestamp(ctx, lastBatch); timestamp != logcheck.NoTimestamp || err != nil {
		return timestamp, err
	}
	return l.lastTimestamp(ctx, all[i])
}

// lastTimestamp returns the timestamp of the last batch of a piece that has one, or logcheck.NoTimestamp.
func (l *Log) lastTimestamp(ctx context.Context, piece merge.Piece) (timestamp int64, err error) {
	timestamp = logcheck.NoTimestamp
	for e, err := range l.splice(ctx, []merge.Piece{piece}) {
		if err != nil {
			return timestamp, err
		}
		timestamp = latestKnown(timestamp, &e.Batch)
	}
	return timestamp, nil
}

// latestKnown returns the timestamp of a batch, or the earlier one if the batch has none.
func latestKnown(earlier int64, b *recordbatch.Batch) int64 {
	if b.MaxTimestamp > 0 {
		return b.MaxTimestamp
	}
	return earlier
}

// WriteSegment writes the batches of one of the target's new segments. If they have no timestamps, as in format v0, a
// broker dates them by their file. fileDate is then the modification time that the new file needs, and otherwise zero.
func (l *Log) WriteSegment(ctx context.Context, w io.Writer, s merge.Segment) (fileDate time.Time, err error) {
	dated := false
	for b, err := range l.batchesOf(ctx, s.Pieces) {
		if err == nil {
			_, err = b.WriteTo(w)
		}
		if err != nil {
			return time.Time{}, err
		}
		dated = dated || b.MaxTimestamp >= 0
	}
	for _, piece := range slices.Backward(s.Pieces) {
		if piece.Source != nil && !dated {
			// The extra second keeps a backup tool from taking a corrected file of the same size for the old one.
			source := l.Partition.ReplicaOf(piece.Source).Logs[piece.Segment.Base]
			return source.ModTime.Add(time.Second), nil
		}
	}
	return time.Time{}, nil
}

// closeHole returns the batches that take the place of lost ones. timestamp is that of the batch before them.
func (l *Log) closeHole(hole offsets.Span, timestamp int64) (batches [][]byte) {
	markers := l.Markers // by rising offsets
	// closed means that a marker has the hole's last offset, so that there is no room for a placeholder.
	closed := false
	first := sort.Search(len(markers), func(i int) bool { return markers[i].Offset >= hole.First })
	for _, m := range markers[first:] {
		if !hole.Has(m.Offset) {
			break
		}
		epoch, _ := l.Terms.Epochs.At(m.Offset)
		batches = append(batches, recordbatch.WithOffset(m.Batch, m.Offset, epoch))
		closed = m.Offset == hole.Last
	}
	// Formats without leader epochs have no placeholders either.
	if epoch, ok := l.Terms.Epochs.At(hole.Last); ok && !closed {
		batches = append(batches, evidence.Placeholder(l.Partition.Name.String(), hole.Last, epoch, timestamp))
	}
	return batches
}

// FindMarkers looks at the transactions whose markers may have been in the holes of the new segments. choose returns
// the outcome that the operator has chosen for a transaction, or "".
func (l *Log) FindMarkers(ctx context.Context, s *store.Store, choose func(salvage.Transaction) salvage.Outcome) (err error) {
	lost := l.writtenHoles()
	l.Markers = nil
	l.Undecided = nil
	if lost == nil {
		return nil
	}
	var witnesses []*logdir.Partition // copies that haven't diverged, whose files may show how a transaction ended
	for _, o := range l.Partition.Replicas {
		if files := cmp.Or(o.Listing, o.FetchedFiles); files != nil && o.DivergesAt == leaderepoch.NoLimit {
			witnesses = append(witnesses, files)
		}
	}
	sources := salvage.Sources{Replicas: witnesses, Store: s, ClusterID: l.Partition.ClusterID, Choose: choose}
	sources.Purged = l.purgedTransactions(witnesses, lost[0].First)
	if abandoned := l.Replica.Abandoned(); abandoned != nil {
		sources.StaysOpen = abandoned.IsPending
		sources.Appended = abandoned.Room
	}
	sources.DeletedBelow = l.deletedBelow()
	targetBatches, earlier := l.batchesAroundHoles(ctx, lost[0].First, sources.Purged)
	sources.Earlier = earlier
	sources.IntactTo = make(map[string]int64)
	for _, o := range l.Partition.Replicas {
		maps.Copy(sources.IntactTo, o.IntactTo())
	}
	l.Markers, l.Undecided, err = salvage.LostMarkers(ctx, targetBatches, lost, sources)
	return err
}

// AwaitsOutcome reports whether the log can't be written before the operator says how a transaction ended.
func (l *Log) AwaitsOutcome() bool {
	return slices.ContainsFunc(l.Undecided, func(u salvage.Undecided) bool {
		// An undecided lost end of the log stays missing, so a transaction whose marker was there needn't wait.
		staysOpen := l.Terms.EndUndecided && u.Hole.First >= l.Target.End
		return !staysOpen
	})
}

// OnlyEndIsUndecided reports whether a replica waits only for markers in the lost end of the log. That is so if no
// copy has a batch from the first undecided hole on, and the repair would write no marker there either.
func (l *Log) OnlyEndIsUndecided() bool {
	from := slices.MinFunc(l.Undecided, func(a, b salvage.Undecided) int { return cmp.Compare(a.Hole.First, b.Hole.First) }).Hole.First
	allLost := offsets.Between(from, l.Partition.Verdict.End).Minus(l.Partition.Verdict.Lost) == nil
	return allLost && !slices.ContainsFunc(l.Markers, func(m salvage.Marker) bool { return m.Offset >= from })
}
