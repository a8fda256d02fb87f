package logcheck

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
)

func resumption(f finding.Finding) string {
	switch d := f.Detail; {
	case d.Unreachable:
		return "never"
	case d.ResumeOffset != nil:
		return fmt.Sprint(*d.ResumeOffset)
	}
	return "at once"
}

// The log has six batches of two records, and one of them is changed.
func TestWhereABrokerFindsRecordsAgain(t *testing.T) {
	intact, size := logOf(0, 2, 4, 6, 8, 10)
	destroy := func(batch []byte) { clear(batch[:size]) }
	wrongChecksum := func(batch []byte) { batch[size-2]++ }
	offset := func(first uint64) func([]byte) {
		return func(batch []byte) { binary.BigEndian.PutUint64(batch, first) }
	}
	entry := func(offset, batch int64) []byte {
		return binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(nil, uint32(offset)), uint32(batch*size))
	}
	for _, c := range []struct {
		name   string
		batch  int64
		change func([]byte)
		index  []byte
		next   int64
		want   string
	}{
		{"the lengths are intact", 1, wrongChecksum, nil, -1, "at once"},
		{"from the next index entry", 1, destroy, entry(9, 4), -1, "9"},
		{"which has the next offset", 1, destroy, entry(4, 2), -1, "at once"},
		{"there is none", 2, destroy, entry(3, 1), -1, "never"},
		{"it is too low for its batch", 1, destroy, entry(7, 4), -1, "never"},
		{"it points past the log", 1, destroy, entry(13, 6), -1, "never"},
		{"from the next segment", 1, destroy, nil, 12, "12"},
		{"only that segment follows", 5, offset(100), nil, 12, "at once"},
		{"after the offsets that a batch claims", 1, offset(7), nil, -1, "9"},
		{"it claims the last ones", 1, offset(10), nil, -1, "never"},
		{"an entry leads past it", 1, offset(100), entry(7, 3), -1, "7"},
	} {
		data := bytes.Clone(intact)
		c.change(data[c.batch*size:])
		s := writeSegment(t, filepath.Join(t.TempDir(), "t-0"), data, c.index)
		s.Next = c.next
		if _, found := walkOver(t, s, data, 0); len(found) != 1 || resumption(found[0]) != c.want {
			t.Errorf("%s: %+v, want %s", c.name, found, c.want)
		}
		s.Partition = nil
		if _, found := walkOver(t, s, data, 0); resumption(found[0]) != "at once" {
			t.Errorf("%s: without an .index, a broker builds one first: %+v", c.name, found)
		}
	}
}
