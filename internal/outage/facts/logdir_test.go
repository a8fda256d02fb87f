package facts_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestWhatAReportSaysAboutALogDir(t *testing.T) {
	type summary struct {
		replicas, unchosen, damagedSetAside, lostEnds int
		clean, hasRecords, absent                     bool
	}
	move := func(t *testing.T, from, to string) {
		if err := os.Rename(from, to); err != nil {
			t.Fatal(err)
		}
	}
	const deleted = ".0123456789abcdef0123456789abcdef-delete"
	intact := plainAt(0, writtenAt)
	damaged := slices.Concat(intact, plainAt(1, writtenAt))
	damaged[len(intact)-2] ^= 1
	setAside := func(t *testing.T, partition string) { move(t, partition, partition+deleted) }
	vanish := func(t *testing.T, partition string) { move(t, partition, filepath.Join(t.TempDir(), "gone")) }
	for name, c := range map[string]struct {
		scene  producerScene
		change func(t *testing.T, partition string)
		want   summary
	}{
		"it is intact":                    {producerScene{logs: [][]byte{intact}}, nil, summary{replicas: 3, clean: true, hasRecords: true}},
		"an empty partition is chosen":    {producerScene{logs: [][]byte{{}}, chosen: "t-0"}, nil, summary{replicas: 1, unchosen: 2, clean: true}},
		"a log is damaged":                {producerScene{logs: [][]byte{damaged}, crashed: true, lostEnd: true}, nil, summary{replicas: 3, hasRecords: true}},
		"an end is lost":                  {producerScene{logs: [][]byte{intact}, crashed: true, lostEnd: true}, nil, summary{replicas: 3, hasRecords: true, lostEnds: 1}},
		"a deleted partition":             {producerScene{logs: [][]byte{intact}}, setAside, summary{replicas: 3, clean: true, hasRecords: true}},
		"a damaged deleted partition":     {producerScene{logs: [][]byte{damaged}}, setAside, summary{replicas: 3, damagedSetAside: 1, clean: true, hasRecords: true}},
		"an empty partition has vanished": {producerScene{logs: [][]byte{{}}}, vanish, summary{replicas: 2, clean: true, hasRecords: true}},
		"one with records has vanished":   {producerScene{logs: [][]byte{intact}, lostEnd: true}, vanish, summary{replicas: 3, clean: true, hasRecords: true, absent: true}},
	} {
		t.Run(name, func(t *testing.T) {
			path := c.scene.write(t)[0]
			if c.change != nil {
				c.change(t, filepath.Join(path, "t-0"))
			}
			report := readReport(t, facts.Auto, path)
			got := summary{
				replicas:        report.Replicas,
				unchosen:        report.Unchosen,
				damagedSetAside: report.DamagedSetAside(),
				lostEnds:        report.LostEnds(),
				clean:           report.Clean,
				hasRecords:      report.Dirs[0].HasRecords(),
				absent:          slices.ContainsFunc(report.Problems, (*facts.Problem).Absent),
			}
			if got != c.want {
				t.Errorf("got %+v, want %+v", got, c.want)
			}
			if isLostEnd := slices.ContainsFunc(report.Problems, (*facts.Problem).IsLostEnd); isLostEnd != (c.want.lostEnds > 0) {
				t.Errorf("a problem is a lost end: %t", isLostEnd)
			}
			if !report.Full() || report.OnlyCopies() {
				t.Error("a small log dir must be read in full, and is no copy")
			}
		})
	}
}

func TestADeepeningReadsOnlyItsPartitionsInFull(t *testing.T) {
	partitions := []*batchtest.Partition{busyLog(0, 5), busyLog(1, 5)}
	for _, p := range partitions {
		p.Segments[0].Data[100] ^= 1
	}
	s := storetest.Open(t, writeCluster(t, 1, true, partitions...)...)
	options := facts.Options{Depth: facts.Quick}
	for deepened := range 2 {
		report, err := facts.Read(t.Context(), s, options)
		if err != nil {
			t.Fatal(err)
		}
		first, second := replicaOf(report, "t-0"), replicaOf(report, "t-1")
		if isFound := first.Problem() != nil; isFound != (deepened == 1) || isFound != report.InFull(first.Name) || second.Problem() != nil {
			t.Errorf("with %d deepened, the problems are %+v", deepened, report.Problems)
		}
		options.Deepening = report.Deepening()
		options.Deepening.Add(first.Name, offsets.Between(0, 5))
	}
}

func TestOnlyABrokersWritesCountAsTheLastWrite(t *testing.T) {
	checkpointed := time.Unix(1_700_000_000, 0)
	for name, c := range map[string]struct {
		later           time.Duration
		running, counts bool
	}{
		"soon after the checkpoints": {later: 2 * time.Minute, counts: true},
		"long after them":            {later: 3 * time.Minute},
		"while it is running":        {later: 3 * time.Minute, running: true, counts: true},
	} {
		dir := producerScene{crashed: true, running: c.running}.write(t)[0]
		written := checkpointed.Add(c.later)
		for pattern, modified := range map[string]time.Time{"*-checkpoint": checkpointed, "*/0*": written} {
			paths, _ := filepath.Glob(filepath.Join(dir, pattern))
			for _, path := range paths {
				if err := os.Chtimes(path, modified, modified); err != nil {
					t.Fatal(err)
				}
			}
		}
		if got := readReport(t, facts.Quick, dir).LastWrite; got.Equal(written) != c.counts {
			t.Errorf("%s: the last write is at %s", name, got)
		}
	}
}

func TestASelectionOnlyReadsOtherTopicsIfItsAdviceDependsOnThem(t *testing.T) {
	plain, open := plainAt(0, writtenAt), inTransaction(0, producerID)
	for name, c := range map[string]struct {
		log         []byte
		brokers     int
		clean, want bool
	}{
		"a transaction at a clean shutdown":  {log: open, brokers: 1, clean: true, want: true},
		"no transaction at a clean shutdown": {log: plain, brokers: 1, clean: true},
		"an intact follower":                 {log: plain, brokers: 2},
		"a torn follower":                    {log: tornBatch, brokers: 2, want: true},
		"a follower with a transaction":      {log: open, brokers: 2, want: true},
		"an only replica":                    {log: plain, brokers: 1, want: true},
	} {
		other := busyLog(1, 1)
		partitions := append(producerScene{logs: [][]byte{c.log}}.partitions(), other)
		s := storetest.Open(t, filepath.Join(writeCluster(t, c.brokers, c.clean, partitions...)[0], "t-0"))
		if _, err := facts.Read(t.Context(), s, facts.Options{}); err != nil {
			t.Fatal(err)
		}
		if read := s.FS().Counts().Bytes; (read > int64(len(other.Segments[0].Data))) != c.want {
			t.Errorf("%s: %d bytes were read", name, read)
		}
	}
}
