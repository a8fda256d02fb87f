package logcheck

import (
	"testing"

	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func headerOf(data []byte) *recordbatch.Batch {
	header := new(recordbatch.Batch)
	recordbatch.ParseHeader(header, data, 0)
	return header
}

func TestAnyOtherFieldRulesOutAPlaceholder(t *testing.T) {
	changes := map[string]func(*recordbatch.Batch){
		"equal timestamps": func(b *recordbatch.Batch) { b.BaseTimestamp, b.MaxTimestamp = 5, 5 },
		"the timestamp 0":  func(b *recordbatch.Batch) { b.BaseTimestamp, b.MaxTimestamp = -1, 0 },
		"two offsets":      func(b *recordbatch.Batch) { b.LastOffsetDelta++ },
		"a producer":       func(b *recordbatch.Batch) { b.ProducerID = 0 },
		"compression":      func(b *recordbatch.Batch) { b.Attributes = 1 },
		"an old format":    func(b *recordbatch.Batch) { b.Magic = 1 },
		"another record":   func(b *recordbatch.Batch) { b.Count, b.CRC = 1, 0 },
	}
	for _, timestamp := range []int64{NoTimestamp, 0, 1, 1000} {
		for _, data := range [][]byte{EmptyPlaceholder(7, 3, timestamp), TombstonePlaceholder(7, 3, timestamp)} {
			if b := headerOf(data); !IsPlaceholder(b) || IsEmptyPlaceholder(b) != (b.Count == 0) {
				t.Errorf("%+v isn't recognised", b)
			}
			for name, change := range changes {
				b := headerOf(data)
				if change(b); IsPlaceholder(b) || IsEmptyPlaceholder(b) {
					t.Errorf("%s: %+v passes for a placeholder", name, b)
				}
			}
		}
	}
}

func TestOnlyAMarkerWithARepairsTimestampsSubstitutesLostData(t *testing.T) {
	marker := headerOf(batchtest.Marker(0, 1000, 7, 0, true, 0).Encode())
	if SubstitutesLostData(marker) {
		t.Error("a broker's marker passes for a repair's")
	}
	if marker.BaseTimestamp--; !SubstitutesLostData(marker) {
		t.Error("a repair's marker isn't recognised")
	}
	if marker.Size++; SubstitutesLostData(marker) {
		t.Error("another control batch passes for a marker")
	}
}
