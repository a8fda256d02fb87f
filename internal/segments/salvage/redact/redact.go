package redact

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"math/rand/v2"

	"github.com/kafsck/kafsck/internal/base/secret"
	"github.com/kafsck/kafsck/recordbatch"
)

// These errors are about the log as a whole, which can't be redacted.
var (
	// ErrLegacy is the error for a message of the formats 0 and 1.
	ErrLegacy = errors.New("--redact doesn't support the message formats before Kafka 0.11")
	// ErrKRaft is the error for a control record of a metadata log.
	ErrKRaft = errors.New("--redact refuses a KRaft metadata log, because Kafka must parse its records")
)

// ErrTooLarge is the error for a batch that would grow too much. Only redacted keys don't compress, so it takes a batch
// whose keys expand enormously.
var ErrTooLarge = errors.New("the batch would grow by more than 100 MiB, because redacted keys can't be compressed")

const maxGrowth = 100 << 20

// Redactor redacts batches with one secret. It is for one goroutine.
type Redactor struct {
	keys   keyCipher
	random *rand.ChaCha8

	decoder    recordbatch.Decoder
	compressor recordbatch.Compressor

	// Memory that is reused for each batch.
	record  []byte
	payload bytes.Buffer
	batch   []byte
}

// New returns a Redactor with a new secret. It decodes within the limits of ctx.
func New(ctx context.Context) *Redactor {
	r := &Redactor{random: rand.NewChaCha8(secret.New(ctx))}
	r.keys = newKeyCipher(r.random)
	r.decoder.Within(ctx)
	return r
}

// Batch returns the redacted form of b, which is valid until the next call. If b can't be decoded, the error is a
// *recordbatch.CorruptError.
func (r *Redactor) Batch(b *recordbatch.Batch) ([]byte, error) {
	if b.IsLegacy() {
		return nil, ErrLegacy
	}
	r.payload.Reset()
	codec := b.Codec()
	if b.Count <= 0 || !codec.Valid() {
		codec = recordbatch.CodecNone // there is nothing to compress, or the decoder is going to fail
	}
	records, err := r.compressor.Open(&r.payload, codec)
	if err != nil {
		return nil, err
	}
	if err := errors.Join(r.writeRecords(records, b), records.Close()); err != nil {
		return nil, err
	}
	r.batch = recordbatch.AppendBatch(r.batch[:0], b, r.payload.Bytes())
	return r.batch, nil
}

func (r *Redactor) writeRecords(w io.Writer, b *recordbatch.Batch) error {
	var length [binary.MaxVarintLen64]byte
	for record, err := range r.decoder.Records(b) {
		if err == nil {
			err = r.encode(b, record)
		}
		if err != nil {
			return err
		}
		if _, err := w.Write(binary.AppendVarint(length[:0], int64(len(r.record)))); err != nil {
			return err
		}
		if _, err := w.Write(r.record); err != nil {
			return err
		}
		if int64(r.payload.Len()) > b.Size+maxGrowth {
			return ErrTooLarge
		}
	}
	return nil
}

// encode sets r.record to the redacted form of a record, without the length that precedes it.
func (r *Redactor) encode(b *recordbatch.Batch, record *recordbatch.Record) error {
	const attributes = 0
	r.record = append(r.record[:0], attributes)
	r.record = binary.AppendVarint(r.record, record.Timestamp-b.BaseTimestamp)
	r.record = binary.AppendVarint(r.record, record.Offset-b.Offset)
	if b.IsControl() {
		if err := r.appendControl(record); err != nil {
			return err
		}
	} else {
		r.keys.apply(r.appendField(record.Key, record.HasKey))
		r.overwrite(r.appendField(record.Value, record.HasValue))
	}
	r.record = binary.AppendVarint(r.record, int64(record.HeaderCount))
	for header := range record.Headers() {
		r.record = binary.AppendVarint(r.record, int64(len(header.Key)))
		r.record = append(r.record, header.Key...)
		r.overwrite(r.appendField(header.Value, header.HasValue))
	}
	return nil
}

// appendControl appends the key and the value of a control record. It keeps only the bytes that a broker parses: the
// version and the type in the key, and for a transaction marker the version and the coordinator epoch in the value.
func (r *Redactor) appendControl(record *recordbatch.Record) error {
	const parsedOfKey, parsedOfMarker = 4, 6
	control, err := recordbatch.ParseControl(record)
	if err != nil {
		return err
	}
	if control.Type >= recordbatch.ControlLeaderChange && control.Type <= recordbatch.ControlKRaftVoters {
		return ErrKRaft
	}
	r.overwrite(r.appendField(record.Key, record.HasKey)[parsedOfKey:])
	value := r.appendField(record.Value, record.HasValue)
	if control.IsEndTransaction {
		value = value[parsedOfMarker:]
	}
	r.overwrite(value)
	return nil
}

// appendField appends a key or a value with its length. It returns the copy, which the caller must redact.
func (r *Redactor) appendField(field []byte, present bool) []byte {
	if !present {
		r.record = binary.AppendVarint(r.record, -1)
		return nil
	}
	r.record = binary.AppendVarint(r.record, int64(len(field)))
	r.record = append(r.record, field...)
	return r.record[len(r.record)-len(field):]
}

// overwrite fills a value with a random word of eight letters, repeated. Random bytes throughout would not compress,
// and a batch could then grow to many times its size.
func (r *Redactor) overwrite(value []byte) {
	const wordLength, letters = 8, 26
	filled := min(wordLength, len(value))
	number := r.random.Uint64()
	for i := range filled {
		value[i] = 'a' + byte(number%letters)
		number /= letters
	}
	for filled < len(value) {
		filled += copy(value[filled:], value[:filled])
	}
}
