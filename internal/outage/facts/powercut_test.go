package facts_test

import (
	"math/rand/v2"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// This file tests the rules that compare different partitions after a power cut.

func plainAt(offset, timestamp int64) []byte {
	return batchtest.NewBatch(offset, timestamp, batchtest.KV("k", "v")).Encode()
}

func markerAt(offset, timestamp int64, commit bool) []byte {
	return batchtest.Marker(offset, timestamp, producerID, 5, commit, 0).Encode()
}

var tornBatch = plainAt(0, writtenAt)[:30]

// tornAt returns a batch that ends right after the timestamps in its header.
func tornAt(offset, timestamp int64) []byte { return plainAt(offset, timestamp)[:43] }

// afterPowerCut returns a scene with some logs, and after them two whose only batch hasn't reached the disk.
func afterPowerCut(logs ...[]byte) producerScene {
	unwritten := make([]byte, 100)
	return producerScene{crashed: true, logs: append(logs, unwritten, unwritten)}
}

func TestWhichLogDirHasLostPower(t *testing.T) {
	intact := plainAt(0, writtenAt)
	zerosUpTo := func(size int) []byte { return slices.Concat(intact, make([]byte, size-len(intact))) }
	crashed := func(logs ...[]byte) producerScene { return producerScene{crashed: true, logs: logs} }
	flipped := slices.Clone(intact)
	flipped[len(flipped)-2] ^= 1
	repaired := slices.Concat(intact, logcheck.EmptyPlaceholder(8, 0, writtenAt))
	for name, c := range map[string]struct {
		scene producerScene
		want  facts.PowerCut
	}{
		"a killed broker":                      {crashed(intact), facts.NoPowerCut},
		"one torn log":                         {crashed(intact, tornBatch), facts.PossiblePowerCut},
		"flipped bits in two last batches":     {crashed(flipped, flipped), facts.NoPowerCut},
		"two torn logs":                        {crashed(intact, tornBatch, tornBatch), facts.PossiblePowerCut},
		"both were torn in the last seconds":   {crashed(intact, tornAt(0, writtenAt-5000), tornAt(0, writtenAt)), facts.PossiblePowerCut},
		"the broker went on after one of them": {crashed(intact, tornAt(0, writtenAt-5001), tornBatch), facts.LostPower},
		"only that one is torn":                {crashed(intact, tornAt(0, writtenAt-5001)), facts.PossiblePowerCut},
		"its log has a newer batch":            {crashed(slices.Concat(intact, tornAt(1, writtenAt-5001)), tornBatch), facts.PossiblePowerCut},
		"its producer chooses old timestamps":  {crashed(intact, tornAt(0, writtenAt-120_001), tornBatch), facts.PossiblePowerCut},
		"zeros in one log":                     {crashed(intact, zerosUpTo(900)), facts.PossiblePowerCut},
		"zeros in two logs":                    {afterPowerCut(intact), facts.LostPower},
		"zeros and a torn log":                 {crashed(zerosUpTo(900), tornBatch), facts.LostPower},
		"zeros that fill a page":               {crashed(intact, zerosUpTo(4096), zerosUpTo(4096)), facts.LostPower},
		"zeros that may be preallocated":       {crashed(intact, zerosUpTo(9001), zerosUpTo(9002)), facts.PossiblePowerCut},
		"preallocated logs":                    {crashed(zerosUpTo(100_000), zerosUpTo(100_000), zerosUpTo(1<<20)), facts.NoPowerCut},
		"nearly full logs beside such zeros":   {crashed(zerosUpTo(9001), zerosUpTo(9001), zerosUpTo(900), zerosUpTo(901)), facts.PossiblePowerCut},
		"a checkpoint proves a loss":           {producerScene{crashed: true, lostEnd: true, logs: [][]byte{intact}}, facts.LostPower},
		"a repair has given up an end":         {crashed(intact, repaired), facts.LostPower},
		"that log has gone on":                 {crashed(slices.Concat(repaired, plainAt(9, writtenAt))), facts.NoPowerCut},
		"a leader epoch has begun since":       {producerScene{crashed: true, logs: [][]byte{repaired}, epochs: "0\n2\n0 0\n1 9\n"}, facts.NoPowerCut},
		"it was shut down since":               {producerScene{logs: [][]byte{repaired}}, facts.NoPowerCut},
		"it is running":                        {producerScene{running: true, logs: [][]byte{repaired}}, facts.NoPowerCut},
	} {
		t.Run(name, func(t *testing.T) {
			dir := c.scene.write(t)[0]
			for how, got := range map[string]facts.PowerCut{
				"in full":           readReport(t, facts.Full, dir).Dirs[0].PowerCut,
				"quickly":           readReport(t, facts.Quick, dir).Dirs[0].PowerCut,
				"for one partition": readReport(t, facts.Full, filepath.Join(dir, "t-0")).Dirs[0].PowerCut,
			} {
				if got != c.want {
					t.Errorf("%s: got %d, want %d", how, got, c.want)
				}
			}
		})
	}
}

// quietLogs returns transactional logs whose last commits are up to a minute apart.
func quietLogs(random *rand.Rand) (logs [][]byte) {
	for range 3 + random.IntN(4) {
		committedAt := writtenAt - random.Int64N(60_000)
		data := batchtest.NewBatch(0, committedAt, batchtest.KV("k", "v")).WithProducer(producerID, 1, 0).WithAttributes(batchtest.AttrTransactional)
		logs = append(logs, slices.Concat(data.Encode(), batchtest.Marker(1, committedAt, producerID, 1, true, 0).Encode()))
	}
	return logs
}

func TestOnlyAPowerCutLosesRecords(t *testing.T) {
	for name, c := range map[string]struct {
		// end returns what follows the batches of a log.
		end                         func(random *rand.Rand, number, size int) []byte
		lostPower, leavesIncomplete bool
	}{
		"a full disk": {leavesIncomplete: true, end: func(random *rand.Rand, _, _ int) []byte {
			batch := plainAt(2, writtenAt-random.Int64N(1000))
			return batch[:1+random.IntN(len(batch)-1)]
		}},
		"a kill with preallocated logs": {end: func(random *rand.Rand, _, size int) []byte {
			return make([]byte, 100_000*(1+random.IntN(3))-size)
		}},
		"a power cut": {lostPower: true, leavesIncomplete: true, end: func(random *rand.Rand, number, _ int) []byte {
			if number > 0 && random.IntN(3) == 0 {
				return plainAt(2, writtenAt)[:1+random.IntN(60)]
			}
			return make([]byte, 12+random.IntN(4000))
		}},
	} {
		for seed := range fixture.Seeds(t, 8) {
			random := rand.New(rand.NewPCG(seed, 0))
			s := producerScene{crashed: true, logs: quietLogs(random), withoutMetadata: seed%2 == 0, archived: seed%4 < 2}
			for i, log := range s.logs {
				s.logs[i] = append(log, c.end(random, i, len(log))...)
			}
			report := s.read(t, facts.Quick)
			lostPower := report.Dirs[0].PowerCut == facts.LostPower
			if lostPower != c.lostPower || (report.Incomplete != nil) != c.lostPower || (report.LostEnds() > 0) != c.leavesIncomplete {
				t.Errorf("%s, seed %d: lost power %t, %d incomplete logs, transactions %+v", name, seed, lostPower, report.LostEnds(), report.Incomplete)
			}
		}
	}
}

func TestWhichOpenTransactionsNeedARepair(t *testing.T) {
	const previousMarker, began = writtenAt - 100, writtenAt - 50
	earlier := batchtest.NewBatch(0, previousMarker, batchtest.KV("k", "v")).WithProducer(producerID, 5, 0).WithAttributes(batchtest.AttrTransactional)
	open := slices.Concat(earlier.Encode(), markerAt(1, previousMarker, true), inTransaction(2, producerID))
	committed := slices.Concat(inTransaction(0, producerID), markerAt(1, writtenAt, true))
	type change = func(*producerScene)
	state := func(name string, began uint64, partition uint32) change {
		return func(s *producerScene) { s.laterStates = append(s.laterStates, storedAs(name, began, partition)) }
	}
	witness := func(s *producerScene) { s.logs = append(s.logs, committed) }
	zooKeeper := func(s *producerScene) { s.withoutMetadata = true }
	stranger := func(s *producerScene) { s.logs[0] = inTransaction(0, producerID+1) }
	unreadable := func(s *producerScene) {
		s.laterStates = append(s.laterStates, batchtest.KV("\x00\x00\x00\x02tx", "\x00\x63"))
	}
	forgotten := state("Ongoing", began, 1)
	for name, c := range map[string]struct {
		changes []change
		want    string // the outcome, if it needs a repair
		hangs   bool
	}{
		"the coordinator will abort it":  {changes: []change{state("Ongoing", began, 0)}},
		"it will abort an earlier one":   {changes: []change{state("Ongoing", previousMarker-10, 0)}},
		"it will commit it":              {changes: []change{state("PrepareCommit", began, 0)}},
		"it will commit an earlier one":  {changes: []change{state("PrepareCommit", previousMarker-1, 0)}, want: "unknown"},
		"it will abort a committed one":  {changes: []change{state("Ongoing", began, 0), witness}, want: "witness"},
		"it has forgotten the partition": {changes: []change{forgotten}, want: "unknown", hangs: true},
		"it has forgotten the producer":  {changes: []change{stranger}, want: "unknown", hangs: true},
		"its log can't be read":          {changes: []change{stranger, unreadable}},
		"no metadata lists the replicas": {changes: []change{forgotten, zooKeeper}, want: "unknown"},
		"a commit without metadata":      {changes: []change{zooKeeper, state("PrepareCommit", began, 0), state("CompleteCommit", began, 0), state("Ongoing", began+5, 0)}, want: "commit"},
		"other brokers are known":        {changes: []change{forgotten, zooKeeper, func(s *producerScene) { s.hasPeers = true }}},
		"other brokers are given":        {changes: []change{forgotten, zooKeeper, func(s *producerScene) { s.brokers = 2 }}},
		"a follower":                     {changes: []change{forgotten, func(s *producerScene) { s.brokers, s.onlyFirst = 2, true }}},
		"a killed broker":                {changes: []change{forgotten, func(s *producerScene) { s.logs = s.logs[:2] }}, hangs: true},
	} {
		t.Run(name, func(t *testing.T) {
			s := afterPowerCut(open)
			for _, change := range c.changes {
				change(&s)
			}
			for _, s.chosen = range []string{"", "t-0"} {
				report := s.read(t, facts.Quick)
				if got, hangs := lostMarkerOf(t, report), len(report.Hanging()) > 0; got != c.want || hangs != c.hangs {
					t.Errorf("chosen %q: the outcome is %q, and it hangs: %t", s.chosen, got, hangs)
				}
			}
		})
	}
}

// busyLog returns a log in which so many large batches follow its first ones.
func busyLog(number, batches int, first ...batchtest.Entry) *batchtest.Partition {
	segment := batchtest.NewSegment(0, first...)
	for i := range batches {
		segment.Add(batchtest.NewBatch(int64(len(first)+i), writtenAt+10, batchtest.KV("k", strings.Repeat("v", 20_000))))
	}
	return &batchtest.Partition{Topic: "t", Number: number, TopicID: [16]byte{2}, Segments: []*batchtest.Segment{segment}}
}

func TestAnOutcomeDoesNotDependOnHowMuchFollowsATransaction(t *testing.T) {
	data := batchtest.NewBatch(0, writtenAt, batchtest.KV("k", "v")).WithProducer(producerID, 5, 0).WithAttributes(batchtest.AttrTransactional)
	marker := batchtest.Marker(1, writtenAt+1, producerID, 5, true, 0)
	for want, states := range map[string][]batchtest.Record{"commit": endedWith("Commit", writtenAt, 0), "witness": nil} {
		for _, batches := range []int{0, 10, 250} {
			partitions := append(producerScene{laterStates: states}.partitions(), busyLog(0, batches, data), busyLog(1, batches/2, data, marker))
			report := readReport(t, facts.Quick, writeCluster(t, 2, false, partitions...)[0])
			if got := outcomeIn(t, report, replicaOf(report, "t-0")); got != want || report.Skipped != nil {
				t.Errorf("%d batches: got %s, want %s; skipped are %v", batches, got, want, report.Skipped)
			}
		}
	}
}

func TestWhichCommitsOfGroupsShowALostEnd(t *testing.T) {
	const twoMinutes = 120_000
	for name, c := range map[string]struct {
		committed uint64
		age       int64
		followers int
		killed    bool
		watermark string
		want      offsets.Spans
	}{
		"at the end":              {committed: 8},
		"past the end":            {committed: 11, age: twoMinutes, want: offsets.Between(8, 11)},
		"past the checkpoint too": {committed: 11, watermark: "0\n1\nt 0 9\n", want: offsets.Between(8, 11)},
		"long before the crash":   {committed: 11, age: twoMinutes + 1},
		"too far for a segment":   {committed: 1 << 40},
		"on a follower":           {committed: 11, followers: 1},
		"on a killed broker":      {committed: 11, killed: true},
	} {
		t.Run(name, func(t *testing.T) {
			others := afterPowerCut().partitions()
			others[0].Segments[0].Add(batchtest.NewBatch(1, writtenAt+c.age, committedState(producerID)))
			others[0].TopicID = [16]byte{3}
			for _, torn := range others[1:] {
				torn.Topic = "torn"
				torn.TopicID = [16]byte{4}
			}
			if c.killed {
				others = others[:1]
			}
			dir := writeCluster(t, 1+c.followers, false, append(consumed(8, c.committed), others...)...)[0]
			if c.watermark != "" {
				writeFile(t, filepath.Join(dir, "replication-offset-checkpoint"), c.watermark)
			}
			for _, path := range []string{dir, filepath.Join(dir, "t-0")} {
				r := replicaOf(readReport(t, facts.Quick, path), "t-0")
				if !slices.Equal(r.Consumed, c.want) || len(r.State.Missing) != len(c.want) {
					t.Errorf("%s: consumed are %s, and the losses are %+v", path, r.Consumed, r.State.Missing)
				}
			}
		})
	}
}

func TestWhichTransactionsMayBeIncomplete(t *testing.T) {
	endedAt := func(timestamp int64, commit bool) []byte {
		return slices.Concat(inTransaction(0, producerID), markerAt(1, timestamp, commit))
	}
	cut := endedAt(writtenAt, true)
	found := facts.Incomplete{Since: writtenAt - 1000, Producers: []facts.Producer{{ID: producerID, TransactionalID: "tx"}}}
	ifOnlyBroker, repaired := found, found
	ifOnlyBroker.IfOnlyBroker = true
	repaired.Repaired = true
	substitute := batchtest.Marker(0, writtenAt, producerID, 1, true, 0)
	substitute.BaseTimestamp-- // as a repair dates its markers
	type change = func(*producerScene)
	log := func(number int, batches ...[]byte) change {
		return func(s *producerScene) { s.logs[number] = slices.Concat(batches...) }
	}
	onlyInCoordinator := func(outcome string, began uint64) change {
		return func(s *producerScene) {
			s.logs[1] = nil
			s.laterStates = endedWith(outcome, began, 1)
		}
	}
	for name, c := range map[string]struct {
		change change
		want   *facts.Incomplete
	}{
		"a later commit":                     {func(*producerScene) {}, &found},
		"only another partition is chosen":   {func(s *producerScene) { s.chosen = "t-1" }, &found},
		"the logs end together":              {log(1, endedAt(writtenAt+1000, true)), nil},
		"a later abort":                      {log(1, endedAt(writtenAt+1001, false)), nil},
		"the coordinator has a later commit": {onlyInCoordinator("Commit", writtenAt+1000), &found},
		"it has a simultaneous commit":       {onlyInCoordinator("Commit", writtenAt+999), nil},
		"it has a later abort":               {onlyInCoordinator("Abort", writtenAt+1000), nil},
		"the log is merely idle":             {log(0, cut), nil},
		"a checkpoint shows that it was cut": {func(s *producerScene) { s.logs[0], s.lostEnd = cut, true }, &found},
		"the cut log has no transactions":    {log(0, plainAt(0, writtenAt), tornBatch), nil},
		"it went on without transactions":    {log(0, cut, plainAt(2, writtenAt+120_000), tornBatch), nil},
		"its last record is from the future": {log(0, cut, plainAt(2, writtenAt+120_001), tornBatch), &found},
		"it was quiet until its torn batch":  {log(0, cut, tornAt(2, writtenAt+1)), nil},
		"that batch is from the future":      {log(0, cut, tornAt(2, writtenAt+120_001)), &found},
		"that batch was acknowledged":        {func(s *producerScene) { s.logs[0], s.lostEnd = slices.Concat(cut, tornAt(2, writtenAt+1)), true }, &found},
		"a full disk":                        {func(s *producerScene) { s.logs[2], s.logs[3] = tornBatch, tornBatch }, nil},
		"it was repaired":                    {log(0, cut, logcheck.EmptyPlaceholder(8, 0, writtenAt+500)), &repaired},
		"a killed broker":                    {func(s *producerScene) { s.logs = s.logs[:2] }, nil},
		"a repair has ended a purged one":    {log(0, substitute.Encode()), &repaired},
		"a follower":                         {func(s *producerScene) { s.brokers, s.onlyFirst = 2, true }, nil},
		"all replicas were cut":              {func(s *producerScene) { s.brokers = 2 }, &found},
		"no metadata lists the replicas":     {func(s *producerScene) { s.withoutMetadata = true }, &ifOnlyBroker},
		"a follower without metadata":        {func(s *producerScene) { s.withoutMetadata, s.hasPeers = true, true }, nil},
	} {
		t.Run(name, func(t *testing.T) {
			s := afterPowerCut(slices.Concat(cut, tornBatch), endedAt(writtenAt+1001, true))
			c.change(&s)
			if got := s.read(t, facts.Quick).Incomplete; !reflect.DeepEqual(got, c.want) {
				t.Errorf("got %+v, want %+v", got, c.want)
			}
		})
	}
}

func TestHowManyOffsetsTheNewMarkersNeed(t *testing.T) {
	abort := func(first, marker int64) []byte {
		return batchtest.AppendTxnIndex(nil, batchtest.AbortedTxn{ProducerID: producerID, FirstOffset: first, LastOffset: marker, LastStableOffset: first})
	}
	for name, c := range map[string]struct {
		index []byte
		end   int64
	}{
		"no abort is indexed":                     {nil, 4},
		"an open one is aborted within that room": {abort(0, 3), 4},
		"it is aborted just after that room":      {abort(0, 4), 6},
		"a later one is aborted within that room": {abort(2, 2), 5},
		"it is aborted after that room":           {abort(2, 4), 4},
		"the offset doesn't fit the segment":      {abort(0, 1<<40), 4},
	} {
		s := producerScene{crashed: true, lostEnd: true, logs: [][]byte{slices.Concat(inTransaction(0, producerID), inTransaction(1, producerID+1))}}
		for _, s.withoutMetadata = range []bool{false, true} {
			dir := s.write(t)[0]
			writeFile(t, filepath.Join(dir, "t-0", batchtest.FileName(0, ".txnindex")), string(c.index))
			if got := replicaOf(readReport(t, facts.Quick, dir), "t-0").RoomForMarkers; !slices.Equal(got, offsets.Between(2, c.end)) {
				t.Errorf("%s: got %s", name, got)
			}
		}
	}
}
