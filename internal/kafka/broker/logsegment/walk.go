package logsegment

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"math"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/base/stream/blocks"
	"github.com/kafsck/kafsck/internal/base/text/spelled"
	"github.com/kafsck/kafsck/recordbatch"
)

// To predict where a broker truncates a log, kafsck must stop at the same byte, with the same
// exception. This file therefore reads a .log with the checks and bugs of each Kafka release. An
// entry is a v2 batch or an older message, and the window is the part of the file that is in
// memory. A result named thrown is Kafka's exception, while err means that kafsck couldn't read the
// file.

const (
	firstWindow = 256 << 10 // small enough for a processor's cache
	maxWindow   = 16 << 20  // a larger batch is read in pieces
	// upToMagic is how much the walk reads of an entry before it decides
	// (Records.HEADER_SIZE_UP_TO_MAGIC).
	upToMagic = recordbatch.MagicPosition + 1
	// minOverhead is the smallest length (LegacyRecord.RECORD_OVERHEAD_V0).
	minOverhead = 14
)

// IgnoredTail returns how many bytes at the end of a log a release ignores. Kafka only reads a header if more than
// that many bytes are left (FileLogInputStream).
func IgnoredTail(v kafkaversion.Version) int64 {
	if v.Before(0, 11) {
		return recordbatch.LogOverhead
	}
	return upToMagic
}

// walker reads the entries of a log in order, like Kafka.
type walker struct {
	r          io.ReaderAt
	end        int64
	file       string // path used in Kafka's messages
	version    kafkaversion.Version
	maxMessage int64 // the largest length that 0.8.1 to 0.10.2 accept in a recovery; 0 means no limit

	position int64 // of the next entry
	window   []byte
	from     int64          // position of the window's first byte
	ahead    *blocks.Reader // the source of windows if the whole log is read; else nil
	buffer   *blocks.Buffer // the block that contains the window, in that case
	batch    recordbatch.Batch
	message  [recordbatch.HeaderSize]byte // a copy of a v2 header, for releases that read it as a v1 message
	search   bool                         // the broker is looking for an offset; up to 0.10.1, that fails differently than recovery
	sparing  bool                         // see Headers.ReadSparingly
	fills    int                          // how many windows were read
	overrun  bool                         // batch ends past the end of the file, but a 32-bit overflow hides that from Kafka
}

// header parses the header at the current position into w.batch, and reports whether Kafka accepts it. If ok is
// false and nothing is thrown, Kafka takes this position for the end of the log, even if some bytes remain.
func (w *walker) header() (ok bool, thrown *indexfile.KafkaError, err error) {
	// From 0.10.2 to 1.1.0, adding a size to a position overflows 32 bits near 2 GiB. The sum is then negative, so
	// Kafka doesn't notice that it reads past the end of the file (KAFKA-6292).
	overflowsAt2GiB := !w.version.Before(0, 10, 2) && w.version.Before(1, 1, 1)
	w.overrun = false
	needs := IgnoredTail(w.version)
	if w.position >= w.end-needs {
		if overflowsAt2GiB && w.position+needs > math.MaxInt32 {
			return false, unreadable("log header"), nil
		}
		return false, nil, nil
	}
	head, err := w.bytes(min(recordbatch.HeaderSize, w.end-w.position))
	if err != nil {
		return false, nil, err
	}
	b := &w.batch
	if len(head) <= upToMagic { // an incomplete entry, whatever it is
		length := int32(binary.BigEndian.Uint32(head[8:]))
		*b = recordbatch.Batch{Position: w.position, Size: recordbatch.LogOverhead + int64(length)}
	} else {
		recordbatch.ParseHeader(b, head, w.position)
	}
	if b.Magic > 1 && w.version.Before(0, 11) {
		// These releases don't know v2 batches, and read one as an old message. To get the offset, checksum and
		// timestamp that they see, parse a copy of the header with magic 1.
		copy(w.message[:], head)
		w.message[recordbatch.MagicPosition] = 1
		recordbatch.ParseHeader(b, w.message[:len(head)], w.position)
	}
	length := b.Size - recordbatch.LogOverhead
	pastEnd := b.Size > w.end-w.position
	// Before 0.10.2, a length that is too small ends the log without an exception, except in a search for an offset.
	// Those releases also check the size limit later: after the check for an incomplete entry, instead of before it.
	oldReader := w.version.Before(0, 10, 2)
	switch {
	case length < minOverhead && oldReader && w.search && !w.version.Before(0, 8, 1):
		return false, &indexfile.KafkaError{Class: classIllegalState, Message: "Invalid message size: " + spelled.Number(length)}, nil
	case length < minOverhead && oldReader:
		return false, nil, nil
	case length < minOverhead && w.version.Before(2):
		return false, corrupt("Record size is smaller than minimum record overhead (%d).", minOverhead), nil
	case length < minOverhead:
		return false, corrupt("Found record size %s smaller than minimum record overhead (%d) in file %s.", spelled.Number(length), minOverhead, w.file), nil
	case w.maxMessage > 0 && !oldReader && length > w.maxMessage:
		return false, corrupt("Record size exceeds the largest allowable message size (%d).", w.maxMessage), nil
	// The overflow hides that the entry is incomplete, so Kafka accepts the header and fails in load.
	case pastEnd && overflowsAt2GiB && w.position+b.Size > math.MaxInt32:
		w.overrun = true
	case pastEnd:
		return false, nil, nil
	case w.maxMessage > 0 && length > w.maxMessage: // only reached with oldReader
		return false, corrupt("Message size exceeds the largest allowable message size (%d).", w.maxMessage), nil
	}
	return true, nil, nil
}

// load reads the entry whose header was just parsed, and verifies its size and checksum like Kafka's
// ensureValid. It sets w.batch.Data unless the entry is larger than maxWindow.
func (w *walker) load() (thrown *indexfile.KafkaError, err error) {
	b := &w.batch
	switch {
	case w.overrun && b.Size > math.MaxInt32: // the size is negative as a Java int
		return &indexfile.KafkaError{Class: classIllegalArgument}, nil
	case w.overrun: // with a large enough heap, the broker would fail at the end of the file instead
		return &indexfile.KafkaError{Class: classOutOfMemory, Message: "Java heap space"}, nil
	case b.Magic > 1 && b.Size < recordbatch.HeaderSize:
		return corrupt("Record batch is corrupt (the size %d is smaller than the minimum allowed overhead %d)", b.Size, recordbatch.HeaderSize), nil
	}
	if b.ComputedCRC, err = w.checksum(); err != nil {
		return nil, err
	}
	b.Checked = true
	if b.CRC != b.ComputedCRC {
		what := "Record"
		if w.version.Before(0, 10, 2) {
			what = "Message"
		}
		// The checksums would give a short value away.
		return corrupt("%s is corrupt (stored crc = …, computed crc = …)", what), nil
	}
	return nil, nil
}

// next moves to the next entry.
func (w *walker) next() { w.position += w.batch.Size }

// checksum computes the checksum of the entry. If the entry is too large for
// the window, it reads it in pieces; otherwise it sets Data.
func (w *walker) checksum() (uint32, error) {
	b := &w.batch
	table, skip := recordbatch.Checksum(b.Magic)
	if b.Size <= maxWindow {
		data, err := w.bytes(b.Size)
		if err != nil {
			return 0, err
		}
		b.Data = data
		return crc32.Update(0, table, data[skip:]), nil
	}
	crc := uint32(0)
	piece := make([]byte, firstWindow)
	for at := b.Position + skip; at < b.EndPosition(); {
		piece = piece[:min(int64(len(piece)), b.EndPosition()-at)]
		if err := w.read(piece, at); err != nil {
			return 0, err
		}
		crc = crc32.Update(crc, table, piece)
		at += int64(len(piece))
	}
	return crc, nil
}

// bytes returns n bytes from the current position on, which must be inside the
// file. They are valid until the next call.
func (w *walker) bytes(n int64) ([]byte, error) {
	at := w.position - w.from
	if at >= 0 && at+n <= int64(len(w.window)) {
		return w.window[at : at+n : at+n], nil
	}
	var rest []byte
	if at >= 0 && at < int64(len(w.window)) {
		rest = w.window[at:]
	}
	var err error
	if w.ahead != nil {
		err = w.advance(rest, n)
	} else {
		err = w.fill(rest, n)
	}
	if err != nil {
		return nil, err
	}
	return w.window[:n:n], nil
}

// fill reads a window of n bytes or more at the current position. rest is the part of the old window from that
// position on, which needn't be read again.
func (w *walker) fill(rest []byte, n int64) error {
	w.fills++
	want := min(max(n, w.smallestWindow()), w.end-w.position)
	to := w.window[:cap(w.window)]
	if int64(len(to)) < want {
		to = make([]byte, want)
	}
	to = to[:min(int64(len(to)), w.end-w.position)]
	if w.sparing {
		to = to[:want]
	}
	have := copy(to, rest)
	w.window = to[:0]
	if err := w.read(to[have:], w.position+int64(have)); err != nil {
		return err
	}
	w.window = to
	w.from = w.position
	return nil
}

func (w *walker) smallestWindow() int64 {
	const exactReads, page = 4, 4 << 10
	switch {
	case !w.sparing:
		return firstWindow
	case w.fills > exactReads:
		return page
	}
	return 0
}

// advance is like fill, but uses blocks that are read ahead in parallel.
func (w *walker) advance(rest []byte, n int64) error {
	w.window = rest
	w.from = w.position
	for int64(len(w.window)) < n {
		block, err := w.ahead.Next(w.window, w.position, n)
		if err != nil {
			return fmt.Errorf("%s: %w", w.file, err)
		}
		w.buffer.Release()
		w.window = block.Data
		w.buffer = block.Buffer
	}
	return nil
}

// close ends reading ahead.
func (w *walker) close() {
	w.ahead.Stop()
	w.buffer.Release()
	w.window = nil
	w.buffer = nil
}

func (w *walker) read(data []byte, position int64) error {
	if err := blocks.ReadFull(w.r, data, position); err != nil {
		return fmt.Errorf("%s: %w", w.file, err)
	}
	return nil
}

// Classes of the exceptions that the walk throws.
const (
	classCorruptRecord  = "org.apache.kafka.common.errors.CorruptRecordException"
	classInvalidRecord  = "org.apache.kafka.common.InvalidRecordException"
	classInvalidOffset  = "org.apache.kafka.common.errors.InvalidOffsetException"
	classIllegalState   = "java.lang.IllegalStateException"
	classOutOfMemory    = "java.lang.OutOfMemoryError"
	classOffsetOverflow = "org.apache.kafka.storage.internals.log.LogSegmentOffsetOverflowException"
)

// unreadable returns the exception for a read past the end of a file.
func unreadable(what string) *indexfile.KafkaError {
	return &indexfile.KafkaError{Class: classKafka, Message: "java.io.EOFException: Failed to read `" + what + "` from file channel"}
}

func corrupt(message string, args ...any) *indexfile.KafkaError {
	return &indexfile.KafkaError{Class: classCorruptRecord, Message: fmt.Sprintf(message, args...)}
}
