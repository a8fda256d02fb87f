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
	return batch, position + int64(n), change, nil
}

// UndoIn is Undo for the start of data. It subtracts from credit how many bytes it
// reads, and stops if there is no credit left.
func UndoIn(data []byte, credit *int64) (batch []byte, next int, change Change) {
	data = data[:min(int64(len(data)), 2*original(data[:min(len(data), headBytes)]))]
	*credit -= int64(len(data))
	if *credit < 0 || len(data) == 0 || recordbatch.Intact(data[:min(int64(len(data)), sizeOf(data))]) {
		return nil, 0, "" // or nothing was converted here
	}
	if batch, next := added(data, credit); batch != nil {
		return batch, next, Added
	}
	batch, next = removed(data, credit)
	return batch, next, Removed
}

// headBytes contain the length of a batch, even if its header was converted.
const headBytes = 2 * recordbatch.HeaderSize

// original returns the largest size that a batch may have had before the conversion, or
// 0. head is its converted header. A line feed in the base offset has moved the length.
func original(head []byte) (want int64) {
	for _, size := range []int64{sizeOf(head), sizeOf(bytes.ReplaceAll(head, crlf, lf))} {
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

// intact checks a candidate. It returns false if there is no credit left.
func intact(data []byte, credit *int64) bool {
	*credit -= int64(len(data))
	return *credit >= 0 && recordbatch.Intact(data)
}

// added removes the CR from each pair. Pairs that the batch had before were left
// unchanged by git: up to two of them are tried.
func added(data []byte, credit *int64) ([]byte, int) {
	plain := bytes.ReplaceAll(data, crlf, lf)
	want := int(sizeOf(plain))
	if want <= recordbatch.MagicPosition {
		return nil, 0
	}
	if want <= len(plain) && intact(plain[:want], credit) {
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
	batch, kept := insert(plain, want, ends, credit)
	if batch == nil {
		return nil, 0
	}
	return batch, consumed(data, want, kept)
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
func removed(data []byte, credit *int64) ([]byte, int) {
	want := int(sizeOf(data))
	if want <= recordbatch.MagicPosition {
		return nil, 0
	}
	var ends []int
	for i, b := range data[:min(len(data), want)] {
		if b == '\n' {
			ends = append(ends, i)
		}
	}
	batch, inserted := insert(data, want, ends, credit)
	return batch, want - inserted
}

// insert inserts a CR before one or two of the line feeds at ends, so that the
// result has want bytes. It returns the first result that is intact.
func insert(data []byte, want int, ends []int, credit *int64) (batch []byte, inserted int) {
	if want-2 > len(data) {
		return nil, 0
	}
	buffer := make([]byte, 0, want+2)
	for i := 0; i < len(ends) && *credit >= 0 && want-1 <= len(data); i++ {
		if buffer = with(buffer, data, want, ends[i]); intact(buffer, credit) {
			return buffer, 1
		}
	}
	for i := range ends {
		for j := i + 1; j < len(ends) && *credit >= 0; j++ {
			if buffer = with(buffer, data, want, ends[i], ends[j]); intact(buffer, credit) {
				return buffer, 2
			}
		}
	}
	return nil, 0
}

func with(buffer, data []byte, want int, ends ...int) []byte {
	buffer = buffer[:0]
	from := 0
	for _, end := range ends {
		buffer = append(append(buffer, data[from:end]...), '\r')
		from = end
	}
	return append(buffer, data[from:max(from, min(len(data), want-len(ends)))]...)
}

// LackPairs reports whether the pairs of CR and LF seem to have been removed from
// data: both bytes are so frequent that pairs would be expected by chance, with an
// error rate of one in ten thousand. It detects batches with too many pairs for
// Undo.
func LackPairs(data []byte) bool {
	const due = 10 // with 10 pairs expected, the chance of none is e^-10
	if bytes.Contains(data, crlf) {
		return false
	}
	return bytes.Count(data, []byte("\r"))*bytes.Count(data, lf) >= due*len(data)
}
