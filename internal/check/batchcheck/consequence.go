package batchcheck

import "github.com/kafsck/kafsck/internal/finding"

// Consequence says what brokers and consumers do about a fault inside a batch whose checksum is right, or returns "".
func Consequence(code finding.Code) string { return consequences[code] }

// Log recovery at startup checks only the size and the checksum of a batch. So it keeps such a batch, and the
// fault only shows when its records are read (LogSegment.recover, DefaultRecordBatch). BatchCRCMismatch here means
// a wrong checksum of a message inside a compressed wrapper of format v0 or v1, whose own checksum is right.
var consequences = map[finding.Code]string{
	finding.BatchBadCodec:             "recovery keeps the batch; consumers fail with \"Unknown compression type\" and can't continue",
	finding.BatchUnknownAttributes:    "the broker ignores the unknown bits, because it uses only the low seven",
	finding.BatchCRCMismatch:          "recovery keeps the batch, because it checks only the wrapper's checksum; consumers check each message, fail here and can't continue",
	finding.BatchDecompressFailed:     "recovery keeps the batch; consumers fail to decompress it and can't continue",
	finding.BatchDecompressLimit:      "not checked, because the batch decompresses to more than the limit",
	finding.BatchCountMismatch:        "recovery keeps the batch; consumers fail with InvalidRecordException and can't continue",
	finding.BatchTrailingBytes:        "recovery keeps the batch; consumers fail with InvalidRecordException and can't continue",
	finding.BatchLastOffsetMismatch:   "recovery keeps the batch; lookups of its last offsets find the next batch",
	finding.BatchMaxTimestampMismatch: "retention and lookups by time trust the header, so a lookup may skip the batch or find nothing in it",
	finding.RecordMalformed:           "recovery keeps the batch; consumers fail to read it and can't continue",
	finding.RecordOffsetNotIncreasing: "recovery keeps the batch; consumers get records twice, or not at all",
	finding.ControlMalformed:          "if the broker recovers the log or replays this marker, it fails and does not start, and recovery truncates what follows; read_committed consumers fail here",
}
