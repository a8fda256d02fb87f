package usage

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestObstaclesBeginWithWhatCannotWait(t *testing.T) {
	s := newScene(t)
	s.topic("t", 8*day)
	s.leave("30.log.deleted", "05.log.deleted")
	s.topic("young", day)
	s.topic("tiered", day, "remote.storage.enable=true")
	s.topic("sized", -day, "retention.ms=-1", "retention.bytes=1000000")
	s.topic("nopolicy", day, "cleanup.policy=")
	s.topic("waiting", day, "cleanup.policy=compact")
	s.topic("behind", 2*day, "cleanup.policy=compact")
	s.topic("ahead", -day)
	var got []string
	for _, o := range s.scan().Obstacles() {
		if o.Reason != ActiveSegment {
			got = append(got, fmt.Sprint(o.rank(), " ", o.Topic, " ", o.Reason))
		}
	}
	want := []string{
		"-1 t truncated", "0 behind cleaner-behind", "0 ahead future-timestamp", "1 nopolicy forever", "1 sized retention",
		"1 tiered retention-unknown", "1 waiting not-cleaned-yet", "1 young retention", "1 ahead retention",
	}
	if !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}

func TestTheRemedyForAFutureTimestampDeletesOnlyItsSegment(t *testing.T) {
	s := newScene(t)
	s.topic("t", -day)
	all := s.scan().Obstacles()
	isFuture := func(o *Obstacle) bool { return o.Reason == FutureTimestamp }
	if o := all[slices.IndexFunc(all, isFuture)]; !strings.Contains(o.Step.Line(), `"offset":10`) {
		t.Errorf("%+v", o)
	}
}

func TestATopicAddsUpItsPartitions(t *testing.T) {
	s := newScene(t)
	s.topic("t", 3*day)
	s.topic("u", day)
	s.rename("data/u-0", "data/t-1")
	s.touch(inT+"20.log", captured.Add(-3*day+time.Hour))
	r := s.scan()
	perHour := 2 * len(tenRecords(0, day).Encode())
	topic := r.Topics[0]
	if topic.Partitions != 2 || topic.Segments != 6 || int(topic.BytesADay) != 24*perHour || int64(topic.Oldest) != captured.Add(-3*day).UnixMilli() {
		t.Errorf("%+v", topic)
	}
	if !slices.Equal(topic.Codecs, []string{"none"}) || topic.CodecsSampled || r.Bytes <= topic.Bytes || r.Bytes >= 2*topic.Bytes {
		t.Errorf("%+v of %d bytes", topic, r.Bytes)
	}
	s.write(inT+"20.log", slices.Repeat(tenRecords(20, day).Encode(), 1000))
	if !s.scan().Topics[0].CodecsSampled {
		t.Error("only the beginning of a large log is read")
	}
}

func TestAFileWithTwoNamesCountsOnce(t *testing.T) {
	s := newScene(t)
	s.topic("t", day)
	want := s.scan().Bytes
	s.must(os.Link(s.at(inT+"00.log"), s.at(inT+"00.log.deleted")))
	if got := s.scan().Bytes; got != want {
		t.Errorf("got %d bytes, want %d", got, want)
	}
}

func TestTheReportSaysWhyItLacksSettings(t *testing.T) {
	s := newScene(t)
	s.topic("t", day)
	s.open()
	if r := scanDir(t, s.at("data"), Options{}); !r.NoMetadata || r.ZooKeeper || r.Partitions[0].why[RetentionUnknown] == 0 {
		t.Errorf("without the metadata: %+v", r)
	}
	r, err := Scan(t.Context(), storetest.Open(t, s.at("data"), s.at("other")), Options{Now: captured})
	if err != nil || r.NoMetadata {
		t.Errorf("with the metadata: %+v, %v", r, err)
	}
	if _, err := Scan(t.Context(), storetest.Open(t, s.at(inT+"00.log")), Options{}); err == nil {
		t.Error("a single file has no usage")
	}
}

// The snapshot at offset 20 has a transaction of producer 7 that began at offset 10.
func TestOnlyItsMarkerEndsATransaction(t *testing.T) {
	for name, c := range map[string]struct {
		next batchtest.Batch
		want int64
	}{
		"its marker":    {batchtest.Marker(20, 1, 7, 0, true, 0), endOfLog},
		"another one's": {batchtest.Marker(20, 1, 8, 0, true, 0), 10},
		"more records":  {tenRecords(20, day).WithProducer(7, 0, 10), 10},
	} {
		s := newScene(t)
		s.topic("t", day, "cleanup.policy=compact")
		s.must(os.RemoveAll(s.at(inT + "30.snapshot")))
		s.write(inT+"20.snapshot", batchtest.Snapshot(batchtest.ProducerEntry{ProducerID: 7, LastOffset: 19, CurrentTxnFirstOffset: 10}))
		s.write(inT+"20.log", c.next.Encode())
		p := s.scan().Partitions[0]
		if p.firstUnstable != c.want || p.why[NotCleanedYet] == 0 {
			t.Errorf("%s: %d, %v", name, p.firstUnstable, p.why)
		}
	}
}

func TestTheReportGuessesNeitherRetentionNorGrowth(t *testing.T) {
	s := newScene(t)
	s.topic("t", 900*day) // the broker has outlived its configured retention
	s.touch(inT+"20.log", captured.Add(-900*day+time.Minute))
	p := s.scan().Partitions[0]
	if _, isDue := p.why[Due]; isDue || p.why[RetentionUnknown] == 0 || p.BytesADay != -1 {
		t.Errorf("%v, %d bytes a day", p.why, p.BytesADay)
	}
}

func TestZeroIsAValidTimeOrOffset(t *testing.T) {
	for _, other := range []int64{-1, 5} {
		if earlier(0, other) != 0 || earlier(other, 0) != 0 {
			t.Errorf("%d is earlier than 0", other)
		}
	}
}

func TestTheSuggestedStatusOmitsTheConfigOfAnotherBroker(t *testing.T) {
	s := newScene(t)
	o := store.Options{Config: s.open().ConfigPath()}
	for node, want := range map[string]bool{"1": true, "2": false} {
		s.write("server.properties", []byte("process.roles=broker\nnode.id="+node))
		if got := statusCommand(storetest.With(t, o, s.at("data"))).Line(); strings.Contains(got, "--config") != want {
			t.Errorf("node %s: %s", node, got)
		}
	}
}
