package recordbatch

import (
	"bytes"
	"testing"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// loadedBatch returns a batch as a scan yields a small one.
func loadedBatch(data []byte) *Batch {
	b := headOf(data)
	b.Data = data
	b.ComputedCRC = checksum(b.Magic, data)
	b.Checked = true
	return &b
}

// batchInFile returns a batch as a scan yields a large one.
func batchInFile(data []byte) *Batch {
	b := loadedBatch(data)
	b.Data = nil
	b.source = bytes.NewReader(data)
	return b
}

func withValue(value string) []byte {
	return batchtest.NewBatch(0, 1000, batchtest.KV("k", value)).Encode()
}

var batchForms = map[string]func([]byte) *Batch{"in memory": loadedBatch, "in the file": batchInFile}

func TestSameContent(t *testing.T) {
	for value, want := range map[string]bool{"abc": true, "abd": false, "ab": false, "abcd": false} {
		for firstName, first := range batchForms {
			for secondName, second := range batchForms {
				got, err := SameContent(first(withValue("abc")), second(withValue(value)))
				if got != want || err != nil {
					t.Errorf("abc %s, %s %s: %v, %v", firstName, value, secondName, got, err)
				}
			}
		}
	}
}

func TestLoad(t *testing.T) {
	data := withValue("abc")
	for name, form := range batchForms {
		if b := form(data); !b.HasContent() || b.Load() != nil || !bytes.Equal(b.Data, data) {
			t.Errorf("%s: %x", name, b.Data)
		}
	}
	if header := headOf(data); header.Load() != nil || header.HasContent() {
		t.Error("a header has content")
	}
}

func TestWriteToNoticesChangedBytes(t *testing.T) {
	for name, form := range batchForms {
		data := withValue("abc")
		b := form(data)
		var out bytes.Buffer
		if _, err := b.WriteTo(&out); err != nil || !bytes.Equal(out.Bytes(), data) {
			t.Errorf("%s: %x, %v", name, out.Bytes(), err)
		}
		data[len(data)-2]++
		if _, err := b.WriteTo(&out); err == nil {
			t.Errorf("%s: a changed batch was copied without an error", name)
		}
	}
}

func TestALoadedBatchIsNotReadAgain(t *testing.T) {
	b := loadedBatch(messageV1(3))
	b.source = failingReader{}
	if err := b.Load(); err != nil {
		t.Errorf("Load: %v", err)
	}
	if in, err := new(Decoder).Inspect(b); err != nil || in.Count != 1 {
		t.Errorf("Inspect: %+v, %v", in, err)
	}
}
