package salvage

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// What is known about the transactions of records if markers may be lost, and
// about records in a damaged batch.
func TestRecordsOfTransactions(t *testing.T) {
	write := func(offset, producer int64, sequence int32) []byte {
		b := batchtest.NewBatch(offset, 1000, batchtest.KV("k", fmt.Sprint("value ", offset))).WithProducer(producer, 0, sequence)
		if producer >= 0 {
			b = b.WithAttributes(batchtest.AttrTransactional)
		}
		return b.Encode()
	}
	marker := func(offset, producer int64, commit bool) []byte {
		return batchtest.Marker(offset, 1000, producer, 0, commit, 0).Encode()
	}
	log := [][]byte{
		write(0, 1, 0), write(1, 2, 0), write(2, -1, -1), marker(3, 1, true), marker(4, 2, false), // whole transactions
		write(5, 1, 1), write(6, 2, 1), marker(7, 1, false), write(8, 1, 2), marker(9, 1, true), marker(10, 2, true),
		write(11, 2, 2), // open
	}
	for _, c := range []struct {
		name    string
		damage  func(log [][]byte)
		options func(*Options)
		want    string // offset and its state: + committed, - aborted, ? unknown, ! damaged
	}{
		{"whole", nil, nil, "0+ 1- 2+ 5- 6+ 8+ 11?"},
		{"a marker is lost", func(log [][]byte) { log[7][70] ^= 0xff }, nil, "0+ 1- 2+ 5? 6? 8+ 11?"},
		{"a marker comes back", func(log [][]byte) { log[7][70] ^= 1 }, func(o *Options) { o.Heal = true }, "0+ 1- 2+ 5- 6+ 8+ 11?"},
		{"a value is damaged", func(log [][]byte) { copy(log[5][len(log[5])-4:], "xyz") }, nil, "0+ 1- 2+ 5-! 6+ 8+ 11?"},
	} {
		dir := filepath.Join(t.TempDir(), "t-0")
		damaged := make([][]byte, len(log))
		for i := range log {
			damaged[i] = bytes.Clone(log[i])
		}
		if c.damage != nil {
			c.damage(damaged)
		}
		var o Options
		if c.options != nil {
			c.options(&o)
		}
		if err := os.Mkdir(dir, 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, "00000000000000000000.log"), bytes.Join(damaged, nil), 0o600); err != nil {
			t.Fatal(err)
		}
		for _, committed := range []bool{false, true} {
			var got []string
			s := visitRecords(t, call{Paths: []string{dir}, Request: Request{Options: o}}, committed, func(f *Found) error {
				state := "?"
				switch {
				case f.Batch.IsControl():
					return nil
				case f.Aborted != nil && *f.Aborted:
					state = "-"
				case f.Aborted != nil:
					state = "+"
				}
				if !f.Checked {
					state += "!"
				}
				got = append(got, fmt.Sprint(f.Record.Offset, state))
				return nil
			}).summaries[0]
			var want []string
			for w := range strings.FieldsSeq(c.want) {
				if !committed || !strings.Contains(w, "-") && w != "11?" {
					want = append(want, w)
				}
			}
			if text := strings.Join(got, " "); text != strings.Join(want, " ") {
				t.Errorf("%s, committed %t: %s, want %v", c.name, committed, text, want)
			}
			if int(s.Undecided) != strings.Count(strings.Join(want, " "), "?") {
				t.Errorf("%s: %d undecided", c.name, s.Undecided)
			}
		}
	}
}
