package txnstart

import (
	"io"
	"sort"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
)

// witnesses reads the producer snapshots and the .txnindex files. A file that can't be read confirms nothing.
type witnesses struct {
	snapshots []logdir.Entry
	open      map[string]firstOffsets // by the path of a snapshot; nil for a corrupt one
	indexed   *logdir.Partition
	aborts    abortIndex // the .txnindex that was used last
	// heldBack has, for each last stable offset in a .txnindex, the last marker at which it applied. It is nil until needed.
	heldBack map[int64]int64
}

// firstOffsets has the first offset of each open transaction, by producer.
type firstOffsets map[int64]int64

// hasSince reports whether a producer's transaction has been open since an offset. It may have begun earlier, with batches
// that compaction has removed.
func (open firstOffsets) hasSince(producer, offset int64) bool {
	first, isOpen := open[producer]
	return isOpen && first <= offset
}

// snapshotFrom returns the first intact snapshot at or after an offset. open is nil if there is none.
func (w *witnesses) snapshotFrom(from int64) (offset int64, open firstOffsets) {
	i := sort.Search(len(w.snapshots), func(i int) bool { return w.snapshots[i].ParsedName.BaseOffset >= from })
	for ; i < len(w.snapshots); i++ {
		e := &w.snapshots[i]
		if _, wasRead := w.open[e.Path]; !wasRead {
			w.open[e.Path] = readOpen(e)
		}
		if open := w.open[e.Path]; open != nil {
			return e.ParsedName.BaseOffset, open
		}
	}
	return 0, nil
}

func readOpen(snapshot *logdir.Entry) firstOffsets {
	parsed := logdir.Parse(snapshot, statefile.ReadProducerSnapshot)
	if !parsed.OK() {
		return nil
	}
	open := firstOffsets{}
	for _, e := range parsed.Value.Entries {
		if e.InTransaction() {
			open[e.ProducerID] = e.CurrentTxnFirstOffset
		}
	}
	return open
}

// abortIndex has the entries of a .txnindex by two keys, because a file that is being rebuilt may have a wrong field.
type abortIndex struct {
	file     *logdir.Entry
	begun    map[begun]bool
	byMarker map[int64]begun
}

// indexAt returns the .txnindex of the segment in which an offset belongs.
func (w *witnesses) indexAt(offset int64) *abortIndex {
	var file *logdir.Entry
	segments := w.indexed.Segments
	if after := sort.Search(len(segments), func(i int) bool { return segments[i].BaseOffset > offset }); after > 0 {
		file = segments[after-1].TxnIndex
	}
	if file != w.aborts.file {
		w.aborts = logdir.Parse(file, readAborts).Value
		w.aborts.file = file
	}
	return &w.aborts
}

// anyBase serves as the base offset of a .txnindex, whose entries have absolute offsets.
const anyBase = 0

func readAborts(r io.ReaderAt, size int64) (abortIndex, error) {
	x := abortIndex{begun: map[begun]bool{}, byMarker: map[int64]begun{}}
	for e, err := range indexfile.NewTxnReader(r, size, anyBase).Entries() {
		if err != nil {
			return abortIndex{}, err
		}
		x.begun[begun{e.ProducerID, e.FirstOffset}] = true
		x.byMarker[e.LastOffset] = begun{e.ProducerID, e.FirstOffset}
	}
	return x, nil
}

// listsAbort reports whether the .txnindex at an offset lists a producer's transaction that begins at first.
func (w *witnesses) listsAbort(offset, producer, first int64) bool {
	return w.indexAt(offset).begun[begun{producer, first}]
}

// startOfAbort returns where the transaction that a marker aborts began, according to the .txnindex. first is what the replay says.
func (w *witnesses) startOfAbort(marker, producer, first int64) (start int64, listed bool) {
	if marker == noMarker {
		return 0, false
	}
	if w.listsAbort(marker, producer, first) {
		return first, true
	}
	entry, exists := w.indexAt(marker).byMarker[marker]
	return entry.first, exists && entry.producer == producer
}

// holdsBackAfter reports whether a transaction that begins at first was still the oldest open one at an abort after an offset.
func (w *witnesses) holdsBackAfter(offset, first int64) bool {
	if w.heldBack == nil {
		w.heldBack = map[int64]int64{}
		for _, s := range w.indexed.Segments {
			logdir.Parse(s.TxnIndex, w.readStableOffsets)
		}
	}
	marker, exists := w.heldBack[first]
	return exists && marker > offset
}

func (w *witnesses) readStableOffsets(r io.ReaderAt, size int64) (struct{}, error) {
	for e, err := range indexfile.NewTxnReader(r, size, anyBase).Entries() {
		if err != nil {
			return struct{}{}, err
		}
		if e.LastStableOffset < e.LastOffset {
			w.heldBack[e.LastStableOffset] = e.LastOffset
		}
	}
	return struct{}{}, nil
}
