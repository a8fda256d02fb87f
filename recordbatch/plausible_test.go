package recordbatch

import (
	"bytes"
	"testing"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// patched returns a copy of data with other bytes at a position.
func patched(data []byte, position int, with ...byte) []byte {
	data = bytes.Clone(data)
	copy(data[position:], with)
	return data
}

func messageV0(offset int64) []byte { return batchtest.V0(offset, nil, nil).Append(nil) }
func messageV1(offset int64) []byte { return batchtest.V1(offset, 7, nil, nil).Append(nil) }

func TestLikelyHeader(t *testing.T) {
	v2, v0 := withValue("v"), messageV0(0)
	empty := batchtest.EmptyBatch(0, 0, 0).WithEpoch(-1).Encode()
	for name, data := range map[string][]byte{
		"v2":                        v2,
		"empty, without an epoch":   empty,
		"v0":                        v0,
		"v1":                        messageV1(0),
		"lz4 in v0":                 patched(v0, 17, 3),
		"v0 up to the key's length": v0[:22],
	} {
		if !LikelyHeader(new(Batch), data, 0) {
			t.Errorf("%s is rejected", name)
		}
	}
	for name, data := range map[string][]byte{
		"no magic":                      v2[:16],
		"an incomplete header":          v2[:60],
		"a negative offset":             patched(v2, 0, 0x80),
		"a length below the minimum":    patched(v2, 11, 48),
		"a negative leader epoch":       patched(v2, batchtest.PosLeaderEpoch, 0x80),
		"unknown attributes":            patched(v2, batchtest.PosAttributes, 1),
		"codec 5":                       patched(v2, batchtest.PosAttributes, 0, 5),
		"last offset delta -1":          patched(empty, batchtest.PosLastOffsetDelta, 255, 255, 255, 255),
		"a negative count":              patched(v2, batchtest.PosCount, 0x80),
		"more records than offsets":     patched(v2, batchtest.PosCount, 0, 0, 0, 2),
		"a negative producer id":        patched(v2, batchtest.PosProducerID, 0x80),
		"a negative producer epoch":     patched(v2, batchtest.PosProducerEpoch, 0x80),
		"a negative sequence":           patched(v2, batchtest.PosBaseSequence, 0x80),
		"v0 with unknown attributes":    patched(v0, 17, 0x10),
		"zstd in v0":                    patched(v0, 17, 4),
		"v0 up to the magic":            v0[:17],
		"a negative key length":         patched(v0, 18, 0x80),
		"a key longer than the message": patched(v0, 18, 0, 0, 0, 1),
		"a negative value length":       patched(v0, 22, 0x80),
		"a value that is too long":      patched(v0, 22, 0, 0, 0, 1),
	} {
		if LikelyHeader(new(Batch), data, 0) {
			t.Errorf("%s is accepted", name)
		}
	}
}

func TestIntact(t *testing.T) {
	v2 := withValue("v")
	if !Intact(v2) || !Intact(messageV0(0)) || !Intact(messageV1(0)) {
		t.Error("an intact entry is rejected")
	}
	for name, data := range map[string][]byte{
		"no magic":              v2[:16],
		"magic 3":               patched(v2, MagicPosition, 3),
		"magic -1":              batchtest.Message{Magic: -1, Value: make([]byte, 60)}.Append(nil),
		"a wrong length":        patched(v2, 11, 99),
		"a wrong checksum":      patched(v2, 40, 99),
		"shorter than a header": patched(v2[:crcStart], 11, crcStart-LogOverhead),
	} {
		if Intact(data) {
			t.Errorf("%s is accepted", name)
		}
	}
}

func TestValid(t *testing.T) {
	for name, c := range map[string]struct {
		batch Batch
		want  bool
	}{
		"an empty batch":        {Batch{Magic: 2, Size: HeaderSize, Checked: true}, true},
		"a small message":       {Batch{Magic: 1, Size: 34, Checked: true}, true},
		"shorter than a header": {Batch{Magic: 2, Size: HeaderSize - 1, Checked: true}, false},
		"not checked":           {Batch{Magic: 2, Size: HeaderSize}, false},
		"a wrong checksum":      {Batch{Magic: 2, Size: HeaderSize, Checked: true, CRC: 1}, false},
	} {
		if c.batch.Valid() != c.want {
			t.Errorf("%s: want %v", name, c.want)
		}
	}
}

func TestMessagesLackTheFieldsOfV2(t *testing.T) {
	b := Batch{Magic: 1, Offset: 5, LastOffsetDelta: 3, Attributes: 0x70}
	if _, hasHorizon := b.DeleteHorizonMs(); hasHorizon || b.IsTransactional() || b.IsControl() {
		t.Error("the attributes of v2 count in v1")
	}
	if b.LastOffset() != 5 || b.LastSequence() != -1 {
		t.Errorf("last offset %d, last sequence %d", b.LastOffset(), b.LastSequence())
	}
}

func TestFirstTimestamp(t *testing.T) {
	for name, c := range map[string]struct {
		data []byte
		want int64
	}{
		"CreateTime":       {batchtest.NewBatch(0, 5, batchtest.Record{}, batchtest.Record{TimestampDelta: 2}).Encode(), 5},
		"LogAppendTime":    {batchtest.NewBatch(0, 5, batchtest.Record{TimestampDelta: 2}).WithAttributes(batchtest.AttrLogAppendTime).Encode(), 7},
		"a delete horizon": {batchtest.NewBatch(0, 7, batchtest.Record{}).WithDeleteHorizon(99).Encode(), 7},
		"v1":               {messageV1(0)[:26], 7},
		"incomplete v1":    {messageV1(0)[:25], -1},
		"v0":               {batchtest.V0(0, []byte("key"), nil).Append(nil), -1},
		"incomplete v2":    {withValue("v")[:60], -1},
	} {
		var b Batch
		if ParseHeader(&b, c.data, 0); b.FirstTimestamp() != c.want {
			t.Errorf("%s: %d, want %d", name, b.FirstTimestamp(), c.want)
		}
	}
}

func TestAPlainBatchHasNoSequenceOrHorizon(t *testing.T) {
	b := Batch{Magic: 2, BaseSequence: -1, LastOffsetDelta: 3}
	if _, hasHorizon := b.DeleteHorizonMs(); hasHorizon || b.LastSequence() != -1 {
		t.Errorf("a delete horizon: %v; last sequence %d", hasHorizon, b.LastSequence())
	}
}

func TestHeaderOfADamagedBatch(t *testing.T) {
	if b := headOf(batch100(1)[:30]); b.PartitionLeaderEpoch != 0 {
		t.Errorf("incomplete: %+v", b)
	}
	for b := range scannerOf(patched(batch100(1), MagicPosition, 0), Options{}).Batches() {
		if b.Count != 1 || b.MaxTimestamp != 1000 {
			t.Errorf("with magic 0: %+v", b)
		}
	}
}
