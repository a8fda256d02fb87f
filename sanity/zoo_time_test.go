package sanity

import (
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func timeExhibits() []exhibit {
	dated := func(base, timestamp int64) batchtest.Batch {
		return batchtest.NewBatch(base, timestamp, batchtest.KV("k", "v"))
	}
	second := int64(len(kv(0).Append(nil)))
	return []exhibit{
		{code: finding.TimestampUnit, name: "seconds", tree: built(of(dated(0, at/1000), dated(1, at/1000+1)), nil),
			file: seg0 + ".log", position: 0, slot: -1, severity: finding.Info, quiet: true},
		{code: finding.TimestampUnit, name: "seconds between milliseconds", tree: built(of(kv(0), dated(1, at/1000), kv(2)), nil),
			file: seg0 + ".log", position: second, slot: -1, severity: finding.Info, quiet: true},
		{code: finding.TimestampUnit, name: "microseconds", tree: built(of(kv(0), dated(1, at*1000)), nil),
			file: seg0 + ".log", position: second, slot: -1, severity: finding.Info, quiet: true},
		{code: finding.TimestampUnit, name: "nanoseconds", tree: built(of(dated(0, at*1_000_000), kv(1)), nil),
			file: seg0 + ".log", position: 0, slot: -1, severity: finding.Info, quiet: true},
	}
}
