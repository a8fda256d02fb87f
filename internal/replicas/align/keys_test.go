package align

import (
	"testing"

	"github.com/kafsck/kafsck/recordbatch"
)

// A transaction writes a key twice, and a plain record replaces both before the commit.
func TestAnOvertakenTransactionLeavesNoLatestValue(t *testing.T) {
	const k, producer, transactionalBit = key(1), 7, 0x10
	var plain, transactional recordbatch.Batch
	transactional.ProducerID, transactional.Attributes = producer, transactionalBit
	f := newKeyTracker(func(_, later write[bool]) bool { return later.note })
	f.add(&transactional, k, write[bool]{offset: 0, note: true})
	f.add(&transactional, k, write[bool]{offset: 1, note: true})
	f.add(&plain, k, write[bool]{offset: 2})
	f.end(producer, true)
	if latest := f.latest[k]; latest.hasNote() {
		t.Errorf("offset %d counts as the latest value", latest.offset)
	}
}
