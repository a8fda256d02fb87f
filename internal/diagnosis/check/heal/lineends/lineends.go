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
	// mostBytes is the size of the largest batch that can be restored.
	mostBytes = 64 << 20
	// mostRead is how many bytes each search of Undo examines, counting repeats, before it gives up.
	mostRead = 3 * mostBytes
)

// Undo returns the batch that began at a position of a log before the conversion,
// and the position in the converted log at which the next one begins. The batch is
// nil if no conversion explains the data. The error is a read error.
//
// Undo is for naming the cause of damage, and only UndoIn is reliable enough to restore records. Both find up to
// two lost CRs by inserting them before line feeds until the checksum matches, which can also happen by chance. So
// UndoIn only looks for two CRs in a batch with at most mostEndsToProve line feeds, where the chance of a wrong match
// is 1 in 16,000. Undo accepts the higher limit mostEndsToName, where it is 1 in 128.
func Undo(r io.ReaderAt, size, position int64) (batch []byte, next int64, change Change, err error) {
	head := make([]byte, min(size-position, headBytes))
	if err := readFull(r, head, position); err != nil {
		return nil, 0, "", err
	}
	data := make([]byte, min(size-position, 2*maxOriginalSize(head)))
	if err := readFull(r, data, position); err != nil {
		return nil, 0, "", err
	}
	credit := int64(mostRead)
	batch, n, change := UndoIn(data, &credit)
	if batch == nil {
		credit = mostRead
		// Search more widely. A wrong match is then more likely, so the next batch must confirm it.
		batch, n, change = undo(data, search{credit: &credit, endsForTwo: mostEndsToName})
		if batch != nil && !follows(batch, data[n:]) {
			batch = nil
		}
	}
	return batch, position + int64(n), change, nil
}

// follows reports whether rest is the end of the log, or begins like the next batch.
func follows(batch, rest []byte) bool {
	const magic, offsetSize = recordbatch.MagicPosition, 8
	if len(bytes.Trim(rest, "\x00")) == 0 {
		return true
	}
	// The next batch has the same magic, and a higher base offset.
	return len(rest) > magic && rest[magic] == batch[magic] && bytes.Compare(rest[:offsetSize], batch[:offsetSize]) > 0
}

// UndoIn is like Undo for the batch at the start of data, but without the wider search. credit is how many bytes it
// may still read. It subtracts what it reads, and returns a nil batch once the credit is used up.
func UndoIn(data []byte, credit *int64) (batch []byte, next int, change Change) {
	return undo(data, search{credit: credit, endsForTwo: mostEndsToProve})
}

// undo tries both conversions on the batch at the start of data. s limits the search: in a batch with more than
// s.endsForTwo line feeds, it looks for only one lost CR. s.spend subtracts bytes from the credit, and reports whether
// it sufficed.
func undo(data []byte, s search) (batch []byte, next int, change Change) {
	// A conversion at most doubles the size of a batch.
	data = data[:min(int64(len(data)), 2*maxOriginalSize(data[:min(len(data), headBytes)]))]
	if !s.spend(len(data)) || len(data) == 0 || recordbatch.Intact(data[:min(int64(len(data)), sizeOf(data))]) {
		return nil, 0, "" // the credit is used up, there is no plausible batch, or the batch is intact
	}
	if batch, next := s.undoAdded(data); batch != nil {
		return batch, next, Added
	}
	batch, next = s.undoRemoved(data)
	return batch, next, Removed
}

// headBytes contain the length of a batch, even if its header was converted.
const headBytes = 2 * recordbatch.HeaderSize

// maxOriginalSize returns the largest plausible size that a batch may have had before the conversion, or 0. head
// is its converted header. If the base offset contained a line feed, the conversion has moved the length field. So
// the length is read as it is, with added CRs removed, and with one removed CR put back.
func maxOriginalSize(head []byte) (want int64) {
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

// undoAdded reverses the conversion from LF to CR LF. It returns the original batch, or nil, and how many bytes of
// data that batch takes up. It first removes the CR of every pair. But git doesn't convert the pairs that a batch
// already had, so if the checksum is still wrong, s.insert puts up to two CRs back where they make it match.
func (s search) undoAdded(data []byte) ([]byte, int) {
	plain := bytes.ReplaceAll(data, crlf, lf)
	want := int(sizeOf(plain))
	if want <= recordbatch.MagicPosition {
		return nil, 0
	}
	if want <= len(plain) && s.intact(plain[:want]) {
		const keptPairs = 0
		return plain[:want], consumed(data, want, keptPairs)
	}
	// Find the positions in plain of the line feeds that had a CR. taken counts the CRs removed so far.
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

// consumed returns how many bytes of the converted data make up an original batch of want bytes. kept is
// the number of CR LF pairs that the original batch had.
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

// undoRemoved reverses the conversion from CR LF to LF, by inserting a CR before one or two of the first mostEnds
// line feeds. That limit keeps accidental matches of the checksum rare. The results mean the same as for undoAdded.
func (s search) undoRemoved(data []byte) ([]byte, int) {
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

// LackPairs reports whether the CR LF pairs seem to have been removed from data: it has none, although both
// bytes are so frequent that some would occur by chance. For example, 1 MiB of compressed data has about 4096
// CRs and 4096 LFs, and so about 16 pairs. The answer is wrong in less than one of ten thousand cases. It
// detects batches that have lost too many CRs for Undo.
func LackPairs(data []byte) bool {
	const enoughPairs = 10 // with 10 pairs expected, the chance of none is e^-10
	if bytes.Contains(data, crlf) {
		return false
	}
	return bytes.Count(data, []byte("\r"))*bytes.Count(data, lf) >= enoughPairs*len(data)
}

// Shortened reports whether the first batch in data seems to have lost more CRs than Undo can restore. The
// sign is that the next batch begins too early, by a plausible number of CRs: about as many pairs as occur
// by chance, or one for most lines of a text. It can't tell for the last batch of a log, which may simply
// be truncated.
func Shortened(data []byte) bool {
	var b recordbatch.Batch
	const positionInFile = 0 // not needed here
	recordbatch.ParseHeader(&b, data, positionInFile)
	// Find where the batch really ends by searching for the base offset of the next one.
	nextOffset := binary.BigEndian.AppendUint64(nil, uint64(b.LastOffset()+1))
	end := bytes.LastIndex(data[:min(int64(len(data)), sizeOf(data)+int64(len(nextOffset)))], nextOffset)
	if end < recordbatch.HeaderSize || !follows(data[:end], data[end:]) {
		return false
	}
	batch := data[:end]
	missingCRs := float64(b.Size - int64(end))
	lineFeeds := float64(bytes.Count(batch, lf))
	// The conversion leaves no pairs, except where the original had CR CR LF, so one pair is tolerated.
	stillHasPairs := bytes.Count(batch, crlf) > 1
	// Undo can restore up to two CRs, and no more can be missing than there are line feeds.
	if missingCRs <= 2 || missingCRs > lineFeeds || stillHasPairs {
		return false
	}
	pairsByChance := float64(bytes.Count(batch, cr)) * lineFeeds / float64(len(batch))
	fitsBinaryData := missingCRs <= 2*pairsByChance+6 // pairsByChance is only an average, so allow a margin
	fitsText := 2*missingCRs >= lineFeeds             // at least half of the lines ended in CR LF
	return fitsBinaryData || fitsText
}
