package recordbatch_test

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// A scan reports damage and goes on after it.
func ExampleScanner_Batches() {
	log := batchtest.NewBatch(0, 1000, batchtest.KV("a", "before")).Encode()
	log = append(log, "thirty bytes that are no batch"...)
	log = batchtest.NewBatch(1, 1001, batchtest.KV("b", "after")).Append(log)

	var decoder recordbatch.Decoder
	for batch, err := range recordbatch.NewScanner(bytes.NewReader(log), int64(len(log)), recordbatch.Options{}).Batches() {
		if damage, ok := errors.AsType[*recordbatch.CorruptError](err); ok {
			fmt.Printf("damage from position %d to %d\n", damage.Position, damage.EndPosition)
			continue
		} else if err != nil {
			panic(err)
		}
		for record, err := range decoder.Records(batch) {
			if err != nil {
				panic(err)
			}
			fmt.Printf("offset %d: %s=%s\n", record.Offset, record.Key, record.Value)
		}
	}
	// Output:
	// offset 0: a=before
	// damage from position 75 to 105
	// offset 1: b=after
}
