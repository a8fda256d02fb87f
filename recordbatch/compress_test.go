package recordbatch

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestCompressorWritesWhatKafkaReads(t *testing.T) {
	var c Compressor
	var d Decompressor // accepts exactly what Kafka's readers accept
	for _, size := range []int{1, 1000, xerialBlockSize, xerialBlockSize + 1, 300_000, 7} {
		data := slices.Concat(batchtest.Noise(1, size/2), make([]byte, size-size/2))
		for codec := CodecNone; codec.Valid(); codec++ {
			var payload bytes.Buffer
			w, err := c.Open(&payload, codec)
			if err != nil {
				t.Fatal(err)
			}
			for part := range slices.Chunk(data, 50_000) {
				if _, err := w.Write(part); err != nil {
					t.Fatal(err)
				}
			}
			if err := w.Close(); err != nil {
				t.Fatal(err)
			}
			got := payload.Bytes()
			if codec != CodecNone {
				if size >= 1000 && len(got) > size*3/4 {
					t.Errorf("%s: %d bytes became %d", codec, size, len(got))
				}
				if err = d.Reset(codec, 2, got); err == nil {
					got, err = io.ReadAll(&d)
				}
			}
			if err != nil || !bytes.Equal(got, data) {
				t.Errorf("%s: %d bytes came back as %d: %v", codec, size, len(got), err)
			}
		}
	}
	if _, err := c.Open(io.Discard, 5); !errors.Is(err, ErrBadCodec) {
		t.Errorf("codec 5: %v", err)
	}
}

func TestSnappyWritesNoEmptyBlock(t *testing.T) {
	var out bytes.Buffer
	w, err := new(Compressor).Open(&out, CodecSnappy)
	if err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil || out.Len() != xerialHeaderSize {
		t.Errorf("no records give %x, %v; want only the header", out.Bytes(), err)
	}
}
