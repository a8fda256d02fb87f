package recordbatch

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"io"

	"github.com/kafsck/kafsck/internal/base/stream/blocks"
)

// maxLoaded is the largest batch, in bytes, that a scan holds in memory.
// Kafka's default limit for a batch is 1 MiB. Larger ones stay in the file, and
// a Decoder reads them from there.
const maxLoaded = 2 << 20

// HasContent reports whether the batch's bytes can be read: from Data or, for a
// large batch, from the file, which must still be open.
func (b *Batch) HasContent() bool { return b.Data != nil || b.source != nil }

// contentSize returns how many bytes of the batch can be read.
func (b *Batch) contentSize() int64 {
	if b.Data != nil || b.source == nil {
		return int64(len(b.Data))
	}
	return b.Size
}

// Load reads the content of a large batch into Data, in newly allocated memory.
func (b *Batch) Load() (err error) {
	if b.Data == nil && b.source != nil {
		b.Data, err = b.read()
	}
	return err
}

func (b *Batch) read() ([]byte, error) {
	data := make([]byte, b.Size)
	return data, blocks.ReadFull(b.source, data, b.Position)
}

// SameContent reports whether two batches have the same bytes.
func SameContent(a, b *Batch) (bool, error) {
	if a.contentSize() != b.contentSize() {
		return false, nil
	}
	if a.Data != nil && b.Data != nil {
		return bytes.Equal(a.Data, b.Data), nil
	}
	var parts [2][64 << 10]byte
	for at := int64(0); at < a.Size; {
		n := min(a.Size-at, int64(len(parts[0])))
		for i, batch := range []*Batch{a, b} {
			if err := batch.readAt(parts[i][:n], at); err != nil {
				return false, err
			}
		}
		if !bytes.Equal(parts[0][:n], parts[1][:n]) {
			return false, nil
		}
		at += n
	}
	return true, nil
}

// WriteTo writes the batch's bytes, and computes their checksum once more. It returns
// an error if the bytes changed after the scan.
func (b *Batch) WriteTo(w io.Writer) (written int64, err error) {
	table, start := Checksum(b.Magic)
	crc, part := uint32(0), b.Data
	for written < b.contentSize() {
		if b.Data == nil {
			part = make([]byte, min(blocks.Size, b.Size-written))
			if err := b.readAt(part, written); err != nil {
				return written, err
			}
		}
		crc = crc32.Update(crc, table, part[min(max(0, start-written), int64(len(part))):])
		n, err := w.Write(part)
		written += int64(n)
		if err != nil {
			return written, err
		}
	}
	if crc != b.CRC {
		err = fmt.Errorf("the batch at position %d changed while it was read", b.Position)
	}
	return written, err
}

func (b *Batch) readAt(p []byte, at int64) error {
	if b.Data != nil {
		copy(p, b.Data[at:])
		return nil
	}
	return blocks.ReadFull(b.source, p, b.Position+at)
}
