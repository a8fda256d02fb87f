package salvage

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/place"
	"github.com/kafsck/kafsck/internal/kafka/broker/logsegment"
	"github.com/kafsck/kafsck/internal/kafka/broker/producerstate"
	"github.com/kafsck/kafsck/internal/kafka/topics"
)

// writer writes the salvaged batches into new segments, with their indexes and producer snapshots. The batches
// may be merged from several replicas of the partition. The first replica is called the source below, and the writer
// keeps its segment boundaries where it can.
type writer struct {
	set      *place.Set // the new files, which get their final names together at the end
	config   *store.TopicConfig
	rollAt   int64     // the segment size in bytes at which a new segment begins
	name     string    // of the partition directory to create
	report   *reporter // records which ranges were salvaged and which files were written
	bases    []int64   // base offsets of the source's segments, rising
	newest   int64     // base offset of the source's newest .log; −1 if none
	start    int64     // base offset of the first written segment; −1 if there is none yet
	segments int64
	base     int64 // base offset of the newest written segment
	end      int64 // offset after the last batch, or base of an empty segment

	// replayed is the producer state after the batches written so far. Each segment's recovery updates it, and the
	// producer snapshots are made from it.
	replayed *producerstate.State
	// followsRemote means that this state begins with the producers of the records in remote storage.
	followsRemote bool
	// mustEndInRecord means that the topic's reader needs a record at the end of the log (topics.RecordAtEndOfLog).
	mustEndInRecord bool

	segment *segment
}

// segment is the .log being written. recovery checks each batch by the rules of a
// recovering broker, which must find nothing to truncate, and builds the indexes.
type segment struct {
	*Written // the file's entry in the report: its path (File), and its size, counts and offsets so far
	file     *place.File
	recovery *logsegment.Recovery
	// hasData means that the segment has a batch other than a placeholder.
	hasData bool
}

func newWriter(set *place.Set, job *Job, o *Options, report *reporter) *writer {
	requested := o.requested()
	earlier := job.earlier.forCut(requested)
	w := &writer{
		set: set, name: job.Name, config: &job.config, rollAt: job.segmentBytes(), report: report,
		bases: job.Replicas[0].bases(), start: -1, newest: -1, replayed: earlier.state(), followsRemote: earlier.Known(),
		mustEndInRecord: topics.ForDirectory(job.Name).ReaderNeeds() == topics.RecordAtEndOfLog,
	}
	first := requested.First
	if job.omitsDeleted(o) {
		first = max(first, job.LogStart)
	}
	// A result that begins inside a segment is named after its first batch, or the offsets before it would look lost.
	w.bases = slices.DeleteFunc(w.bases, func(base int64) bool { return base < first })
	if requested != everything {
		w.newest = first // a cut only gets an empty segment if it has no batch at all
		return w
	}
	for _, log := range job.Replicas[0].logs() {
		// Only a file that is named like a segment counts. Limits[0] is the offset at which the first replica's
		// leader epochs diverge from the merged log's epochs; its segments after that aren't part of the result.
		if log.Named && log.BaseOffset <= job.aligned.Lineage.Limits[0] {
			w.newest = log.BaseOffset
		}
	}
	w.newest = max(w.newest, first) // the offsets of the deleted records were used too
	return w
}

// add writes the intact batch c, which was read from c.Log and has the offsets c.First to c.Last. marker is nil
// unless the batch is a new transaction marker that replaces a lost one.
func (w *writer) add(c *intact.Entry, marker *Marker) error {
	if w.rolls(c) {
		if err := w.finishSegment(); err != nil {
			return err
		}
		if err := w.open(w.baseFor(c)); err != nil {
			return err
		}
	}
	s := w.segment
	if marker != nil {
		w.report.marked(marker)
	} else {
		w.report.salvaged(c, s.File, s.Bytes)
	}
	if _, err := c.Batch.WriteTo(s.file); err != nil {
		return fmt.Errorf("%s: %w", c.Log.Path, err)
	}
	// The recovery indexes the batch at its position in the new file. more is false if a broker would stop there.
	c.Batch.Position = s.Bytes
	if more, err := s.recovery.Add(&c.Batch); err != nil || !more {
		_, refused := s.recovered()
		return errors.Join(err, refused)
	}
	if s.Batches == 0 {
		s.FirstOffset = Offset(c.First)
	}
	s.hasData = s.hasData || !logcheck.IsPlaceholder(&c.Batch)
	s.Batches++
	s.Records += c.Records
	s.Bytes += c.Batch.Size
	s.LastOffset = Offset(c.Last)
	w.end = c.Last + 1
	return nil
}

// rolls reports whether a batch begins a new segment. As in a broker, that
// happens if it doesn't fit below segment.bytes, an index is full, or its offset doesn't
// fit into 31 bits; and also if the source has a segment that begins here.
func (w *writer) rolls(c *intact.Entry) bool {
	s := w.segment
	if s == nil {
		return true
	}
	if c.Last-w.base > math.MaxInt32 {
		return true
	}
	if !s.hasData { // a segment with only placeholders may have no timestamp, and would stop retention
		return false
	}
	full := s.Bytes > w.rollAt-c.Batch.Size || s.recovery.Fills(int(w.config.MaxIndexSize.Value))
	base, ok := w.sourceBase(c)
	sourceRolls := ok && base > w.base
	return full || sourceRolls
}

// baseFor returns the base offset of the segment that begins with a batch: the base offset of the
// source's segment if it fits, otherwise the end of the log. The batch's own offset is the last choice,
// because a gap from compaction would then look like a missing segment.
func (w *writer) baseFor(c *intact.Entry) int64 {
	if base, ok := w.sourceBase(c); ok {
		return base
	}
	if w.start >= 0 && c.Last-w.end <= math.MaxInt32 {
		return w.end
	}
	return c.First
}

// sourceBase returns the base offset of the source's segment to which the
// offsets of a batch belong. ok is false if part of that segment is already
// written, or if the batch's offsets relative to that base don't fit into 31 bits.
func (w *writer) sourceBase(c *intact.Entry) (base int64, ok bool) {
	i, found := slices.BinarySearch(w.bases, c.First)
	if !found {
		i--
	}
	if i < 0 {
		return 0, false
	}
	base = w.bases[i]
	unwritten := w.start < 0 || base >= w.end
	return base, unwritten && c.Last-base <= math.MaxInt32
}

// open begins a new segment. As in a broker, each segment gets a producer snapshot at its base offset, unless no
// record comes before it.
func (w *writer) open(base int64) error {
	name := logdir.FileName(base, logdir.KindLog)
	file, err := w.set.Create(w.name + "/" + name)
	if err != nil {
		return err
	}
	isFirst := w.start < 0
	if isFirst {
		w.start = base
		w.replayed.SetEndOffset(base)
	}
	if !isFirst || w.followsRemote {
		if err := w.snapshot(base); err != nil {
			return err
		}
	}
	w.segment = &segment{Written: w.describe(name), file: file}
	// A recovery fails if an index runs out of room, so it gets at least the default size. The topic's own
	// segment.index.bytes is applied in rolls.
	w.segment.recovery = logsegment.Start(logsegment.Options{
		File: w.segment.File, BaseOffset: base, Version: kafkaversion.Latest,
		Interval: w.config.IndexInterval.Value, MaxIndexSize: int(max(w.config.MaxIndexSize.Value, store.DefaultMaxIndexSize)), Producers: w.replayed,
	})
	w.segments++
	w.base = base
	return nil
}

// recovered returns the indexes, or an error if a broker would not keep the whole
// segment.
func (s *segment) recovered() (*logsegment.Result, error) {
	result, err := s.recovery.End()
	switch {
	case err != nil:
	case result.Failure != nil:
		err = fmt.Errorf("%s: a broker can't load the result: %w", s.File, result.Failure)
	case result.Caught != nil:
		err = fmt.Errorf("%s: a broker would truncate the result at position %d: %w", s.File, result.StopPosition, result.Caught)
	}
	return result, err
}

// finishSegment completes the current segment and writes its indexes.
func (w *writer) finishSegment() error {
	s := w.segment
	if s == nil {
		return nil
	}
	w.segment = nil
	w.report.flushSalvaged() // consecutive batches are reported as one range, which ends with the segment
	result, err := s.recovered()
	if err != nil {
		return err
	}
	if err := s.file.Close(); err != nil {
		return err
	}
	w.wrote(s.Written, s.file)
	stem := fmt.Sprintf("%020d", w.base)
	err = errors.Join(w.file(stem+".index", result.Offset.Bytes()), w.file(stem+".timeindex", result.Time.Bytes()))
	if txn := result.Txn.Bytes(); len(txn) > 0 {
		err = errors.Join(err, w.file(stem+".txnindex", txn))
	}
	return err
}

// snapshot writes the producer state below an offset, as a broker does when it rolls or stops.
// Without a snapshot, a broker that starts after a clean shutdown would know no producers.
func (w *writer) snapshot(offset int64) error {
	return w.file(logdir.FileName(offset, logdir.KindProducerSnapshot), w.replayed.File())
}

// file writes a small file.
func (w *writer) file(name string, content []byte) error {
	return w.copy(name, bytes.NewReader(content))
}

// copy writes a file other than a log, and reports it.
func (w *writer) copy(name string, content io.Reader) error {
	f, err := w.set.Add(w.name+"/"+name, content)
	if err == nil {
		w.wrote(w.describe(name), f)
	}
	return err
}

// describe begins the report of a file.
func (w *writer) describe(name string) *Written {
	const noOffset = -1
	return &Written{Type: "written", Partition: w.name, File: w.set.Path(w.name + "/" + name), FirstOffset: noOffset, LastOffset: noOffset}
}

// wrote completes the report of a closed file.
func (w *writer) wrote(report *Written, f *place.File) {
	report.Bytes = f.Size()
	report.SHA256 = hex.EncodeToString(f.SHA256())
	w.report.say(report)
}

// finish completes the last segment. If nothing of the source's newest segment
// was kept, it creates that segment empty: the offsets below its base were
// already used and must not be used again, unless the log must end in a record.
func (w *writer) finish() error {
	if err := w.finishSegment(); err != nil {
		return err
	}
	marksLostEnd := w.newest > w.end && !w.mustEndInRecord
	if last := w.newest; last >= 0 && (w.start < 0 || marksLostEnd) {
		if err := w.open(last); err != nil {
			return err
		}
		w.end = last
		if err := w.finishSegment(); err != nil {
			return err
		}
	}
	if w.start < 0 || w.end == w.start {
		return nil // an empty log needs no snapshot
	}
	if w.segments > 1 && w.end == w.base {
		return nil // that snapshot already exists
	}
	return w.snapshot(w.end)
}
