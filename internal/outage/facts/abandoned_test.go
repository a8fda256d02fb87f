package facts_test

import (
	"reflect"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// The log has no sign of a loss. These transactions use the protocol before Kafka 4, in which several share an epoch.
func TestWhichFinishedTransactionNeedsAMarker(t *testing.T) {
	const previousMarker, began = writtenAt - 100, writtenAt - 50
	first := inTransaction(0, producerID)
	open := slices.Concat(
		first,
		batchtest.Marker(1, previousMarker, producerID, 5, true, 0).Encode(),
		inTransaction(2, producerID),
	)
	later := func(producerEpoch int16, leaderEpoch int32) []byte {
		return batchtest.NewBatch(3, writtenAt, batchtest.KV("k", "v")).WithEpoch(leaderEpoch).
			WithProducer(producerID, producerEpoch, 0).WithAttributes(batchtest.AttrTransactional).Encode()
	}
	committedElsewhere := slices.Concat(first, batchtest.Marker(1, writtenAt, producerID, 5, true, 0).Encode())
	committedByEpoch := slices.Concat(first, batchtest.Marker(1, writtenAt, producerID, 6, true, 0).Encode())
	continued := batchtest.NewBatch(0, writtenAt, batchtest.KV("k", "v")).WithProducer(producerID, 5, 1).WithAttributes(batchtest.AttrTransactional).Encode()
	commit, abort := endedWith("Commit", began, 0), endedWith("Abort", began, 0)
	next := func(state string) []batchtest.Record { return []batchtest.Record{storedAs(state, began+10, 0)} }

	type change = func(*producerScene)
	type changes = []change
	logs := func(all ...[]byte) change { return func(s *producerScene) { s.logs = all } }
	states := func(all ...[]batchtest.Record) change {
		return func(s *producerScene) { s.laterStates = slices.Concat(all...) }
	}
	clean := func(s *producerScene) { s.crashed = false }
	restarted := func(s *producerScene) { s.epochs = "0\n2\n0 0\n1 3\n" }
	besideOngoing := func(s *producerScene) {
		other := storedAs("Ongoing", began, 0)
		other.Key[5]++   // the transactional id
		other.Value[9]++ // the producer id
		s.laterStates = append(slices.Clone(s.laterStates), other)
		s.logs = [][]byte{slices.Concat(inTransaction(0, producerID+1), open[len(first):])}
	}
	damagedStates := func(s *producerScene) {
		states := batchtest.NewBatch(0, writtenAt, commit...).Encode()
		damaged := batchtest.NewBatch(2, writtenAt, next("Ongoing")...).Encode()
		damaged[len(damaged)-2] ^= 1
		s.files = map[string][]byte{batchtest.FileName(0, ".log"): slices.Concat(states, damaged, batchtest.NewBatch(3, writtenAt, committedState(producerID+1)).Encode())}
	}
	compactedStates := func(all []batchtest.Record) change {
		log := batchtest.NewBatch(5, writtenAt, all...).Encode()
		return func(s *producerScene) {
			s.laterStates = nil // the checkpoints count them
			s.files = map[string][]byte{batchtest.FileName(0, ".log"): log}
		}
	}
	for name, c := range map[string]struct {
		changes changes
		want    string
	}{
		"it was committed":                     {want: "commit"},
		"it was aborted":                       {changes{states(abort)}, "abort"},
		"only its partition is chosen":         {changes{func(s *producerScene) { s.chosen = "t-0" }}, "commit"},
		"the log went on without the producer": {changes{logs(slices.Concat(open, plainAt(3, writtenAt+3_600_000)))}, "commit"},

		"the next one may time out":         {changes{states(commit, next("Ongoing"))}, "commit"},
		"the next one may still commit":     {changes{states(abort, next("Ongoing"))}, "abort"},
		"the next one has another outcome":  {changes{states(abort, next("PrepareCommit"))}, "abort"},
		"the next one has the same outcome": {changes: changes{states(commit, next("PrepareCommit"))}},

		"it hung before a clean shutdown":     {changes{clean, restarted}, "commit"},
		"an older one is merely open":         {changes{clean, restarted, besideOngoing}, "commit"},
		"the shutdown has dropped the marker": {changes{clean}, "commit"},
		"Kafka's tool can abort it":           {changes{clean, restarted, states(abort)}, "abort"},
		"the next one began before that":      {changes{clean, restarted, states(commit, next("Ongoing"))}, "commit"},

		"it went on after a restart":           {changes{logs(slices.Concat(open, later(5, 1)))}, "commit"},
		"those may be records of the next one": {changes: changes{logs(slices.Concat(open, later(5, 1))), states(commit, next("Ongoing"))}},
		"a later epoch has records":            {changes: changes{logs(slices.Concat(open, later(6, 1)))}},

		"the coordinator's log is damaged": {changes{damagedStates}, "commit"},
		"then the next one may have begun": {changes: changes{damagedStates, logs(slices.Concat(open, later(5, 1)))}},

		"it is ongoing":                              {changes: changes{states(endedWith("Commit", previousMarker-10, 0), next("Ongoing"))}},
		"its markers are being sent":                 {changes: changes{states(commit[:1])}},
		"a later one may have set the outcome":       {changes{compactedStates(commit)}, "on request"},
		"and the next one is ongoing":                {changes{compactedStates(slices.Concat(commit, next("Ongoing")))}, "on request"},
		"no file shows its outcome":                  {changes: changes{states(commit[1:])}},
		"only another partition shows that":          {changes{states(commit[1:]), logs(first, committedElsewhere)}, "on request"},
		"its marker has raised the epoch":            {changes{states(commit[1:]), logs(first, committedByEpoch)}, "witness"},
		"that marker is older than the previous one": {changes: changes{states(commit[1:]), logs(open, slices.Concat(first, markerAt(1, previousMarker, true)))}},
		"the topic may be new":                       {changes: changes{logs(first), states(commit, next("Ongoing"))}},
		"then either one may be its outcome":         {changes{logs(first), states(commit, abort)}, "on request"},
		"its sequence shows that the topic is new":   {changes: changes{logs(continued)}},
		"that may be an earlier transaction":         {changes: changes{states(next("Ongoing")), logs(first, committedElsewhere)}},
		"the broker is running":                      {changes: changes{func(s *producerScene) { s.running = true }}},
		"the leader may have the marker":             {changes: changes{func(s *producerScene) { s.brokers, s.onlyFirst = 2, true }}},
		"no file says that it is no follower":        {changes: changes{func(s *producerScene) { s.withoutMetadata = true }}},
	} {
		t.Run(name, func(t *testing.T) {
			s := producerScene{crashed: true, logs: [][]byte{open}, laterStates: commit}
			for _, apply := range c.changes {
				apply(&s)
			}
			for _, depth := range []facts.Depth{facts.Quick, facts.Full} {
				report := s.read(t, depth)
				r, got := replicaOf(report, "t-0"), ""
				if r.Abandoned != nil {
					got = outcomeIn(t, report, r)
				} else if r.EndedOnRequest != nil && r.Hanging.ProducerID == producerID {
					got = "on request"
				}
				if got != c.want || r.HasProvedLostEnd() {
					t.Errorf("depth %v: the marker is %q, want %q; lost are %v", depth, got, c.want, r.State.Missing)
				}
			}
		})
	}
}

func TestAnEpochInAnotherLogOverrulesACoordinatorThatIsBehind(t *testing.T) {
	first := inTransaction(0, producerID)
	unknownToCoordinator := inTransaction(1, producerID+1)
	for markerEpoch, want := range map[int16]bool{5: false, 6: true} {
		committed := slices.Concat(first, batchtest.Marker(1, writtenAt, producerID, markerEpoch, true, 0).Encode())
		s := producerScene{crashed: true, logs: [][]byte{slices.Concat(first, unknownToCoordinator), committed}}
		s.laterStates = []batchtest.Record{storedAs("Ongoing", writtenAt, 0, 1)}
		if got := replicaOf(s.read(t, facts.Quick), "t-0").Abandoned != nil; got != want {
			t.Errorf("a marker of epoch %d: it is abandoned: %t", markerEpoch, got)
		}
	}
}

func TestALogThatLacksAMarkerWithoutARestartHasLostItsEnd(t *testing.T) {
	type change = func(*producerScene)
	for name, c := range map[string]struct {
		change change
		want   bool
	}{
		"a commit marker":                {func(*producerScene) {}, true},
		"nothing was committed since":    {func(s *producerScene) { s.laterStates = endedWith("Abort", writtenAt, 0) }, false},
		"the marker is still being sent": {func(s *producerScene) { s.laterStates = s.laterStates[:1] }, false},
		"a restart may have skipped it":  {func(s *producerScene) { s.epochs = "0\n2\n0 0\n1 1\n" }, false},
		"a shutdown has flushed the log": {func(s *producerScene) { s.crashed = false }, false},
		"the leader may have the marker": {func(s *producerScene) { s.brokers, s.onlyFirst = 2, true }, false},
	} {
		s := producerScene{crashed: true, logs: [][]byte{inTransaction(0, producerID)}, laterStates: endedWith("Commit", writtenAt, 0)}
		c.change(&s)
		var want *facts.Incomplete
		if c.want {
			want = &facts.Incomplete{Since: writtenAt - 1000, Producers: []facts.Producer{{ID: producerID, TransactionalID: "tx"}}}
		}
		if got := s.read(t, facts.Quick).Incomplete; !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, want %+v", name, got, want)
		}
	}
}
