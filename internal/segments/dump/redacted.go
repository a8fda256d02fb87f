package dump

import (
	"encoding/hex"
	"io"

	"github.com/kafsck/kafsck/internal/base/secret"
	"github.com/kafsck/kafsck/internal/diagnosis/check/foreign"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
)

// A redacted dump is meant for sharing, so nothing in it may depend on the content of a key or a value, except for their
// keyed hashes. Like a support bundle, it has no checksums, and nothing that damage may have filled with pieces of records.

// IsRedacted reports whether the dump is meant for sharing.
func (o *Options) IsRedacted() bool { return o.ValueFormat == ValueRedacted }

// redactedText returns a decoder that prints a value's length and its keyed SHA-256 instead of the value.
func redactedText(key secret.Key) Decoder {
	hasher := key.Hasher()
	return Decoder{append: func(dst, b []byte) []byte {
		hash := hasher.Hash(b)
		dst = appendInt(dst, "<redacted ", int64(len(b)))
		dst = hex.AppendEncode(append(dst, " bytes sha256:"...), hash[:])
		return append(dst, '>')
	}}
}

// shownChecksum returns the number that Kafka's text has for the checksum of a batch or a record.
func (o *Options) shownChecksum(crc uint32) int64 {
	if o.IsRedacted() {
		return 0
	}
	return int64(crc)
}

// withholdsRecords reports whether a redacted dump leaves out the records of a batch. If its checksum is wrong, a length or
// the name of a header may be a piece of a value.
func (o *Options) withholdsRecords(b *recordbatch.Batch) bool {
	return o.IsRedacted() && (!b.Valid() || foreign.InHeader(b))
}

// withheldBatch renders what a redacted dump may show of a damaged batch.
func (w *renderer) withheldBatch(b *recordbatch.Batch, damage []finding.Finding) {
	if !foreign.InHeader(b) && !w.filtersByContent() {
		w.header(b)
	}
	w.out.addFindings(damage)
	if w.ReadsRecords() {
		w.out.skipped++
	}
}

// onlyValidEntries returns a scanner that yields nothing of a malformed file, and no unknown properties.
func onlyValidEntries(scan logdir.Scanner) logdir.Scanner {
	return func(f io.ReaderAt, size int64, visit func(any) error) error {
		if err := scan(f, size, func(any) error { return nil }); err != nil {
			return err
		}
		return scan(f, size, func(entry any) error {
			if meta, ok := entry.(*statefile.MetaProperties); ok {
				clear(meta.Other)
				meta.ClusterID = foreign.CleanClusterID(meta.ClusterID)
			}
			return visit(entry)
		})
	}
}
