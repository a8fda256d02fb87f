package kafkatool

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/recordbatch"
)

// LogOptions describe the dump of a log.
type LogOptions struct {
	// From is the position of the batch at which reading begins. Nothing before it may be damaged.
	From int64
	// MaxBytes is the value of --max-bytes, or −1.
	MaxBytes int64
	// Deep is set by --deep-iteration.
	Deep bool
	// InvalidShown means that kafsck's dump has already printed a batch with "isvalid: false", so Log adds no line
	// about one.
	InvalidShown bool
}

// Log returns the lines about damage that kafka-dump-log.sh would print for a log, including any exception that it
// would throw. The tool trusts the length of each batch, so after a wrong length it takes arbitrary bytes for the next
// header.
func Log(ctx context.Context, log File, o LogOptions) (Report, error) {
	end := log.Size
	if o.MaxBytes >= 0 {
		end = min(end, o.MaxBytes)
	}
	var report Report
	var decoder recordbatch.Decoder
	decoder.Within(ctx)
	gaps := summary{title: "Non-consecutive offsets in " + log.absolute(), format: "  %d is followed by %d"}
	previous, hasPrevious := int64(-1), false
	visit := func(r *recordbatch.Record) {
		if hasPrevious && r.Offset != previous+1 {
			gaps.add(previous, r.Offset)
		}
		previous, hasPrevious = r.Offset, true
	}
	if o.From == 0 && o.Deep { // the tool expects offset 0 at the start of every file
		hasPrevious = true
	}

	headers := log.headers(o.From, end)
	b, thrown, err := headers.Next()
	for ; b != nil; b, thrown, err = headers.Next() {
		if thrown = headerException(b); thrown != nil {
			break
		}
		valid, err := headers.Verify()
		if err = errors.Join(err, ctx.Err()); err != nil {
			return Report{}, err
		}
		if !valid && !o.InvalidShown {
			o.InvalidShown = true
			report.Stdout = append(report.Stdout, fmt.Sprintf("Kafka takes the %d bytes at position %d for a batch with isvalid: false", b.Size, b.Position))
		}
		if !o.Deep {
			continue
		}
		if !b.HasContent() { // it is too large to be held in memory
			hasPrevious = false
		} else if thrown = eachRecord(&decoder, b, visit); thrown != nil {
			break
		}
	}
	// The tool doesn't report bytes that are left over if it was given --max-bytes.
	if rest := end - headers.Position(); thrown == nil && rest > 0 && o.MaxBytes < 0 {
		report.Stdout = append(report.Stdout, fmt.Sprintf("Found %d invalid bytes at the end of %s", rest, filepath.Base(log.Path)))
		report.InvalidBytes = rest
	}
	report.addException(thrown)
	report.addSummary(&gaps)
	return report, err
}

// headerException returns the exception for a header that Kafka can't print, or nil.
func headerException(b *recordbatch.Batch) *indexfile.KafkaError {
	switch {
	case b.Magic < 0:
		return exception(classIllegalArgument, "the batch at position %d has magic %d", b.Position, b.Magic)
	case b.Codec() > recordbatch.CodecZstd:
		return exception(classIllegalArgument, "the batch at position %d has compression type %d", b.Position, uint8(b.Codec()))
	}
	return nil
}

// eachRecord decodes a batch, and returns the exception that Kafka throws at its records, or nil.
func eachRecord(decoder *recordbatch.Decoder, b *recordbatch.Batch, visit func(*recordbatch.Record)) *indexfile.KafkaError {
	var err error
	for decoder.Reset(b); err == nil && decoder.Next(); {
		visit(decoder.Record())
		if b.IsControl() {
			_, err = recordbatch.ParseControl(decoder.Record())
		}
	}
	switch err = errors.Join(err, decoder.Err()); {
	case err == nil, errors.Is(err, recordbatch.ErrDecompressLimit): // only kafsck has that limit
		return nil
	case errors.Is(err, recordbatch.ErrDecompress):
		return exception(classKafka, "the batch at position %d can't be decompressed", b.Position)
	}
	return exception(classInvalidRecord, "the records of the batch at position %d can't be read", b.Position)
}
