package recordbatch

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
)

func TestHeaderFieldsExplainEachBit(t *testing.T) {
	describe := func(data []byte) string { return fmt.Sprint(HeaderFields(loadedBatch(data))) }
	intact := withValue("v")
	changed := patched(intact, 21, 1, 0x70)
	for _, word := range []string{"wrong", "transactional", "control", ", delete horizon", "the delete horizon", "unknown bits 0x100"} {
		if strings.Contains(describe(intact), word) || !strings.Contains(describe(changed), word) {
			t.Errorf("%q:\n%s\n%s", word, describe(intact), describe(changed))
		}
	}
}

func TestHeaderFieldsOfAnIncompleteHeader(t *testing.T) {
	b := loadedBatch(withValue("v"))
	b.Data = b.Data[:17]
	if fields := HeaderFields(b); fields[len(fields)-1].Name != "magic" {
		t.Error(fields)
	}
}

func TestReadUnframedTakesAnyBytesForABatch(t *testing.T) {
	for _, c := range []struct {
		name            string
		data            []byte
		magic           int8
		loaded, checked bool
	}{
		{"a v1 message", messageV1(0), 1, true, true},
		{"an unknown magic", patched(batch100(0), MagicPosition, 3), 2, true, true},
		{"it ends before the magic", make([]byte, MagicPosition), 2, true, false},
		{"it ends inside the checksum", batch100(0)[:crcStart-1], 2, true, false},
		{"it ends with the checksum", batch100(0)[:crcStart], 2, true, true},
		{"the largest that is loaded", batchOfSize(0, maxLoaded), 2, true, true},
		{"too large to load", batchOfSize(0, maxLoaded+1), 2, false, false},
	} {
		b, err := ReadUnframed(bytes.NewReader(c.data), 0, int64(len(c.data)))
		if err != nil {
			t.Fatalf("%s: %v", c.name, err)
		}
		if loaded := len(b.Data) == len(c.data); b.Magic != c.magic || loaded != c.loaded || b.Checked != c.checked {
			t.Errorf("%s: magic %d, loaded %v, checked %v", c.name, b.Magic, loaded, b.Checked)
		}
	}
}

func TestHeaderFieldsSayWhatWasNotConfirmed(t *testing.T) {
	b := loadedBatch(withLength(batch100(0), 50))
	b.Size = 100
	b.Checked = false
	want := map[string]string{"length": "but 100 are there", "crc": "not verified"}
	for _, f := range HeaderFields(b) {
		if !strings.HasSuffix(f.Value, want[f.Name]) {
			t.Errorf("%s is %q, want it to end with %q", f.Name, f.Value, want[f.Name])
		}
	}
}
