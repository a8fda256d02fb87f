package status

import (
	"slices"
	"strconv"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/scenes"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/segments/triage"
)

// unindexed returns a replica with logs of 10 bytes, which startup only reads to rebuild their indexes.
func unindexed(path string, logs int) *facts.Replica {
	r := &facts.Replica{Path: path, Prediction: new(startup.Prediction)}
	for i := range logs {
		d := startup.Decision{File: path + "/" + strconv.Itoa(i), Action: startup.RebuildIndex, SizeBefore: 10}
		r.Prediction.Decisions = append(r.Prediction.Decisions, d)
	}
	return r
}

func TestAFasterStartIsOnlyOfferedToABrokerThatIsAboutToStart(t *testing.T) {
	a := adviserOn(scenes.New(t), facts.Options{})
	for name, c := range map[string]struct {
		change  func(*Report)
		offered bool
		follows bool // it is also added to the next step
	}{
		"a stopped broker":      {change: func(*Report) {}, offered: true, follows: true},
		"there is no next step": {change: func(r *Report) { r.Next = advice.Step{} }, offered: true},
		"it may not start":      {change: func(r *Report) { r.Start = facts.Later }},
		"it is running":         {change: func(r *Report) { r.BrokerRunning = true }},
		"the files are copies":  {change: func(r *Report) { r.Dirs[0].HasCopies = true }},
		"all logs have indexes": {change: func(r *Report) { r.Dirs[0].Replicas = nil }},
	} {
		a.report = reportOn(*unindexed(t.TempDir(), 1))
		a.report.Next = advice.Do("start the broker")
		c.change(a.report)
		a.offerFasterStart()
		if a.report.FasterStart.IsZero() == c.offered || addsInstruction(a.report.Next, "rebuild the indexes first") != c.follows {
			t.Errorf("%s: got %+v, and next %+v", name, a.report.FasterStart, a.report.Next)
		}
	}
}

func TestTooManyUnindexedLogsAreNamedByTheirPartitionOrLogDir(t *testing.T) {
	type replicas = []*facts.Replica
	const most = triage.MostNamed
	deleted := unindexed("deleted", 1)
	deleted.Name.Marker = logdir.Delete
	partlyIndexed := unindexed("a", 2)
	partlyIndexed.Prediction.Decisions[0].Action = startup.Recover
	for name, c := range map[string]struct {
		replicas replicas
		logBytes int64
		partial  bool
		paths    []string
		bytes    int64
	}{
		"as many logs as can be named": {
			replicas: replicas{unindexed("a", most)},
			paths:    []string{"a/0", "a/1", "a/2", "a/3"},
			bytes:    40,
		},
		"one more, and half of the data": {
			replicas: replicas{unindexed("a", most+1), unindexed("indexed", 0)},
			logBytes: 100,
			paths:    []string{"a"},
			bytes:    50,
		},
		"more than half of the data": {
			replicas: replicas{unindexed("a", most+1)},
			logBytes: 99,
			paths:    []string{"data"},
			bytes:    50,
		},
		"a log dir that was only partly checked": {
			replicas: replicas{unindexed("a", most+1)},
			logBytes: 99,
			partial:  true,
			paths:    []string{"a"},
			bytes:    50,
		},
		"as many partitions as can be named": {
			replicas: slices.Repeat(replicas{unindexed("a", 2)}, most),
			logBytes: 1000,
			paths:    slices.Repeat([]string{"a"}, most),
			bytes:    80,
		},
		"one more partition": {
			replicas: slices.Repeat(replicas{unindexed("a", 2)}, most+1),
			logBytes: 1000,
			paths:    []string{"data"},
			bytes:    100,
		},
		"a log that is recovered anyway": {
			replicas: replicas{partlyIndexed},
			paths:    []string{"a/1"},
			bytes:    10,
		},
		"a deleted partition":            {replicas: replicas{deleted}},
		"a replica without a prediction": {replicas: replicas{{}}},
	} {
		r := new(Report)
		r.Dirs = []*facts.LogDir{{Path: "data", FullyChecked: !c.partial, Replicas: c.replicas}}
		r.LogBytes = c.logBytes
		if paths, bytes := r.unindexedLogs(); !slices.Equal(paths, c.paths) || bytes != c.bytes {
			t.Errorf("%s: got %d bytes in %v", name, bytes, paths)
		}
	}
}
