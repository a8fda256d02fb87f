package logsegment

import "github.com/kafsck/kafsck/recordbatch"

// largest returns the largest timestamp of a batch, with the offset for the
// time index. A recovery uses the last offset of the batch. Up to 3.6, a leader
// that appended the batch used the first record with that timestamp, if the
// batch is uncompressed and has CreateTime. For an uncompressed v1 message both
// are the offset of the message.
func (s *Recovery) largest(b *recordbatch.Batch) (Timestamp, error) {
	whole := Timestamp{b.MaxTimestamp, b.LastOffset()}
	appendedByOldLeader := s.options.Rule == Append && s.options.Version.Before(3, 7)
	isDataBatch := !b.IsLegacy() && !b.IsControl()
	uncompressedCreateTime := b.Codec() == recordbatch.CodecNone && b.TimestampType() == recordbatch.CreateTime
	if !appendedByOldLeader || !isDataBatch || !uncompressedCreateTime {
		return whole, nil
	}
	if err := needData(b, s.options.File); err != nil {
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
