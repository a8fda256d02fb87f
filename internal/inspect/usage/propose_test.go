package usage

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

const (
	inT    = "data/t-0/000000000000000000" // two more digits complete the name of a segment
	someID = ".0123456789abcdef0123456789abcdef"
)

func (s *scene) leave(names ...string) {
	for _, name := range names {
		s.write(inT+name, tenRecords(20, day).Encode())
	}
}

func (s *scene) rename(from, to string) { s.must(os.Rename(s.at(from), s.at(to))) }

func (s *scene) dateInSeconds() {
	s.write(inT+"00.log", batchtest.NewBatch(0, captured.Unix(), make([]batchtest.Record, 10)...).Encode())
	s.write(inT+"00.timeindex", nil)
}

func (s *scene) startAt10() { s.write("data/log-start-offset-checkpoint", []byte("0\n1\nt 0 10\n")) }

// All of t-0 has expired. The table has the logs, offset indexes and leftovers that may go without a loss.
func TestWhichFilesAreSafeToDelete(t *testing.T) {
	const first, closed = "00.log 00.index", "00.log 00.index 10.log 10.index"
	for name, c := range map[string]struct {
		zooKeeper bool
		change    func(*scene)
		want      string
	}{
		"as it is":                   {false, func(*scene) {}, closed},
		"left by retention":          {false, func(s *scene) { s.leave("05.log.deleted") }, "05.log.deleted " + closed},
		"truncated":                  {false, func(s *scene) { s.leave("30.log.deleted", "30.index.deleted", "05.log.deleted") }, "05.log.deleted " + closed},
		"abandoned by the cleaner":   {false, func(s *scene) { s.leave("00.log.cleaned") }, "00.log.cleaned"},
		"about to be swapped":        {false, func(s *scene) { s.leave("00.log.cleaned", "10.log.swap") }, ""},
		"an index without a log":     {false, func(s *scene) { s.leave("15.index", "25.index") }, closed + " 15.index"},
		"stray":                      {false, func(s *scene) { s.leave("05.log.deleted"); s.rename("data/t-0", "data/t-0"+someID+"-stray") }, ""},
		"timestamps in seconds":      {false, (*scene).dateInSeconds, ""},
		"those before the log start": {false, func(s *scene) { s.dateInSeconds(); s.startAt10() }, closed},
		"an unknown retention":       {true, func(*scene) {}, ""},
		"that, and a log start":      {true, (*scene).startAt10, first},
	} {
		s := newScene(t)
		s.zooKeeper = c.zooKeeper
		s.topic("t", 8*day, retained(day))
		from := s.open()
		c.change(s)
		var got []string
		for _, p := range s.proposalsIn(from) {
			for _, file := range p.Files {
				if ext := filepath.Ext(file); !p.Loses && ext != ".timeindex" && ext != ".snapshot" {
					got = append(got, strings.TrimPrefix(file, s.at(inT)))
				}
			}
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %v, want %s", name, got, c.want)
		}
	}
}

// proposalsIn reads the files again, and returns what is proposed without --all.
func (s *scene) proposalsIn(from *store.Store) []Proposal {
	s.must(from.Reopen())
	r, err := Scan(s.Context(), from, Options{Now: captured, Propose: true})
	s.must(err)
	list, _, err := r.Free(1 << 40)
	s.must(err)
	return list
}

func TestFilesAreOnlyRemovedWhileTheBrokerIsStopped(t *testing.T) {
	s := newScene(t)
	s.topic("t", 8*day)
	s.leave("05.log.deleted")
	s.topic("gone", day)
	s.rename("data/gone-0", "data/gone-0"+someID+"-delete")
	from := s.open()
	stopped := s.proposalsIn(from)
	if len(stopped) != 3 || !slices.ContainsFunc(stopped, func(p Proposal) bool { return strings.Contains(p.Command, "-delete") && p.Records == 30 }) {
		t.Errorf("stopped: %+v", stopped)
	}
	locktest.Hold(t, s.at("data"))
	if list := s.proposalsIn(from); len(list) != 1 || !strings.Contains(list[0].Command, `"offset":20`) {
		t.Errorf("running: %+v", list)
	}
}

func TestTheOnlyCopyIsALastResort(t *testing.T) {
	s := newScene(t)
	s.topic("single", day)
	s.replicas = []int32{1, 2}
	s.topic("pair", day)
	if list := s.proposalsIn(s.open()); len(list) != 1 || list[0].Partition != "pair-0" || !list[0].MayBeReplicated() || list[0].Readers != nil {
		t.Errorf("%+v", list)
	}
	if !s.scan().MayHaveOtherLeaders() {
		t.Error("broker 2 may lead pair-0")
	}
}

func TestFreeStopsOnceItHasEnough(t *testing.T) {
	s := newScene(t)
	s.topic("t", day)
	r := s.scan()
	_, oneSegment, err := r.Free(1)
	s.must(err)
	for need, records := range map[int64]int64{oneSegment: 10, oneSegment + 1: 20} {
		list, _, _ := r.Free(need)
		if p := list[0]; len(list) != 1 || p.Records != records || p.FirstOffset != 0 || int64(p.Oldest) != captured.Add(-day).UnixMilli() {
			t.Errorf("%d bytes: %+v", need, list)
		}
	}
}

func TestTimestampsThatGoBackwardsLeaveNoGap(t *testing.T) {
	s := newScene(t)
	s.topic("t", day)
	s.write(inT+"10.log", tenRecords(10, 5*day).Encode())
	s.write(inT+"10.timeindex", nil)
	if list, _, err := s.scan().Free(1); err != nil || list[0].FirstOffset != 0 {
		t.Errorf("%+v, %v", list, err)
	}
}

func TestWhenGroupsMayBeMissing(t *testing.T) {
	const commits = "other/__consumer_offsets-0/00000000000000000000.log"
	newerType := batchtest.NewBatch(1, captured.UnixMilli(), batchtest.KV("\x00\x7f", "\x00\x00")).Encode()
	for name, c := range map[string]struct {
		change   func(s *scene, log []byte)
		complete bool
	}{
		"a torn end":            {func(s *scene, log []byte) { s.write(commits, append(log, newerType[:30]...)) }, true},
		"a newer record":        {func(s *scene, log []byte) { s.write(commits, append(log, newerType...)) }, false},
		"damage":                {func(s *scene, log []byte) { log[70]++; s.write(commits, log) }, false},
		"damage and a torn end": {func(s *scene, log []byte) { log[70]++; s.write(commits, append(log, newerType[:30]...)) }, false},
		"more partitions":       {func(s *scene, _ []byte) { s.write("server.properties", []byte("node.id=1\nprocess.roles=broker\n")) }, false},
	} {
		s := newScene(t)
		s.commit("t", 0)
		o := store.Options{Config: s.open().ConfigPath()}
		log, err := os.ReadFile(s.at(commits))
		s.must(err)
		c.change(s, log)
		if _, complete := loadConsumers(t.Context(), storetest.With(t, o, s.at("other"))); complete != c.complete {
			t.Errorf("%s: complete is %t", name, complete)
		}
	}
}

func TestWhatMayBeGivenUpUnderAnUnknownPolicy(t *testing.T) {
	configured := store.Setting[int64]{Source: store.FromConfig}
	own := store.Setting[int64]{Source: store.FromTopic, Known: true}
	for name, c := range map[string]struct {
		topic           string
		config          store.TopicConfig
		zooKeeper, want bool
	}{
		"ZooKeeper alone":            {"t", store.TopicConfig{}, true, false},
		"ZooKeeper and --config":     {"t", store.TopicConfig{BrokerKnown: true}, true, true},
		"ZooKeeper and a retention":  {"t", store.TopicConfig{RetentionMs: configured}, true, true},
		"KRaft without its metadata": {"t", store.TopicConfig{BrokerKnown: true}, false, false},
		"KRaft without --config":     {"t", store.TopicConfig{Topic: &cluster.Topic{}}, false, true},
		"another product's topic":    {"_t", store.TopicConfig{Topic: &cluster.Topic{}}, false, false},
		"one with its own size":      {"_t", store.TopicConfig{RetentionBytes: own}, false, true},
		"an unresolved policy":       {"_t", store.TopicConfig{RetentionBytes: own, BrokerKnown: true}, false, false},
		"probably compacted":         {"t", store.TopicConfig{Topic: &cluster.Topic{}, Cleanup: store.Setting[store.Cleanup]{Value: store.Cleanup{Compact: true}}}, false, false},
	} {
		if p := policyOf(logdir.PartitionDir{Topic: c.topic}, c.config, c.zooKeeper); p.mayGiveUpOldest(c.topic) != c.want {
			t.Errorf("%s: want %t", name, c.want)
		}
	}
}

func TestASizeLimitOfTheBrokerMustBeTrusted(t *testing.T) {
	s := newScene(t)
	s.settings = "log.retention.bytes=0\n"
	s.topic("inherits", day)
	s.topic("own", day, "retention.bytes=0")
	if list := s.proposals(); len(list) != 2 || !list[0].TrustsBroker() || list[1].TrustsBroker() || list[1].Loses {
		t.Errorf("%+v", list)
	}
}

func TestAFileThatHasJustBeenDeletedFreesNothing(t *testing.T) {
	s := newScene(t)
	s.topic("t", day, "cleanup.policy=compact")
	s.leave("05.log.deleted")
	r := s.scan()
	s.must(os.Remove(s.at(inT + "05.log.deleted")))
	if _, _, err := r.Free(1); err == nil {
		t.Error("the file has vanished without a broker, and that is no error")
	}
	locktest.Hold(t, s.at("data"))
	if list, freed, err := r.Free(1); len(list) > 0 || freed > 0 || err != nil {
		t.Errorf("%+v, %d, %v", list, freed, err)
	}
}

// The policy was changed to delete while the cleaner was merging the closed segments.
func TestNoSegmentIsOfferedBeforeASwapIsComplete(t *testing.T) {
	s := newScene(t)
	s.topic("t", 8*day, "cleanup.policy=delete")
	s.write(inT+"00.log.swap", slices.Concat(tenRecords(0, 8*day).Encode(), tenRecords(10, day).Encode()))
	s.proposes("")
}

func TestIndexesBeforeTheFirstLogGoWithIt(t *testing.T) {
	s := newScene(t)
	s.topic("t", 8*day)
	s.must(os.Remove(s.at(inT + "00.log")))
	if files := s.proposals()[0].Files; !slices.Contains(files, s.at(inT+"00.index")) {
		t.Error(files)
	}
}

func TestAnOrphanedIndexIsListedOnce(t *testing.T) {
	s := newScene(t)
	s.topic("t", 8*day)
	s.leave("05.index")
	files := slices.Sorted(slices.Values(s.proposals()[0].Files))
	if len(slices.Compact(slices.Clone(files))) != len(files) {
		t.Error(files)
	}
}

func TestABackupIsNeitherUnusedNorTruncated(t *testing.T) {
	s := newScene(t)
	s.topic("t", day)
	s.leave("20.log.deleted", "20.index.bak-20261217T080000Z")
	if list := s.proposalsIn(s.open()); list != nil {
		t.Errorf("%+v", list)
	}
	if why := s.scan().Partitions[0].why; why[Leftover] == 0 || why[Truncated] == 0 {
		t.Error(why)
	}
}

func TestAnUnknownPolicyIsALastResortEvenWithACopy(t *testing.T) {
	s := newScene(t)
	s.replicas = []int32{1, 2}
	s.topic("t", day)
	s.open()
	if list := s.proposalsIn(storetest.Open(t, s.at("data"), s.at("other"))); list != nil {
		t.Errorf("%+v", list)
	}
}

func TestNoReplicaIsMovedAwayFromARunningBroker(t *testing.T) {
	s := newScene(t)
	s.replicas = []int32{1, 2}
	s.topic("t", day)
	locktest.Hold(t, s.at("data"))
	if s.scan().MayHaveOtherLeaders() {
		t.Error("the report offers to move t-0")
	}
}

// kafka-delete-records.sh doesn't work on the metadata log.
func TestOnlyAStoppedNodeGivesUpFilesOfItsMetadataLog(t *testing.T) {
	const inMetadata = "other/__cluster_metadata-0/000000000000000000"
	s := newScene(t)
	s.open()
	s.write(inMetadata+"00.log", batchtest.EmptyBatch(0, 9, 1).Encode())
	s.write(inMetadata+"10.log", nil)
	s.write(inMetadata+"00.index.deleted", []byte("x"))
	s.write("other/log-start-offset-checkpoint", []byte("0\n1\n__cluster_metadata 0 10\n"))
	r := scanDir(t, s.at("other"), Options{})
	if list, _, _ := r.Free(1); list == nil || r.MayHaveOtherLeaders() {
		t.Errorf("stopped: %+v, %+v", list, r)
	}
	locktest.Hold(t, s.at("other"))
	if list := s.proposalsIn(storetest.Open(t, s.at("other"))); list != nil {
		t.Errorf("running: %+v", list)
	}
}
