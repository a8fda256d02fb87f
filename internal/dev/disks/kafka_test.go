//go:build kafka && unix

package disks

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/internal/dev/raw"
	"github.com/kafsck/kafsck/internal/dev/scenes"
)

func TestMovesBetweenTheDisksOfARealBroker(t *testing.T) {
	s := &scenes.Scene{T: t, Root: t.TempDir()}
	o := operator{T: t, context: t.Context}
	first := s.At("first")
	second := s.At("second")
	topics := []oracle.Topic{{Name: "metrics", Partitions: 1}}
	records := func(count int) oracle.Produce { return oracle.Produce{Topic: "metrics", Count: count} }
	broker := oracle.Open(t).ClusterUp(oracle.BrokerOpts{Format: true, Create: topics, Properties: map[string]string{
		"log.segment.delete.delay.ms":                   "100",
		"log.initial.task.delay.ms":                     "0",
		"log.flush.offset.checkpoint.interval.ms":       "200",
		"replica.high.watermark.checkpoint.interval.ms": "200",
	}}, first+","+second)
	s.Write("server.properties", string(raw.Read(broker.Config(0))))
	t.Chdir(s.Root)
	awaitWatermark := func(disk string, offset int64) {
		oracle.Wait(t, "the checkpoint", func() bool {
			return raw.Noted(filepath.Join(disk, "metrics-0"), "replication-offset-checkpoint") == offset
		})
	}
	moveByKafka := func(disk string) {
		broker.MoveToDisk("metrics", disk)
		oracle.Wait(t, "the end of the move", func() bool {
			if output, exit := o.kafsck("status", first, second); exit == exitDamage {
				t.Errorf("during a move:\n%s", output)
			}
			return raw.Exists(filepath.Join(disk, "metrics-0")) && len(s.Glob("*/metrics-0*")) == 1
		})
	}

	// The second disk keeps a high watermark of 500, although the topic was created again with fewer records.
	broker.Produce(records(500))
	moveByKafka(second)
	awaitWatermark(second, 500)
	moveByKafka(first)
	broker.Delete("metrics")
	oracle.Wait(t, "the deletion", func() bool { return len(s.Glob("*/metrics-0*")) == 0 })
	broker.Create(topics, records(120))
	moveByKafka(first)
	broker.StopNode(0)
	for _, given := range [][]string{{first}, {second}, {first, second}} {
		o.expectNoAlarm(given...)
	}

	// Between disks, mv copies and deletes, so the broker appends to a deleted file.
	broker.StartNode(0)
	s.Must(os.CopyFS(s.At("second/metrics-0"), os.DirFS(s.At("first/metrics-0"))))
	s.Remove("first/metrics-0")
	broker.Produce(records(20))
	awaitWatermark(first, 140)
	broker.KillNode(0)
	o.followAdvice(first)
	broker.StartNode(0)
	if got := broker.Read("metrics")["metrics-0"]; got.Records != 120 || got.EndOffset != 140 {
		t.Errorf("want the 120 copied records, and no reused offset: %+v", got)
	}

	// mv has copied a partition, and has then removed the first segment and the small files of the original.
	broker.Create([]oracle.Topic{{Name: "moving", Partitions: 1, Config: map[string]string{"internal.segment.bytes": "1000"}}})
	for range 3 {
		broker.Produce(oracle.Produce{Topic: "moving", Count: 50, Codec: "none"})
	}
	for _, followsAdvice := range []bool{false, true} {
		broker.StopNode(0)
		from, to := "first/moving-0", "second/moving-0"
		if raw.Exists(to) {
			from, to = to, from
		}
		s.Must(os.CopyFS(to, os.DirFS(from)))
		for _, path := range append(s.Glob(from+"/00000000000000000000.*"), from+"/partition.metadata", from+"/"+raw.Epochs) {
			s.Remove(path)
		}
		if a := o.status(first, second); a.Start != "later" {
			t.Errorf("startup doesn't fail, and loses nothing, but status says %+v", a)
		}
		if followsAdvice {
			o.followAdvice(first, second)
		}
		broker.StartNode(0)
		if got := broker.Read("moving")["moving-0"]; got.Records != 150 {
			t.Errorf("following the advice is %v: %+v", followsAdvice, got)
		}
		strays := s.Glob(from + ".*-stray")
		if len(strays) == 0 != followsAdvice {
			t.Errorf("following the advice is %v, and the broker has set aside %v", followsAdvice, strays)
		}
		for _, path := range strays {
			s.Remove(path)
		}
	}
}
