package usage

import (
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestWhatTheFirstBatchesShowAboutASegment(t *testing.T) {
	type batches = []batchtest.Entry
	wrapper := batchtest.NewWrapper(1, batchtest.Gzip, batchtest.Compression{}, batchtest.V1(0, 1, nil, nil), batchtest.V1(1, 1, nil, nil))
	for name, c := range map[string]struct {
		batches   batches
		codecs    []string
		compacted bool
	}{
		"a gap before complete batches":     {batches: batches{tenRecords(5, day), tenRecords(15, day)}, codecs: []string{"none"}, compacted: true},
		"a compressed message of format v1": {batches: batches{wrapper}, codecs: []string{"gzip"}},
		"a marker":                          {batches: batches{batchtest.Marker(0, 1, 7, 0, true, 0)}},
		"an emptied batch":                  {batches: batches{batchtest.EmptyBatch(0, 9, 1).WithProducer(7, 0, 0)}, compacted: true},
	} {
		s := newScene(t)
		s.write(inT+"00.log", batchtest.NewSegment(0, c.batches...).Data)
		got, err := newSegment(&s.listT().Segments[0])
		if err != nil || !slices.Equal(got.codecs, c.codecs) || got.looksCompacted != c.compacted {
			t.Errorf("%s: %+v, %v", name, got, err)
		}
	}
}

func TestOffsetsThatARepairGaveUpDoNotLookCompacted(t *testing.T) {
	s := newScene(t)
	s.write(inT+"00.log", tenRecords(5, day).Append(logcheck.EmptyPlaceholder(4, 0, captured.UnixMilli())))
	if got, err := newSegment(&s.listT().Segments[0]); err != nil || got.looksCompacted {
		t.Errorf("%+v, %v", got, err)
	}
}
