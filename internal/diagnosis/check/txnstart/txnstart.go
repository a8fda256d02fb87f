package txnstart

import (
	"context"
	"math"
	"slices"
	"sort"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// Start is where a transaction began.
type Start struct {
	// Offset is the first offset of the transaction. If no witness has it, it is the last offset of the gap, from which on
	// the producer's batches certainly belong to the transaction.
	Offset int64
	// Witnessed means that a witness lists a transaction that begins at Offset.
	Witnessed bool
	// Guessed means that no witness shows whether the transaction has ended in Gap.
	Guessed bool
	Gap     offsets.Span
	// Earlier reaches from the first to the last record that the replay has counted to the transaction, although they
	// come before Offset. It is nil if the replay is right.
	Earlier *offsets.Span
	// AbortMarker is the offset of the producer's next marker if that is an abort, or −1. It is only set with Earlier.
	AbortMarker int64
	// Resumes is the offset of the producer's first record after those, or math.MaxInt64 if the transaction has none.
	Resumes int64
}

// Finder finds the starts of one partition's transactions. It only reads a log if no witness confirms the replay, and
// reads none twice. It must not be used by several goroutines at a time.
type Finder struct {
	logs         logs
	witnesses    witnesses
	transactions map[begun]*transaction
}

// begun identifies a transaction as a replay sees it.
type begun struct{ producer, first int64 }

// New returns a Finder for the logs of a partition, whose own files are the witnesses. Complete .swap files must already be
// in place; see [logdir.Partition.AfterSwaps].
func New(ctx context.Context, p *logdir.Partition) *Finder {
	return &Finder{
		logs:         logs{ctx: ctx, files: p.Logs(), partition: p, summaries: map[int]*summary{}},
		witnesses:    witnesses{snapshots: p.Snapshots, indexed: p, open: map[string]firstOffsets{}},
		transactions: map[begun]*transaction{},
	}
}

// UseIndexesOf takes the .txnindex files of another listing of the same replica as the witnesses.
func (f *Finder) UseIndexesOf(p *logdir.Partition) { f.witnesses.indexed = p }

// Of returns the start of the transaction that a producer has open at an offset, such as that of its marker. first is where
// a replay has seen it begin.
func (f *Finder) Of(producer, first, at int64) (Start, error) {
	replayed := Start{Offset: first}
	current := f.logs.find(at)
	if f.logs.find(first) >= current {
		return replayed, nil
	}
	// Each gap before the offset ends below the base offset of its segment, so a witness from there on has seen all of them.
	base := f.logs.base(current)
	snapshotOffset, open := f.witnesses.snapshotFrom(base)
	if open.hasSince(producer, first) || f.witnesses.listsAbort(at, producer, first) {
		return Start{Offset: first, Witnessed: true}, nil
	}
	t := f.transaction(begun{producer, first})
	if err := t.follow(&f.logs, current); err != nil {
		return replayed, err
	}
	if _, interrupted := t.lastGapBefore(at); !interrupted {
		return replayed, nil
	}
	if err := t.follow(&f.logs, len(f.logs.files)); err != nil { // to its marker
		return replayed, err
	}
	gap, _ := t.lastGapBefore(at)
	if gap.Last+1 < base { // an earlier snapshot is closer to the gap
		snapshotOffset, open = f.witnesses.snapshotFrom(gap.Last + 1)
	}
	hasSnapshot := open != nil && snapshotOffset <= t.marker.offset
	listed, isListed := open[producer]
	if !hasSnapshot {
		listed, isListed = f.witnesses.startOfAbort(t.marker.offset, producer, first)
	}
	isConfirmed := open.hasSince(producer, first) || isListed && listed == first
	if isConfirmed || !hasSnapshot && f.witnesses.holdsBackAfter(gap.Last, first) {
		return Start{Offset: first, Witnessed: true}, nil
	}
	isListed = isListed && t.mayBeginAt(listed)
	if isListed && listed < at {
		start := t.startAt(listed)
		start.Witnessed = true
		return start, nil
	}
	start := t.startAt(gap.Last)
	start.Guessed = !hasSnapshot && !isListed
	start.Gap = gap
	if start.Guessed && t.marker.commits { // the replay hides nothing, and compaction leaves such gaps
		return replayed, nil
	}
	return start, nil
}

func (f *Finder) transaction(b begun) *transaction {
	if t := f.transactions[b]; t != nil {
		return t
	}
	t := &transaction{begun: b, nextLog: max(0, f.logs.find(b.first)), marker: marker{offset: noMarker}}
	// Consumers may still get the records before the first log, from remote storage or from the original of a copy.
	if firstBase := f.logs.base(0); b.first < firstBase {
		t.parts = []part{{records: offsets.Span{First: b.first, Last: firstBase - 1}}}
	}
	f.transactions[b] = t
	return t
}

// noMarker is the offset of a marker that hasn't been found.
const noMarker = math.MaxInt64

// transaction is what a replay takes for one transaction, as far as its logs have been read.
type transaction struct {
	begun
	parts   []part
	marker  marker
	nextLog int // the first log that hasn't been read
}

// part is a part of a transaction that has records, with the gaps before the next such part.
type part struct {
	records offsets.Span
	gaps    []offsets.Span
}

// follow reads on until it has found the marker, or has reached the log with the number end.
func (t *transaction) follow(all *logs, end int) error {
	for ; t.nextLog < end && t.marker.offset == noMarker; t.nextLog++ {
		log, err := all.summary(t.nextLog)
		if err != nil {
			return err
		}
		if batches := log.producers[t.producer]; batches != nil {
			t.add(batches)
		}
		if last := len(t.parts) - 1; last >= 0 && log.gap != nil && t.marker.offset == noMarker {
			t.parts[last].gaps = append(t.parts[last].gaps, *log.gap)
		}
	}
	return nil
}

// add takes the producer's batches in the next log.
func (t *transaction) add(b *batches) {
	records := b.afterMarkers
	if b.firstMarker != nil && b.firstMarker.offset > t.first {
		records = b.beforeMarkers
		t.marker = *b.firstMarker
	}
	last := len(t.parts) - 1
	switch {
	case records == nil || records.Last < t.first:
	case last >= 0 && t.parts[last].gaps == nil:
		t.parts[last].records.Last = records.Last
	default:
		t.parts = append(t.parts, part{records: *records})
	}
}

// lastGapBefore returns the last gap below an offset that follows records of the transaction.
func (t *transaction) lastGapBefore(offset int64) (gap offsets.Span, exists bool) {
	for _, p := range slices.Backward(t.parts) {
		if after := sort.Search(len(p.gaps), func(i int) bool { return p.gaps[i].Last >= offset }); after > 0 {
			return p.gaps[after-1], true
		}
	}
	return gap, false
}

// mayBeginAt reports whether the log allows a witness to say that the transaction began at an offset. That offset must not
// come before a gap, in which the previous marker was, and must not leave out a record of the part after that gap.
func (t *transaction) mayBeginAt(offset int64) bool {
	for i, p := range t.parts {
		latest := t.marker.offset - 1
		if i+1 < len(t.parts) {
			latest = t.parts[i+1].records.First
		}
		if p.gaps != nil && p.gaps[0].First <= offset && offset <= latest {
			return true
		}
	}
	return false
}

// startAt divides the records at an offset, which must follow the first part.
func (t *transaction) startAt(offset int64) Start {
	start := Start{Offset: offset, Earlier: new(t.parts[0].records), AbortMarker: -1, Resumes: math.MaxInt64}
	if t.marker.offset != noMarker && !t.marker.commits {
		start.AbortMarker = t.marker.offset
	}
	for _, p := range t.parts {
		if p.records.Last >= offset {
			start.Resumes = p.records.First
			break
		}
		start.Earlier.Last = p.records.Last
	}
	return start
}
