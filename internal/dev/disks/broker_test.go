//go:build unix

package disks

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/scenes"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/internal/kafka/topics/message"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestMain(m *testing.M) { os.Exit(fixture.Run(m)) }

const (
	perSegment = 2
	futureName = ".0123456789abcdef0123456789abcdef-future"
)

// broker is a single KRaft node under construction. The first disk has the metadata log.
type broker struct {
	*scenes.Scene
	random *rand.Rand
	disks  []*disk
	topics []*topic
}

type disk struct {
	path string
	id   cluster.UUID
	// loaded are the lines of the logs that the broker last had here. The stale ones only stay if there are none.
	loaded, stale, cleaned, purged []batchtest.TopicPartitionOffset
}

// topic has one partition, which the broker last used on its home disk.
type topic struct {
	name         string
	id           cluster.UUID
	home, other  *disk
	isCompacted  bool
	hasSizeLimit bool
	// looksPurged means that its log was continued in another directory. A purge would have left the same files, so kafsck asks.
	looksPurged bool
	// acknowledged is the end of the log as producers know it. survivors are the live offsets in its directories.
	acknowledged int64
	survivors    []int64
	// rewritten are the acknowledged batches at whose offsets a copy has other records.
	rewritten [][]byte
}

type history struct {
	name  string
	write func(*broker, *topic)
}

var healthyHistories = []history{
	{"stayed", func(b *broker, t *topic) { t.survivors = b.writeLog(t.home, t, 0, t.acknowledged) }},
	{"moved while stopped", func(b *broker, t *topic) { t.survivors = b.writeLog(t.other, t, 0, t.acknowledged) }},
	{"being moved by Kafka", func(b *broker, t *topic) {
		t.survivors = b.writeLog(t.home, t, 0, t.acknowledged)
		b.writeLog(t.other, t, 0, perSegment)
		b.Rename(t.dirOn(t.other), t.dirOn(t.other)+futureName)
		t.other.loaded = append(t.other.loaded, t.line(perSegment))
	}},
	{"created again on another disk", func(b *broker, t *topic) {
		t.survivors = b.writeLog(t.home, t, 0, t.acknowledged)
		t.other.stale = append(t.other.stale, t.line(t.acknowledged+100))
	}},
	{"compacted and moved with its cleaner offset", func(b *broker, t *topic) {
		t.markCompactedOn(t.other)
		t.survivors = b.writeLogWithGap(t.other, t)
	}},
}

var accidents = []history{
	{"compacted and moved while stopped", func(b *broker, t *topic) {
		t.markCompacted()
		t.survivors = b.writeLogWithGap(t.other, t)
	}},
	{"compacted on both disks", func(b *broker, t *topic) {
		t.markCompacted()
		t.markCompactedOn(t.other)
		t.survivors = b.writeLogWithGap(t.other, t)
	}},
	{"moved while written", func(b *broker, t *topic) { t.survivors = b.writeLog(t.other, t, 0, t.acknowledged-perSegment) }},
	{"deleted", func(*broker, *topic) {}},
	{"moved while written and given up", func(b *broker, t *topic) {
		t.looksPurged = true
		t.survivors = b.writeLog(t.other, t, 0, t.acknowledged-perSegment)
		b.writeLog(t.home, t, t.acknowledged, t.acknowledged)
	}},
	{"given up and then continued", func(b *broker, t *topic) {
		t.looksPurged = true
		older := b.writeLog(t.other, t, 0, t.acknowledged-perSegment)
		t.survivors = slices.Concat(older, b.writeLog(t.home, t, t.acknowledged-perSegment, t.acknowledged))
	}},
	{"given up early and then continued", func(b *broker, t *topic) {
		t.looksPurged = true
		older := b.writeLog(t.other, t, 0, perSegment)
		t.survivors = slices.Concat(older, b.writeLog(t.home, t, perSegment, t.acknowledged))
	}},
	{"truncated after a copy", (*broker).writeDiverged},
	{"truncated after a copy and then damaged", func(b *broker, t *topic) {
		b.writeDiverged(t)
		b.Remove(t.dirOn(t.home) + "/" + batchtest.FileName(perSegment, ".log"))
	}},
	{"continued past the checkpoints", func(b *broker, t *topic) {
		t.looksPurged = true
		older := b.writeLog(t.home, t, 0, t.acknowledged)
		t.survivors = slices.Concat(older, b.writeLog(t.other, t, t.acknowledged, t.acknowledged+perSegment))
	}},
	{"damaged beside its own -future copy", func(b *broker, t *topic) {
		t.survivors = b.writeLog(t.home, t, 0, t.acknowledged)
		b.Rename(t.dirOn(t.home), t.dirOn(t.home)+futureName)
		b.writeLogWithGap(t.home, t)
	}},
	{"split between two disks", func(b *broker, t *topic) {
		t.survivors = slices.Concat(b.writeLogWithGap(t.home, t), b.writeLog(t.other, t, perSegment, 2*perSegment))
		slices.Sort(t.survivors)
	}},
	{"continued after a loss", func(b *broker, t *topic) {
		t.looksPurged = true
		older := b.writeLog(t.other, t, 0, 2*perSegment)
		t.survivors = slices.Concat(older, b.writeLog(t.home, t, t.acknowledged-perSegment, t.acknowledged))
	}},
	{"compacted and moved in part", func(b *broker, t *topic) {
		t.markCompacted()
		t.survivors = b.writeLog(t.other, t, 0, t.acknowledged)
		b.writeLogWithGap(t.home, t)
	}},
	{"compacted and damaged after a copy", func(b *broker, t *topic) {
		t.markCompacted()
		t.survivors = b.writeLogWithGap(t.other, t)
		b.writeLogWithGap(t.home, t)
		b.Write(t.dirOn(t.home)+"/"+batchtest.FileName(2*perSegment, ".log"), "overwritten")
	}},
	{"copied long before retention by size", func(b *broker, t *topic) {
		t.hasSizeLimit = true
		t.survivors = b.writeLog(t.home, t, t.acknowledged-perSegment, t.acknowledged)
		b.writeLog(t.other, t, 0, 2*perSegment)
	}},
	{"moved in part", func(b *broker, t *topic) {
		t.survivors = b.writeLog(t.other, t, 0, t.acknowledged)
		b.writeLog(t.home, t, 0, perSegment)
	}},
	{"copied in part", func(b *broker, t *topic) {
		t.survivors = b.writeLog(t.home, t, 0, t.acknowledged)
		b.writeLog(t.other, t, 0, perSegment)
	}},
	{"copied before retention", func(b *broker, t *topic) {
		t.hasSizeLimit = true
		t.survivors = b.writeLog(t.home, t, t.acknowledged-2*perSegment, t.acknowledged)
		b.writeLog(t.other, t, 0, t.acknowledged-perSegment)
	}},
}

// generate writes a broker whose first topic has the given history, and whose others are healthy.
func generate(t *testing.T, seed uint64, first history) *broker {
	b := &broker{Scene: scenes.New(t), random: rand.New(rand.NewPCG(seed, uint64(len(first.name))))}
	b.Remove("data")
	for i, path := range []string{"data", "second", "third"}[:2+seed%2] {
		b.disks = append(b.disks, &disk{path: path, id: cluster.UUID{9, byte(i)}})
	}
	b.addTopic(first)
	for range b.random.IntN(4) {
		b.addTopic(healthyHistories[b.random.IntN(len(healthyHistories))])
	}
	isClean := b.random.IntN(2) == 0
	for _, d := range b.disks {
		b.writeDisk(d, isClean)
	}
	b.writeMetadata()
	b.Configure(scenes.Combined, b.paths()...)
	t.Chdir(b.Root)
	return b
}

func (b *broker) addTopic(h history) {
	order := b.random.Perm(len(b.disks))
	t := &topic{
		name:         fmt.Sprint("t", len(b.topics)),
		id:           cluster.UUID{1, byte(len(b.topics))},
		home:         b.disks[order[0]],
		other:        b.disks[order[1]],
		acknowledged: perSegment * (4 + b.random.Int64N(3)),
	}
	t.home.loaded = append(t.home.loaded, t.line(t.acknowledged))
	b.topics = append(b.topics, t)
	b.Logf("%s: %s, with the disks %s and %s", t.name, h.name, t.home.path, t.other.path)
	h.write(b, t)
}

// writeLog writes a directory with a range of offsets, and returns those.
func (b *broker) writeLog(d *disk, t *topic, start, end int64) (written []int64) {
	p := &batchtest.Partition{Topic: t.name, TopicID: t.id}
	for base := start; base < end; base += perSegment {
		p.Segments = append(p.Segments, batchtest.NewSegment(base, batchAt(base, "1")))
		written = append(written, base, base+1)
	}
	if start == end {
		p.Segments = append(p.Segments, batchtest.NewSegment(start))
		p.Files = map[string][]byte{"leader-epoch-checkpoint": fmt.Appendf(nil, "0\n1\n0 %d\n", start)}
	}
	_, err := p.Write(b.At(d.path))
	b.Must(err)
	return written
}

func batchAt(base int64, value string) batchtest.Batch {
	batch := batchtest.NewBatch(base, scenes.Written.UnixMilli(), batchtest.KV(fmt.Sprint(base), value), batchtest.KV(fmt.Sprint(base+1), "2"))
	batch.ProducerID = 7
	batch.ProducerEpoch = 0
	batch.BaseSequence = int32(base)
	return batch
}

// writeLogWithGap writes the whole log except for its second segment.
func (b *broker) writeLogWithGap(d *disk, t *topic) (written []int64) {
	written = b.writeLog(d, t, 0, t.acknowledged)
	for _, file := range b.Glob(t.dirOn(d) + "/" + batchtest.FileName(perSegment, ".*")) {
		b.Remove(file)
	}
	return slices.Delete(written, perSegment, 2*perSegment)
}

func (b *broker) writeDisk(d *disk, isClean bool) {
	watermarks := d.loaded
	if watermarks == nil {
		watermarks = d.stale
	}
	dir := batchtest.LogDir{NodeID: 1, ClusterID: scenes.OtherID, DirectoryID: d.id, Clean: isClean, Files: map[string][]byte{
		"recovery-point-offset-checkpoint": batchtest.OffsetCheckpoint(d.loaded...),
		"replication-offset-checkpoint":    batchtest.OffsetCheckpoint(watermarks...),
		"cleaner-offset-checkpoint":        batchtest.OffsetCheckpoint(d.cleaned...),
	}}
	if d.purged != nil {
		dir.Files["log-start-offset-checkpoint"] = batchtest.OffsetCheckpoint(d.purged...)
	}
	b.Must(dir.Write(b.At(d.path)))
}

func (b *broker) writeMetadata() {
	var ids [][16]byte
	for _, d := range b.disks {
		ids = append(ids, d.id)
	}
	registration := message.Named(message.Metadata(), "RegisterBrokerRecord").New(3)
	registration.Get("brokerId").Int = 1
	registration.Get("brokerEpoch").Int = 7
	registration.Get("incarnationId").Bytes = ids[0][:]
	message.SetUUIDs(registration.Get("logDirs"), ids)
	records := []cluster.Record{registration}
	for _, t := range b.topics {
		state := &cluster.Partition{Replicas: []int32{1}, ISR: []int32{1}, Leader: 1, Directories: []cluster.UUID{t.home.id}}
		records = append(records, cluster.TopicRecord(t.name, t.id), cluster.PartitionRecord(t.id, 0, state))
		if t.isCompacted {
			records = append(records, cluster.TopicConfigRecord(t.name, "cleanup.policy", "compact"))
		}
		if t.hasSizeLimit {
			records = append(records, cluster.TopicConfigRecord(t.name, "retention.bytes", "50"))
		}
	}
	b.WriteMetadata(21, records...)
}

func (b *broker) paths() []string { return b.subset(1<<len(b.disks) - 1) }

// subset returns the paths of the disks whose bits are set.
func (b *broker) subset(bits int) (paths []string) {
	for i, d := range b.disks {
		if bits&(1<<i) != 0 {
			paths = append(paths, d.path)
		}
	}
	return paths
}

func (t *topic) markCompacted() { t.markCompactedOn(t.home) }

func (t *topic) markCompactedOn(d *disk) {
	t.isCompacted = true
	d.cleaned = append(d.cleaned, t.line(t.acknowledged-perSegment))
}

func (t *topic) dirOn(d *disk) string { return d.path + "/" + t.name + "-0" }

func (t *topic) line(offset int64) batchtest.TopicPartitionOffset {
	return batchtest.TopicPartitionOffset{Topic: t.name, Offset: offset}
}
