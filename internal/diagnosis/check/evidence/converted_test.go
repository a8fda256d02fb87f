package evidence_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	. "github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// A log has three batches with one value, and has been copied as text.
func TestConvertedLineEndings(t *testing.T) {
	copied := func(value, from, to string) With {
		segment := batchtest.NewSegment(0)
		for offset := range int64(3) {
			segment.Add(batchtest.NewBatch(offset, 1000, batchtest.KV("k", value)))
		}
		return With{Write("0.log", bytes.ReplaceAll(segment.Data, []byte(from), []byte(to))), noIndexes}
	}
	rows{
		{"nothing was converted", "abc", copied("x\ny", "", ""), ""},
		{"other bytes were replaced", "abc", copied("x\ny", "x", "z"), ""},
		{"carriage returns were added", "abc", copied("x\ny", "\n", "\r\n"), "0-2"},
		{"one was removed from each batch", "abc", copied("x\r\ny", "\r\n", "\n"), "0-2"},
		{"too many were removed to put them back", "abc", copied(strings.Repeat("line\r\n", 50), "\r\n", "\n"), "0-2"},
		{"the log was only truncated", "abc", With{Tear(2)}, ""},
	}.check(t, func(c *Cluster, d *evidence.Dir) string {
		damage := stateOf(c, d, evidence.Known{}).Damage
		conversion := evidence.Converted(firstPartition(c, d).Segments[0].Log, damage)
		if conversion == nil {
			return ""
		}
		ofIndex, ofOtherLog := finding.At(finding.IndexSize, c.Path("0.index")), finding.At(finding.LogGarbage, c.Path("3.log"))
		if !conversion.Caused(damage[0]) || !conversion.Caused(&ofIndex) || conversion.Caused(&ofOtherLog) {
			c.Error("it explains the wrong findings")
		}
		return fmt.Sprintf("%d-%d", conversion.Finding.Offset, conversion.Finding.LastOffset)
	})
}

func TestWhichFindingsANewerKafkaMayCause(t *testing.T) {
	c := Changed(t, "a", Write(HighWatermarks, "7\n0\n"), Write(RecoveryPoints, "0\nx\n"))
	for _, row := range []struct {
		name string
		code finding.Code
		file string
		want bool
	}{
		{"an unknown format of a batch", finding.BatchBadMagic, "0.log", true},
		{"a wrong checksum", finding.BatchCRCMismatch, "0.log", false},
		{"an index with other entries", finding.IndexSize, "0.index", true},
		{"a cached index with other entries", finding.RemoteIndexCached, "0.index", true},
		{"a missing index", finding.IndexMissing, "0.index", false},
		{"a checkpoint of another version", finding.CheckpointMalformed, HighWatermarks, true},
		{"a damaged checkpoint", finding.CheckpointMalformed, RecoveryPoints, false},
	} {
		if got := evidence.MayBeNewer(c.Open().FS(), new(finding.At(row.code, c.Path(row.file)))); got != row.want {
			t.Errorf("%s: got %t", row.name, got)
		}
	}
}
