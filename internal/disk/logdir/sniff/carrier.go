package sniff

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/kafsck/kafsck/internal/base/text/paste"
	"github.com/kafsck/kafsck/recordbatch"
)

// OnlyCarriesBatches reports whether a file or a paste has batches inside another format, such as a Fetch response or a network
// capture. A log with a destroyed beginning has other bytes before its batches too, so the evidence is that the length of
// the batches stands directly before them.
func (h *Head) OnlyCarriesBatches() bool {
	if h.Content == Pasted {
		decoded, _ := paste.Decode(h.Bytes)
		return followsItsLength(decoded.Data)
	}
	return h.Content == Batches && followsItsLength(h.Bytes)
}

// followsItsLength reports whether the first run of intact batches directly follows its own length. That length may include
// a part of one more batch, because a broker cuts a response at the consumer's limit.
func followsItsLength(head []byte) bool {
	if beginsLikeBatch(head) {
		return false
	}
	start, end := firstRun(head)
	longestCutBatch := int64(0)
	if rest := head[end:]; beginsLikeBatch(rest) {
		longestCutBatch = min(int64(len(rest)), recordbatch.LogOverhead+int32At(rest, lengthAt)-1)
	}
	return slices.ContainsFunc(lengthsAtEnd(head[:start]), func(length int64) bool {
		return end <= start+length && start+length <= end+longestCutBatch
	})
}

// firstRun returns the positions between which the first intact batches follow each other, or zeros if there are none.
func firstRun(head []byte) (start, end int64) {
	for b, err := range recordbatch.NewScanner(bytes.NewReader(head), int64(len(head)), recordbatch.Options{}).Batches() {
		isIntact := err == nil && b.Offset >= 0
		switch {
		case isIntact && end == 0:
			start, end = b.Position, b.Position+b.Size
		case isIntact:
			end += b.Size
		case end > 0:
			return start, end
		}
	}
	return start, end
}

// lengthsAtEnd returns the lengths that the last bytes of data may stand for. Kafka's protocol has four bytes in big-endian
// order, or in newer versions a varint of the length plus one. Other formats have the other order, or a plain varint.
func lengthsAtEnd(data []byte) (lengths []int64) {
	if at := len(data) - 4; at >= 0 {
		lengths = append(lengths, int64(binary.BigEndian.Uint32(data[at:])), int64(binary.LittleEndian.Uint32(data[at:])))
	}
	for size := 1; size <= min(len(data), binary.MaxVarintLen32); size++ {
		last := data[len(data)-size:]
		// A varint never ends with a zero byte, but most batches do.
		if value, read := binary.Uvarint(last); read == size && last[size-1] != 0 {
			lengths = append(lengths, int64(value), int64(value)-1)
		}
	}
	return lengths
}
