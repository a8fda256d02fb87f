package facts

import (
	"math"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/topics/txnstate"
	"github.com/kafsck/kafsck/internal/outage/facts/groups"
)

// coordinator gives the cluster one replayed log of __transaction_state, to which some changes apply. It has a state of
// producer 1 from sceneTime, without any partition.
func coordinator(changes ...func(*coordinatorLog)) step {
	return func(s *scene) {
		log := &coordinatorLog{Replica: &Replica{LogDir: s.LogDir}, allReplicasGiven: true, isReplayed: true}
		for _, change := range changes {
			change(log)
		}
		state := &txnstate.State{ProducerID: 1, State: "Empty", LastUpdate: sceneTime}
		s.report.coordinators[s.LogDir.clusterID()] = &coordinators{logs: []*coordinatorLog{log}, partitions: 1, byProducer: map[int64]storedState{1: {state, log}}}
	}
}

func mayLag(log *coordinatorLog)     { log.allReplicasGiven = false }
func restorable(log *coordinatorLog) { log.mayBeRestored = true }

func TestWhichCoordinatorsProveThatATransactionHangs(t *testing.T) {
	hangs := func(s *scene) bool {
		s.Hanging = nil
		s.report.findHangingTransactions(t.Context())
		return s.Hanging != nil
	}
	expect := rule(t, hangs, drawn("B'"), otherReplicas())
	expect("none knows the producer", true, coordinator())
	expect("there is none", false)
	expect("one is missing", false, coordinator(), func(s *scene) { s.report.coordinatorsOf(s.Replica).partitions++ })
	expect("one wasn't replayed", false, coordinator(func(log *coordinatorLog) { log.isReplayed = false }))
	expect("one may lag", false, coordinator(mayLag))
	expect("one may be restored", false, coordinator(restorable))

	expect = rule(t, hangs)
	expect("nothing is pending", true, drawn("A"), otherReplicas(), coordinator())
	expect("a later state may be restored", false, drawn("A"), otherReplicas(), coordinator(restorable))
	expect("the log alone proves it", true, drawn("(A)"))
	expect("that log is deleted", false, drawn("(A)"), beingDeleted)
	expect("only its last batch is empty", false, drawn("A (A)"))
	expect("its last batch is unknown", false, drawn("(A)"), func(s *scene) { s.Prediction.Open[0].LastOffset = -1 })
	expect("its last batch is gone", true, drawn("(A)"), func(s *scene) { s.Prediction.Open[0].LastOffset = 5 })
	expect("all its batches are gone", false, drawn("(A)"), func(s *scene) {
		s.Prediction.Open[0] = statefile.ProducerEntry{CurrentTxnFirstOffset: 5, LastOffset: 5}
	})
}

func TestWhichCoordinatorHasTheLatestState(t *testing.T) {
	expect := rule(t, func(s *scene) bool {
		_, isLatest := s.report.coordinatorsOf(s.Replica).atStartup(t.Context(), 1)
		return isLatest
	})
	expect("all its replicas are given", true, coordinator())
	expect("it is running", false, coordinator(), running)
	expect("it may lag", false, coordinator(mayLag))
	expect("it has lost power alone", true, coordinator(mayLag, func(log *coordinatorLog) { log.lostPowerAlone = true }))
}

func openAt(offset int64) step {
	return all(has(finding.TransactionOpen), atOffsets(offset, offset), func(s *scene) { s.fault.Detail.ProducerID = new(offset) })
}

func TestWhereConsumersStopAfterStartup(t *testing.T) {
	const nowhere = -1
	expect := rule(t, func(s *scene) int64 {
		if open := s.openAfterStartup(); open != nil {
			return open.CurrentTxnFirstOffset
		}
		return nowhere
	}, drawn("p A B'"))
	expect("at the oldest transaction", 1)
	expect("the log doesn't load", nowhere, failsToLoad)
	expect("none is open", nowhere, func(s *scene) { s.Prediction.Open = nil })
	expect("all offsets are stable", nowhere, func(s *scene) { s.Prediction.LastStable = s.Prediction.LogEnd })
	expect("by the findings", 3, notPredicted, has(finding.IndexMissing), openAt(4), openAt(3), openAt(5))
}

func TestATransactionIsDatedByItsFirstBatch(t *testing.T) {
	expect := rule(t, func(s *scene) bool { return s.oldestOpen(t.Context(), true).began >= sceneTime }, drawn("p A"), notPredicted)
	expect("its own batch", true, openAt(1))
	expect("another producer's", false, openAt(0))
}

func TestWhichReplicaGetsRoomForMarkers(t *testing.T) {
	cut := all(lostEnd, provedLoss)
	expect := rule(t, func(s *scene) int64 {
		s.report.reserveRoomForMarkers(t.Context())
		return s.RoomForMarkers.Count()
	}, drawn("A B'"))
	expect("a lost end", 2, cut)
	expect("without a prediction", 1, cut, notPredicted, openAt(1), has(finding.IndexMissing))
	expect("no loss is proved", 0, lostEnd)
	expect("a gap", 0, provedLoss)
	expect("a copy", 0, cut, copied)
	expect("a replica is unseen", 0, cut, otherReplicas(1))
	expect("one is ahead", 0, cut, peer(1, drawn("A B' +")))
	expect("one has other damage", 2, cut, peer(1, needsRepair))
	expect("that one is deleted", 2, cut, peer(1, needsRepair, beingDeleted))
	expect("one is missing", 2, cut, peer(1, absent))
	expect("one has no segments", 2, cut, peer(1, withSegments()))
	expect("it is a future replica", 0, cut, future, peer(1))
}

func TestOnlyATornEndOfACoordinatorNeedsAPlaceholder(t *testing.T) {
	ofCoordinator := func(s *scene) { s.Name.Topic = transactionTopic }
	torn := func(s *scene) { s.EndIsTorn = true }
	expect := rule(t, func(s *scene) int64 {
		s.report.reserveRoomForMarkers(t.Context())
		return s.RoomForMarkers.Count()
	}, lostEnd, provedLoss)
	expect("it is torn", 1, ofCoordinator, torn)
	expect("it ends between two batches", 0, ofCoordinator)
	expect("another topic", 0, torn)
}

func TestWhichOnlyReplicaAbandonsATransaction(t *testing.T) {
	type result struct{ lost, hangsAt int64 }
	expect := rule(t, func(s *scene) (got result) {
		s.report.findEndsThatApplicationsNeed(t.Context())
		got.lost, _, _ = s.State.Gone()
		if s.Hanging != nil {
			got.hangsAt = s.Hanging.FirstOffset
		}
		return got
	})
	forgotten := all(lostPower, otherReplicas(), coordinator())
	expect("the first producer's is older", result{2, 1}, drawn("p A B'"), forgotten)
	expect("the second producer's is older", result{2, 1}, drawn("p B' A"), forgotten)
	expect("damage may hide the marker", result{}, drawn("p A"), forgotten, needsRepair)
	expect("a repair ends it anyway", result{lost: 1}, drawn("p A"), forgotten, provedLoss)
}

func TestWhereAConsumedEndBegins(t *testing.T) {
	const lastThatFits = 1 + math.MaxInt32
	truncated := func(s *scene) { s.Prediction.LogEnd = 1 }
	expect := rule(t, func(s *scene) int64 {
		commit := new(groups.Offset)
		commit.Offset = lastThatFits
		s.report.commits = map[topicPartition][]*groups.Offset{{"t", 0}: {commit}}
		s.report.reportConsumedEnd(s.Replica, 0)
		return lastThatFits - s.Consumed.Count()
	})
	expect("where startup truncates", 1, truncated)
	expect("the log doesn't load", 2, truncated, failsToLoad)
	expect("without a prediction", 2, notPredicted)
}

func TestWhenARepeatedCommitBelongsToAnOpenTransaction(t *testing.T) {
	for name, c := range map[string]struct {
		previousMarker int64
		oneClock, want bool
	}{
		"it was prepared after the previous marker": {99, true, true},
		"at the same time":                          {100, true, false},
		"on another clock":                          {100, false, true},
		"that marker is unknown":                    {txnstate.UnknownTime, true, true},
	} {
		open := Unfinished{part: &transactionPart{}, lookup: txnstate.Open{Topic: "t", PreviousMarker: c.previousMarker, OnCoordinatorClock: c.oneClock}}
		state := &txnstate.State{State: "PrepareCommit", LastUpdate: 100, Partitions: []txnstate.TopicPartitions{{Topic: "t", Partitions: []int32{0}}}}
		if got := open.endsCorrectly(state); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestALaterCompletionDecidesNothing(t *testing.T) {
	for completion, want := range map[*txnstate.Completion]bool{nil: false, {}: true, {MayBeLater: true}: false} {
		if got := (&Unfinished{Completion: completion}).IsDecided(); got != want {
			t.Errorf("%+v: got %t", completion, got)
		}
	}
}

func TestOutcomesAreOnlyReadOnceAndIfNeeded(t *testing.T) {
	expect := rule(t, func(s *scene) bool {
		s.report.Unfinished(t.Context(), s.Replica)
		return s.replicas()[1].unfinished != nil
	})
	other := peer(1, drawn("A"))
	expect("an open transaction", true, drawn("A"), other)
	expect("none is open", false, other)
	expect("a deleted replica", false, drawn("A"), beingDeleted, other)
	expect("they are known", false, drawn("A"), other, func(s *scene) { s.unfinished = []*Unfinished{} })
}
