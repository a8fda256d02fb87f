package sanity

import (
	"testing"

	"github.com/kafsck/kafsck/internal/dev/zoo"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// copied leaves only the partition, without a log dir around it.
func copied(s *scene) {
	lacking("../")(s)
	naming(".")(s)
}

func TestZerosAtTheEndOfACopyAreAnErrorIfTheyReplaceIndexedBatches(t *testing.T) {
	indexed := withFile("0.index", batchtest.AppendIndex(nil, 0, batchtest.IndexEntry{Offset: 2, Position: 140}))
	const proof = "shows that there were batches"
	expect(t, "an entry points into them", "ppp", "error log-zero-tail|"+proof, zeroed(2), indexed, copied)
	expect(t, "no .index", "ppp", "log-zero-tail|!"+proof, zeroed(2), lacking(".index"), copied)
	expect(t, "a crashed broker", "ppp", "log-zero-tail|!"+proof, zeroed(2), indexed)
	expect(t, "a torn batch", "ppp", "log-torn-tail|!"+proof, exchanged(2, batchtest.Raw(batchtest.OneRecord(2)[:30])), indexed, copied)
}

func TestALoneTimeIndexOfACopyIsComparedWithItsOffsetIndex(t *testing.T) {
	cut := withFile("0.timeindex", batchtest.AppendTimeIndex(nil, 0, batchtest.TimeEntry{Timestamp: zoo.At}))
	indexed := withFile("0.index", batchtest.AppendIndex(nil, 0, batchtest.IndexEntry{Offset: 2, Position: 140}))
	expect(t, "it has a later entry", "ppp", "error timeindex-last-entry-missing", cut, indexed, copied, naming("0.timeindex"))
	expect(t, "there is none", "ppp", "!error", cut, lacking(".index"), copied, naming("0.timeindex"))
}

func TestAMissingTxnIndexIsOnlyExcusedIfNoIndexWasCopied(t *testing.T) {
	const code = " txnindex-entry-missing"
	expect(t, "only the logs", "A-|p", "warning"+code, lacking("index"), copied)
	expect(t, "the other indexes", "A-|p", "error"+code, lacking(".txnindex"), copied)
	expect(t, "a broker's log dir", "A-|p", "error"+code, lacking("index"), cleanShutdown)
}
