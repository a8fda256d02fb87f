package dump

import (
	"errors"
	"io"
	"math"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/diagnosis/check/foreign"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// indexDump prints an index file as kafka-dump-log.sh ("Kafka's tool") does, or as JSON.
type indexDump struct {
	*Options
	sink     *sink
	file     string // the name that Kafka's tool shows
	fileJSON []byte // the path, as a JSON string
	base     int64
	trimmed  bool // a broker has closed the segment, so zeros at the end are not preallocated space
	// withheld means that the dump is redacted, and that the entries may be pieces of records.
	withheld bool
}

// index dumps one of the three indexes, under the name that Kafka's tool shows.
func (r *run) index(e *logdir.Entry, shown string, f io.ReaderAt, size int64) (err error) {
	d := indexDump{Options: r.Options, sink: &r.sink, file: shown, fileJSON: appendText(nil, e.Path), base: e.ParsedName.BaseOffset}
	d.trimmed = r.IndexSanityCheck && trimsIndexes(e.Partition(), d.base)
	if r.IsRedacted() {
		if d.withheld, err = foreign.InIndex(e, f, size); err != nil {
			return err
		}
	}
	switch e.ParsedName.Kind {
	case logdir.KindOffsetIndex:
		err = d.offsets(f, size)
	case logdir.KindTimeIndex:
		err = d.times(f, size)
	default:
		err = d.transactions(f, size)
	}
	if err != nil {
		return err
	}
	if r.IndexSanityCheck && e.ParsedName.Kind != logdir.KindTxnIndex {
		return nil // --index-sanity-check asks only for Kafka's own check, which dumpIndex has run
	}
	return r.checkIndexSoon(e) // kafsck's own check, which compares the index with its log
}

// indexKind describes the differences between the three kinds of index.
type indexKind[E comparable] struct {
	reader   *indexfile.Reader[E]
	sizeCode finding.Code // for a file whose size isn't a whole number of entries
	padding  E            // a zero slot after decoding
	// check runs Kafka's own sanity check as if the file ended after used bytes.
	check func(used int64) error
	// fault returns the finding code for a failed check, given the last entry. It is nil for a
	// .txnindex, to which --index-sanity-check doesn't apply.
	fault func(last E) finding.Code
	text  func(dst []byte, e E) []byte
	json  func(dst []byte, e E) []byte
}

func (d *indexDump) offsets(r io.ReaderAt, size int64) error {
	return dumpIndex(d, indexKind[indexfile.OffsetEntry]{
		reader:   &indexfile.NewOffsetReader(r, size, d.base).Reader,
		sizeCode: finding.IndexSize,
		padding:  indexfile.OffsetEntry{Offset: d.base},
		check: func(used int64) error {
			return indexfile.NewOffsetReader(r, used, d.base).KafkaSanity(d.file)
		},
		fault: func(indexfile.OffsetEntry) finding.Code { return finding.IndexOffsetOutOfRange },
		text: func(dst []byte, e indexfile.OffsetEntry) []byte {
			dst = appendInt(dst, "offset: ", e.Offset)
			return appendInt(dst, " position: ", int64(e.Position))
		},
		json: func(dst []byte, e indexfile.OffsetEntry) []byte {
			dst = appendInt(dst, `,"relativeOffset":`, int64(e.RelativeOffset))
			dst = appendInt(dst, `,"offset":`, e.Offset)
			return appendInt(dst, `,"position":`, int64(e.Position))
		},
	})
}

func (d *indexDump) times(r io.ReaderAt, size int64) error {
	return dumpIndex(d, indexKind[indexfile.TimeEntry]{
		reader:   &indexfile.NewTimeReader(r, size, d.base).Reader,
		sizeCode: finding.TimeIndexSize,
		padding:  indexfile.TimeEntry{Offset: d.base},
		check: func(used int64) error {
			return indexfile.NewTimeReader(r, used, d.base).KafkaSanity(d.file)
		},
		fault: func(last indexfile.TimeEntry) finding.Code {
			if last.RelativeOffset < 0 {
				return finding.TimeIndexOffsetOutOfRange
			}
			return finding.TimeIndexNotIncreasing
		},
		text: func(dst []byte, e indexfile.TimeEntry) []byte {
			dst = appendInt(dst, "timestamp: ", e.Timestamp)
			return appendInt(dst, " offset: ", e.Offset)
		},
		json: func(dst []byte, e indexfile.TimeEntry) []byte {
			dst = appendInt(dst, `,"timestamp":`, e.Timestamp)
			dst = appendInt(dst, `,"relativeOffset":`, int64(e.RelativeOffset))
			return appendInt(dst, `,"offset":`, e.Offset)
		},
	})
}

func (d *indexDump) transactions(r io.ReaderAt, size int64) error {
	return dumpIndex(d, indexKind[indexfile.TxnEntry]{
		reader:   &indexfile.NewTxnReader(r, size, d.base).Reader,
		sizeCode: finding.TxnIndexSize,
		check: func(used int64) error {
			return indexfile.NewTxnReader(r, used, d.base).KafkaSanity(d.file)
		},
		text: func(dst []byte, e indexfile.TxnEntry) []byte {
			dst = appendInt(dst, "version: ", int64(e.Version))
			dst = appendInt(dst, " producerId: ", e.ProducerID)
			dst = appendInt(dst, " firstOffset: ", e.FirstOffset)
			dst = appendInt(dst, " lastOffset: ", e.LastOffset)
			return appendInt(dst, " lastStableOffset: ", e.LastStableOffset)
		},
		json: func(dst []byte, e indexfile.TxnEntry) []byte {
			dst = appendInt(dst, `,"version":`, int64(e.Version))
			dst = appendInt(dst, `,"producerId":`, e.ProducerID)
			dst = appendInt(dst, `,"firstOffset":`, e.FirstOffset)
			dst = appendInt(dst, `,"lastOffset":`, e.LastOffset)
			return appendInt(dst, `,"lastStableOffset":`, e.LastStableOffset)
		},
	})
}

// objectTypes are the types of the entries in JSON.
var objectTypes = map[indexfile.Kind]string{
	indexfile.Offset: "offset-entry",
	indexfile.Time:   "time-entry",
	indexfile.Txn:    "txn-entry",
}

// dumpIndex prints the entries of an index or, with --index-sanity-check, the result of Kafka's check.
func dumpIndex[E comparable](d *indexDump, kind indexKind[E]) error {
	kind.reader.File = d.file // for its error messages
	layout, err := kind.reader.Layout()
	if err != nil {
		return err
	}
	// Kafka's tool prints this only for offset indexes, whatever the flags.
	if layout.Kind == indexfile.Offset && layout.Slots == 0 && d.Format == Text && !d.OnlyDamaged {
		return d.sink.printf("%s is empty.\n", d.sink.path(d.file))
	}
	if d.IndexSanityCheck && layout.Kind != indexfile.Txn {
		return checkEnds(d, kind, &layout)
	}
	if d.OnlyDamaged { // the user only wants to see damage, which the caller checks for afterwards
		return nil
	}
	if d.withheld {
		d.sink.out.Note("note: %s: --value-format redacted leaves out the entries, because they may be pieces of records", d.sink.entry.Path)
		return nil
	}
	// The zeros at the end of a preallocated file are not entries. But if a file has only zeros, Kafka's tool prints
	// its first slot. It never prints a later slot of zeros.
	last := layout.Entries
	if last == 0 && layout.Slots > 0 && d.Format == Text {
		last = 1
	}
	slot := 0
	var line []byte
	for e, err := range kind.reader.EntriesBetween(0, last) {
		if err != nil {
			return err
		}
		laterZeroSlot := slot > 0 && e == kind.padding && layout.Kind != indexfile.Txn
		line = line[:0]
		switch {
		case d.VerifyIndexOnly && layout.Kind != indexfile.Txn: // like Kafka's tool, print no entries
		case d.Format == JSON:
			line = append(append(line, `{"type":"`...), objectTypes[layout.Kind]...)
			line = append(append(line, `","file":`...), d.fileJSON...)
			line = appendInt(line, `,"slot":`, int64(slot))
			line = append(kind.json(line, e), "}\n"...)
		case d.Format == Text && !laterZeroSlot:
			line = append(kind.text(line, e), '\n')
		}
		if err := d.sink.write(line); err != nil {
			return err
		}
		slot++
	}
	return nil
}

// describeFailure introduces a Java exception, so that it isn't mistaken for a crash of kafsck.
func (d *indexDump) describeFailure(thrown error) string {
	if d.withheld { // the exception repeats entries
		return "Kafka's own check fails"
	}
	return "Kafka's own check fails with " + thrown.Error()
}

// reportBadEnd reports that Kafka's check fails because of the bytes after the last entry. These are
// either an incomplete entry or zeros; Kafka only notices zeros in a .timeindex.
func (d *indexDump) reportBadEnd(layout *indexfile.Layout, sizeCode finding.Code, thrown error) error {
	f := finding.At(sizeCode, d.file)
	f.Position, f.EndPosition = layout.FileBytes-int64(layout.Remainder), layout.FileBytes
	ending := "an incomplete entry"
	if layout.Remainder == 0 {
		ending = "zeros that the broker should have trimmed"
		f.Code, f.Position = finding.TimeIndexPreallocated, layout.UsedBytes()
	}
	f.Message = "the file ends in " + ending + ". " + d.describeFailure(thrown)
	return d.sink.finding(&f)
}

// checkEnds reports the result of Kafka's own check. It first checks only the entries. If they pass and unexpected
// bytes follow them, it checks the whole file too. Zeros after the entries are expected in an active segment. JSON
// output has no line for a passed check.
func checkEnds[E comparable](d *indexDump, kind indexKind[E], layout *indexfile.Layout) error {
	failure := kind.check(layout.UsedBytes())
	endsInPartialEntry := layout.Remainder > 0
	endsInUnexpectedZeros := d.trimmed && layout.Preallocated()
	hasUnexpectedEnd := endsInPartialEntry || endsInUnexpectedZeros
	if failure == nil && hasUnexpectedEnd {
		failure = kind.check(layout.FileBytes)
		if errors.As(failure, new(*indexfile.KafkaError)) {
			return d.reportBadEnd(layout, kind.sizeCode, failure)
		}
	}
	switch {
	case failure == nil && d.Format == Text && !d.OnlyDamaged:
		return d.sink.printf("%s passed sanity check.\n", d.sink.path(d.file))
	case failure == nil:
		return nil
	case errors.As(failure, new(*indexfile.ReadError)):
		return failure // the state of the index is unknown
	}
	code := kind.sizeCode
	// A file that is too large for Java to map fails for its size. Any other fails because of its last entry.
	if used := layout.UsedBytes(); used <= math.MaxInt32 {
		last, err := kind.reader.Entry(int(used)/layout.Kind.EntrySize() - 1)
		if err != nil {
			return err
		}
		code = kind.fault(last)
	}
	f := finding.At(code, d.file)
	f.Message = d.describeFailure(failure)
	return d.sink.finding(&f)
}
