package batchtest_test

import (
	"fmt"
	"log"
	"os"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// Write a partition with an aborted transaction, with all files that a broker would keep for it.
func Example() {
	const timestamp, producerID, commit = 1_700_000_000_000, 7, false
	segment := batchtest.NewSegment(0,
		batchtest.NewBatch(0, timestamp, batchtest.KV("alice", "paid"), batchtest.KV("bob", "paid")).
			WithCodec(batchtest.Zstd, batchtest.Compression{}),
		batchtest.NewBatch(2, timestamp, batchtest.KV("carol", "paid")).
			WithProducer(producerID, 0, 0).WithAttributes(batchtest.AttrTransactional),
		batchtest.Marker(3, timestamp, producerID, 0, commit, 0),
	)
	orders := batchtest.Partition{Topic: "orders", Segments: []*batchtest.Segment{segment}}

	logDir, err := os.MkdirTemp("", "example") // in a test: t.TempDir()
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(logDir)
	dir, err := orders.Write(logDir)
	if err != nil {
		log.Fatal(err)
	}

	files, _ := os.ReadDir(dir)
	for _, file := range files {
		fmt.Println(file.Name())
	}
	// Output:
	// 00000000000000000000.index
	// 00000000000000000000.log
	// 00000000000000000000.timeindex
	// 00000000000000000000.txnindex
	// 00000000000000000004.snapshot
	// leader-epoch-checkpoint
}

// Damage a generated log to test a reader of your own. The Expect says what that reader must report.
func ExampleDamage() {
	const seed = 1
	segment := batchtest.Generate(seed, batchtest.Plain())
	third := segment.Layout.Batches[2]

	damage := batchtest.FlipBit(".log", third.End()-1, 0) // LogDamages lists many more
	damaged, expect := damage.Apply(segment.Data, &segment.Layout)

	fmt.Println("damaged batch:", expect.Batch)
	fmt.Println("batches that aren't intact:", len(segment.Layout.Batches)-len(expect.Intact))
	fmt.Println("a broker truncates the log there:", batchtest.ValidBytes(damaged) == third.Position)
	// Output:
	// damaged batch: 2
	// batches that aren't intact: 1
	// a broker truncates the log there: true
}
