package indexfile_test

import (
	"bytes"
	"fmt"
	"os"

	"github.com/kafsck/kafsck/indexfile"
)

func ExampleOffsetReader_Lookup() {
	data, err := os.ReadFile("../testdata/segments/kafka-4.4.0/closed/many-0/00000000000000000450.index")
	if err != nil {
		panic(err)
	}
	r := indexfile.NewOffsetReader(bytes.NewReader(data), int64(len(data)), 450)
	found, err := r.Lookup(700, r.Slots(), nil)
	if err != nil {
		panic(err)
	}
	fmt.Printf("scan from position %d, which has offset %d\n", found.Entry.Position, found.Entry.Offset)
	// Output: scan from position 38075, which has offset 662
}
