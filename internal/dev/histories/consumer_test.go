//go:build kafka

package histories

import (
	"bytes"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/recordbatch"
)

// storedBatch is what a read_committed consumer needs to know about a batch.
type storedBatch struct {
	first, last int64
	producer    int64
	segment     int
	hasRecords  bool // of a transaction
	aborts      bool
}

// storedLog is a partition as a broker serves it.
type storedLog struct {
	batches    []storedBatch
	txnIndexes []storedIndex
}

// storedIndex is a .txnindex with entries.
type storedIndex struct {
	file    string
	segment int
	content []byte
}

func readStoredLog(t *testing.T, partition string, logStart int64) *storedLog {
	l := &storedLog{}
	var decoder recordbatch.Decoder
	for segment, file := range glob(t, partition, "*.log") {
		content := read(t, file)
		for b, err := range recordbatch.NewScanner(bytes.NewReader(content), int64(len(content)), recordbatch.Options{}).Batches() {
			must(t, err)
			stored := storedBatch{first: b.Offset, last: b.LastOffset(), producer: b.ProducerID, segment: segment}
			stored.hasRecords = b.IsTransactional() && !b.IsControl() && b.Count > 0
			if decoder.Reset(b); b.IsControl() && decoder.Next() {
				marker, err := recordbatch.ParseControl(decoder.Record())
				must(t, err)
				stored.aborts = marker.Type == recordbatch.ControlAbort
			}
			if stored.last >= logStart {
				l.batches = append(l.batches, stored)
			}
		}
		index := strings.TrimSuffix(file, ".log") + ".txnindex"
		if info, err := os.Stat(index); err == nil && info.Size() > 0 {
			l.txnIndexes = append(l.txnIndexes, storedIndex{index, segment, read(t, index)})
		}
	}
	return l
}

// droppedBatches returns the offsets of the batches that a consumer drops as aborted, in two fetches from each batch:
// one of only that batch, and one up to the end of its segment.
func (l *storedLog) droppedBatches() (dropped []int64) {
	for i, b := range l.batches {
		end := i + 1
		for end < len(l.batches) && l.batches[end].segment == b.segment {
			end++
		}
		dropped = slices.Concat(dropped, l.fetch(l.batches[i:i+1]), l.fetch(l.batches[i:end]))
	}
	return dropped
}

// fetch returns the offsets of the batches that a consumer drops from one response (CompletedFetch).
func (l *storedLog) fetch(batches []storedBatch) (dropped []int64) {
	var aborted []indexfile.TxnEntry
	for _, index := range l.txnIndexes {
		if index.segment < batches[0].segment {
			continue
		}
		reader := indexfile.NewTxnReader(bytes.NewReader(index.content), int64(len(index.content)), 0)
		complete := false
		aborted, complete, _ = reader.CollectAborted(batches[0].first, batches[len(batches)-1].last+1, aborted) // no version is changed
		if complete {
			break
		}
	}
	aborting := map[int64]bool{}
	for _, b := range batches {
		aborted = slices.DeleteFunc(aborted, func(e indexfile.TxnEntry) bool {
			hasBegun := e.FirstOffset <= b.last
			aborting[e.ProducerID] = aborting[e.ProducerID] || hasBegun
			return hasBegun
		})
		switch {
		case b.aborts:
			aborting[b.producer] = false
		case b.hasRecords && aborting[b.producer]:
			dropped = append(dropped, b.first)
		}
	}
	return dropped
}
