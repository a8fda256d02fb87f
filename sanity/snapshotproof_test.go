package sanity

import (
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// The snapshot has a transaction open that the marker at offset 1 has ended.
func TestWhenTheLogProvesASnapshotWrong(t *testing.T) {
	ghost := withFile("2.snapshot", batchtest.Snapshot(batchtest.ProducerEntry{ProducerID: 1, CurrentTxnFirstOffset: 0}))
	unread := newCheckOf(t, "A+", ghost, compactedTopic)
	for _, c := range []struct {
		name   string
		change func(*partitionCheck)
		want   bool
	}{
		{"the log was read up to it", func(*partitionCheck) {}, true},
		{"a batch reaches its offset", func(p *partitionCheck) { p.lastOffset = 2 }, false},
		{"reading began there", func(p *partitionCheck) { p.firstOffset = 2 }, false},
		{"its segment was skipped", func(p *partitionCheck) { p.skipped = offsets.Between(2, 3) }, false},
		{"a batch was misplaced", func(p *partitionCheck) { p.producers.sawWrongOffsets = true }, false},
		{"some producers weren't followed", func(p *partitionCheck) { p.distrust.partition |= tooManyProducers }, false},
	} {
		p := unread.newCheck()
		p.logs(p.listing.Segments)
		c.change(p)
		p.checkSnapshotsUpTo(2)
		if got := p.wrongSnapshots != nil; got != c.want {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}
