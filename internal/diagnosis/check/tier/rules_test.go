package tier

import (
	"bytes"
	"math"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/kafka/topics/remotelog"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// twoUploads is a log whose local segments begin at 20. Broker 1 has uploaded offsets 0 to 9, and 10 to 29 with the
// epochs 1 to 3.
func twoUploads(change func(*Range)) Range {
	epochs := []statefile.EpochEntry{{Epoch: 1, StartOffset: 10}, {Epoch: 2, StartOffset: 19}, {Epoch: 3, StartOffset: 20}}
	r := NewRange(Setting{On: true}, 0, 20, remotelog.Catalog{
		Complete: offsets.Between(0, math.MaxInt64),
		Segments: []remotelog.Segment{
			{Offsets: offsets.Span{First: 0, Last: 9}, Broker: 1},
			{Offsets: offsets.Span{First: 10, Last: 29}, Broker: 1, Epochs: epochs},
		},
	})
	if change != nil {
		change(&r)
	}
	return r
}

func firstDeleted(r *Range)  { r.Catalog.Segments[0].Deleted = true }
func secondDeleted(r *Range) { r.Catalog.Segments[1].Deleted = true }
func bothDeleted(r *Range)   { firstDeleted(r); secondDeleted(r) }
func firstUnlisted(r *Range) { r.Catalog.Segments = r.Catalog.Segments[1:] }
func noCatalog(r *Range)     { r.Catalog = remotelog.Catalog{} }

func TestUploadOf(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*Range)
		base   int64
		node   int32
		want   Upload
	}{
		"this broker has uploaded it":    {nil, 10, 1, UploadedFromHere},
		"its broker is unknown":          {nil, 10, -1, UploadedFromHere},
		"another broker has uploaded it": {nil, 10, 2, UploadedByOther},
		"the upload begins elsewhere":    {nil, 20, 1, UploadedByOther},
		"Kafka has deleted the upload":   {secondDeleted, 10, 1, NotYetUploaded},
		"it comes after the uploads":     {nil, 30, 1, NotYetUploaded},
		"there is no catalog":            {noCatalog, 10, 1, UploadUnverified},
		"the topic isn't tiered":         {func(r *Range) { *r = Range{} }, 10, 1, NotTiered},
	} {
		if got, _ := twoUploads(c.change).UploadOf(c.base, c.node); got != c.want {
			t.Errorf("%s: %d, want %d", name, got, c.want)
		}
	}
}

func TestRemoteNote(t *testing.T) {
	for want, change := range map[string]func(*Range){
		"offsets 0 to 19 are in remote storage (": nil,
		"9, which were never uploaded":            firstUnlisted,
		"if they were uploaded":                   noCatalog,
	} {
		if got := twoUploads(change).RemoteNote(); !strings.Contains(got, want) {
			t.Errorf("%q lacks %q", got, want)
		}
	}
}

func TestLastEpoch(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*Range)
		want   int32
	}{
		"a later epoch is local":  {nil, 2},
		"the upload was deleted":  {secondDeleted, -1},
		"the offset isn't listed": {func(r *Range) { r.LocalStart = 31 }, -1},
	} {
		if got, listed := twoUploads(c.change).LastEpoch(); got != c.want || listed != (c.want >= 0) {
			t.Errorf("%s: %d, %v", name, got, listed)
		}
	}
}

func TestEndOfEpoch(t *testing.T) {
	for epoch, want := range []int64{10, 19, 20, 0} {
		if got, listed := twoUploads(nil).EndOfEpoch(int32(epoch)); got != want || listed != (want > 0) {
			t.Errorf("epoch %d: %d, %v", epoch, got, listed)
		}
	}
}

func TestWasDeletedBefore(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*Range)
		offset int64
		want   bool
	}{
		"retention has deleted a segment":        {firstDeleted, 10, true},
		"the segment is still stored":            {nil, 10, false},
		"its upload isn't listed":                {firstUnlisted, 10, false},
		"DeleteRecords has ended inside one":     {firstDeleted, 15, true},
		"the epochs may be from the local log":   {firstDeleted, 20, false},
		"retention has deleted all that is left": {bothDeleted, 20, true},
	} {
		if got := twoUploads(c.change).WasDeletedBefore(c.offset); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

// Each row breaks one rule, in the second of two entries.
func TestEachFaultOfACachedIndex(t *testing.T) {
	const base = 100
	segment := remotelog.Segment{Offsets: offsets.Span{First: base, Last: 199}, Size: 1000, MaxTimestamp: 50}
	type index struct {
		kind indexfile.Kind
		data []byte
	}
	byOffset := func(offset, position int64) index {
		entries := []batchtest.IndexEntry{{Offset: 110, Position: 500}, {Offset: offset, Position: position}}
		return index{indexfile.Offset, batchtest.AppendIndex(nil, base, entries...)}
	}
	byTime := func(offset, timestamp int64) index {
		entries := []batchtest.TimeEntry{{Offset: 110, Timestamp: 20}, {Offset: offset, Timestamp: timestamp}}
		return index{indexfile.Time, batchtest.AppendTimeIndex(nil, base, entries...)}
	}
	aborted := func(first, last int64) index {
		entries := []batchtest.AbortedTxn{{FirstOffset: 5, LastOffset: 110}, {FirstOffset: first, LastOffset: last}}
		return index{indexfile.Txn, batchtest.AppendTxnIndex(nil, entries...)}
	}
	for i, c := range []struct {
		index
		want string
	}{
		{byOffset(199, 999), ""},
		{byOffset(200, 999), "has offset 200"},
		{byOffset(199, 1000), "has position 1000"},
		{byOffset(199, -1), "has position -1"},
		{byOffset(110, 999), outOfOrder},
		{byOffset(199, 500), outOfOrder},
		{byTime(110, 50), ""},
		{byTime(200, 50), "has offset 200"},
		{byTime(199, 51), "has timestamp 51"},
		{byTime(109, 50), outOfOrder},
		{byTime(199, 20), outOfOrder},
		{aborted(0, 199), ""},
		{aborted(0, 200), "has offset 200"},
		{aborted(-1, 199), "from offset -1"},
		{aborted(151, 150), "from offset 151"},
		{aborted(0, 110), outOfOrder},
	} {
		got, err := IndexFault(c.kind, bytes.NewReader(c.data), int64(len(c.data)), segment)
		if err != nil || !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("row %d: %q, %v; want %q", i, got, err, c.want)
		}
	}
}

func TestSplitsUpload(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*Range)
		offset int64
		want   bool
	}{
		"inside a segment":       {nil, 15, true},
		"at its last offset":     {nil, 9, true},
		"at its first offset":    {nil, 10, false},
		"the segment is deleted": {secondDeleted, 15, false},
		"the offset is local":    {nil, 20, false},
		"the log starts there":   {func(r *Range) { r.LogStart = 15 }, 15, false},
	} {
		if got := twoUploads(c.change).SplitsUpload(c.offset); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
