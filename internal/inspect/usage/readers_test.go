package usage

import (
	"os"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/outage/facts/groups"
)

func TestGraylogIsTheOnlyReaderOfItsJournal(t *testing.T) {
	s := newScene(t)
	s.topic(logdir.GraylogTopic, day)
	s.write("data/"+logdir.GraylogReadOffset, []byte("3"))
	all, complete := loadConsumers(t.Context(), storetest.Open(t, s.at("data")))
	got := all.readers(logdir.PartitionDir{Topic: logdir.GraylogTopic}, 0, 10)
	if !complete || !slices.Equal(got, []Reader{{Group: "Graylog", Unread: 6}}) {
		t.Errorf("%+v, complete: %t", got, complete)
	}
	s.must(os.CopyFS(s.at("second"), os.DirFS(s.at("data"))))
	if _, complete := loadConsumers(t.Context(), storetest.Open(t, s.at("data"), s.at("second"))); complete {
		t.Error("the offset of one journal was applied to another")
	}
}

func TestAGroupThatMayHaveMissedRecordsStillNeedsThem(t *testing.T) {
	cutAt4 := &groups.Progress{Topic: "t", Offset: 99, FirstUnread: 4, Log: groups.Extent{End: 30}}
	for name, c := range map[string]struct {
		group  groups.Group
		unread int64
	}{
		"a member without a commit":         {group: groups.Group{Members: []groups.Member{{Subscribed: []string{"t"}}}}, unread: 10},
		"a commit in another partition":     {group: groups.Group{Offsets: []groups.Offset{{Topic: "t", Partition: 1}}}, unread: 10},
		"a commit from before a truncation": {group: groups.Group{Offsets: []groups.Offset{{Topic: "t", Progress: cutAt4}}}, unread: 6},
		"a share group":                     {group: groups.Group{ShareOffsets: []groups.ShareOffset{{Topic: "t", Progress: cutAt4}}}, unread: 6},
	} {
		all := consumers{}
		all.add(&c.group)
		if got := all.readers(logdir.PartitionDir{Topic: "t"}, 0, 10); !slices.Equal(got, []Reader{{Unread: c.unread}}) {
			t.Errorf("%s: %+v", name, got)
		}
	}
}
