package usage

import (
	"os"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// usage answers within seconds on terabytes, so it only reads a closed log to confirm a deletion or a transaction.
func TestALargeLogIsOnlyReadIfTheAnswerDependsOnIt(t *testing.T) {
	large := batchtest.NewSegment(0)
	for offset := range int64(5000) {
		large.Add(batchtest.NewBatch(offset, captured.Add(-day).UnixMilli(), batchtest.Record{Value: make([]byte, 200)}))
	}
	open := []batchtest.ProducerEntry{{ProducerID: 7}}
	for name, c := range map[string]struct {
		setting    string
		propose    bool
		running    bool
		snapshotAt int64
		open       []batchtest.ProducerEntry
	}{
		"it hasn't expired":                {setting: retained(9 * day), propose: true, open: open},
		"it has expired without --free":    {setting: retained(0)},
		"a size limit without --free":      {setting: "retention.bytes=1"},
		"a size limit on a running broker": {setting: "retention.bytes=1", propose: true, running: true},
		"no transaction stops compaction":  {setting: "cleanup.policy=compact"},
		"the snapshot follows it":          {setting: "cleanup.policy=compact", snapshotAt: 5000, open: open},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScene(t)
			s.topic("t", day, c.setting)
			s.must(os.RemoveAll(s.at("data/t-0")))
			s.write(inT+"00.log", large.Data)
			s.write(inT+"00.timeindex", batchtest.AppendTimeIndex(nil, 0, batchtest.TimeEntry{Timestamp: captured.Add(-day).UnixMilli()}))
			s.write("data/t-0/"+logdir.FileName(5000, logdir.KindLog), nil)
			s.write("data/t-0/"+batchtest.FileName(c.snapshotAt, ".snapshot"), batchtest.Snapshot(c.open...))
			if c.running {
				locktest.Hold(t, s.at("data"))
			}
			from := s.open()
			r, err := Scan(t.Context(), from, Options{Now: captured, Propose: c.propose, LastResorts: true})
			s.must(err)
			if read := from.FS().Counts().Bytes; read >= int64(len(large.Data))/2 {
				t.Errorf("read %d bytes", read)
			}
			if list, _, _ := r.Free(1); (list != nil) != c.propose {
				t.Errorf("proposed %+v", list)
			}
			if !r.Partitions[0].CodecsSampled {
				t.Error("the report claims to know all codecs")
			}
		})
	}
}

func TestPreallocatedSpaceIsNoData(t *testing.T) {
	zeros := make([]byte, 5000)
	for name, c := range map[string]struct {
		setting string
		active  []byte
		due     int
	}{
		"it doesn't count toward the size":       {setting: "retention.bytes=2000", active: slices.Concat(tenRecords(20, day).Encode(), zeros)},
		"an empty active segment doesn't expire": {setting: retained(0), active: zeros, due: 2},
	} {
		s := newScene(t)
		s.topic("t", day, c.setting)
		s.write(inT+"20.log", c.active)
		run := scan{store: s.open(), options: Options{Now: captured}}
		p, err := run.store.Targets()[0].LogDir.Partitions[0].Open()
		s.must(err)
		l, err := run.readLog(t.Context(), p)
		if got := l.countDue(len(l.segments), l.limits, captured); got != c.due || err != nil {
			t.Errorf("%s: %d segments are due (%v)", name, got, err)
		}
	}
}

func TestASizeLimitFreesNothingInALogThatFailsToLoad(t *testing.T) {
	s := newScene(t)
	s.topic("t", day, "retention.bytes=0")
	s.write("data/t-0/leader-epoch-checkpoint", []byte("garbage"))
	if list := s.proposalsIn(s.open()); list != nil {
		t.Errorf("%+v", list)
	}
}

func TestTheSuffixOfADirectoryExplainsAllOfIt(t *testing.T) {
	for suffix, want := range map[string]Reason{"-stray": Stray, "-delete": Deleting, "-future": FutureCopy} {
		s := newScene(t)
		s.replicas = []int32{1, 2}
		s.topic("t", day)
		s.rename("data/t-0", "data/t-0"+someID+suffix)
		r := s.scan()
		if p := r.Partitions[0]; !slices.Equal(p.Why, []Share{{Reason: want, Bytes: p.Bytes}}) || r.MayHaveOtherLeaders() {
			t.Errorf("%s: %+v", suffix, p)
		}
	}
}

func TestAnIdleTopicHasAKnownGrowth(t *testing.T) {
	s := newScene(t)
	s.write(inT+"00.log", tenRecords(0, day).Encode())
	s.write(inT+"10.log", nil)
	s.touch(inT+"00.log", captured.Add(-day))
	s.touch(inT+"10.log", captured)
	if topic := s.scan().Topics[0]; topic.BytesADay != 0 || int64(topic.Oldest) != captured.Add(-day).UnixMilli() {
		t.Errorf("%+v", topic)
	}
}

func TestOnlyARunningBrokerExplainsASegmentThatVanishes(t *testing.T) {
	for _, running := range []bool{false, true} {
		s := newScene(t)
		s.topic("t", day)
		if running {
			locktest.Hold(t, s.at("data"))
		}
		run := scan{store: s.open()}
		p, err := run.store.Targets()[0].LogDir.Partitions[0].Open()
		s.must(err)
		s.must(os.Remove(s.at(inT + "00.log")))
		if _, err := run.readLog(t.Context(), p); (err == nil) != running {
			t.Errorf("running: %t, error: %v", running, err)
		}
	}
}

func TestAnInternalTopicNeedsNoMetadata(t *testing.T) {
	s := newScene(t)
	s.topic("__consumer_offsets", day)
	s.files = map[string][]byte{"cleaner-offset-checkpoint": []byte("0\n1\n__consumer_offsets 0 10\n")}
	s.open()
	if scanDir(t, s.at("data"), Options{}).NoMetadata {
		t.Error("the report asks for the metadata")
	}
}
