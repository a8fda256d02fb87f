package leaderepoch

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/notation"
	"github.com/kafsck/kafsck/internal/disk/statefile"
)

func draw(picture string) Log {
	drawn := notation.Parse(picture)
	l := Log{End: drawn.End}
	for _, b := range drawn.Batches() {
		l.Runs = append(l.Runs, Run{b.Offset, b.Offset, b.Epoch})
	}
	for _, e := range drawn.Epochs {
		l.Epochs = append(l.Epochs, statefile.EpochEntry{Epoch: e.Epoch, StartOffset: e.Offset})
	}
	return l
}

func drawAll(pictures ...string) (logs []Log) {
	for _, picture := range pictures {
		logs = append(logs, draw(picture))
	}
	return logs
}

// withoutCheckpoint takes the checkpoint away from one of the logs.
func withoutCheckpoint(which int, logs []Log) []Log {
	logs[which].Epochs = nil
	return logs
}

func TestChoose(t *testing.T) {
	const none = NoLimit
	for _, c := range []struct {
		name      string
		logs      []Log
		authority int
		limits    []int64
	}{
		{"the example", drawAll("aaa/aa/aa", "aaa..//aa", "aaa/aa", "aaaaa", "aaa///"), 0, []int64{none, none, none, 3, none}},
		{"a follower fetched a compacted log", drawAll("aaa../aaa", "aaa/aa"), 0, []int64{none, none}},
		{"the others know where the epoch began", drawAll("aaa../aaa", "aaa/aaa", "aaaaa"), 0, []int64{none, none, 3}},
		{"an empty epoch cuts nothing", drawAll("aaa/", "aaaaa"), 1, []int64{none, none}},
		{"an empty epoch doesn't beat an older one", drawAll("aaaa//", "aaa/aa"), 1, []int64{3, none}},
		{"a former leader without a checkpoint", withoutCheckpoint(0, drawAll("aaaaaa", "aaa/aa")), 1, []int64{3, none}},
		{"a new leader without a checkpoint", withoutCheckpoint(1, drawAll("aaaaaa", "aaa/aa")), 1, []int64{3, none}},
		{"damage hides an epoch", withoutCheckpoint(0, drawAll("a..//a", "a/aa")), 0, []int64{none, none}},
		{"a checkpoint hides none", drawAll("a..//a", "a/aa"), 0, []int64{none, 1}},
		{"two former leaders", drawAll("aa/aa//a", "aa//aa"), 0, []int64{none, 2}},
	} {
		got := Choose(c.logs)
		if got.Authority != c.authority || !slices.Equal(got.Limits, c.limits) {
			t.Errorf("%s: %+v", c.name, got)
		}
	}
}

func TestEpochWhoseRecordsAreLostStillCounts(t *testing.T) {
	logs := drawAll("aaaaa", "aaa/")
	logs[1].End = 4
	if got := Choose(logs); got.Authority != 1 || got.Limits[0] != 3 {
		t.Errorf("%+v", got)
	}
}

func TestDamagedEpochOfABatchIsNoDivergence(t *testing.T) {
	logs := drawAll("aa/aaa", "aa/aa")
	logs[1].Runs[3].Epoch = 9
	if got := Choose(logs); got.Authority != 0 || got.Limits[1] != NoLimit {
		t.Errorf("%+v", got)
	}
}

func TestFollowersTruncateToTheEmptyEpochOfTheirLeader(t *testing.T) {
	if got := Follow(drawAll("aaaaa", "aaa/"), 1); got.Limits[0] != 3 {
		t.Errorf("%+v", got)
	}
}

// randomReplica has the epoch of each record. If it has led since it last fetched, led has that epoch.
type randomReplica struct {
	records []int32
	led     []int32
}

func (r randomReplica) log() Log {
	l := Log{End: int64(len(r.records))}
	for offset, epoch := range r.records {
		l.Runs = append(l.Runs, Run{int64(offset), int64(offset), epoch})
	}
	for offset, epoch := range slices.Concat(r.records, r.led) {
		if epoch > l.Epochs.Latest() {
			l.Epochs = append(l.Epochs, statefile.EpochEntry{Epoch: epoch, StartOffset: int64(offset)})
		}
	}
	return l
}

// Replicas lead, write and fetch at random. Each limit is where a log first differs from the
// authority, in whatever order the logs are given, and with or without their checkpoints.
func TestLimitsAreWhereTheLogsDiffer(t *testing.T) {
	for seed := range uint64(2000) {
		random := rand.New(rand.NewPCG(seed, 0))
		replicas := make([]randomReplica, 3)
		for epoch := range int32(6) {
			leader := &replicas[random.IntN(3)]
			written := slices.Repeat([]int32{epoch}, random.IntN(3))
			*leader = randomReplica{records: slices.Concat(leader.records, written), led: []int32{epoch}}
			if follower := &replicas[random.IntN(3)]; follower != leader {
				*follower = randomReplica{records: leader.records[:random.IntN(len(leader.records)+1)]}
			}
		}
		var logs []Log
		var ordered [][]int32
		for _, i := range random.Perm(3) {
			l := replicas[i].log()
			if random.IntN(2) == 1 {
				l.Epochs = nil
			}
			logs = append(logs, l)
			ordered = append(ordered, replicas[i].records)
		}
		got := Choose(logs)
		history := ordered[got.Authority]
		for i, log := range ordered {
			same := 0
			for same < min(len(log), len(history)) && log[same] == history[same] {
				same++
			}
			want := int64(same)
			if same == len(log) || same == len(history) && log[len(log)-1] == history[same-1] {
				want = NoLimit
			}
			if got.Limits[i] != want {
				t.Fatalf("seed %d: %+v: %+v; want %d for log %d", seed, logs, got, want, i)
			}
		}
	}
}
