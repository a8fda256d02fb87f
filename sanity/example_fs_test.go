package sanity_test

import (
	"context"
	"fmt"
	"testing/fstest"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
	"github.com/kafsck/kafsck/sanity"
)

// An embed.FS works like this file system in memory.
func ExampleCheckFS() {
	orders := batchtest.Partition{Topic: "orders", Segments: []*batchtest.Segment{
		batchtest.NewSegment(0, batchtest.NewBatch(0, 1_700_000_000_000, batchtest.KV("k", "v"))),
	}}
	fixtures := fstest.MapFS{}
	for name, data := range orders.Build() {
		fixtures["orders-0/"+name] = &fstest.MapFile{Data: data}
	}
	fixtures["orders-0/00000000000000000000.log"].Data[68] ^= 1

	summary, err := sanity.CheckFS(context.Background(), fixtures, []string{"."}, sanity.Options{}, func(f *sanity.Finding) error {
		fmt.Println(f.File, f.Code) // in a test: t.Log(f)
		return nil
	})
	fmt.Println(summary.Healthy(), err)
	// Output:
	// orders-0/00000000000000000000.log batch-crc-mismatch
	// false <nil>
}
