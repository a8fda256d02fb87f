package sanity

import "github.com/kafsck/kafsck/internal/finding"

// batchConsequence describes the consequence of a fault inside a batch whose
// checksum is right. Recovery checks only size and checksum: it keeps such a
// batch, and reading its records fails (LogSegment.recover,
// DefaultRecordBatch).
var batchConsequence = map[finding.Code]string{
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
