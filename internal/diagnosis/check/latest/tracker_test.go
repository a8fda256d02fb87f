package latest

import (
	"testing"

	"github.com/kafsck/kafsck/recordbatch"
)

// A transaction writes a key twice, and a plain record replaces both before the commit.
func TestAnOvertakenTransactionLeavesNoLatestValue(t *testing.T) {
	const k, producer, transactionalBit = Key(1), 7, 0x10
	var plain, transactional recordbatch.Batch
	transactional.ProducerID, transactional.Attributes = producer, transactionalBit
	f := NewTracker(func(_, later Write[bool]) bool { return later.Note })
	f.Add(&transactional, k, Write[bool]{Offset: 0, Note: true})
	f.Add(&transactional, k, Write[bool]{Offset: 1, Note: true})
	f.Add(&plain, k, Write[bool]{Offset: 2})
	f.End(producer, true)
	if latest := f.latest[k]; latest.HasNote() {
		t.Errorf("offset %d counts as the latest value", latest.Offset)
	}
}
