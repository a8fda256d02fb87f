package indexcheck

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// step is a batch with one offset.
type step struct {
	producer int64
	kind     stepKind
}

type stepKind int

const (
	plainRecord stepKind = iota
	txnRecord
	txnEmptied // the cleaner has removed its record
	txnAbort
	txnCommit
)

// The steps of the producers 1 and 2.
var (
	plain   = step{-1, plainRecord}
	data1   = step{1, txnRecord}
	empty1  = step{1, txnEmptied}
	abort1  = step{1, txnAbort}
	commit1 = step{1, txnCommit}
	data2   = step{2, txnRecord}
	abort2  = step{2, txnAbort}
	commit2 = step{2, txnCommit}
)

// stepSize is the size of a marker, and of every other step but an emptied one.
const stepSize = 78

func (s step) batch(offset int64) batchtest.Batch {
	b := batchtest.NewBatch(offset, 1000, batchtest.Record{Value: []byte("ten bytes.")})
	switch s.kind {
	case plainRecord:
		return b
	case txnAbort, txnCommit:
		return batchtest.Marker(offset, 1000, s.producer, 0, s.kind == txnCommit, 0)
	case txnEmptied:
		b = batchtest.EmptyBatch(offset, 0, 1000)
	}
	return b.WithAttributes(batchtest.AttrTransactional).WithProducer(s.producer, 0, 0)
}

// txnSegment describes a segment with transactions, and its surroundings.
type txnSegment struct {
	base     int64
	log      []step
	index    pairs           // nil if there is no .index
	aborts   aborts          // nil if there is no .txnindex
	later    []aborts        // the .txnindex of each later segment
	open     map[int64]int64 // by producer, the first offset of a transaction that began in an earlier segment
	logStart int64
	end      End // without the size and the offsets
}

// load writes the files, and checks the .txnindex. Earlier segments are assumed unless the base offset is 0.
func (c txnSegment) load(t *testing.T) *Loaded {
	t.Helper()
	var log []byte
	for i, s := range c.log {
		log = s.batch(c.base + int64(i)).Append(log)
	}
	end := c.end
	end.Size = int64(len(log))
	end.LastOffset = c.base + int64(len(c.log)) - 1
	if !end.Newest {
		end.Next = end.LastOffset + 1
	}
	segments := partitionWith(t, c.files(log)).Segments
	return &Loaded{
		Files:    segments[0],
		Later:    segments[1:],
		IsFirst:  c.base == 0,
		Log:      bytes.NewReader(log),
		End:      end,
		LogStart: c.logStart,
		Txns:     c.checkAborts(t, &end),
	}
}

func (c txnSegment) files(log []byte) map[string][]byte {
	files := map[string][]byte{}
	add := func(base int64, suffix string, content []byte) {
		files[fmt.Sprintf("%020d.%s", base, suffix)] = content
	}
	add(c.base, "log", log)
	if c.index != nil {
		var index []byte
		for _, e := range c.index {
			index = batchtest.AppendIndex(index, c.base, batchtest.IndexEntry{Offset: e[0], Position: e[1]})
		}
		add(c.base, "index", index)
	}
	if c.aborts != nil {
		add(c.base, "txnindex", c.aborts.encode())
	}
	for i, entries := range c.later {
		base := c.base + int64(len(c.log)+10*i)
		add(base, "log", nil)
		if entries != nil {
			add(base, "txnindex", entries.encode())
		}
	}
	return files
}

// checkAborts compares the .txnindex with the log, as a reader does that has seen the whole partition.
func (c txnSegment) checkAborts(t *testing.T, end *End) *Txns {
	x := txnsOf(t, c.base, c.aborts.encode())
	open := map[int64]int64{}
	maps.Copy(open, c.open)
	lastMarker := map[int64]int64{1: -1, 2: -1}
	for i, s := range c.log {
		offset := c.base + int64(i)
		b := Batch{FirstOffset: offset, LastOffset: offset, ProducerID: s.producer, Transactional: s.kind == txnRecord}
		first, isOpen := open[s.producer]
		if !isOpen {
			first = -1
		}
		if s.kind == txnRecord && !isOpen {
			open[s.producer] = offset
		}
		if s.kind == txnAbort || s.kind == txnCommit {
			delete(open, s.producer)
			stable := offset + 1
			for _, other := range open {
				stable = min(stable, other)
			}
			if s.kind == txnAbort {
				b.Abort = &Abort{ProducerID: s.producer, FirstOffset: first, Stable: stable, After: lastMarker[s.producer], Known: true}
			}
			lastMarker[s.producer] = offset
		}
		x.Batch(&b)
	}
	x.End(end)
	return x
}

func TestTransactionsOfASegment(t *testing.T) {
	for _, c := range []struct {
		name    string
		segment txnSegment
		want    []transaction
	}{
		{
			"several batches among other records",
			txnSegment{log: []step{data1, plain, data1, abort1}},
			[]transaction{{producer: 1, aborted: true, marker: 3, previousAbort: -1, firstEnd: stepSize, last: 2}},
		},
		{
			"an abort stays the previous one after a commit",
			txnSegment{log: []step{abort1, commit1, data1}},
			[]transaction{
				{producer: 1, aborted: true, marker: 0, previousAbort: -1},
				{producer: 1, marker: 1, previousAbort: 0},
				{producer: 1, marker: -1, previousAbort: 0, first: 2, firstLast: 2, firstEnd: 3 * stepSize, last: 2},
			},
		},
		{
			"an emptied batch has no records",
			txnSegment{log: []step{empty1, abort1}},
			[]transaction{{producer: 1, aborted: true, marker: 1, previousAbort: -1}},
		},
		{
			"only what is at or above the log start offset",
			txnSegment{log: []step{data1, data1}, logStart: 1},
			[]transaction{{producer: 1, marker: -1, previousAbort: -1, first: 1, firstLast: 1, firstEnd: 2 * stepSize, last: 1}},
		},
	} {
		if got := c.segment.load(t).listTransactions(t.Context()); !slices.Equal(got.all, c.want) || !got.complete {
			t.Errorf("%s: %+v, want %+v", c.name, *got, c.want)
		}
	}
}

func TestTheTransactionsAreIncompleteIfAHeaderIsUnreadable(t *testing.T) {
	log := append(data1.batch(0).Encode(), make([]byte, stepSize)...)
	s := &Loaded{Log: bytes.NewReader(log), End: End{Size: int64(len(log))}}
	if got := s.listTransactions(t.Context()); got.complete || len(got.all) != 1 {
		t.Errorf("got %+v", *got)
	}
}

func TestATransactionThatIsAbortedInALaterSegment(t *testing.T) {
	// The segment has offset 10, and the next one begins at 11.
	unended := []step{data1}
	for _, c := range []struct {
		name  string
		log   []step
		later []aborts
		want  bool
	}{
		{"in the next segment", unended, []aborts{{{1, 10, 12, 13}}}, true},
		{"after a segment without aborts", unended, []aborts{nil, {{1, 10, 22, 23}}}, true},
		{"after an abort that leaves it open", unended, []aborts{{{2, 11, 12, 10}, {1, 10, 13, 14}}}, true},
		{"a broker stops at an entry that shows its end", unended, []aborts{{{2, 11, 12, 11}, {1, 10, 13, 14}}}, false},
		{"only the producer's next transaction is aborted", unended, []aborts{{{1, 12, 13, 14}}}, false},
		{"a marker in this segment has committed it", []step{data1, commit1}, []aborts{{{1, 10, 13, 14}}}, false},
	} {
		s := txnSegment{base: 10, log: c.log, later: c.later}.load(t)
		if got := s.listTransactions(t.Context()).all[0].aborted; got != c.want {
			t.Errorf("%s: aborted is %t", c.name, got)
		}
	}
}

func TestOnlySoManyLaterFilesAreRead(t *testing.T) {
	for filesBefore, want := range map[int]bool{63: true, 64: false} {
		s := txnSegment{log: []step{data1}, later: []aborts{{{2, 1, 2, 0}}, nil, {{1, 0, 22, 23}}}}.load(t)
		// The segment without a .txnindex doesn't count.
		s.Later = append(slices.Repeat(s.Later[:1], filesBefore), s.Later[1:]...)
		if got := s.listTransactions(t.Context()).all[0].aborted; got != want {
			t.Errorf("after %d files: aborted is %t", filesBefore, got)
		}
	}
}

func TestAnAbortedTransactionThatSpansTheSegment(t *testing.T) {
	const none = -1
	for _, c := range []struct {
		name     string
		later    aborts
		logStart int64
		isFirst  bool
		want     int64
	}{
		{name: "it begins before the segment", later: aborts{{1, 9, 12, 13}}, want: 9},
		{name: "it begins in the segment", later: aborts{{1, 10, 12, 13}}, want: none},
		{name: "the earliest is aborted last", later: aborts{{1, 9, 12, 5}, {2, 5, 13, 14}}, want: 5},
		{name: "the earliest is aborted first", later: aborts{{1, 0, 12, 5}, {2, 5, 13, 14}}, want: 0},
		{name: "a negative first offset is damage", later: aborts{{1, -7, 12, 13}}, want: none},
		{name: "the earlier records are deleted", later: aborts{{1, 9, 12, 13}}, logStart: 10, want: none},
		{name: "there is no earlier segment", later: aborts{{1, 9, 12, 13}}, isFirst: true, want: none},
	} {
		s := txnSegment{base: 10, log: []step{plain}, later: []aborts{c.later}, logStart: c.logStart}.load(t)
		s.IsFirst = c.isFirst
		if got := s.listTransactions(t.Context()).spanningFrom; got != c.want {
			t.Errorf("%s: %d, want %d", c.name, got, c.want)
		}
	}
}
