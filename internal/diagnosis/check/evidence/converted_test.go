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
	// binary has so many CRs and LFs that some pairs would occur by chance.
	binary := strings.Repeat("a\rb\nc\r\n", 100)
	oneBatch := func(value, from, to string) With {
		batch := batchtest.NewBatch(0, 1000, batchtest.KV("k", value)).Encode()
		return With{Write("0.log", bytes.ReplaceAll(batch, []byte(from), []byte(to))), noIndexes}
	}
	rows{
		{"nothing was converted", "abc", copied("x\ny", "", ""), ""},
		{"other bytes were replaced", "abc", copied("x\ny", "x", "z"), ""},
		{"carriage returns were added", "abc", copied("x\ny", "\n", "\r\n"), "0-2"},
		{"one was removed from each batch", "abc", copied("x\r\ny", "\r\n", "\n"), "0-2"},
		{"too many were removed to put them back", "abc", copied(strings.Repeat("line\r\n", 50), "\r\n", "\n"), "0-2"},
		{"only a header is left", "abc", With{Write("0.log", batchtest.OneRecord(0)[:61]), noIndexes}, ""},
		{"the last batch has lost them from binary data", "a", With{oneBatch(binary, "\r\n", "\n")}, "0-0"},
		{"it lacks more bytes than it has line feeds", "a", With{oneBatch(binary, "c\r\n", "")}, ""},
		{"it lacks no byte", "a", With{oneBatch(binary, "c\r\n", "cc\n")}, ""},
		{"a text without CRs lacks a few bytes", "a", With{oneBatch(strings.Repeat("line\n", 50)+"the end", "the end", "")}, ""},
		{"the log has garbage", "abc", With{Write("0.log", batchtest.Noise(1, 500)), noIndexes}, ""},
		{"the log was only truncated", "abc", With{Tear(2)}, ""},
	}.check(t, convertedOffsets)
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

// Only the second of three batches has a line feed, which has become CR LF.
func TestWhichDamageAConversionExplains(t *testing.T) {
	segment := batchtest.NewSegment(0)
	for offset, value := range []string{"xxx", "x\ny", "zzz"} {
		segment.Add(batchtest.NewBatch(int64(offset), 1000, batchtest.KV("k", value)))
	}
	size := int64(len(segment.Data) / 3)
	c := Changed(t, "abc", Write("0.log", bytes.ReplaceAll(segment.Data, []byte("x\ny"), []byte("x\r\ny"))), noIndexes)
	d := firstDir(c)
	conversion := evidence.Converted(firstPartition(c, d).Segments[0].Log, stateOf(c, d, evidence.Known{}).Damage)
	for position, want := range map[int64]bool{size - 1: false, size: true, 2 * size: true, 2*size + 1: false} {
		if got := conversion.Caused(&finding.Finding{File: c.Path("0.log"), Position: position}); got != want {
			t.Errorf("at %d: got %t", position, got)
		}
	}
	for file, want := range map[string]bool{"0.index": true, "3.log": false} {
		if got := conversion.Caused(&finding.Finding{File: c.Path(file)}); got != want {
			t.Errorf("%s: got %t", file, got)
		}
	}
}

// A conversion is ruled out once it has failed to explain the first three damaged places.
func TestAConversionBesideOtherDamage(t *testing.T) {
	const converted, damaged = "x\ny", "good"
	places := func(values ...string) With {
		segment := batchtest.NewSegment(0)
		for i, value := range values { // an intact batch separates each place from the next
			segment.Add(batchtest.NewBatch(int64(2*i), 1000, batchtest.KV("k", value)))
			segment.Add(batchtest.NewBatch(int64(2*i+1), 1000, batchtest.KV("k", "v")))
		}
		log := strings.NewReplacer(converted, "x\r\ny", damaged, "evil").Replace(string(segment.Data))
		return With{Write("0.log", log)}
	}
	rows{
		{"it is the third place", "", places(damaged, damaged, converted), "4-4"},
		{"it is the fourth", "", places(damaged, damaged, damaged, converted), ""},
		{"it is the first", "", places(converted, damaged, damaged, damaged), "0-0"},
	}.check(t, convertedOffsets)
}

// convertedOffsets returns the offsets of the batches that a conversion has damaged in the first log.
func convertedOffsets(c *Cluster, d *evidence.Dir) string {
	conversion := evidence.Converted(firstPartition(c, d).Segments[0].Log, stateOf(c, d, evidence.Known{}).Damage)
	if conversion == nil {
		return ""
	}
	return fmt.Sprintf("%d-%d", conversion.Finding.Offset, conversion.Finding.LastOffset)
}
