package status_test

import (
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/dev/scenes"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestALongLossNeedsConsent(t *testing.T) {
	const newest = "data/orders-0/00000000000000000002"
	torn := string(batchtest.OneRecord(4)[:65])
	for name, c := range map[string]struct {
		period           time.Duration
		tail             string
		isPowerCut, asks bool
	}{
		"seconds":                   {period: 16 * time.Second, isPowerCut: true},
		"seconds, and a torn batch": {period: 16 * time.Second, tail: torn, isPowerCut: true},
		"an hour":                   {period: time.Hour, asks: true},
		"an hour, and a torn batch": {period: time.Hour, tail: torn},
		"days, and a torn batch":    {period: 48 * time.Hour, tail: torn, asks: true},
		"days, and zeros":           {period: 48 * time.Hour, tail: string(make([]byte, 999)), asks: true},
	} {
		s := newScene(t)
		s.Remove("data/.kafka_cleanshutdown")
		s.Write("data/replication-offset-checkpoint", "0\n1\norders 0 100\n")
		s.Write(newest+".log", s.Read(newest+".log")+c.tail)
		first := batchtest.TimeEntry{Timestamp: scenes.Written.UnixMilli() + 1, Offset: 10}
		last := batchtest.TimeEntry{Timestamp: first.Timestamp + c.period.Milliseconds(), Offset: 90}
		s.Write(newest+".timeindex", string(batchtest.AppendTimeIndex(nil, 2, first, last)))
		r := s.status(facts.Options{})
		asks := strings.Contains(r.Next.Line(), "--accept-loss")
		if isPowerCut := r.LostEnds() > 0; isPowerCut != c.isPowerCut || asks != c.asks {
			t.Errorf("%s: %d lost ends, and the advice %s", name, r.LostEnds(), r.Next.Line())
		}
	}
}
