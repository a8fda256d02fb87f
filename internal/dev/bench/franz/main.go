//go:build long

// Command franz decodes a log with franz-go, for the benchmark to compare kafsck with. Its build tag keeps
// the Kafka client out of plain go test.
package main

import (
	"errors"
	"fmt"
	"io"
	"log"
	"os"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kafsck/kafsck/recordbatch"
)

func main() {
	log.SetFlags(0)
	if len(os.Args) != 2 {
		log.Fatal("usage: franz LOG")
	}
	if err := decode(os.Args[1]); err != nil {
		log.Fatal(err)
	}
}

// decode verifies and decodes a log as a consumer does, in fetches of 1 MiB.
func decode(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	buffer, decompressor := make([]byte, 1<<20), kgo.DefaultDecompressor()
	for position := int64(0); ; {
		n, err := f.ReadAt(buffer, position)
		if err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		if n == 0 {
			return nil
		}
		response := kmsg.NewFetchResponseTopicPartition()
		response.RecordBatches = buffer[:wholeBatches(buffer[:n])]
		fetched, _ := kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{}, &response, decompressor, nil)
		if fetched.Err != nil || len(fetched.Records) == 0 {
			return errors.Join(fetched.Err, fmt.Errorf("%s: no records at position %d", path, position))
		}
		position += int64(len(response.RecordBatches))
	}
}

func wholeBatches(data []byte) (end int64) {
	var b recordbatch.Batch
	for recordbatch.LikelyHeader(&b, data[end:], end) && b.EndPosition() <= int64(len(data)) {
		end = b.EndPosition()
	}
	return end
}
