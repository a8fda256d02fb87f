package usage

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
)

func retained(d time.Duration) string { return fmt.Sprint("retention.ms=", d.Milliseconds()) }

func TestWhatIsLeastWantedGoesFirst(t *testing.T) {
	s := newScene(t)
	s.topic("ledger", 900*day, "retention.ms=-1")
	s.commit("ledger", 30)
	s.topic("history", 950*day, "retention.ms=9223372036854775807")
	s.topic("nopolicy", day, "cleanup.policy=")
	s.topic("sized", 800*day, "retention.ms=-1", "retention.bytes=1000000")
	s.topic("yearly", 300*day, retained(365*day))
	s.topic("weekly", 3*day)
	s.topic("unread", 6*day)
	s.commit("unread", 9)
	s.topic("read", day)
	s.commit("read", 20)
	s.topic("expired", 8*day)
	s.topic("compacted", day, "cleanup.policy=compact,delete")
	s.topic("tiered", day, "remote.storage.enable=true")
	s.topic("__internal", day)
	s.write("data/ledger-0/00000000000000000000.index.deleted", []byte("x"))
	s.proposes("ledger expired read weekly yearly sized unread ledger* nopolicy* history*")
}

func TestWithZooKeeperTheFilesShowWhatToSpare(t *testing.T) {
	s := newScene(t)
	s.zooKeeper = true
	s.topic("outlived", 900*day)
	s.topic("fresh", 3*day)
	s.topic("expired", 8*day)
	s.topic("_schemas", 8*day)
	s.topic("gap", 8*day)
	s.write("data/gap-0/00000000000000000020.log", slices.Concat(tenRecords(20, day).Encode(), tenRecords(31, day).Encode()))
	s.write("data/fresh-0/00000000000000000020.log", slices.Concat(tenRecords(20, day).Encode(), tenRecords(30, day).Encode()))
	s.topic("fewer", 3*day)
	fewer := tenRecords(0, day)
	fewer.Records = fewer.Records[5:]
	s.write("data/fewer-0/00000000000000000000.log", fewer.Encode())
	s.proposes("expired fresh outlived*")
	if r := s.scan(); !r.ZooKeeper || r.NoMetadata || r.AllGroupsSeen || r.Disproofs != nil || !r.MayHaveOtherLeaders() {
		t.Errorf("%+v", r)
	}
	for _, p := range s.proposals() {
		if !p.Loses || !p.MayBeCompacted || !p.MayBeReplicated() || p.Assumed || p.Reason != RetentionUnknown {
			t.Errorf("%+v", p)
		}
	}
}

func TestAKnownPolicyOutweighsAGap(t *testing.T) {
	s := newScene(t)
	s.topic("gap", day)
	s.write("data/gap-0/00000000000000000020.log", tenRecords(25, day).Encode())
	s.proposes("gap")
}

func TestTheOtherDiskOnlySuppliesGroupsAndMetadata(t *testing.T) {
	s := newScene(t)
	s.topic("t", day)
	s.commit("t", 4)
	if r := s.scan(); len(r.Partitions) != 1 || !r.AllGroupsSeen || r.MayHaveOtherLeaders() {
		t.Errorf("%+v", r)
	}
	p := s.proposals()[0]
	if !slices.Equal(p.Readers, []Reader{{"g", 16}}) || !p.IsUnread() || p.Records != 20 || p.MayBeCompacted || p.MayBeReplicated() {
		t.Errorf("%+v", p)
	}
}

func TestSpaceIsFreedOnTheFullestDisk(t *testing.T) {
	s := newScene(t)
	s.topic("t", day)
	from := s.open()
	disks := disksOf(from.FS(), from.Targets())
	if len(disks) != 1 {
		t.Fatalf("%+v", disks)
	}
	own := Disk{Size: 1000, Free: 100, FreeInodes: -1, id: disks[0].id}
	for other, want := range map[Disk]bool{
		{Size: 100, Free: 50, FreeInodes: 9}: true,
		{Size: 100, Free: 5, FreeInodes: 9}:  false,
		{Size: 100, Free: 50, FreeInodes: 0}: false,
	} {
		run := scan{store: from, options: Options{Now: captured, Propose: true, LastResorts: true}, report: Report{Disks: []Disk{own, other}}}
		p, err := from.Targets()[0].LogDir.Partitions[0].Open()
		s.must(err)
		run.measurePartition(t.Context(), p)
		if list, _, _ := run.report.Free(1); (len(list) == 1) != want {
			t.Errorf("beside %+v: %+v", other, list)
		}
	}
}

func TestOnlyTheNamedPathsAreMeasured(t *testing.T) {
	s := newScene(t)
	s.topic("t", day)
	s.topic("u", day)
	s.commit("t", 4)
	o := store.Options{Config: s.open().ConfigPath(), ConfigDirs: true}
	for _, c := range []struct {
		paths      []string
		partitions int
	}{{nil, 4}, {[]string{s.root}, 4}, {[]string{s.at("data")}, 2}, {[]string{s.at("data/t-0")}, 1}} {
		r, err := Scan(t.Context(), storetest.With(t, o, c.paths...), Options{Now: captured})
		if err != nil || len(r.Partitions) != c.partitions {
			t.Errorf("%v: %d partitions, %v", c.paths, len(r.Partitions), err)
		}
	}
}

// The metadata shows that "old" has no retention of its own, so it is the broker's setting that is in doubt.
func TestOnlyLossesOfUnlimitedTopicsGoLast(t *testing.T) {
	s := newScene(t)
	s.topic("old", 900*day)
	s.topic("t", day, "retention.ms=-1")
	s.files = map[string][]byte{"log-start-offset-checkpoint": []byte("0\n1\nt 0 10\n")}
	s.proposes("t old t*")
}

func TestARetentionOfZeroIsALimit(t *testing.T) {
	for _, c := range []store.TopicConfig{withRetention(0, -1), withRetention(-1, 0)} {
		if p := policyWith(c); p.isUnlimited() {
			t.Errorf("%+v is unlimited", p.limits)
		}
	}
}

// The broker has outlived its retention in "old", but that says nothing about how much the topic is wanted.
func TestUnexpiredRecordsOfAnOutlivedTopicKeepTheirPlace(t *testing.T) {
	s := newScene(t)
	s.topic("old", 900*day)
	s.write("data/old-0/00000000000000000010.log", tenRecords(10, 2*day).Encode())
	s.topic("t", day)
	s.proposes("old old t")
}

// The first segment of t only looks expired, and a group still needs it.
func TestADisprovedRetentionDoesNotMoveUnreadRecordsForward(t *testing.T) {
	s := newScene(t)
	s.topic("old", 900*day)
	s.topic("t", day)
	s.dateInSeconds()
	s.commit("t", 0)
	s.topic("read", day)
	s.commit("read", 30)
	s.proposes("old read t")
}
