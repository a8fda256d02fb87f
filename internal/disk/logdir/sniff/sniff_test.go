package sniff_test

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"slices"
	"strings"
	"testing"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"

	"github.com/kafsck/kafsck/internal/disk/logdir/sniff"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func headOf(t *testing.T, data []byte) *sniff.Head {
	t.Helper()
	head, err := sniff.Read(bytes.NewReader(data))
	if err != nil {
		t.Fatal(err)
	}
	return &head
}

func batchOf(offset int64, valueSize int) []byte {
	return batchtest.NewBatch(offset, 1, batchtest.Record{Value: batchtest.Noise(1, valueSize)}).Encode()
}

func TestNoFlippedBitHidesALog(t *testing.T) {
	log := slices.Concat(batchOf(450, 10), batchOf(451, 10))
	for bit := range len(log) * 8 {
		damaged := slices.Clone(log)
		damaged[bit/8] ^= 1 << (bit % 8)
		if head := headOf(t, damaged); head.Content != sniff.Batches || head.OnlyCarriesBatches() {
			t.Errorf("bit %d: %v", bit, head.Content)
		}
	}
}

func TestALogThatBeginsWithZerosIsNoCarrier(t *testing.T) {
	log := slices.Concat(batchOf(450, 100), batchOf(451, 100), batchOf(452, 100), batchOf(453, 100))
	for zeros := 1; zeros < len(log)/2; zeros++ {
		damaged := slices.Clone(log)
		clear(damaged[:zeros])
		if head := headOf(t, damaged); head.Content != sniff.Batches || head.OnlyCarriesBatches() {
			t.Errorf("%d zeros: %v", zeros, head.Content)
		}
	}
}

func TestFirstOffset(t *testing.T) {
	large := batchOf(450, 1<<20)
	large[1000] ^= 1
	for name, c := range map[string]struct {
		log  []byte
		want int64
	}{
		"a large damaged batch":      {slices.Concat(large, batchOf(451, 10)), 450},
		"a destroyed first megabyte": {slices.Concat(batchtest.Noise(2, 1<<20), batchOf(451, 10)), 451},
		"a base offset too high":     {slices.Concat(batchOf(1<<40, 10), batchOf(451, 10)), 451},
		"a third batch confirms it":  {slices.Concat(batchOf(451, 11), batchOf(451, 10), batchOf(452, 10)), 450},
		"the second is too low":      {slices.Concat(batchOf(450, 11), batchOf(450, 10), batchOf(452, 10)), 450},
		"a batch that is repeated":   {slices.Concat(batchOf(450, 10), batchOf(450, 10), batchOf(451, 10)), 450},
		"a length prefix":            {slices.Concat([]byte{0, 0, 1, 0}, batchOf(4, 10), batchOf(5, 10)), 4},
		"a cut batch":                {batchOf(450, 100)[:70], 450},
	} {
		if got, ok := headOf(t, c.log).FirstOffset(); !ok || got != c.want {
			t.Errorf("%s: %d, %t", name, got, ok)
		}
	}
}

func TestADiskIsNoLog(t *testing.T) {
	for before, want := range map[int]sniff.Content{8192: sniff.Image, 8200: sniff.Batches} {
		if got := headOf(t, slices.Concat(batchtest.Noise(1, before), batchOf(450, 10), batchOf(451, 10))).Content; got != want {
			t.Errorf("after %d bytes: %v", before, got)
		}
	}
}

// The head ends in the middle of a line, which isn't a fault of the text.
func TestAPasteLongerThanTheHead(t *testing.T) {
	batch := batchOf(450, 100_000)
	for padding := range 5 {
		for _, text := range []string{hex.Dump(batch), hex.EncodeToString(batch), base64.StdEncoding.EncodeToString(batch)} {
			if got := headOf(t, []byte(strings.Repeat(" ", padding)+text)).Content; got != sniff.Pasted {
				t.Errorf("%.30q after %d spaces: %v", text, padding, got)
			}
		}
	}
}

func TestOtherTextSaysWhy(t *testing.T) {
	batch := batchOf(450, 10)
	for text, want := range map[string]string{
		"[2026-01-01 10:00:00,000] INFO started\n": "contains text, and is not one of Kafka's files",
		"hello\n":                      "contains text, and is not one of Kafka's files",
		hex.EncodeToString(batch[12:]): "that don't begin like a batch",
	} {
		if head := headOf(t, []byte(text)); head.Content != sniff.Text || !strings.Contains(head.Unreadable(), want) {
			t.Errorf("%q: %v, %s", text, head.Content, head.Unreadable())
		}
	}
}

func TestTheBeginningDecidesWhetherATextIsAPaste(t *testing.T) {
	batch := batchOf(450, 100)
	for _, pasted := range []string{hex.Dump(batch), hex.EncodeToString(batch), base64.StdEncoding.EncodeToString(batch)} {
		for text, want := range map[string]sniff.Content{
			pasted[:len(pasted)-3]:     sniff.Pasted,
			pasted + "\nWhat is it?\n": sniff.Pasted,
			"# Fixtures\n\nThis is an example:\n\n```\n" + pasted + "\n```\n": sniff.Text,
		} {
			if got := headOf(t, []byte(text)).Content; got != want {
				t.Errorf("%q: %v, want %v", text, got, want)
			}
		}
	}
}

func TestLogsThatWereSavedAsUTF16(t *testing.T) {
	isMangled := func(data []byte) bool { return sniff.IsMangledAsUTF16(bytes.NewReader(data), int64(len(data))) }
	for seed := range uint64(4) {
		log := batchtest.Generate(seed, batchtest.Plain()).Data
		for _, codePage := range []encoding.Encoding{charmap.CodePage437, charmap.CodePage866, charmap.Windows1252, unicode.UTF8} {
			decoded, _ := codePage.NewDecoder().String(string(log))
			for i, lines := range []string{decoded, decoded + "\n", strings.ReplaceAll(decoded, "\n", "\r\n")} {
				for _, order := range []unicode.Endianness{unicode.LittleEndian, unicode.BigEndian} {
					if saved, _ := unicode.UTF16(order, unicode.UseBOM).NewEncoder().Bytes([]byte(lines)); !isMangled(saved) {
						t.Errorf("seed %d, %v, line endings %d: not recognised", seed, codePage, i)
					}
				}
			}
		}
		if isMangled(slices.Concat([]byte("\xff\xfe\x00\x00\x00\x00"), log[6:])) {
			t.Errorf("seed %d: a damaged offset counts as a byte order mark", seed)
		}
		if isMangled(slices.Concat([]byte("\xff\xfe\x01\x00"), batchtest.Noise(seed, 500))) {
			t.Errorf("seed %d: garbage counts as text", seed)
		}
	}
}
