package indexcheck

import (
	"context"
	"io"
	"slices"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/broker/isolation"
	"github.com/kafsck/kafsck/internal/kafka/broker/logsegment"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file lists the transactions of a segment, which show whom a damaged index misleads. The check of a .txnindex
// keeps only the aborted ones, so this takes another pass over the headers.

// transaction is the part of a transaction that is in one segment, and at or above the log start offset.
type transaction struct {
	producer int64
	aborted  bool
	marker   int64 // offset; −1 if the segment has none
	// previousAbort is the offset of the producer's previous abort marker in the segment, or −1.
	previousAbort int64

	// These describe its batches with records. firstEnd is 0 if the segment has only its marker.
	first     int64 // base offset of the first batch
	firstLast int64 // last offset of the first batch
	firstEnd  int64 // position after the first batch
	last      int64 // last offset of the last batch
}

func (t *transaction) hasRecords() bool { return t.firstEnd > 0 }

// transactions are those of a segment, in the order of their first batches.
type transactions struct {
	all []transaction
	// complete is false if the log is damaged, or has more transactions than are kept.
	complete bool
	// spanningFrom is the lowest first offset of the transactions that begin before the segment, and are aborted after it.
	// It is −1 if there is none.
	spanningFrom int64
}

const mostTransactions = 1 << 19

// listTransactions reads the transactions of the log, once.
func (s *Loaded) listTransactions(ctx context.Context) *transactions {
	if s.transactions == nil {
		s.transactions = &transactions{spanningFrom: -1}
		s.transactions.complete = s.transactions.read(ctx, s) && s.logIsIntact()
		s.markLaterAborts()
	}
	return s.transactions
}

// read adds the transactions of the log, and reports whether it has reached the end.
func (list *transactions) read(ctx context.Context, s *Loaded) bool {
	latest := map[int64]int{} // by producer, an index into list.all
	var decoder recordbatch.Decoder
	h := logsegment.NewHeaders(s.Log, s.End.Size, 0, s.End.Size, "", kafkaversion.Latest)
	for ctx.Err() == nil && len(list.all) < mostTransactions {
		b, thrown, err := h.Next()
		if b == nil {
			return thrown == nil && err == nil
		}
		if !b.IsTransactional() || b.Count == 0 || b.LastOffset() < s.LogStart {
			continue
		}
		i, isKnown := latest[b.ProducerID]
		if !isKnown || list.all[i].marker >= 0 {
			next := transaction{producer: b.ProducerID, marker: -1, previousAbort: -1}
			if isKnown {
				next.previousAbort = list.all[i].latestAbort()
			}
			i = len(list.all)
			latest[b.ProducerID] = i
			list.all = append(list.all, next)
		}
		t := &list.all[i]
		if !b.IsControl() {
			t.add(b)
			continue
		}
		if h.Load() != nil {
			return false
		}
		kind, _ := isolation.ControlType(&decoder, b)
		t.marker = b.LastOffset()
		t.aborted = kind == recordbatch.ControlAbort
	}
	return false
}

func (t *transaction) add(b *recordbatch.Batch) {
	if !t.hasRecords() {
		t.first = b.BaseOffset()
		t.firstLast = b.LastOffset()
		t.firstEnd = b.EndPosition()
	}
	t.last = b.LastOffset()
}

// latestAbort returns the offset of the producer's last abort marker up to the end of t, or −1.
func (t *transaction) latestAbort() int64 {
	if t.aborted {
		return t.marker
	}
	return t.previousAbort
}

// markLaterAborts finds out which transactions without a marker here are aborted in a later segment. Like a broker,
// it reads the later .txnindex files until an entry shows that all of them have ended.
func (s *Loaded) markLaterAborts() {
	unended := map[int64]*transaction{}
	for i := range s.transactions.all {
		if t := &s.transactions.all[i]; t.marker < 0 {
			unended[t.producer] = t
		}
	}
	const mostFiles = 64
	files := 0
	for i := 0; i < len(s.Later) && files < mostFiles; i++ {
		if s.Later[i].TxnIndex == nil {
			continue
		}
		files++
		for _, e := range readAborts(&s.Later[i]) {
			if t := unended[e.ProducerID]; t != nil && e.FirstOffset <= t.last {
				t.aborted = true
			}
			spans := 0 <= e.FirstOffset && e.FirstOffset < s.Files.BaseOffset && s.LogStart < s.Files.BaseOffset && !s.IsFirst
			if from := &s.transactions.spanningFrom; spans && (*from < 0 || e.FirstOffset < *from) {
				*from = e.FirstOffset
			}
			if e.LastStableOffset >= s.End.Next {
				return
			}
		}
	}
}

// readAborts returns the entries of a segment's .txnindex, as far as they can be read.
func readAborts(segment *logdir.Segment) (all []indexfile.TxnEntry) {
	logdir.Parse(segment.TxnIndex, func(f io.ReaderAt, size int64) (struct{}, error) {
		for e, err := range indexfile.NewTxnReader(f, size, segment.BaseOffset).EntriesBetween(0, mostTransactions) {
			if err != nil {
				break
			}
			all = append(all, e)
		}
		return struct{}{}, nil
	})
	return all
}

// mayHaveAborts reports whether the segment or a later one lists an aborted transaction.
func (s *Loaded) mayHaveAborts() bool {
	hasAborts := func(segment logdir.Segment) bool { return segment.TxnIndex != nil && segment.TxnIndex.Size > 0 }
	return hasAborts(s.Files) || slices.ContainsFunc(s.Later, hasAborts)
}
