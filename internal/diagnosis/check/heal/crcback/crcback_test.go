package crcback

import (
	"hash/crc32"
	"testing"
)

func FuzzBefore(f *testing.F) {
	f.Add([]byte("orders"), []byte("payments"))
	f.Add([]byte{}, []byte{0})
	tables := []*crc32.Table{crc32.IEEETable, crc32.MakeTable(crc32.Castagnoli)}
	f.Fuzz(func(t *testing.T, a, b []byte) {
		for _, table := range tables {
			before := crc32.Checksum(a, table)
			if got := New(table).Before(crc32.Update(before, table, b), b); got != before {
				t.Errorf("before %q: %08x, want %08x", b, got, before)
			}
		}
	})
}
