package scrub

import (
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// Whatever the limit, damaged, growing and overdue logs all get their turn, and known errors stay open.
func TestEveryLimitedRunMakesProgress(t *testing.T) {
	batch := func(offset int64) []byte { return batchtest.NewBatch(offset, 1000, batchtest.KV("k", "v")).Encode() }
	size := int64(len(batch(0)))
	for _, c := range []struct {
		limit                 Options
		damaged, growing      int // a damaged log has four batches, and an overdue log has one
		rechecks, wantOverdue int // in each run
	}{
		{Options{Bytes: 1}, 1, 0, 1, 1},
		{Options{Bytes: 1}, 0, 3, 0, 1},
		{Options{Bytes: 1}, 3, 3, 1, 1},
		{Options{For: time.Nanosecond}, 3, 3, 1, 1},
		{Options{Bytes: 4 * size}, 0, 0, 0, 4},
		{Options{Bytes: 4 * size}, 1, 0, 1, 2},
		{Options{Bytes: 16*size - 1}, 3, 0, 1, 11},
		{Options{Bytes: 16 * size}, 3, 0, 2, 8},
		{Options{Bytes: 12 * size}, 3, 0, 3, 0}, // nothing else is due
	} {
		t.Run(fmt.Sprint(c.limit.Bytes, c.limit.For, c.damaged, c.growing), func(t *testing.T) {
			b := newBroker(t, 1)
			write := func(topic string, partitions int, data []byte) {
				for i := range partitions {
					b.write(filepath.Join(fmt.Sprint(topic, "-", i), batchtest.FileName(0, ".log")), data)
				}
			}
			var log []byte
			for offset := range int64(4) {
				log = append(log, batch(offset)...)
			}
			write("d", c.damaged, append(append(batch(0)[:size-1], 0xff), log[size:]...))
			write("g", c.growing, log[:size])
			state := t.TempDir()
			seen := map[string]bool{}
			scrub := func(o Options) (byTopic map[byte]int) {
				byTopic = map[byte]int{}
				o.State = state
				o.Every = time.Hour
				o.ReportIfError = func(err error) { t.Error(err) }
				o.Findings = func([]finding.Finding) error { return nil }
				o.Verified = func(v *Verified) error {
					seen[v.File] = true
					byTopic[filepath.Base(filepath.Dir(v.File))[0]]++
					return nil
				}
				time.Sleep(2 * time.Millisecond) // the state has times in milliseconds
				if s, err := Run(t.Context(), storetest.Open(t, b.dir), o); err != nil || s.OpenErrors != int64(c.damaged) {
					t.Fatalf("%+v, %v", s, err)
				}
				return byTopic
			}
			scrub(Options{Bytes: 1 << 30})
			clear(seen)
			const runs = 3
			write("o", (runs+1)*c.wantOverdue, log[:size])
			for i := range int64(runs) {
				write("g", c.growing, log[:(i+2)*size])
				if read := scrub(c.limit); read['d'] != c.rechecks || read['o'] != c.wantOverdue {
					t.Errorf("run %d read %d damaged and %d overdue logs", i, read['d'], read['o'])
				}
			}
			if want := c.damaged + c.growing + runs*c.wantOverdue; len(seen) != want {
				t.Errorf("%d different logs were read, want %d", len(seen), want)
			}
		})
	}
}
