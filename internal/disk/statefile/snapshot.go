package statefile

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"iter"
	"math"
	"slices"

	"github.com/kafsck/kafsck/internal/base/stream/limit"
	"github.com/kafsck/kafsck/internal/base/text/spelled"
)

// Layout of a producer snapshot. All integers are big-endian.
const (
	snapshotVersion     = 1
	snapshotCRCPosition = 2
	snapshotCRCStart    = 6  // the CRC-32C covers everything from here on
	snapshotHeaderSize  = 10 // i16 version, u32 CRC-32C, i32 number of entries
	snapshotEntrySize   = 46
)

// EmptySnapshotSize is the size of a producer snapshot without entries, in bytes.
const EmptySnapshotSize = snapshotHeaderSize

// ProducerEntry is a broker's state of one producer id in a partition. Byte layout
// of an entry in the file (46 bytes):
//
//	 0 i64 producerId
//	 8 i16 producerEpoch
//	10 i32 lastSequence           -1: none
//	14 i64 lastOffset             -1: known only from a transaction marker
//	22 i32 offsetDelta            last minus first offset of the last batch
//	26 i64 lastTimestamp          of the last batch or marker, epoch ms
//	34 i32 coordinatorEpoch       -1: no marker seen
//	38 i64 currentTxnFirstOffset  -1: no open transaction
//
// FirstSequence is not in the file: it is lastSequence − offsetDelta, wrapping
// below 0, and −1 if there is no batch.
type ProducerEntry struct {
	ProducerID            int64 `json:"producerId"`
	ProducerEpoch         int16 `json:"producerEpoch"`
	CoordinatorEpoch      int32 `json:"coordinatorEpoch"`
	CurrentTxnFirstOffset int64 `json:"currentTxnFirstOffset"`
	LastTimestamp         int64 `json:"lastTimestamp"`
	FirstSequence         int32 `json:"firstSequence"`
	LastSequence          int32 `json:"lastSequence"`
	LastOffset            int64 `json:"lastOffset"`
	OffsetDelta           int32 `json:"offsetDelta"`
}

// HasBatch reports whether the entry has a last batch. If not, a broker ignores its
// sequence, offset and delta.
func (e *ProducerEntry) HasBatch() bool { return e.LastOffset >= 0 }

// InTransaction reports whether the producer has an open transaction.
func (e *ProducerEntry) InTransaction() bool { return e.CurrentTxnFirstOffset >= 0 }

// SnapshotInfo describes a producer snapshot: the values in its header, and those
// computed from its content.
type SnapshotInfo struct {
	Version     int16
	StoredCRC   uint32
	ComputedCRC uint32 // over the bytes from 6 to the end of the file
	Count       int32  // number of entries according to the header
	// TrailingBytes is the number of bytes after the last entry. The CRC covers
	// them, so a broker accepts a file with them only if it was written that way.
	TrailingBytes int64
	// StaleTail means that the CRC is wrong over the whole file but right without
	// the trailing bytes: a shorter snapshot was written over a longer one without
	// truncating it.
	StaleTail bool
}

// ProducerSnapshot is a complete snapshot in memory. Entries are in the order of
// the file, which is that of a hash map.
type ProducerSnapshot struct {
	SnapshotInfo
	Entries []ProducerEntry
}

// ReadProducerSnapshot reads a complete producer snapshot. It uses memory for the entries that exist, not for the
// number in the header. A file above kafsck's own limit of 256 MiB is refused as unsupported, not as damaged. See
// ScanProducerSnapshot for the other errors.
func ReadProducerSnapshot(r io.ReaderAt, size int64) (ProducerSnapshot, error) {
	var s ProducerSnapshot
	if err := limit.ProducerSnapshot.Check(size); err != nil {
		return s, tooLarge(err)
	}
	info, err := ScanProducerSnapshot(r, size, func(e ProducerEntry) error {
		if n := int64(len(s.Entries)); n == int64(cap(s.Entries)) {
			// Grow in few steps, but not beyond the number of entries that fit in the file. slices.Grow
			// would clear the new part in one go, and the garbage collector would spin meanwhile.
			capacity := max(1, min(8*n, size/snapshotEntrySize))
			s.Entries = append(make([]ProducerEntry, 0, capacity), s.Entries...)
		}
		s.Entries = append(s.Entries, e)
		return nil
	})
	s.SnapshotInfo = info
	return s, err
}

// MostCopied is the largest number of bytes that CopySnapshot copies into memory. That is enough for more than a
// million producers.
const MostCopied = 64 << 20

// CopySnapshot reads size bytes of a producer snapshot into memory, at most
// MostCopied, and reports whether they are valid. A broker writes the file in
// place, so only a copy in memory keeps the entries for which the checksum was
// verified. The error is a read error.
func CopySnapshot(r io.ReaderAt, size int64) (content *bytes.Reader, n int64, valid bool, err error) {
	data, err := io.ReadAll(io.NewSectionReader(r, 0, min(size, MostCopied)))
	if err != nil {
		return nil, 0, false, err
	}
	content, n = bytes.NewReader(data), int64(len(data))
	_, fault := ScanProducerSnapshot(content, n, func(ProducerEntry) error { return nil })
	return content, n, fault == nil, nil
}

// ScanProducerSnapshot reads a producer snapshot of size bytes in one pass
// (ProducerStateManager.readSnapshot) and calls visit for each complete entry. The
// checksum is only verified at the end: if the result is an error, the entries may
// be wrong. An error of visit ends the scan and is returned unchanged.
//
// Faults are checked in the order of a broker: too short for the version or another
// version than 1 (ErrSnapshotSize, ErrSnapshotVersion), too short for the header or
// for its number of entries (ErrSnapshotSize), checksum (ErrSnapshotCRC). For each
// of them a broker deletes the file, and replays the log from the next older one.
func ScanProducerSnapshot(r io.ReaderAt, size int64, visit func(ProducerEntry) error) (SnapshotInfo, error) {
	var info SnapshotInfo
	if size > maxSnapshotSize {
		return info, tooLarge(fmt.Errorf("%d bytes, a broker reads at most %d", size, maxSnapshotSize))
	}
	in := &snapshotReader{buf: bufio.NewReaderSize(io.NewSectionReader(r, 0, size), int(min(size, 32<<10)))}
	var head [snapshotHeaderSize]byte
	n, err := in.read(head[:])
	if err != nil {
		return info, err
	}
	if n >= 2 {
		info.Version = int16(binary.BigEndian.Uint16(head[:]))
		if info.Version != snapshotVersion {
			version := shownVersion(int64(info.Version))
			return info, snapshotFault(0, ErrSnapshotVersion, fmt.Errorf("%s, not %d", version, snapshotVersion),
				"Snapshot failed schema validation: Snapshot contained an unknown file version "+version)
		}
	}
	if n < snapshotHeaderSize {
		return info, snapshotFault(int64(n), ErrSnapshotSize, fmt.Errorf("the file has %d bytes, but its header alone needs %d", n, snapshotHeaderSize), bufferUnderflow)
	}
	info.StoredCRC = binary.BigEndian.Uint32(head[snapshotCRCPosition:])
	info.Count = int32(binary.BigEndian.Uint32(head[snapshotCRCStart:]))
	in.crc = crc32.Update(0, castagnoli, head[snapshotCRCStart:])

	entriesRead, err := in.entries(info.Count, visit)
	if err != nil {
		return info, err
	}
	crcOfEntries := in.crc
	if err := in.drain(); err != nil {
		return info, err
	}
	info.ComputedCRC = in.crc
	end := snapshotHeaderSize + int64(entriesRead)*snapshotEntrySize
	if entriesRead < info.Count || info.Count < 0 {
		return info, shortSnapshot(info.Count, in.position)
	}
	info.TrailingBytes = in.position - end
	if info.StoredCRC == info.ComputedCRC {
		return info, nil
	}
	cause := errors.New("the stored checksum doesn't match the entries")
	if info.TrailingBytes > 0 {
		cause = fmt.Errorf("%w, %d extra bytes after the last entry", cause, info.TrailingBytes)
		info.StaleTail = info.StoredCRC == crcOfEntries
		if info.StaleTail {
			cause = fmt.Errorf("%w (the checksum matches without them)", cause)
		}
	}
	return info, snapshotFault(snapshotCRCPosition, ErrSnapshotCRC, cause,
		"Snapshot is corrupt (CRC is no longer valid). Stored crc: …. Computed crc: …")
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// bufferUnderflow is the broker's message for a snapshot that ends too early. It ends in "null" because Java's
// BufferUnderflowException has no message.
const bufferUnderflow = "Snapshot failed schema validation: null"

// shortSnapshot returns the fault of a file that ends, at position end, before its
// last entry does.
func shortSnapshot(count int32, end int64) *Error {
	message := bufferUnderflow
	remaining, shownCount := end-snapshotHeaderSize, spelled.Number(int64(count))
	switch {
	case count < 0:
		message = "Snapshot failed schema validation: non-nullable field producerEntries was serialized as null"
	case int64(count) > remaining:
		message = fmt.Sprintf("Snapshot failed schema validation: Tried to allocate a collection of size %s, but there are only %d bytes remaining.", shownCount, remaining)
	}
	cause := fmt.Errorf("the header counts %s entries, but the %d bytes after it hold %d", shownCount, remaining, remaining/snapshotEntrySize)
	return snapshotFault(snapshotCRCStart, ErrSnapshotSize, cause, message)
}

// snapshotFault returns the error for a corrupt snapshot. cause is kafsck's description of the fault, and message is
// the text of the exception that a broker throws for it.
func snapshotFault(position int64, kind, cause error, message string) *Error {
	return &Error{Position: position, Kind: kind, Cause: cause, broker: javaException("CorruptSnapshotException", message)}
}

// snapshotReader reads sequentially and maintains the position and the checksum.
type snapshotReader struct {
	buf      *bufio.Reader
	position int64
	crc      uint32
}

// read fills p, or as much of it as the file has.
func (s *snapshotReader) read(p []byte) (int, error) {
	n, err := io.ReadFull(s.buf, p)
	s.position += int64(n)
	if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) {
		return n, &Error{Position: s.position, Kind: ErrRead, Cause: err}
	}
	return n, nil
}

// entries decodes up to count entries and returns how many were complete.
func (s *snapshotReader) entries(count int32, visit func(ProducerEntry) error) (entriesRead int32, err error) {
	var b [snapshotEntrySize]byte
	for entriesRead < count {
		n, err := s.read(b[:])
		s.crc = crc32.Update(s.crc, castagnoli, b[:n])
		if err != nil || n < len(b) {
			return entriesRead, err
		}
		entriesRead++
		if err := visit(decodeProducer(b[:])); err != nil {
			return entriesRead, err
		}
	}
	return entriesRead, nil
}

// drain adds the rest of the file to the checksum.
func (s *snapshotReader) drain() error {
	b := make([]byte, min(4096, s.buf.Size()))
	for {
		n, err := s.read(b)
		s.crc = crc32.Update(s.crc, castagnoli, b[:n])
		if err != nil || n < len(b) {
			return err
		}
	}
}

func decodeProducer(b []byte) ProducerEntry {
	e := ProducerEntry{
		ProducerID:            int64(binary.BigEndian.Uint64(b)),
		ProducerEpoch:         int16(binary.BigEndian.Uint16(b[8:])),
		LastSequence:          int32(binary.BigEndian.Uint32(b[10:])),
		LastOffset:            int64(binary.BigEndian.Uint64(b[14:])),
		OffsetDelta:           int32(binary.BigEndian.Uint32(b[22:])),
		LastTimestamp:         int64(binary.BigEndian.Uint64(b[26:])),
		CoordinatorEpoch:      int32(binary.BigEndian.Uint32(b[34:])),
		CurrentTxnFirstOffset: int64(binary.BigEndian.Uint64(b[38:])),
		FirstSequence:         -1,
	}
	if e.HasBatch() {
		e.FirstSequence = FirstSequence(e.LastSequence, e.OffsetDelta)
	}
	return e
}

// FirstSequence returns the sequence number of the first record of a batch, from
// that of the last one and the number of records between them. Below 0 it continues
// with the largest number (DefaultRecordBatch.decrementSequence).
func FirstSequence(last, delta int32) int32 {
	if last < delta {
		return math.MaxInt32 - (delta - last) + 1
	}
	return last - delta
}

// AppendProducerSnapshot appends the snapshot that a broker would write for the
// entries. FirstSequence is not stored.
func AppendProducerSnapshot(dst []byte, entries []ProducerEntry) []byte {
	return AppendProducers(dst, len(entries), slices.Values(entries))
}

// AppendProducers is AppendProducerSnapshot for a sequence of n entries.
func AppendProducers(dst []byte, n int, entries iter.Seq[ProducerEntry]) []byte {
	start := len(dst)
	dst = slices.Grow(dst, snapshotHeaderSize+n*snapshotEntrySize)
	dst = binary.BigEndian.AppendUint16(dst, snapshotVersion)
	dst = binary.BigEndian.AppendUint32(dst, 0) // the CRC, filled in below
	dst = binary.BigEndian.AppendUint32(dst, uint32(n))
	for e := range entries {
		dst = binary.BigEndian.AppendUint64(dst, uint64(e.ProducerID))
		dst = binary.BigEndian.AppendUint16(dst, uint16(e.ProducerEpoch))
		dst = binary.BigEndian.AppendUint32(dst, uint32(e.LastSequence))
		dst = binary.BigEndian.AppendUint64(dst, uint64(e.LastOffset))
		dst = binary.BigEndian.AppendUint32(dst, uint32(e.OffsetDelta))
		dst = binary.BigEndian.AppendUint64(dst, uint64(e.LastTimestamp))
		dst = binary.BigEndian.AppendUint32(dst, uint32(e.CoordinatorEpoch))
		dst = binary.BigEndian.AppendUint64(dst, uint64(e.CurrentTxnFirstOffset))
	}
	crc := crc32.Checksum(dst[start+snapshotCRCStart:], castagnoli)
	binary.BigEndian.PutUint32(dst[start+snapshotCRCPosition:], crc)
	return dst
}
