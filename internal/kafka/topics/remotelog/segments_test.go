package remotelog

import (
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/statefile"
)

func TestAMissingFlagOnlyShowsAbortsAfterItsBrokerHasSetOne(t *testing.T) {
	segments := map[statefile.UUID]Segment{
		{1}: {Broker: 1, startedAt: 10},
		{2}: {Broker: 1, startedAt: 20, txnIndexEmpty: true},
		{3}: {Broker: 1, startedAt: 30},
		{4}: {Broker: 1, startedAt: 40, txnIndexEmpty: true},
		{5}: {Broker: 2, startedAt: 50},
	}
	markAborts(segments)
	for id, s := range segments {
		if want := id[0] == 3; s.HasAborts != want {
			t.Errorf("segment %d: HasAborts is %t", id[0], s.HasAborts)
		}
	}
}

func TestOffsetsThatWereDeletedBeforeTheUploadAreNotStored(t *testing.T) {
	c := Catalog{Segments: []Segment{{Offsets: offsets.Span{First: 0, Last: 130}, Epochs: []statefile.EpochEntry{{Epoch: 2, StartOffset: 125}}}}}
	if stored, uploaded := c.Stored(), c.Uploaded(); stored[0].First != 125 || uploaded[0].First != 0 {
		t.Errorf("stored %v, uploaded %v", stored, uploaded)
	}
}
