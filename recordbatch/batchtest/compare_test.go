package batchtest

import (
	"fmt"
	"reflect"

	"github.com/google/go-cmp/cmp"
)

// difference works like [cmp.Diff] for large values, which are mostly equal.
func difference(want, got any) string {
	if reflect.DeepEqual(want, got) {
		return ""
	}
	return cmp.Diff(want, got)
}

func someRecords(n, size int) []Record {
	var records []Record
	for i := range n {
		records = append(records, Record{
			TimestampDelta: int64(i % 3), Key: fmt.Append(nil, "key ", i),
			Value:   []byte(fmt.Sprintf("%0*d", size, i*i)),
			Headers: []Header{{"trace", fmt.Append(nil, i)}, {"", nil}, {"empty", []byte{}}},
		})
	}
	return records
}
