package evidence_test

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"strings"
	"testing"

	. "github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// Copying a log as text converts its line endings. That is recognized if undoing it restores a checksum, or if a batch is too short in
// a way that only lost CRs explain. The result has the offsets of the converted batches, or is "" if there are none.
func TestConvertedLineEndings(t *testing.T) {
	// copied writes three batches with the same value, and then replaces bytes in the log. oneBatch does so for a single batch.
	copied := func(value, from, to string) With {
		segment := batchtest.NewSegment(0)
		for offset := range int64(3) {
			segment.Add(batchtest.NewBatch(offset, 1000, batchtest.KV("k", value)))
		}
		return With{Write("0.log", bytes.ReplaceAll(segment.Data, []byte(from), []byte(to))), noIndexes}
	}
	// binaryData has so many CRs and LFs that some pairs would occur by chance.
	binaryData := strings.Repeat("a\rb\nc\r\n", 100)
	oneBatch := func(value, from, to string) With {
		batch := batchtest.NewBatch(0, 1000, batchtest.KV("k", value)).Encode()
		return With{Write("0.log", bytes.ReplaceAll(batch, []byte(from), []byte(to))), noIndexes}
	}
	eleven := batchtest.NewSegment(0)
	for offset := range int64(11) {
		eleven.Add(batchtest.NewBatch(offset, 1000, batchtest.KV("k", "v")))
	}
	ten, convertedTen := []byte("\x00\x00\x00\x00\x00\x00\x00\n"), []byte("\x00\x00\x00\x00\x00\x00\x00\r\n")
	rows{
		{"nothing was converted", "abc", copied("x\ny", "", ""), ""},
		{"other bytes were replaced", "abc", copied("x\ny", "x", "z"), ""},
		{"carriage returns were added", "abc", copied("x\ny", "\n", "\r\n"), "0-2"},
		{"a CR was only added to the base offset 10", "abc", With{Write("0.log", bytes.Replace(eleven.Data, ten, convertedTen, 1)), noIndexes}, "10-10"},
		{"large batches have grown", "abc", copied(strings.Repeat("x", 5<<20)+"\n", "\n", "\r\n"), "0-2"},
		{"one CR was removed from each batch", "abc", copied("x\r\ny", "\r\n", "\n"), "0-2"},
		{"too many CRs were removed to put them back, but the next batch begins early", "abc", copied(strings.Repeat("line\r\n", 50), "\r\n", "\n"), "0-2"},
		{"only a header is left", "abc", With{Write("0.log", batchtest.OneRecord(0)[:61]), noIndexes}, ""},
		{"the last batch is too short, and its binary data has no CR LF left", "a", With{oneBatch(binaryData, "\r\n", "\n")}, "0-0"},
		{"the batch lacks more bytes than it has line feeds", "a", With{oneBatch(binaryData, "c\r\n", "")}, ""},
		{"the batch has no CR LF left, but lacks no byte", "a", With{oneBatch(binaryData, "c\r\n", "cc\n")}, ""},
		{"a text without CRs lacks a few bytes", "a", With{oneBatch(strings.Repeat("line\n", 50)+"the end", "the end", "")}, ""},
		{"the log has garbage", "abc", With{Write("0.log", batchtest.Noise(1, 500)), noIndexes}, ""},
		{"the log was only truncated", "abc", With{Tear(2)}, ""},
	}.check(t, convertedOffsets)
}

// A finding may be due to a newer Kafka release if it is about a value or a layout that such a release could introduce. Here the high
// watermarks declare the unknown version 7, and the recovery points are damaged.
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
		{"an index whose entries have another size", finding.IndexSize, "0.index", true},
		{"a cached remote index with another layout", finding.RemoteIndexCached, "0.index", true},
		{"a missing index", finding.IndexMissing, "0.index", false},
		{"a checkpoint of another version", finding.CheckpointMalformed, HighWatermarks, true},
		{"a damaged checkpoint", finding.CheckpointMalformed, RecoveryPoints, false},
	} {
		if got := evidence.MayBeNewer(c.Open().FS(), new(finding.At(row.code, c.Path(row.file)))); got != row.want {
			t.Errorf("%s: got %t", row.name, got)
		}
	}
}

// Copying a log as text turns LF into CR LF. That explains the findings about the bytes of a changed batch and about the indexes of its
// log, but none about other batches or logs. Of three batches of the same size, only the second has a line feed. It has grown by one
// byte, and so occupies the positions from size to 2*size inclusive.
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

// kafsck stops looking for converted line endings once they have failed to explain the first three damaged places of a log. Each row has
// one converted batch among batches with other damage. The result has its offsets, or is "" if it isn't recognized.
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
		{"the converted batch is the third damaged place", "", places(damaged, damaged, converted), "4-4"},
		{"the converted batch is the fourth damaged place", "", places(damaged, damaged, damaged, converted), ""},
		{"the converted batch is the first damaged place", "", places(converted, damaged, damaged, damaged), "0-0"},
	}.check(t, convertedOffsets)
}

// Garbage may declare any length. Here it declares 12 MiB, which the file has, but only 100 bytes are damaged.
func TestTheSearchForAConversionOnlyReadsNearTheDamage(t *testing.T) {
	const declared, damaged = 12 << 20, 100
	log := make([]byte, declared+damaged)
	copy(log, batchtest.OneRecord(0))
	binary.BigEndian.PutUint32(log[8:], declared)
	c := Changed(t, "a", Write("0.log", log), noIndexes)
	entry := firstPartition(c, firstDir(c)).Segments[0].Log
	before := entry.FS().Counts().Bytes
	conversion := evidence.Converted(entry, []*finding.Finding{{File: entry.Path, EndPosition: damaged}})
	if read := entry.FS().Counts().Bytes - before; conversion != nil || read == 0 || read >= declared {
		t.Errorf("it has read %d bytes, and found %v", read, conversion)
	}
}

// convertedOffsets returns the offsets of the batches that a conversion has damaged in the first log.
func convertedOffsets(c *Cluster, d *evidence.Dir) string {
	conversion := evidence.Converted(firstPartition(c, d).Segments[0].Log, stateOf(c, d, evidence.Known{}).Damage)
	if conversion == nil {
		return ""
	}
	return fmt.Sprintf("%d-%d", conversion.Finding.Offset, conversion.Finding.LastOffset)
}
