package logsegment

import "github.com/kafsck/kafsck/recordbatch"

// largest returns the largest timestamp of a batch, and the offset that the .timeindex has for it.
//
// That is normally the last offset of the batch. But up to Kafka 3.6, a leader that appended an uncompressed batch
// with CreateTime used the offset of the first record with that timestamp. For example, if the offsets 10, 11 and 12
// have the timestamps 5, 9 and 7, such a leader indexes timestamp 9 with offset 11, and a recovery with offset 12.
// An uncompressed v1 message has only one offset, so both rules give the same result.
func (s *Recovery) largest(b *recordbatch.Batch) (Timestamp, error) {
	whole := Timestamp{b.MaxTimestamp, b.LastOffset()}
	appendedByOldLeader := s.options.Rule == Append && s.options.Version.Before(3, 7)
	isDataBatch := !b.IsLegacy() && !b.IsControl()
	uncompressedCreateTime := b.Codec() == recordbatch.CodecNone && b.TimestampType() == recordbatch.CreateTime
	if !appendedByOldLeader || !isDataBatch || !uncompressedCreateTime {
		return whole, nil
	}
	// The records must be decoded.
	if err := requireInMemory(b, s.options.File); err != nil {
		return whole, err
	}
	s.decoder.Reset(b)
	for s.decoder.Next() {
		if r := s.decoder.Record(); r.Timestamp == b.MaxTimestamp {
			return Timestamp{r.Timestamp, r.Offset}, nil
		}
	}
	return whole, nil
}
