package recoveryview

import (
	"time"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
)

// showsWork reports whether it is known how much startup reads. A startup that fails stops at an unknown point.
func (r recoveryView) showsWork() bool { return r.Plans > 0 && !r.fails() }

// workText says how much startup reads, how long that takes, and which part of it valid indexes would save.
func workText(w startup.Work) string {
	if w.Bytes == 0 {
		return "startup would read 0 bytes of logs for recovery"
	}
	line := "startup would read " + text.Size(w.Bytes) + " of logs, which takes " + estimateText(w.Duration())
	if w.UnindexedSegments > 0 {
		line += ". It reads " + text.Size(w.UnindexedBytes) + " only to rebuild the indexes of " + text.Count(w.UnindexedSegments, "segment")
	}
	return line
}

// estimateText rounds up, because people set the timeout of a probe by it.
func estimateText(d time.Duration) string {
	unit, name := time.Hour, "hour"
	switch {
	case d < time.Second:
		return "less than a second"
	case d < 2*time.Minute:
		unit, name = time.Second, "second"
	case d < 2*time.Hour:
		unit, name = time.Minute, "minute"
	}
	units := int64((d + unit - 1) / unit)
	return "about " + text.Count(units, name) + " with one thread and a disk that reads 200 MB/s"
}
