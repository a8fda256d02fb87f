package recordbatch

import (
	"errors"
	"fmt"
)

// What can be wrong with the framing of a log or with one batch. A
// *CorruptError wraps one of these and adds the position.
var (
	// ErrTornTail: the file ends inside a header or a batch.
	ErrTornTail = errors.New("the file ends inside a batch")
	// ErrZeroTail: zero bytes up to the end of the file.
	ErrZeroTail = errors.New("zeros to the end of the file")
	// ErrZeroHole: a run of zero bytes that is followed by other data.
	ErrZeroHole = errors.New("zeros, then another batch")
	// ErrGarbage: bytes that aren't a batch.
	ErrGarbage = errors.New("bytes that aren't a batch")
	// ErrBadSize: a length below the smallest possible one, or one that leads
	// past the end of the file or into the middle of other batches.
	ErrBadSize = errors.New("wrong batch length")
	// ErrBadMagic: a magic that no Kafka version writes, or one that
	// contradicts the format proved by the checksum.
	ErrBadMagic = errors.New("wrong magic")
	// ErrChecksum: stored and computed checksum differ.
	ErrChecksum = errors.New("checksum mismatch")
	// ErrCount: the header's record count differs from the number of records.
	ErrCount = errors.New("wrong record count")
	// ErrTrailingBytes: extra bytes after the last record of a batch.
	ErrTrailingBytes = errors.New("extra bytes after the last record")
	// ErrRecord: a record, or a message inside a wrapper, that can't be decoded.
	ErrRecord = errors.New("malformed record")
	// ErrWrapperOffset: an ErrRecord in which the offset of a v1 wrapper is too low for its messages.
	ErrWrapperOffset = fmt.Errorf("%w", ErrRecord)
	// ErrUnread: a large batch could not be read from the file again.
	ErrUnread = errors.New("the batch could not be read")
	// ErrControl: the key or value of a control record can't be decoded.
	ErrControl = errors.New("malformed control record")
)

// CorruptError describes damage and its position.
type CorruptError struct {
	File        string // as given to the scanner; may be empty
	Position    int64  // first damaged byte
	EndPosition int64  // the position after the last damaged byte
	Offset      int64  // the first affected offset; −1 unknown
	LastOffset  int64  // the last affected offset; −1 unknown
	Record      int    // index of the record within the batch; −1 if the damage isn't in one record
	Err         error  // one of the Err… values, perhaps wrapped
	Detail      string // for example the stored and computed values
}

// Error returns the file, position, cause and detail.
func (e *CorruptError) Error() string {
	text := e.Err.Error()
	switch {
	case e.Detail == "":
	case errors.Is(e.Err, ErrGarbage): // the detail already says that the bytes are not a batch
		text = e.Detail
	default:
		text += ": " + e.Detail
	}
	where := fmt.Sprintf("position %d", e.Position)
	if e.Offset >= 0 {
		where += fmt.Sprintf(", offset %d", e.Offset)
	}
	if e.File == "" {
		return where + ": " + text
	}
	return e.File + ": " + where + ": " + text
}

// Unwrap returns the cause, for errors.Is.
func (e *CorruptError) Unwrap() error { return e.Err }

// batchError returns damage of the batch b as a whole.
func batchError(b *Batch, cause error, detail string, args ...any) *CorruptError {
	return &CorruptError{
		Position: b.Position, EndPosition: b.EndPosition(),
		Offset: b.Offset, LastOffset: max(b.Offset, b.LastOffset()), Record: -1,
		Err: cause, Detail: fmt.Sprintf(detail, args...),
	}
}

// regionError returns damage of bytes that belong to no batch.
func regionError(from, to int64, cause error, detail string, args ...any) *CorruptError {
	return &CorruptError{
		Position: from, EndPosition: to, Offset: -1, LastOffset: -1, Record: -1,
		Err: cause, Detail: fmt.Sprintf(detail, args...),
	}
}
