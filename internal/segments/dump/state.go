package dump

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/diagnosis/check/crash"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
)

// stateFile dumps one of the small files that hold neither batches nor index entries.
// Of these, Kafka's tool can only read .snapshot files.
func (r *run) stateFile(e *logdir.Entry, f io.ReaderAt, size int64) error {
	// parser reads this kind of file. Its field Entry is the "type" that the entries get in JSON.
	parser := e.ParsedName.Kind.About().Content
	sink := &r.sink
	scan := parser.Scan
	if r.IsRedacted() {
		scan = onlyValidEntries(scan)
	}
	err := scan(f, size, func(entry any) error {
		switch {
		case r.Format == Overview, r.OnlyDamaged: // print no entries, but still scan the file for damage
			return nil
		case r.Format == JSON:
			return sink.write(appendObject(nil, parser.Entry, e.Path, entry))
		}
		if producer, ok := entry.(*statefile.ProducerEntry); ok {
			return sink.write(appendProducer(nil, producer))
		}
		return sink.write(appendFields(nil, entry))
	})
	// Malformed content is printed as a finding, with the code that Fault chooses. A failed read is an error.
	fault, ok := errors.AsType[*statefile.Error](err)
	if !ok || errors.Is(err, statefile.ErrRead) {
		return err
	}
	if note := crash.UnflushedSnapshot(situation.OfFile(e, e.Partition()), e, size); note != nil {
		return sink.finding(note)
	}
	found := finding.About(parser.Fault(err), e.Subject())
	found.Position = fault.Position
	withoutPosition := *fault // the finding names the position already
	withoutPosition.Position = -1
	found.Message = withoutPosition.Error()
	return sink.finding(&found)
}

// appendProducer appends an entry of a producer snapshot as Kafka's tool prints it. The
// fields of the producer's last batch are left out if it has none.
func appendProducer(line []byte, p *statefile.ProducerEntry) []byte {
	line = appendInt(line, "producerId: ", p.ProducerID)
	line = appendInt(line, " producerEpoch: ", int64(p.ProducerEpoch))
	line = appendInt(line, " coordinatorEpoch: ", int64(p.CoordinatorEpoch))
	if p.InTransaction() {
		line = appendInt(line, " currentTxnFirstOffset: OptionalLong[", p.CurrentTxnFirstOffset)
		line = append(line, ']')
	} else {
		line = append(line, " currentTxnFirstOffset: OptionalLong.empty"...)
	}
	line = appendInt(line, " lastTimestamp: ", p.LastTimestamp)
	if p.HasBatch() {
		line = appendInt(line, " firstSequence: ", int64(p.FirstSequence))
		line = appendInt(line, " lastSequence: ", int64(p.LastSequence))
		line = appendInt(line, " lastOffset: ", p.LastOffset)
		line = appendInt(line, " offsetDelta: ", int64(p.OffsetDelta))
		line = appendInt(line, " timestamp: ", p.LastTimestamp)
	}
	return append(line, '\n')
}

// appendFields appends the JSON fields of a value as a line of text, such as
// "epoch: 0 startOffset: 8".
func appendFields(dst []byte, value any) []byte {
	encoded, err := json.Marshal(value)
	if err != nil {
		return dst
	}
	decoder := json.NewDecoder(bytes.NewReader(encoded))
	_, _ = decoder.Token() // the brace; the output of Marshal is always valid
	for n := 0; decoder.More(); n++ {
		name, _ := decoder.Token()
		var field json.RawMessage
		_ = decoder.Decode(&field)
		shown := string(field)
		if field[0] == '"' {
			_ = json.Unmarshal(field, &shown)
		}
		if n > 0 {
			dst = append(dst, ' ')
		}
		dst = text.AppendQuoted(fmt.Appendf(dst, "%s: ", name), shown)
	}
	return append(dst, '\n')
}

// appendObject appends value as an object that begins with type and file.
func appendObject(dst []byte, kind, file string, value any) []byte {
	dst = append(dst, `{"type":"`...)
	dst = append(dst, kind...)
	dst = append(dst, `","file":`...)
	dst = appendText(dst, file)
	encoded, err := json.Marshal(value)
	if hasFields := len(encoded) > len("{}"); err == nil && hasFields {
		dst = append(dst, ',')
		dst = append(dst, encoded[1:len(encoded)-1]...)
	}
	return append(dst, "}\n"...)
}
