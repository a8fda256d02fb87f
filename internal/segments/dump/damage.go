package dump

import (
	"context"
	"io"

	"github.com/kafsck/kafsck/internal/diagnosis/assess"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/segments/dump/kafkatool"
	"github.com/kafsck/kafsck/recordbatch"
)

// logDamage finds the damage in one log while it is dumped, and afterwards repeats it in the words of Kafka's tool,
// kafka-dump-log.sh. Package kafkatool is a model of that tool.
type logDamage struct {
	run *run
	log *logdir.Entry
	// file is the content of log.
	file kafkatool.File

	// The goroutine that scans the log writes these fields.
	walk         *logcheck.Walk // checks the offsets of consecutive batches, and turns damage into findings
	lastIntact   int64          // position of the last batch without a fault
	beforeFault  int64          // position of the batch before the first fault, or −1 if there is no fault
	invalidShown bool           // the dump has printed "isvalid: false", so the report needn't repeat it

	// firstReported is the position of the first damage that the dump has reported, or −1.
	firstReported int64
	// hasExpectedEnd means that the log ends in an unfinished write or in zeros, and that this is no error.
	hasExpectedEnd bool
}

// fault is what is wrong with one item of a log.
type fault struct {
	finding     *finding.Finding // nil if the finding of an earlier item covers this one
	isUnchecked bool             // true of all records of the batch
}

// newWalk returns a walk over the log e from a byte position on.
func (r *run) newWalk(e *logdir.Entry, f io.ReaderAt, size, from int64) *logcheck.Walk {
	p := e.Partition()
	mayBeCompacted := func() bool { return r.store.Compaction(p).Possible() }
	log := logcheck.Log{Segment: logcheck.SegmentOf(e, p), Reader: f, Size: size, From: from, MayBeCompacted: mayBeCompacted}
	return logcheck.NewWalk(r.ctx, log)
}

// newLogDamage prepares for a scan of the log e that begins at the byte position from.
func (r *run) newLogDamage(e *logdir.Entry, f io.ReaderAt, size, from int64) *logDamage {
	return &logDamage{
		run: r, log: e, file: kafkatool.File{ReaderAt: f, Size: size, Path: e.Path},
		walk:       r.newWalk(e, f, size, from),
		lastIntact: from, beforeFault: -1, firstReported: -1,
	}
}

// inChunk returns the faults in the next chunk of the log, by the index of their item.
func (d *logDamage) inChunk(chunk *recordbatch.Chunk) (faults map[int]fault) {
	for i := range chunk.Items {
		item := &chunk.Items[i]
		step := d.walk.StepInChunk(chunk, i)
		d.run.open.Follow(step)
		if d.run.isTornBeforeZeros(d.log, item.Err) {
			item.Batch = recordbatch.Batch{}
		}
		if step.Damaged && item.IsBatch() && !item.Batch.Valid() {
			d.invalidShown = true
		}
		if step.Finding == nil && step.InPlace() {
			d.lastIntact = item.Batch.Position
			continue
		}
		if step.Finding != nil && d.beforeFault < 0 {
			d.beforeFault = d.lastIntact
		}
		if faults == nil {
			faults = map[int]fault{}
		}
		faults[i] = fault{finding: step.Finding, isUnchecked: !step.InPlace()}
	}
	return faults
}

// isTornBeforeZeros reports whether a batch only seems to have its full length, so that it must be left out like any torn batch.
// damage may be nil.
func (r *run) isTornBeforeZeros(log *logdir.Entry, damage *recordbatch.CorruptError) bool {
	return damage != nil && assess.In(r.store).IsTornBeforeZeros(log.Partition(), log, new(finding.FromCorrupt(damage)))
}

// reported remembers the position of the first damage that the dump has reported. An incomplete last
// batch counts even if a running broker is still writing it, because Kafka's tool mentions it too.
func (d *logDamage) reported(f *finding.Finding) {
	d.hasExpectedEnd = f.Code.IsTail() && f.Severity < finding.Error
	// An Unchecked code only says that something could not be checked.
	isDamage := f.Severity == finding.Error && !f.Code.Unchecked() || f.Detail.MayHideBatches
	if d.firstReported < 0 && f.Position >= 0 && (isDamage || f.Code == finding.LogTornTail) {
		d.firstReported = f.Position
	}
}

// writeKafkaReport writes what Kafka's tool says about the damage. It must be called after the scan has ended. It only
// writes in a text dump, and not if that shows only the damage, selects records by their contents, or is redacted.
func (d *logDamage) writeKafkaReport(ctx context.Context) error {
	r := d.run
	if r.Format != Text || r.OnlyDamaged || r.filtersByContent() || r.IsRedacted() {
		return nil
	}
	// Run the model of Kafka's tool only from the earliest place at which that tool would complain. Include the
	// batch before the first fault, because the tool compares each offset with the previous one.
	from := d.firstReported
	if from >= 0 && d.beforeFault >= 0 {
		from = min(from, d.beforeFault)
	}
	if gap, ok := d.suspiciousGap(); ok && (from < 0 || gap < from) {
		from = gap
	}
	if from < 0 {
		return nil
	}
	options := kafkatool.LogOptions{From: from, MaxBytes: r.MaxBytes, Deep: r.ReadsRecords(), InvalidShown: d.invalidShown && !r.SkipDamaged}
	report, err := kafkatool.Log(ctx, d.file, options)
	// Kafka's tool calls the last InvalidBytes of the file invalid, even if there are intact batches among them.
	if callsIntactInvalid := d.lastIntact > d.file.Size-report.InvalidBytes; callsIntactInvalid {
		r.sink.out.Note("note: the next line is printed for compatibility with kafka-dump-log.sh, which also calls the intact batches after the damage invalid. Don't truncate the log")
	}
	return r.writeReport(report, d.log, err)
}

// suspiciousGap returns the position of the batch before the first gap in the offsets, unless the topic is known to be
// compacted. Kafka's tool only notices gaps if it decodes the records, so ok is false in a dump of batch headers. It is
// also false if any flag selects records, whether by content or, for example, by offset or time.
func (d *logDamage) suspiciousGap() (position int64, ok bool) {
	r := d.run
	log := d.walk.Map()
	batchesExplainGaps := log.CompactedAt >= 0 || log.Legacy
	if log.Gaps == nil || batchesExplainGaps || !r.ReadsRecords() || r.selectsRecords() {
		return 0, false
	}
	return log.Gaps[0].After, r.store.Compaction(d.log.Partition()).Policy != evidence.PolicyCompact
}

// isUntrimmed reports whether a finding is about zeros at the end of an .index that its broker
// should have trimmed. They only slow lookups down, but Kafka's tool may take them for an entry.
func isUntrimmed(f *finding.Finding, p *logdir.Partition, segment *logdir.Segment) bool {
	return f.Code == finding.IndexPreallocated && trimsIndexes(p, segment.BaseOffset)
}

// trimsIndexes reports whether a broker has trimmed the indexes of a segment, which it does when it rolls the next one,
// or at a clean shutdown.
func trimsIndexes(p *logdir.Partition, base int64) bool {
	return p.NextBaseOffset(base) >= 0 || situation.Of(p).IndexesTrimmed()
}

// What precedes the report of Kafka's tool about an index, so that it isn't mistaken for a further problem.
const (
	sameDamage = "kafka-dump-log.sh reports the same problem like this:"
	damagedLog = "the log is damaged, and kafsck found no fault in this index. kafka-dump-log.sh reports the following about it:"
	falseAlarm = "this index is valid and needs no repair. The lines below repeat a false alarm of kafka-dump-log.sh, which doesn't expect an entry in the style of Kafka before 2.0"
)

// writeKafkaIndexReport writes what Kafka's tool says about an index, after an introduction.
func (r *run) writeKafkaIndexReport(e *logdir.Entry, introduction string) error {
	if r.IsRedacted() { // the report repeats the wrong entries
		return nil
	}
	kind, segment := e.ParsedName.Kind, e.Segment()
	// The files are opened in this order, as far as this kind of index needs them.
	const thisIndex, log, offsetIndex = 0, 1, 2
	needed := []*logdir.Entry{e}
	if kind != logdir.KindTxnIndex {
		needed = append(needed, segment.Log)
	}
	if kind == logdir.KindTimeIndex {
		needed = append(needed, segment.Index)
	}
	var files []kafkatool.File
	for _, entry := range needed {
		if entry == nil {
			return nil // the run reports that the index was not checked
		}
		f, size, err := entry.Open()
		if err != nil {
			return nil // the check of the index has reported this error
		}
		defer f.Close()
		files = append(files, kafkatool.File{ReaderAt: f, Size: size, Path: entry.Path})
	}
	var report kafkatool.Report
	var err error
	switch kind {
	case logdir.KindOffsetIndex:
		report, err = kafkatool.OffsetIndex(r.ctx, files[thisIndex], files[log], segment.BaseOffset)
	case logdir.KindTimeIndex:
		report, err = kafkatool.TimeIndex(r.ctx, files[thisIndex], files[offsetIndex], files[log], segment.BaseOffset)
	default:
		report, err = kafkatool.TxnIndex(files[thisIndex], segment.BaseOffset)
	}
	if err == nil && len(report.Stderr) > 0 {
		r.sink.out.Note("note: %s", introduction)
	}
	return r.writeReport(report, e, err)
}

// writeReport writes the lines of Kafka's tool about a file to the streams on which that tool prints them. On a
// terminal, sink.path escapes unsafe characters in them. If reading the file for the report has failed with err,
// nothing is written.
func (r *run) writeReport(report kafkatool.Report, e *logdir.Entry, err error) error {
	if err != nil && e.Partition().Locked() {
		return r.ctx.Err() // the broker has truncated the file since it was dumped
	}
	if err != nil {
		return err
	}
	for _, line := range report.Stdout {
		if err := r.sink.printf("%s\n", r.sink.path(line)); err != nil {
			return err
		}
	}
	r.sink.out.Stderr(report.Stderr...)
	return nil
}
