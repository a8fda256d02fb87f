package groups_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/text/typed"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
	"github.com/kafsck/kafsck/internal/outage/facts/groups"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// contradiction returns a record of a classic group, and then one of a consumer group with the same one-letter name.
func contradiction(offset int64, group string) batchtest.Batch {
	classic := batchtest.KV("\x00\x02\x00\x01"+group, "\x00\x00\x00\x01p\x00\x00\x00\x01\xff\xff\xff\xff\x00\x00\x00\x00")
	consumer := batchtest.KV("\x00\x03\x00\x01"+group, "\x00\x00\x00\x00\x00\x01\x00")
	return batchtest.NewBatch(offset, second(offset), classic, consumer)
}

// A tombstone that kafsck hasn't read may resolve a contradiction.
func TestOnlyACompleteReplayProvesALoadFailure(t *testing.T) {
	const partition = "__consumer_offsets-0"
	const log = partition + "/00000000000000000000.log"
	for name, c := range map[string]struct {
		path    string
		options groups.Options
		crc     *uint32 // of the first batch
		want    bool
	}{
		"the whole partition":              {path: partition, options: groups.All, want: true},
		"one segment":                      {path: log, options: groups.All},
		"an earlier state":                 {path: partition, options: groups.Options{At: typed.Moment{Offset: 2, Time: typed.Newest.Time}}},
		"a damaged log":                    {path: partition, options: groups.All, crc: new(uint32(0))},
		"the log dir of another partition": {path: "t-0", options: groups.Options{At: typed.Newest, WholeLogDirs: true}, want: true},
	} {
		root := writeLogDir(t, &batchtest.Partition{Topic: "t", Segments: []*batchtest.Segment{batchtest.NewSegment(0)}}, commit(0))
		first := batchtest.NewBatch(0, second(0), commit(0))
		first.CRC = c.crc
		segment := batchtest.NewSegment(0, first, contradiction(1, "X"), contradiction(3, "Y"))
		if err := os.WriteFile(filepath.Join(root, log), segment.Data, 0o600); err != nil {
			t.Fatal(err)
		}
		result, err := groups.Load(t.Context(), storetest.Open(t, filepath.Join(root, c.path)), c.options, topiclog.Findings{})
		if err != nil {
			t.Fatal(err)
		}
		failure := result.Groups[0].LoadFailure
		if (failure != nil) != c.want {
			t.Errorf("%s: got %+v", name, failure)
		}
		if failure != nil && !strings.Contains(failure.Reason, "X") {
			t.Errorf("%s: the coordinator stops at the first contradiction, but got %q", name, failure.Reason)
		}
	}
}
