package txnstate_test

import (
	"encoding/binary"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/txnstate"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// storedState is a coordinator's record about producer 7.
type storedState struct {
	name        string
	epoch       uint16
	began, at   int64
	partition   uint32 // of the topic t
	version     uint16 // of the transaction protocol
	followsGap  bool
	isTombstone bool
}

// record returns a TransactionLogValue of version 1.
func (s storedState) record() batchtest.Record {
	value := binary.BigEndian.AppendUint64([]byte{0, 1}, 7)
	value = binary.BigEndian.AppendUint16(value, s.epoch)
	value = binary.BigEndian.AppendUint32(value, 60_000) // the timeout
	value = append(value, byte(slices.Index(topics.TransactionStates[:], s.name)))
	if s.name == "CompleteCommit" || s.name == "CompleteAbort" {
		value = append(value, 1) // no topics
	} else {
		value = append(value, "\x02\x02t\x02"...) // one topic with one partition
		value = append(binary.BigEndian.AppendUint32(value, s.partition), 0)
	}
	value = binary.BigEndian.AppendUint64(value, uint64(s.at))
	value = binary.BigEndian.AppendUint64(value, uint64(s.began))
	value = append(value, 1, 2, 2) // one tagged field, its tag and its size
	value = binary.BigEndian.AppendUint16(value, s.version)
	record := batchtest.KV("\x00\x00\x00\x02tx", string(value))
	if s.isTombstone {
		record.Value = nil
	}
	return record
}

// endsWith returns the last two records of a transaction whose outcome is "Commit" or "Abort".
func (s storedState) endsWith(outcome string) []storedState {
	prepared, completed := s, s
	prepared.name = "Prepare" + outcome
	completed.name = "Complete" + outcome
	completed.followsGap = false
	return []storedState{prepared, completed}
}

const clusterID = "MkU3OEVBNTcwNTJENDM2Qk"

// storeWith returns a log dir with a coordinator's log.
func storeWith(t *testing.T, log []storedState) *store.Store {
	t.Helper()
	segment := batchtest.NewSegment(0)
	var offset int64
	for _, s := range log {
		if s.followsGap {
			offset++
		}
		segment.Add(batchtest.NewBatch(offset, s.at, s.record()))
		offset++
	}
	replica := &batchtest.Partition{Topic: "__transaction_state", Segments: []*batchtest.Segment{segment}}
	dir := batchtest.LogDir{ClusterID: clusterID, DirectoryID: [16]byte{9}, Clean: true, Partitions: []*batchtest.Partition{replica}}
	path := t.TempDir()
	if err := dir.Write(path); err != nil {
		t.Fatal(err)
	}
	return storetest.Open(t, path)
}

// completionIn describes what a coordinator's log shows about an open transaction, or returns "".
func completionIn(t *testing.T, log []storedState, open txnstate.Open) string {
	t.Helper()
	completion, found := txnstate.ReadCompletions(t.Context(), storeWith(t, log).CoordinatorLogs(clusterID), []txnstate.Open{open})[open]
	outcome := "abort"
	if completion.Committed {
		outcome = "commit"
	}
	switch {
	case !found:
		return ""
	case completion.OnlyPrepared:
		return "prepared " + outcome
	case completion.MayBeLater:
		return "perhaps a later " + outcome
	case completion.MayBeEarlier:
		return "perhaps an earlier " + outcome
	}
	return outcome
}

// A transaction of epoch 5 is open in t-0, where the producer's previous marker has the timestamp 100.
func TestHowTheCoordinatorCompletedAnOpenTransaction(t *testing.T) {
	type s = storedState
	commit := s{epoch: 5, began: 110, at: 120}.endsWith("Commit")
	abort := s{epoch: 5, began: 110, at: 120}.endsWith("Abort")
	commitAnd := func(next s) []s { return slices.Concat(commit, []s{next}) }
	earlierGap := s{epoch: 5, began: 90, at: 100, followsGap: true}.endsWith("Abort")
	ongoing := func(version uint16) []s { return []s{{name: "Ongoing", epoch: 5, version: version}} }
	raisingAbort := s{version: 2, epoch: 6, began: 110, at: 120}.endsWith("Abort")
	earlyAbort := s{version: 2, epoch: 6}.endsWith("Abort")
	for name, c := range map[string]struct {
		log       []s
		twoClocks bool
		restarts  bool
		isGone    bool // a marker may be
		want      string
	}{
		"a commit":                             {log: commit, want: "commit"},
		"an abort":                             {log: abort, want: "abort"},
		"the first of two transactions counts": {log: slices.Concat(abort, commit), want: "abort"},
		"the id has expired since":             {log: commitAnd(s{isTombstone: true}), want: "commit"},
		"the markers may not have been sent":   {log: commit[:1], want: "prepared commit"},
		"only the completion is left":          {log: commit[1:]},
		"a commit doesn't complete an abort":   {log: []s{abort[0], commit[1]}, want: "prepared abort"},
		"an abort doesn't complete a commit":   {log: []s{commit[0], abort[1]}, want: "prepared commit"},
		"another partition":                    {log: s{epoch: 5, began: 110, at: 120, partition: 1}.endsWith("Commit")},

		"it began before the previous marker": {log: s{epoch: 5, began: 99, at: 120}.endsWith("Commit")},
		"it began with the previous marker":   {log: s{epoch: 5, began: 100, at: 120}.endsWith("Commit"), want: "commit"},
		"it ended with the previous marker":   {log: s{epoch: 5, began: 100, at: 100}.endsWith("Commit")},
		"the producer was fenced":             {log: s{epoch: 6, began: 110, at: 120}.endsWith("Abort"), want: "abort"},
		"the next epoch has committed":        {log: s{epoch: 6, began: 110, at: 120}.endsWith("Commit")},
		"a later epoch has aborted":           {log: s{epoch: 7, began: 110, at: 120}.endsWith("Abort")},
		"a gap may hide a transaction":        {log: s{epoch: 5, began: 110, at: 120, followsGap: true}.endsWith("Commit"), want: "perhaps a later commit"},
		"an earlier gap hides nothing":        {log: slices.Concat(earlierGap, commit), want: "commit"},

		"Kafka 4 needs no clock":              {log: s{version: 2, epoch: 6}.endsWith("Commit"), want: "commit"},
		"a gap doesn't matter in Kafka 4":     {log: s{version: 2, epoch: 6, at: 120, followsGap: true}.endsWith("Commit"), want: "commit"},
		"nor does a second clock":             {log: slices.Concat(ongoing(2), earlyAbort), twoClocks: true, want: "abort"},
		"damage has taken the prepared state": {log: slices.Concat(ongoing(2), earlyAbort[1:]), want: "abort"},
		"an older client needs that state":    {log: slices.Concat(ongoing(0), raisingAbort[1:])},
		"the previous transaction in Kafka 4": {log: s{version: 2, epoch: 5, began: 110, at: 120}.endsWith("Commit")},

		"Kafka 4 has fenced an older client":        {log: slices.Concat(ongoing(0), raisingAbort), want: "abort"},
		"that was another transaction of the epoch": {log: slices.Concat(ongoing(0), earlyAbort)},
		"no state shows the client's version":       {log: earlyAbort},
		"the fencing follows its commit":            {log: slices.Concat(commit, ongoing(0), raisingAbort), want: "commit"},

		"it may be in a new topic":            {log: commit, isGone: true, want: "commit"},
		"there it may be the ongoing one":     {log: slices.Concat(commit, ongoing(0)), isGone: true},
		"or the one that is being fenced":     {log: slices.Concat(commit, ongoing(0), raisingAbort[:1]), isGone: true},
		"or a later one with another outcome": {log: slices.Concat(commit, abort), isGone: true, want: "perhaps an earlier commit"},
		"all of them have the same outcome":   {log: slices.Concat(commit, commit), isGone: true, want: "commit"},
		"the only one is prepared":            {log: commit[:1], isGone: true, want: "prepared commit"},

		"one clock tells it from the ongoing one":   {log: commitAnd(s{name: "Ongoing", epoch: 5}), want: "commit"},
		"with two clocks it may be the ongoing one": {log: commitAnd(s{name: "Ongoing", epoch: 5}), twoClocks: true},
		"the ongoing one has another epoch":         {log: commitAnd(s{name: "Ongoing", epoch: 6}), twoClocks: true, want: "perhaps an earlier commit"},
		"after a restart it may be the ongoing one": {log: commitAnd(s{name: "Ongoing", epoch: 5}), restarts: true},
		"after a restart it may be the next one":    {log: slices.Concat(commit, abort), restarts: true, want: "perhaps a later commit"},
		"that one has the same outcome":             {log: slices.Concat(commit, commit), restarts: true, want: "commit"},
		"two clocks, and none is ongoing":           {log: commit, twoClocks: true, want: "perhaps an earlier commit"},
	} {
		open := txnstate.Open{Topic: "t", ProducerID: 7, Epoch: 5, PreviousMarker: 100, OnCoordinatorClock: !c.twoClocks, SpansRestart: c.restarts, MarkerMayBeGone: c.isGone}
		if got := completionIn(t, c.log, open); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
