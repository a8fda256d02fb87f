package dump

import (
	"context"
	"fmt"
	"io"
	"iter"
	"sync"
	"sync/atomic"

	"github.com/kafsck/kafsck/internal/base/stream/budget"
	"github.com/kafsck/kafsck/internal/base/stream/ordered"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/segments/dump/schemas"
	"github.com/kafsck/kafsck/internal/segments/salvage"
	"github.com/kafsck/kafsck/recordbatch"
)

// logDump prints one log or KRaft checkpoint for kafsck dump.
type logDump struct {
	*Options
	sink     *sink
	file     string          // path, starting with the argument
	subject  finding.Subject // the same, for a finding
	source   io.ReaderAt
	fileJSON []byte  // the same, as a JSON string
	origin   string  // the fields of a record's object that say where it is from, such as its topic
	broker   int64   // for an envelope: the id of the log dir's broker, or −1 as in kcat if it is unknown
	base     int64   // base offset from the name; 0 for a checkpoint
	deleted  Deleted // the deleted records with which the log begins

	keyText, valueText, headerText Decoder
	template                       boundTemplate
	rowSource                      string // Row.Source
	// plainJSON means that objects have keys and values as they are, and no further fields.
	plainJSON bool

	decoding            // the internal topic or the schemas by which keys and values are decoded
	consumer *consumer  // with --committed, it knows what a read_committed consumer gets; otherwise nil
	start    *tailStart // where the last records that --tail asks for begin, if within this log; otherwise nil

	entry          *logdir.Entry
	lookahead      *salvage.Lookahead // nil unless the dump needs the outcomes of transactions
	lookaheadGuard lookaheadGuard

	// checkedTopic is the internal topic whose keys and values are checked although they aren't printed decoded, or None.
	checkedTopic topics.Topic

	leftOfLimit int64      // how many more batches (records with --deep-iteration) --limit allows
	damage      *logDamage // finds the faults of the batches
}

// A log is dumped in a pipeline. One goroutine scans it in chunks of batches, and splits each chunk into
// units of work. Workers render the units to text in parallel, and the text is written in order.

// rendered is the output of a worker for one unit of work, or for a part of it.
type rendered struct {
	text     []byte
	rows     []Row  // instead of text, for the format Table
	cells    []byte // the texts of their cells
	rowBytes int
	findings []placedFinding
	shown    int64 // records that passed the filters
	// unverified counts the records that --committed shows although they may have been aborted, because their
	// transaction marker may be lost.
	unverified int64

	unchecked []int64  // the offsets of the unchecked records that are shown
	skipped   int64    // as in a Summary
	decoding  Decoding // as in a Summary
	deleted   Deleted  // as in a Summary

	transactions Transactions // as in a Summary
	hidesControl bool         // as in a Summary
}

// placedFinding is a finding and its position in the text.
type placedFinding struct {
	at      int
	finding finding.Finding
}

// pieceSize is how much text a worker produces before passing it on. Records aren't
// split, so a piece can be larger.
const pieceSize = 512 << 10

var renderedPool = sync.Pool{New: func() any { return new(rendered) }}

func newRendered() *rendered {
	r := renderedPool.Get().(*rendered)
	if r.text == nil {
		r.text = make([]byte, 0, pieceSize+pieceSize/8) // growing would touch five times the memory
	}
	return r
}

func (r *rendered) isFull() bool {
	const offsetBytes = 8
	return len(r.text)+r.rowBytes+offsetBytes*len(r.unchecked) >= pieceSize
}

func (r *rendered) release() {
	if cap(r.text) > 4*pieceSize {
		r.text = nil // drop the buffer of a large record
	}
	if cap(r.cells) > 4*pieceSize {
		r.cells, r.rows = nil, nil
	}
	*r = rendered{text: r.text[:0], rows: r.rows[:0], cells: r.cells[:0], findings: r.findings[:0]}
	renderedPool.Put(r)
}

// unitSize is how many bytes of the log a worker gets at a time if records are
// decoded. Their text is several times as large, and has to wait for its turn.
const unitSize = 128 << 10

// work is the part of a chunk of batches that one worker renders.
type work struct {
	*sharedChunk
	from, to int // items of the chunk
}

// sharedChunk is a chunk that several workers use.
type sharedChunk struct {
	chunk  *recordbatch.Chunk
	faults map[int]fault // by the index of the batch in chunk.Items
	users  atomic.Int32
}

func (s *sharedChunk) release() {
	if s.users.Add(-1) == 0 {
		s.chunk.Release()
	}
}

// newLogDump prepares the dump of a .log or .checkpoint file, which is open as f.
func (r *run) newLogDump(e *logdir.Entry, f io.ReaderAt, size int64) (d *logDump, err error) {
	d = &logDump{
		Options: r.Options, sink: &r.sink, entry: e, source: f, file: e.Path, subject: e.Subject(), fileJSON: appendText(nil, e.Path),
		keyText: r.decoderOr(r.KeyText), valueText: r.decoderOr(r.ValueText), headerText: StringText,
	}
	p := e.Partition()
	hasTopic := p.HasName && e.ParsedName.Kind != logdir.KindBootstrapCheckpoint
	if r.Terminal { // escape control characters and invisible ones
		d.keyText, d.valueText, d.headerText = quoted(d.keyText), quoted(d.valueText), quoted(d.headerText)
	}
	if e.ParsedName.Kind == logdir.KindLog {
		d.base, d.consumer, d.lookahead = e.ParsedName.BaseOffset, r.consumer, r.lookahead
		d.consumer.In(e.Path) // tells the consumer from which file the next batches come
	}
	d.deleted = deletedIn(e)
	if r.OnlyDamaged {
		d.checkedTopic = internalTopicOf(e)
	}
	switch r.Format {
	case JSON:
		d.origin = originJSON(e.Path, p.ParsedName, hasTopic)
		d.plainJSON = r.PrintData && r.printsVerbatim(&r.KeyText) && r.printsVerbatim(&r.ValueText) && d.consumer == nil && !d.deleted.Any()
	case Envelope:
		d.origin = partitionJSON(p.ParsedName, hasTopic)
		d.broker = brokerOf(p)
	case Overview: // prints only totals and findings, and counts every batch whatever the filters say
		d.Options = r.unfiltered()
		return d, nil
	case Table:
		d.rowSource = e.Path
		if e.ParsedName.Kind == logdir.KindLog {
			d.rowSource = p.Path
		}
	case Formatted: // prints each record with the user's format string
		if d.template, err = r.bindTemplate(p); err != nil {
			return nil, fmt.Errorf("%s: %w", p.Path, err)
		}
	}
	d.decoding, err = r.decodingOf(e, schemas.NewLog(intactRecords(r.ctx, f, size)))
	if d.ownTopic && d.topic != topics.None { // printing the records already reports those that don't decode
		d.checkedTopic = topics.None
	}
	return d, err
}

// log dumps a .log or .checkpoint file, after the heading that Kafka's tool prints for it.
func (r *run) log(e *logdir.Entry, f io.ReaderAt, size int64) error {
	d, err := r.newLogDump(e, f, size)
	if err != nil {
		return err
	}
	d.start = r.tailStarts[e.Path]
	r.sink.summary.Read = true // marks this as a file whose batches are counted
	r.sink.summary.Topic = e.Partition().ParsedName.Topic
	heading := "KRaft bootstrap snapshot"
	switch e.ParsedName.Kind {
	case logdir.KindLog:
		heading = fmt.Sprintf("Log starting offset: %d", d.base)
	case logdir.KindKRaftCheckpoint:
		heading = fmt.Sprintf("Snapshot end offset: %d, epoch: %d", e.ParsedName.BaseOffset, e.ParsedName.Epoch)
		if !e.ParsedName.HasOffset {
			heading = "KRaft snapshot; its name has no end offset"
		}
	}
	if r.Format == Text {
		r.sink.title("%s\n", heading)
	}
	from := d.seek(e, f, size) // skips the part of the log before the first wanted offset or time
	end := size
	if d.MaxBytes >= 0 {
		end = min(end, d.MaxBytes)
	}
	r.followTransactions(e)
	if size == 0 {
		r.noteMissingBeside(e, d.base)
	}
	if from >= end {
		return nil
	}
	d.damage = r.newLogDamage(e, f, size, from)
	// If the check of one of the segment's indexes was put off until now, checkedChunks scans the log and checks the
	// indexes on the way, so that one read serves both. Otherwise a plain scan is enough.
	chunks := r.checkedChunks
	if !r.indexChecks.waitsFor(e) {
		chunks = recordbatch.NewScanner(f, size, recordbatch.Options{File: d.file, From: from, To: end, Base: max(d.base, 0)}).Chunks()
	}
	if r.Format == Overview {
		counted := tally{Figures: &r.sink.summary.Figures, exact: r.Deep}
		chunks = counted.observe(r.ctx, chunks)
	}
	hint := d.newFrameHint()
	if err := d.run(r.ctx, hint.observe(r.ctx, chunks), from, end, size); err != nil {
		return err
	}
	r.sink.summary.Decoding.SearchedFrames = hint.isDue
	// The search for damage has followed the offsets of the batches, so it may know where the log ends.
	if endOffset, ok := d.damage.walk.EndOffset(); (ok || d.damage.hasExpectedEnd) && !d.reachedLimit() {
		r.noteMissingBeside(e, endOffset)
	}
	return nil
}

// run dumps the chunks between two positions of a log of size bytes.
func (d *logDump) run(ctx context.Context, chunks iter.Seq2[*recordbatch.Chunk, error], from, end, size int64) error {
	workers := max(d.Workers, 1)
	hasLimit := d.Limit >= 0
	if hasLimit || end-from < smallLog { // batches must count towards a limit in order
		workers = 1
	}
	renderers := make([]renderer, workers)
	d.leftOfLimit = d.Limit
	results := ordered.Stream(ctx, workers, d.sequence(chunks), func(ctx context.Context, worker int, w work, emit func(*rendered) bool) {
		defer w.release()
		// Within makes them share the run's budget for memory and decompression, which ctx carries.
		renderers[worker].decoder.Within(ctx)
		renderers[worker].inspector.Within(ctx)
		renderers[worker].checker.Decoder.Within(ctx)
		renderers[worker].share = budget.Of(ctx)
		renderers[worker].render(d, w, emit)
	}, (*rendered).release)
	for result, err := range results {
		if err != nil {
			return err
		}
		d.sink.count(result)
		if err := d.write(result, end, size); err != nil {
			return err
		}
		result.release()
		if d.reachedLimit() {
			return nil
		}
	}
	// A text dump ends with the lines that kafka-dump-log.sh would print about the damage.
	return d.damage.writeKafkaReport(ctx)
}

func (d *logDump) reachedLimit() bool { return d.Limit >= 0 && d.leftOfLimit <= 0 }

// write writes the text, with the findings in their places. end is below the log's size if --max-bytes cuts it.
func (d *logDump) write(result *rendered, end, size int64) error {
	if err := d.sink.writeRows(result.rows); err != nil {
		return err
	}
	at := 0
	for i := range result.findings {
		f := &result.findings[i]
		if err := d.sink.write(result.text[at:f.at]); err != nil {
			return err
		}
		at = f.at
		endsAtMaxBytes := f.finding.EndPosition == end && end < size
		if endsAtMaxBytes && f.finding.Code.IsTail() {
			continue // cut by --max-bytes, not by damage
		}
		if err := d.sink.finding(&f.finding); err != nil {
			return err
		}
		d.damage.reported(&f.finding) // remembers where the damage begins, for writeKafkaReport
	}
	return d.sink.write(result.text[at:])
}

// sequence yields the batches of the scan in units, together with their faults.
func (d *logDump) sequence(chunks iter.Seq2[*recordbatch.Chunk, error]) iter.Seq2[work, error] {
	return func(yield func(work, error) bool) {
		for chunk, err := range chunks {
			if err != nil {
				yield(work{}, err)
				return
			}
			w := &sharedChunk{chunk: chunk, faults: d.damage.inChunk(chunk)}
			isLast := w.isAfter(d.ToOffset) // ask now, because d.units releases the chunk
			if !d.units(w, yield) || isLast {
				return
			}
		}
	}
}

// isAfter reports whether the whole chunk comes after an offset, so that the dump can stop. If the
// chunk has a fault, its offsets may be wrong, and the dump must go on.
func (s *sharedChunk) isAfter(offset int64) bool {
	items := s.chunk.Items
	return len(s.faults) == 0 && len(items) > 0 && items[0].Batch.BaseOffset() > offset
}

// units splits a chunk into units of work. If only the headers of its batches are read, the whole chunk is one unit.
func (d *logDump) units(s *sharedChunk, yield func(work, error) bool) bool {
	defer s.release()
	s.users.Store(1) // this function is a user too, so that the chunk isn't released before its last unit exists
	items := s.chunk.Items
	for from := 0; from < len(items); {
		to := len(items)
		if d.ReadsRecords() {
			to = unitEnd(items, from)
		}
		s.users.Add(1)
		if !yield(work{s, from, to}, nil) {
			return false
		}
		from = to
	}
	return true
}

// unitEnd returns the index after the last item of the unit that begins at the index from.
func unitEnd(items []recordbatch.Item, from int) int {
	to := from
	for size := int64(0); to < len(items) && size < unitSize; to++ {
		size += items[to].Batch.Size
	}
	return to
}
