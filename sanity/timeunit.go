package sanity

import (
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/base/text/timeunit"
	"github.com/kafsck/kafsck/internal/finding"
)

// noteTimeUnit reports the first batch of a partition whose timestamp isn't in milliseconds. One note is enough,
// because such a producer usually writes all its batches that way.
func (s *segmentCheck) noteTimeUnit(cur *batchSummary) {
	unit := timeunit.OfRecord(cur.maxTimestamp)
	if unit == "" || s.partition.notedTimeUnit {
		return
	}
	s.partition.notedTimeUnit = true
	meant := text.Time(unit.Time(cur.maxTimestamp).UnixMilli())
	f := s.aboutBatch(cur, finding.TimestampUnit, "the timestamp %d seems to be in %s (%s), but Kafka expects milliseconds", cur.maxTimestamp, unit, meant)
	f.Broker = unit.Effect()
	f.Detail.LogTimestamp = new(cur.maxTimestamp)
	if cur.producerID >= 0 {
		f.Detail.ProducerID = new(cur.producerID)
	}
	s.partition.report.add(f)
}
