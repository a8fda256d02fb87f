package dump

import (
	"encoding/hex"
	"errors"
	"fmt"

	"github.com/kafsck/kafsck/recordbatch"
)

// With --hex, each field of a batch gets a line with its position, its bytes, its name and its value.

// hexBatch explains a batch whose length can be trusted.
func (w *renderer) hexBatch(b *recordbatch.Batch) {
	if b.Data == nil && b.Size <= recordbatch.MaxRecordSize {
		b = new(*b) // the chunk's batch must not keep the bytes
		if err := b.Load(); err != nil {
			b.Data = nil
		}
	}
	w.out.text = fmt.Appendf(w.out.text, "batch at %d, %d bytes, magic %d\n", b.Position, b.Size, b.Magic)
	w.hexFields(b)
}

// hexDamage explains damaged bytes as if they were one batch, because they often are one with a wrong length.
func (w *renderer) hexDamage(damage *recordbatch.CorruptError) {
	if errors.Is(damage, recordbatch.ErrZeroTail) || errors.Is(damage, recordbatch.ErrZeroHole) {
		return
	}
	b, err := recordbatch.ReadUnframed(w.source, damage.Position, damage.EndPosition)
	if err != nil {
		return // the scan has read these bytes, so a running broker has truncated them since
	}
	w.out.text = fmt.Appendf(w.out.text, "damage at %d, %d bytes, read as one batch\n", b.Position, b.Size)
	w.hexFields(b)
}

func (w *renderer) hexFields(b *recordbatch.Batch) {
	for _, f := range recordbatch.HeaderFields(b) {
		w.hexLine(b.Position+int64(f.Start), b.Data[f.Start:f.Start+f.Size], f.Name, f.Value)
	}
	if w.Deep && int64(len(b.Data)) == b.Size {
		w.hexRecords(b)
	}
}

func (w *renderer) hexRecords(b *recordbatch.Batch) {
	var previous recordbatch.RecordField
	previous.Record = -1
	for f := range w.inspector.Fields(b) {
		if w.stopped || w.Limit >= 0 && int64(f.Record) >= w.leftOfLimit {
			return
		}
		if f.Decompressed && !previous.Decompressed {
			w.out.text = fmt.Appendf(w.out.text, "  decompressed with %s; the following positions are in the decompressed bytes\n", b.Codec())
		}
		if f.Record > previous.Record {
			w.out.text = fmt.Appendf(w.out.text, "  record %d\n", f.Record)
		}
		if f.Err != nil {
			f.Value = "decoding fails here: " + f.Err.Error()
		}
		w.hexLine(f.Position, f.Bytes, f.Name, f.Value)
		w.flush()
		previous = f
	}
}

func (w *renderer) hexLine(position int64, data []byte, name, value string) {
	const longestField = 8 // of a header
	raw := hex.EncodeToString(data[:min(len(data), longestField)])
	if len(data) > longestField {
		raw = raw[:len(raw)-2] + ".."
	}
	w.out.text = fmt.Appendf(w.out.text, "  %10d  %-16s  # %s: %s\n", position, raw, name, value)
}
