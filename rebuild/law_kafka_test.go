//go:build kafka && unix

package rebuild_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/notation"
	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/rebuild"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// Each situation has two topics. The first gets a rebuild in place, after which a read_committed consumer must get exactly
// the committed records. The second gets the .txnindex files of a plain replay, to show that those would do harm.
func TestAConsumerConfirmsThatARebuildDoesNoHarm(t *testing.T) {
	inPlace := func(o rebuild.Options) func(broker) {
		o.InPlace = true
		return func(b broker) { b.plans(o) }
	}
	loseSegment := func(b broker) { b.remove("*02.*", "*04.snapshot") }
	situations := []struct {
		topic, drawing  string
		damage, rebuild func(broker)
		committed       int64
	}{
		{"elsewhere", "aA|-a|a", func(broker) {}, rebuildSecondSegmentElsewhere, 3},
		{"prefix", "aA|a-|a", func(b broker) { b.breakFirstChecksum(1) }, inPlace(rebuild.Options{Prefix: true}), 1},
		{"gap", "aA|+A|-a", loseSegment, inPlace(rebuild.Options{}), 3},
		{"gap-unindexed", "aA|+a|A-", func(b broker) { loseSegment(b); b.remove("*.txnindex") }, inPlace(rebuild.Options{OnlyDamaged: true}), 2},
		{"cut", "aA|a-|aa|a", func(b broker) { b.cutLastMarker(1) }, inPlace(rebuild.Options{}), 5},
	}
	k := oracle.Open(t)
	root := t.TempDir()
	setup := oracle.BrokerOpts{Format: true}
	for _, s := range situations {
		config := map[string]string{"cleanup.policy": "compact", "min.compaction.lag.ms": "9000000000000"}
		for _, topic := range []string{s.topic, s.topic + "-replayed"} {
			setup.Create = append(setup.Create, oracle.Topic{Name: topic, Partitions: 1, Config: config})
			setup.Topics = append(setup.Topics, topic)
		}
	}
	if report := k.BrokerCheck(root, setup); !report.OK {
		t.Fatalf("%+v", report)
	}
	for _, s := range situations {
		for _, topic := range []string{s.topic, s.topic + "-replayed"} {
			segments := notation.Parse(s.drawing).Encode(func(b notation.Batch) batchtest.Batch {
				return b.Build(firstTimestamp+b.Offset, batchtest.KV("k", "v"))
			})
			b := brokerWith(t, true, &batchtest.Partition{Topic: "t", IndexInterval: 1, Segments: segments})
			b.compactedTo(4)
			s.damage(b)
			if topic == s.topic {
				s.rebuild(b)
			} else {
				replayAsABroker(b)
			}
			install(b, filepath.Join(root, topic+"-0"))
		}
	}
	served := k.BrokerCheck(root, oracle.BrokerOpts{Topics: setup.Topics, ReadCommitted: true}).Partitions
	for _, s := range situations {
		if got := served[s.topic+"-0"]; got.Records != s.committed {
			t.Errorf("%s: the consumer gets %d records, want %d: %+v", s.topic, got.Records, s.committed, got)
		}
		if got := served[s.topic+"-replayed-0"]; got.Records == s.committed {
			t.Errorf("%s: a plain replay does no harm, so the situation shows nothing: %+v", s.topic, got)
		}
	}
}

// rebuildSecondSegmentElsewhere takes that segment to another machine, without a snapshot, and brings its files back.
func rebuildSecondSegmentElsewhere(b broker) {
	elsewhere := filepath.Join(b.TempDir(), "t-0")
	b.must(os.Mkdir(elsewhere, 0o700))
	for _, suffix := range segmentSuffixes {
		b.write(filepath.Join(elsewhere, filepath.Base(b.file(1, suffix))), read(b, b.file(1, suffix)))
	}
	b.mustRebuild(rebuild.Options{InPlace: true}, elsewhere)
	for _, suffix := range segmentSuffixes {
		b.write(b.file(1, suffix), read(b, elsewhere, filepath.Base(b.file(1, suffix))))
	}
}

// replayAsABroker leaves the .txnindex files that a replay of the remaining log gives. Only across a gap does it find an abort,
// for which the broker must recover the newest segment.
func replayAsABroker(b broker) {
	paths, err := filepath.Glob(filepath.Join(b.root, "t-0", "*.txnindex"))
	b.must(err)
	for _, path := range paths {
		b.must(os.Remove(path))
	}
	if _, err := os.Stat(b.file(1, ".log")); err != nil {
		b.remove("*04.index")
	}
}

// install puts the segments and snapshots of t-0 into a broker's empty partition.
func install(b broker, dir string) {
	paths, err := filepath.Glob(filepath.Join(b.root, "t-0", "0*"))
	b.must(err)
	for _, path := range paths {
		b.write(filepath.Join(dir, filepath.Base(path)), read(b, path))
	}
}
