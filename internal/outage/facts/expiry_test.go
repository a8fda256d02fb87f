package facts_test

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/base/clock"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestWhatRetentionDeletesAfterStartup(t *testing.T) {
	const recent, expired = writtenAt, writtenAt - 8*24*3_600_000
	// This time index of the first segment dates its record too early.
	wrongIndex := map[string][]byte{batchtest.FileName(0, ".timeindex"): append(binary.BigEndian.AppendUint64(nil, expired), 0, 0, 0, 0)}
	for name, c := range map[string]struct {
		times                    []int64 // of the segments, each of which has one record
		files                    map[string][]byte
		topic                    string
		logStart                 int
		running, withoutMetadata bool
		emptied, early           int64
	}{
		"recent records":                  {times: []int64{recent, recent}},
		"all have expired":                {times: []int64{expired, expired}, emptied: 2},
		"the newest hasn't":               {times: []int64{expired, recent}},
		"the oldest hasn't":               {times: []int64{recent, expired}},
		"one is left after DeleteRecords": {times: []int64{expired, expired}, logStart: 1, emptied: 1},
		"none is left":                    {times: []int64{expired}, logStart: 1},
		"the broker is running":           {times: []int64{expired}, running: true},
		"the settings are unknown":        {times: []int64{expired}, withoutMetadata: true, emptied: 1},
		"an internal topic has its own":   {times: []int64{expired}, withoutMetadata: true, topic: "__consumer_offsets"},
		"a wrong time index":              {times: []int64{recent, recent}, files: wrongIndex, early: 1},
		"it makes all look expired":       {times: []int64{recent, expired}, files: wrongIndex, early: 2},
		"its segment has expired anyway":  {times: []int64{expired + 1, recent}, files: wrongIndex},
	} {
		t.Run(name, func(t *testing.T) {
			p := &batchtest.Partition{Topic: cmp.Or(c.topic, "t"), TopicID: [16]byte{1}, Files: c.files}
			for i, written := range c.times {
				p.Segments = append(p.Segments, batchtest.NewSegment(int64(i), batchtest.NewBatch(int64(i), written, batchtest.KV("k", "v"))))
			}
			dirs := writeCluster(t, 1, true, p)
			writeFile(t, filepath.Join(dirs[0], "log-start-offset-checkpoint"), fmt.Sprintf("0\n1\n%s 0 %d\n", p.Topic, c.logStart))
			if c.withoutMetadata {
				removeMetadata(t, dirs)
			}
			if c.running {
				locktest.Hold(t, dirs[0])
			}
			s, err := store.Open(clock.At(t.Context(), time.UnixMilli(recent)), dirs, store.Options{})
			if err != nil {
				t.Fatal(err)
			}
			defer s.Close()
			report, err := facts.Read(t.Context(), s, facts.Options{Forecast: true})
			if err != nil {
				t.Fatal(err)
			}
			expiring, strays := report.Cautions()
			early := report.Forecast(t.Context()).After[facts.Expire]
			if expiring.Records != c.emptied || (expiring.Partitions > 0) != (c.emptied > 0) || early != c.early || strays.Partitions > 0 {
				t.Errorf("%+v expire, %d records too early, and %+v are stray", expiring, early, strays)
			}
			if problem := replicaOf(report, p.Topic+"-0").Problem(); c.files != nil && problem.Lost != (c.early > 0) {
				t.Errorf("the problem is %+v", problem)
			}
		})
	}
}
