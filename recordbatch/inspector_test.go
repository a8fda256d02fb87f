package recordbatch

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"iter"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// batch100 returns a batch of 100 bytes with one offset.
func batch100(offset int64) []byte {
	return batchtest.NewBatch(offset, 1000, batchtest.Record{Value: junk(32)}).Encode()
}

// flipped returns batch100 with a wrong checksum.
func flipped(offset int64) []byte { return patched(batch100(offset), 90, 0) }

func junk(n int) []byte { return bytes.Repeat([]byte{0xee}, n) }

func withLength(batch []byte, length int) []byte {
	return patched(batch, 10, byte(length>>8), byte(length))
}

// summarize returns the offset of each intact batch, and the cause and size of each damage.
// Damage that comes with its batch is in brackets.
func summarize(scan iter.Seq2[*Batch, error]) string {
	names := map[error]string{
		ErrTornTail: "torn", ErrZeroTail: "zeros", ErrZeroHole: "hole", ErrGarbage: "garbage",
		ErrBadSize: "size", ErrBadMagic: "magic", ErrChecksum: "crc",
	}
	var words []string
	for b, err := range scan {
		switch e, damaged := errors.AsType[*CorruptError](err); {
		case err == nil:
			words = append(words, fmt.Sprint(b.Offset))
		case !damaged:
			words = append(words, err.Error())
		case b != nil:
			words = append(words, fmt.Sprintf("[%s:%d]", names[e.Err], b.Size))
		default:
			words = append(words, fmt.Sprintf("%s:%d", names[e.Err], e.EndPosition-e.Position))
		}
	}
	return strings.Join(words, " ")
}

func scannerOf(log []byte, o Options) *Scanner {
	return NewScanner(bytes.NewReader(log), int64(len(log)), o)
}

type scanRow struct {
	name string
	log  []byte
	want string // as summarize returns it
}

func runScanRows(t *testing.T, o Options, rows []scanRow) {
	t.Helper()
	for _, r := range rows {
		if got := summarize(scannerOf(r.log, o).Batches()); got != r.want {
			t.Errorf("%s: %q, want %q", r.name, got, r.want)
		}
	}
}

func TestDamageAtTheEnd(t *testing.T) {
	runScanRows(t, Options{}, []scanRow{
		{"zeros", make([]byte, 50), "zeros:50"},
		{"zeros, then garbage", joined(make([]byte, 50), junk(50)), "garbage:100"},
		{"too short for any entry", junk(25), "torn:25"},
		{"long enough for a message", junk(26), "garbage:26"},
		{"an incomplete header", batch100(1)[:60], "torn:60"},
		{"an incomplete batch", batch100(1)[:99], "torn:99"},
		{"an impossible header", patched(batch100(1), 0, 0x80)[:99], "garbage:99"},
		{"a wrong checksum", flipped(1), "[crc:100]"},
		{"the smallest message", patched(messageV0(1), 12, 0), "[crc:26]"},
		{"a wrong checksum, then garbage", joined(flipped(1), junk(70)), "[crc:100] garbage:70"},
		{"an impossible header, then garbage", joined(flipped(-1), junk(70)), "garbage:170"},
		{"an impossible header, then a few bytes", joined(flipped(-1), junk(5)), "garbage:105"},
		{"an impossible header, then zeros", joined(flipped(-1), make([]byte, 70)), "[crc:100] zeros:70"},
		{"an impossible header at the end", flipped(-1), "[crc:100]"},
		{"an impossible header, then a likely one", joined(flipped(-1), flipped(2)), "[crc:100] [crc:100]"},
		{"two impossible headers", joined(flipped(-1), flipped(-1)), "garbage:200"},
		{"an impossible header, then a torn batch", joined(flipped(-1), batch100(2)[:70]), "garbage:170"},
	})
}

func TestDamageBeforeAnIntactBatch(t *testing.T) {
	next := batch100(2)
	runScanRows(t, Options{}, []scanRow{
		{"zeros", joined(make([]byte, 50), next), "hole:50 2"},
		{"zeros and garbage", joined(make([]byte, 50), junk(30), next), "hole:50 garbage:30 2"},
		{"garbage with a large length", joined(bytes.Repeat([]byte{0x11}, 70), next), "garbage:70 2"},
		{"magic 1", joined(patched(batch100(1), MagicPosition, 1), next), "[magic:100] 2"},
		{"magic 7 in an empty batch", joined(patched(batchtest.EmptyBatch(1, 0, 0).Encode(), MagicPosition, 7), next), "[magic:61] 2"},
		{"magic 7 and a wrong checksum", joined(patched(flipped(1), MagicPosition, 7), next), "garbage:100 2"},
		{"inserted bytes", joined(flipped(1), junk(70), next), "crc:170 2"},
		{"an impossible header", joined(flipped(-1), next), "[crc:100] 2"},
		{"an impossible header and garbage", joined(flipped(-1), junk(70), next), "garbage:170 2"},
		{"an impossible header that covers it", joined(withLength(flipped(-1), 188), next), "garbage:100 2"},
		{"the offsets go back", joined(flipped(5), next), "[crc:100] 2"},
	})
}

func TestWrongLengths(t *testing.T) {
	next := batch100(2)
	v0 := withLength(messageV0(0), 3)
	runScanRows(t, Options{}, []scanRow{
		{"too small", joined(withLength(batch100(1), 3), next), "size:100 2"},
		{"past the end", joined(withLength(batch100(1), 9999), next), "size:100 2"},
		{"past the end, in the last batch", withLength(batch100(1), 9999), "size:100"},
		{"past the end, and the batch is cut", withLength(batch100(1), 9999)[:99], "torn:99"},
		{"inside the batch", joined(withLength(batch100(1), 70), next), "size:100 2"},
		{"covers the next batch", joined(withLength(batch100(1), 188), next), "size:100 2"},
		{"with a wrong checksum", joined(withLength(flipped(1), 150), next), "size:100 2"},
		{"leads to the same offset", joined(withLength(flipped(1), 188), next, batch100(1)), "size:100 2 1"},
		{"leads to another segment", joined(withLength(flipped(1), 188), next, batch100(1<<31+1)), "size:100 2 2147483649"},
		{"one bit, before zeros", joined(withLength(batch100(1), 80), make([]byte, 70)), "size:100 zeros:70"},
		{"one bit, before a few bytes", joined(withLength(batch100(1), 80), junk(5)), "size:100 torn:5"},
		{"one bit, before damage", joined(withLength(batch100(1), 24), flipped(2)), "size:100 [crc:100]"},
		{"v0", joined(v0, next), "size:26 2"},
		{"v1 with lz4", joined(patched(v0, 16, 1, 3), next), "size:26 2"},
		{"v0 with zstd", joined(patched(v0, 17, 4), next), "garbage:26 2"},
		{"v0 with unknown attributes", joined(patched(v0, 17, 0x10), next), "garbage:26 2"},
		{"v0 with a negative offset", joined(patched(v0, 0, 0x80), next), "garbage:26 2"},
		{"v0 with a huge offset", joined(patched(v0, 0, 1), next), "garbage:26 2"},
	})
}

func TestSearchSkipsBatchesOfOtherSegments(t *testing.T) {
	runScanRows(t, Options{Base: 100}, []scanRow{
		{"below the base offset", joined(junk(30), batch100(99), batch100(100)), "garbage:130 100"},
		{"too far above it", joined(junk(30), batch100(100+1<<31), batch100(100)), "garbage:130 100"},
	})
	runScanRows(t, Options{}, []scanRow{
		{"the base offset is unknown", joined(junk(30), batch100(1<<32)), "garbage:30 4294967296"},
		{"a small message at the end", joined(junk(30), messageV0(1)), "garbage:30 1"},
		{"an impossible header", joined(junk(30), patched(batch100(1), batchtest.PosLeaderEpoch, 0x80)), "garbage:130"},
		{"at the end of the first read", joined(junk(firstReadSize-maxHeader+1), batch100(1)), "garbage:4036 1"},
	})
}

func TestScanEndsAtTo(t *testing.T) {
	for to, want := range map[int64]string{100: "1", 170: "1 torn:70", 999: "1 2"} {
		runScanRows(t, Options{To: to}, []scanRow{{fmt.Sprint(to), joined(batch100(1), batch100(2)), want}})
	}
}

func TestFramingOnlyChecksWhereTheFramingIsInDoubt(t *testing.T) {
	impossible := func(batch []byte) []byte { return patched(batch, batchtest.PosLeaderEpoch, 0x80) }
	runScanRows(t, Options{FramingOnly: true}, []scanRow{
		{"no doubt", joined(flipped(1), batchtest.EmptyBatch(2, 0, 0).Encode()), "1 2"},
		{"a gap", joined(flipped(1), batch100(3)), "[crc:100] 3"},
		{"an impossible header", joined(impossible(flipped(1)), batch100(2)), "[crc:100] 2"},
	})
}

func TestHeadersNameTheDamage(t *testing.T) {
	for _, r := range []scanRow{
		{"zeros that may begin a header", make([]byte, 11), "torn:11"},
		{"length 0", make([]byte, 12), "zeros:12"},
		{"a negative magic", patched(batch100(1), MagicPosition, 0xff)[:17], "magic:17"},
		{"the smallest message", messageV0(1), "1"},
	} {
		if got := summarize(Headers(bytes.NewReader(r.log), int64(len(r.log)), 0)); got != r.want {
			t.Errorf("%s: %q, want %q", r.name, got, r.want)
		}
	}
}

func TestAScanCanBeStoppedAnywhere(t *testing.T) {
	log := joined(junk(30), batch100(1), patched(batch100(2), MagicPosition, 7), flipped(3), batch100(4))
	all := strings.Fields("garbage:30 1 [magic:100] [crc:100] 4")
	for _, scan := range []iter.Seq2[*Batch, error]{scannerOf(log, Options{}).Batches(), scannerOf(log, Options{}).Headers()} {
		for count := 1; count <= len(all); count++ {
			got := summarize(func(yield func(*Batch, error) bool) {
				seen := 0
				for b, err := range scan {
					if seen++; !yield(b, err) || seen == count {
						return
					}
				}
			})
			if !slices.Equal(strings.Fields(got), all[:count]) {
				t.Errorf("the first %d: %s", count, got)
			}
		}
	}
}

func TestAChecksumOnlyCorrectsTheLengthOfABatchThatCanBeLoaded(t *testing.T) {
	for size, want := range map[int]bool{maxLoaded: true, maxLoaded + 1: false} {
		// The length differs from the right one in several bits.
		wrong := patched(batchOfSize(1, size), 8, 0, 0x70, 0x07, 0x07)
		b := headOf(wrong)
		insp, _ := countingInspector(wrong)
		if got, err := insp.isCompleteAtEnd(&b, wrong[:maxHeader]); got != want || err != nil {
			t.Errorf("%d bytes at the end of the file: complete is %v, %v", size, got, err)
		}
		insp, _ = countingInspector(joined(wrong, batch100(2)))
		if end, err := insp.endByChecksum(&b); (end == int64(size)) != want || err != nil {
			t.Errorf("%d bytes before an intact batch: the end is %d, %v", size, end, err)
		}
	}
}

func TestAnImpossibleHeaderIsNeverCompleteAtTheEnd(t *testing.T) {
	runScanRows(t, Options{}, []scanRow{
		{"only its length is wrong", withLength(batch100(1), 700), "size:100"},
		{"its offset is negative too", withLength(batch100(-1), 700), "garbage:100"},
	})
}

func TestZerosEndWhereABatchBeginsWithAnotherByte(t *testing.T) {
	const large = 1 << 56
	runScanRows(t, Options{}, []scanRow{
		{"a large offset", joined(make([]byte, 50), batch100(large)), fmt.Sprint("hole:50 ", large)},
	})
}

func TestTheWrongKindOfChecksumIsOnlyNamedForALikelyBatch(t *testing.T) {
	withIEEE := func(data []byte) []byte {
		return patched(data, crcStart-4, binary.BigEndian.AppendUint32(nil, crc32.ChecksumIEEE(data[crcStart:]))...)
	}
	for _, c := range []struct {
		name  string
		data  []byte
		named bool
	}{
		{"the largest batch that is loaded", withIEEE(batchOfSize(1, maxLoaded)), true},
		{"a larger one isn't read twice", withIEEE(batchOfSize(1, maxLoaded+1)), false},
		{"an impossible header", withIEEE(batch100(-1)), false},
	} {
		insp, _ := countingInspector(c.data)
		b := headOf(c.data)
		detail, err := insp.describeMismatch(&b, c.data[:maxHeader])
		if named := strings.Contains(detail, wrongKindOfChecksum); named != c.named || err != nil {
			t.Errorf("%s: %q, %v", c.name, detail, err)
		}
	}
}

func TestALengthThatLeadsToZerosIsCorrected(t *testing.T) {
	runScanRows(t, Options{}, []scanRow{
		{"one bit is flipped", joined(withLength(batch100(1), 88^32), make([]byte, 100)), "size:100 zeros:100"},
	})
}

func TestBytesAreOnlyReadAgainWithinTheCredit(t *testing.T) {
	data := batch100(1)
	for spent, want := range map[int64]bool{rereadCredit - 100: true, rereadCredit - 99: false} {
		insp, _ := countingInspector(data)
		insp.bytesReread = spent
		if got, err := insp.intactNow(data[:maxHeader], 0); got != want || err != nil {
			t.Errorf("100 bytes with %d left: intact is %v, %v", rereadCredit-spent, got, err)
		}
	}
}

func TestASearchFromTheStartIsRememberedToo(t *testing.T) {
	insp, _ := countingInspector(batch100(1))
	for range 2 {
		if found, err := insp.nextIntact(0); found != 0 || err != nil {
			t.Errorf("the first batch is found at %d, %v", found, err)
		}
		insp.r = failingReader{}
	}
	if found, err := insp.nextIntact(1); err == nil {
		t.Errorf("a search after that batch returns %d without reading", found)
	}
}

func TestTheEndOfTheFileConfirmsNoRecordThatReachesPastIt(t *testing.T) {
	insp, _ := countingInspector(junk(50))
	for position, want := range map[int64]bool{50: true, 51: false} {
		if got, err := insp.recordOrBatchBeginsAt(position, eofAllowed); got != want || err != nil {
			t.Errorf("position %d of 50: %v, %v", position, got, err)
		}
	}
}

func TestAMessageWhoseKeyLeavesNoRoomForItsValueIsNotPlausible(t *testing.T) {
	for _, key := range []int{0, 60} {
		message := batchtest.V0(1, make([]byte, key), nil).Append(nil)
		insp, _ := countingInspector(patched(message, 21, byte(key+1)))
		if b, err := insp.plausibleHeaderAt(0); b.Size != 0 || err != nil {
			t.Errorf("a key of %d bytes that claims one more: %+v, %v", key, b, err)
		}
	}
}
