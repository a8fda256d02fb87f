// Package lineends repairs logs that were copied as text: git, FTP and some archive
// tools convert line feeds (LF) to pairs of carriage return and line feed (CR LF),
// or pairs to line feeds.
//
// The length in the header of a batch shows where to stop, and the checksum whether
// the result is what the broker wrote.
package lineends

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"

	"github.com/kafsck/kafsck/recordbatch"
)

// Change is how line endings were converted.
type Change string

// The changes.
const (
	Added   Change = "LF to CR LF"
	Removed Change = "CR LF to LF"
)

const (
	// mostBytes limits the size of the batches that are tried.
	mostBytes = 64 << 20
	// mostRead limits how many bytes Undo reads, many of them several times.
	mostRead = 3 * mostBytes
)

// Undo returns the batch that began at a position of a log before the conversion,
// and the position in the converted log at which the next one begins. The batch is
// nil if no conversion explains the data. The error is a read error.
//
// Undo is for naming the cause of damage. Only UndoIn is sure enough to restore records.
func Undo(r io.ReaderAt, size, position int64) (batch []byte, next int64, change Change, err error) {
	head := make([]byte, min(size-position, headBytes))
	if err := readFull(r, head, position); err != nil {
		return nil, 0, "", err
	}
	data := make([]byte, min(size-position, 2*original(head)))
	if err := readFull(r, data, position); err != nil {
		return nil, 0, "", err
	}
	credit := int64(mostRead)
	batch, n, change := UndoIn(data, &credit)
	if batch == nil {
		credit = mostRead
		if batch, n, change = undo(data, search{&credit, mostEndsToName}); batch != nil && !follows(batch, data[n:]) {
			batch = nil
		}
	}
	return batch, position + int64(n), change, nil
}

// follows reports whether rest is the end of the log, or begins like the next batch.
func follows(batch, rest []byte) bool {
	const magic, offsetSize = recordbatch.MagicPosition, 8
	return len(bytes.Trim(rest, "\x00")) == 0 ||
		len(rest) > magic && rest[magic] == batch[magic] && bytes.Compare(rest[:offsetSize], batch[:offsetSize]) > 0
}

// UndoIn is Undo for the start of data. It subtracts from credit how many bytes it
// reads, and stops if there is no credit left.
func UndoIn(data []byte, credit *int64) (batch []byte, next int, change Change) {
	return undo(data, search{credit, mostEndsToProve})
}

func undo(data []byte, s search) (batch []byte, next int, change Change) {
	data = data[:min(int64(len(data)), 2*original(data[:min(len(data), headBytes)]))]
	if !s.spend(len(data)) || len(data) == 0 || recordbatch.Intact(data[:min(int64(len(data)), sizeOf(data))]) {
		return nil, 0, "" // or nothing was converted here
	}
	if batch, next := s.added(data); batch != nil {
		return batch, next, Added
	}
	batch, next = s.removed(data)
	return batch, next, Removed
}

// headBytes contain the length of a batch, even if its header was converted.
const headBytes = 2 * recordbatch.HeaderSize

// original returns the largest size that a batch may have had before the conversion, or
// 0. head is its converted header. A line feed in the base offset has moved the length.
func original(head []byte) (want int64) {
	restored := bytes.Replace(head, lf, crlf, 1)
	for _, size := range []int64{sizeOf(head), sizeOf(bytes.ReplaceAll(head, crlf, lf)), sizeOf(restored)} {
		if size > recordbatch.MagicPosition && size <= mostBytes {
			want = max(want, size)
		}
	}
	return want
}

var crlf, lf = []byte("\r\n"), []byte("\n")

func readFull(r io.ReaderAt, b []byte, position int64) error {
	n, err := r.ReadAt(b, position)
	if n == len(b) || errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

// sizeOf returns the size of the entry that begins with data, according to its
// header, or 0.
func sizeOf(data []byte) int64 {
	if len(data) < recordbatch.LogOverhead {
		return 0
	}
	return max(0, recordbatch.LogOverhead+int64(int32(binary.BigEndian.Uint32(data[8:]))))
}

// added removes the CR from each pair. Pairs that the batch had before were left
// unchanged by git: up to two of them are tried.
func (s search) added(data []byte) ([]byte, int) {
	plain := bytes.ReplaceAll(data, crlf, lf)
	want := int(sizeOf(plain))
	if want <= recordbatch.MagicPosition {
		return nil, 0
	}
	if want <= len(plain) && s.intact(plain[:want]) {
		return plain[:want], consumed(data, want, 0)
	}
	var ends []int // the line feeds of pairs
	for at, taken := 0, 0; ; taken++ {
		i := bytes.Index(data[at:], crlf)
		if i < 0 || at+i-taken >= want {
			break
		}
		ends = append(ends, at+i-taken)
		at += i + len(crlf)
	}
	batch, kept := s.insert(plain, ends)
	if batch == nil {
		return nil, 0
	}
	return batch, consumed(data, len(batch), kept)
}

// consumed returns how many bytes of data result in want bytes if kept CRs are not
// removed.
func consumed(data []byte, want, kept int) int {
	n := 0
	for out := kept; out < want; out++ {
		if bytes.HasPrefix(data[n:], crlf) {
			n++
		}
		n++
	}
	return n
}

// removed inserts a CR before up to two line feeds.
func (s search) removed(data []byte) ([]byte, int) {
	var ends []int
	for at := 0; len(ends) < mostEnds; at++ {
		i := bytes.IndexByte(data[at:], '\n')
		if i < 0 {
			break
		}
		at += i
		ends = append(ends, at)
	}
	batch, inserted := s.insert(data, ends)
	return batch, len(batch) - inserted
}

// LackPairs reports whether the pairs of CR and LF seem to have been removed from
// data: both bytes are so frequent that pairs would be expected by chance, with an
// error rate of one in ten thousand. It detects batches with too many pairs for
// Undo.
func LackPairs(data []byte) bool {
	const enoughPairs = 10 // with 10 pairs expected, the chance of none is e^-10
	if bytes.Contains(data, crlf) {
		return false
	}
	return bytes.Count(data, []byte("\r"))*bytes.Count(data, lf) >= enoughPairs*len(data)
}

// Shortened reports whether the batch after the first one in data begins too early, by as
// many bytes as the first may have had pairs: about as many as chance gives, or one for
// most lines of a text. It is for more pairs than Undo finds. At the end of a log, a cut
// would explain the same.
func Shortened(data []byte) bool {
	var b recordbatch.Batch
	recordbatch.ParseHeader(&b, data, 0)
	nextOffset := binary.BigEndian.AppendUint64(nil, uint64(b.LastOffset()+1))
	end := bytes.LastIndex(data[:min(int64(len(data)), sizeOf(data)+int64(len(nextOffset)))], nextOffset)
	if end < recordbatch.HeaderSize || !follows(data[:end], data[end:]) {
		return false
	}
	batch := data[:end]
	missing, ends := float64(b.Size-int64(end)), float64(bytes.Count(batch, lf))
	if missing <= 2 || missing > ends || bytes.Count(batch, crlf) > 1 { // CR CR LF leaves a pair
		return false
	}
	byChance := float64(bytes.Count(batch, cr)) * ends / float64(len(batch))
	return missing <= 2*byChance+6 || 2*missing >= ends
}
