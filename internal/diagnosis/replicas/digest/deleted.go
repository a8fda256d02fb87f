package digest

import (
	"context"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/recordbatch"
)

// EndOfDeletedBatches returns the offset below which a partition has only batches that are completely deleted. That may
// be less than its log start offset. With the batches 10-19 and 20-29 and the log start offset 25, the result is 20, also
// if the second batch is damaged or lost.
func EndOfDeletedBatches(ctx context.Context, p *logdir.Partition, logStart int64) (end int64, err error) {
	err = p.View(ctx, func(v *logdir.View) error {
		logs := v.Logs()
		for i := range logs {
			log := LogAt(logs, i)
			if log.Next <= logStart {
				continue
			}
			end = min(log.Base, logStart)
			return log.scanFrom(ctx, v, logStart, func(b *recordbatch.Batch) bool {
				isDeleted := b.LastOffset() < logStart
				switch {
				case isDeleted:
					end = b.LastOffset() + 1
				case b.Offset <= logStart:
					end = b.Offset
				}
				return isDeleted
			})
		}
		return nil
	})
	return end, err
}
