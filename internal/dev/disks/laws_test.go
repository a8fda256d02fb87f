//go:build unix

package disks

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/raw"
	"github.com/kafsck/kafsck/internal/dev/scenes"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func (b *broker) operator() operator {
	return operator{T: b.T, context: b.Context, needsEarlierRecords: b.topics[0].looksPurged}
}

func forEachBroker(t *testing.T, histories []history, test func(*broker)) {
	for _, h := range histories {
		for seed := range fixture.Seeds(t, 4) {
			t.Run(fmt.Sprint(h.name, "/", seed), func(t *testing.T) { test(generate(t, seed, h)) })
		}
	}
}

func TestNoSubsetOfAHealthyBrokerIsDamaged(t *testing.T) {
	forEachBroker(t, healthyHistories, func(b *broker) {
		fixture.RequireUnchanged(b.T, b.Root)
		for bits := 1; bits < 1<<len(b.disks); bits++ {
			b.operator().expectNoAlarm(b.subset(bits)...)
			b.operator().followAdvice(b.subset(bits)...)
		}
	})
}

func TestOnlyTheWholeBrokerMayStartOrAcceptALoss(t *testing.T) {
	forEachBroker(t, accidents, func(b *broker) {
		for bits := 1; bits < 1<<len(b.disks)-1; bits++ {
			given := b.subset(bits)
			a := b.operator().status(given...)
			if givesUp := strings.Contains(a.Command, "--accept-loss"); a.Start == "yes" || givesUp {
				b.Errorf("%v: %+v", given, a)
			}
		}
		if output, exit := b.operator().kafsck("sanity-check", b.paths()...); exit != exitDamage {
			b.Errorf("exit %d:\n%s", exit, output)
		}
	})
}

// A plain start serves at most the survivors.
func TestAdviceKeepsAllSurvivorsAndReusesNoOffset(t *testing.T) {
	forEachBroker(t, accidents, func(b *broker) {
		bits := 1 + b.random.IntN(1<<len(b.disks)-1)
		given := b.subset(bits)
		// Without the metadata log, status may ask about other brokers. The operator answers with the node's configuration.
		if lacksMetadata := bits&1 == 0; lacksMetadata && b.operator().status(given...).Command == "" {
			given = []string{"--config", b.Config}
		}
		b.operator().followAdvice(given...)
		b.expectSurvivors()
	})
}

// expectSurvivors requires a healthy broker that has every acknowledged record which was left in some file.
func (b *broker) expectSurvivors() {
	b.operator().expectNoAlarm(b.paths()...)
	for _, topic := range b.topics {
		dirs := b.Glob("*/" + topic.name + "-0")
		if len(dirs) != 1 {
			b.Fatalf("%s has the directories %v", topic.name, dirs)
		}
		if got, end := recordsIn(dirs[0]); !slices.Equal(got, topic.survivors) || end < topic.acknowledged {
			b.Errorf("%s has %v and ends at %d, want %v and %d", dirs[0], got, end, topic.survivors, topic.acknowledged)
		}
		for _, disk := range b.paths() {
			there := disk + "/" + topic.name + "-0"
			if !raw.Exists(there) && raw.Noted(there, "cleaner-offset-checkpoint") > 0 {
				b.Errorf("%s has a cleaner offset for %s", disk, dirs[0])
			}
		}
		var content []byte
		for _, log := range raw.Files(dirs[0], ".log") {
			content = append(content, raw.Read(log)...)
		}
		if slices.ContainsFunc(topic.rewritten, func(batch []byte) bool { return !bytes.Contains(content, batch) }) {
			b.Errorf("%s has the records of an outdated copy", dirs[0])
		}
	}
}

func TestAMovedDirectoryCannotBeGivenUp(t *testing.T) {
	s := scenes.New(t)
	s.Incident("jbod", "d1", "d2")
	s.Rename("d1/solo-1", "d2/solo-1")
	output, exit := operator{T: t, context: s.Context}.kafsck("repair --apply --accept-loss solo-1 --keep-in", s.At("out"), s.At("d1"))
	if exit != 1 || !strings.Contains(output, "that you didn't give") || raw.Exists(s.At("d1/solo-1")) {
		t.Errorf("exit %d: %s", exit, output)
	}
}

func TestAPurgedPartitionReturnsToItsLogStart(t *testing.T) {
	s := scenes.New(t)
	s.Incident("jbod", "d1", "d2")
	s.Rename("d2/erased-0", "d1/erased-0")
	operator{T: t, context: s.Context}.followAdvice(s.At("d1"), s.At("d2"))
	if !raw.Exists(s.At("d2/erased-0/partition.metadata")) {
		t.Error("erased-0 wasn't moved back")
	}
}

// Only the metadata shows that no other broker has the records.
func TestTheMetadataCoversADiskThatIsNotRegisteredYet(t *testing.T) {
	added := &disk{path: "added", id: cluster.UUID{8}}
	b := generate(t, 0, history{"moved to a new disk while written", func(b *broker, t *topic) {
		b.writeLog(added, t, 0, t.acknowledged-perSegment)
		b.writeDisk(added, false)
	}})
	if a := b.operator().status(append(b.paths(), added.path)...); !strings.Contains(a.Command, "--accept-loss t0-0") {
		t.Errorf("%+v", a)
	}
}

func TestDuplicatesWithDifferentRecordsAreNotCalledCopies(t *testing.T) {
	for epoch := range int32(2) {
		b := generate(t, 0, history{"created twice", func(b *broker, t *topic) {
			b.writeLog(t.other, t, 0, t.acknowledged)
			batch := batchtest.NewBatch(0, scenes.Written.UnixMilli(), batchtest.KV("a", "1")).WithEpoch(epoch)
			again := &batchtest.Partition{Topic: t.name, TopicID: t.id}
			again.Segments = append(again.Segments, batchtest.NewSegment(0, batch))
			_, err := again.Write(b.At(t.home.path))
			b.Must(err)
		}})
		if output, _ := b.operator().kafsck("status", b.paths()...); strings.Contains(output, "created twice") != (epoch > 0) {
			t.Errorf("epoch %d:\n%s", epoch, output)
		}
	}
}

// recordsIn returns the offsets of the records in a directory, and the end of its log, without kafsck's decoder.
func recordsIn(dir string) (offsets []int64, end int64) {
	const lastOffsetDelta, recordCount = 23, 57 // positions in a batch
	isComplete := func(batch []byte) bool { return len(batch) > recordCount && len(batch) >= sizeOfBatch(batch) }
	for _, log := range raw.Files(dir, ".log") {
		end = raw.BaseOf(log)
		for batch := raw.Read(log); isComplete(batch); batch = batch[sizeOfBatch(batch):] {
			base := int64(binary.BigEndian.Uint64(batch))
			for i := range int64(binary.BigEndian.Uint32(batch[recordCount:])) {
				offsets = append(offsets, base+i)
			}
			end = base + int64(binary.BigEndian.Uint32(batch[lastOffsetDelta:])) + 1
		}
	}
	return offsets, end
}

func sizeOfBatch(batch []byte) int {
	const length = 8 // its position
	return 12 + int(binary.BigEndian.Uint32(batch[length:]))
}
