package facts

import (
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics/txnstate"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestWhichLogLacksOnlyItsEnd(t *testing.T) {
	expect := rule(t, func(s *scene) int {
		s.report.classifyEnd(s.Replica)
		s.report.classifyEnd(s.Replica) // as after a loss that only other logs show
		return s.report.LostEnds()
	}, has(finding.LogTornTail))
	expect("a torn one", 1)
	expect("only a note", 0, asNote)
	expect("a wrong index too", 1, has(finding.IndexOffsetMismatch))
	expect("earlier damage too", 0, has(finding.BatchCRCMismatch), inFile(0, ".log"))
}

func TestThePeriodOfALostEnd(t *testing.T) {
	const unknown = -1
	crashedAfter := func(period time.Duration) step { return all(lostEnd, checkpointed(period, period)) }
	expect := rule(t, func(s *scene) time.Duration {
		if period, known := s.LostPeriod(); known {
			return period
		}
		return unknown
	})
	expect("nothing is lost", unknown, checkpointed(0, 0))
	expect("up to the checkpoint", time.Second, crashedAfter(time.Second))
	expect("a record just after it", 0, crashedAfter(-time.Minute))
	expect("one from the future", unknown, crashedAfter(-2*time.Minute))
	expect("an emptied segment", time.Second, withSegments(segmentAt(0, sceneTime), batchtest.NewSegment(1)), crashedAfter(time.Second))
	expect("no timestamps", unknown, withSegments(segmentAt(0, -1)), crashedAfter(0))
	expect("the earliest timestamp", sceneTime*time.Millisecond, withSegments(segmentAt(0, 0)), crashedAfter(0))
}

func TestWhatALostEndHasLeft(t *testing.T) {
	preallocating := func(s *scene) { withConfig(fmt.Sprint("log.segment.bytes=", s.Partition.Newest().Log.Size))(s) }
	expect := rule(t, func(s *scene) remnant {
		s.LostEnd = true
		s.report.classifyEnd(s.Replica)
		return s.remnant
	})
	expect("a torn batch", tornBatch, has(finding.LogTornTail))
	expect("zeros", unwrittenData, has(finding.LogZeroTail))
	expect("a batch that ends in zeros", unwrittenData, has(finding.BatchCRCMismatch))
	expect("preallocated zeros", noRemnant, preallocating, has(finding.LogZeroTail))
	expect("a batch that ends in those", tornBatch, preallocating, has(finding.BatchCRCMismatch), has(finding.LogZeroTail))
	expect("nothing at all", noRemnant, has(finding.RecordsMissing))
	expect("a fault of an index", noRemnant, has(finding.IndexMissing))
}

func TestTheNewestBatchesMayBeInARolledSegment(t *testing.T) {
	if got := replicaWith(t, segmentAt(0, 5), batchtest.NewSegment(1)).newestBatches(); got.MaxTimestamp != 5 {
		t.Errorf("got %+v", got)
	}
}

func TestWhichReplicaIsAlone(t *testing.T) {
	expect := rule(t, func(s *scene) bool { return s.report.isOnOnlyBroker(s.Replica) })
	expect("no metadata", true)
	expect("one broker", true, inCluster(1))
	expect("two brokers", false, inCluster(2))
	expect("another replica", false, otherReplicas(1))
	expect("the metadata log", false, ofMetadata)

	expect = rule(t, func(s *scene) bool { return s.report.lostPowerAlone(s.Replica) }, lostPower)
	expect("after a power cut", true)
	expect("a deleted one", false, beingDeleted)
}

func TestAFollowerDependsOnAPowerCutIfItMayCatchUp(t *testing.T) {
	expect := rule(t, func(s *scene) bool { return s.report.dependsOnPowerCut(s.Replica) }, otherReplicas(1))
	expect("alone", false)
	expect("with its leader", true, peer(1))
}

func TestWhichUnchosenPartitionsAreEvidence(t *testing.T) {
	raisedEpoch := func(s *scene) { s.raisedEpochs = make([]txnstate.Seen, 1) }
	log := "/" + batchtest.FileName(0, ".log")
	others := all(withFile("u-0"+log, ""), withFile("u-1.0123456789abcdef0123456789abcdef-delete"+log, ""), withFile(transactionTopic+"-0"+log, ""), func(s *scene) {
		*s = *readScene(t, filepath.Join(s.LogDir.Path, "t-0"))
	})
	expect := rule(t, func(s *scene) int {
		s.LogDir.unchosen = nil
		s.report.addUnchosen(t.Context())
		return len(s.LogDir.unchosen)
	})
	expect("after a crash", 2, others)
	expect("outside a log dir", 0, others, func(s *scene) { s.LogDir.OutsideLogDir = true })
	expect("after a shutdown", 0, others, shutDown)
	expect("the coordinator of an epoch", 1, others, shutDown, raisedEpoch)
	expect("the coordinator and the markers of a transaction", 2, drawn("A"), others, shutDown)
}
