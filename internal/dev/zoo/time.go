package zoo

import (
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func timeExhibits() []Exhibit {
	dated := func(base, timestamp int64) batchtest.Batch {
		return batchtest.NewBatch(base, timestamp, batchtest.KV("k", "v"))
	}
	second := int64(len(KV(0).Append(nil)))
	return []Exhibit{
		{Code: finding.TimestampUnit, Name: "seconds", Tree: Built(Of(dated(0, At/1000), dated(1, At/1000+1)), nil),
			File: Seg0 + ".log", Position: 0, Slot: -1, Severity: finding.Info, Quiet: true},
		{Code: finding.TimestampUnit, Name: "seconds between milliseconds", Tree: Built(Of(KV(0), dated(1, At/1000), KV(2)), nil),
			File: Seg0 + ".log", Position: second, Slot: -1, Severity: finding.Info, Quiet: true},
		{Code: finding.TimestampUnit, Name: "microseconds", Tree: Built(Of(KV(0), dated(1, At*1000)), nil),
			File: Seg0 + ".log", Position: second, Slot: -1, Severity: finding.Info, Quiet: true},
		{Code: finding.TimestampUnit, Name: "nanoseconds", Tree: Built(Of(dated(0, At*1_000_000), KV(1)), nil),
			File: Seg0 + ".log", Position: 0, Slot: -1, Severity: finding.Info, Quiet: true},
	}
}
