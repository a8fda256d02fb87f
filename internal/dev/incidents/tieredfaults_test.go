//go:build kafka && unix

package incidents

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
	"github.com/kafsck/kafsck/recordbatch"
)

// All topics begin with the same batches. The brokers have the segments from 189 on, and all but the active one are
// uploaded. An aborted transaction begins in the newest upload, and a committed one follows it:
//
//	segment  0 ... 157  189  220  252             | 283
//	offset                   226  257  273        | 283    288    289    294    299    304    309     310
//	batch                              begins     | goes   ABORT  plain  begins plain  goes   COMMIT  plain
//	                                              | on                                 on
const (
	inUploaded     = 226
	inNewestUpload = 257
	activeBase     = 283
	abortMarker    = 288
	inActive       = 289
	commitMarker   = 309
	lastBatch      = 310
)

// tieredFault is the damage of one topic, and what the repair should do about it.
type tieredFault struct {
	topic   string
	brokers []int32
	damage  func(replica) // it gets the replica of broker 2
	// asks is the first decision, if there must be one, and choice has words from the answer to it.
	asks   decision.Kind
	choice string
	step   planned.StepKind
	// loses means that records are lost which only this replica had.
	loses bool
}

// The topics that the test names elsewhere.
const (
	corruptWhenUploaded = "corrupt-when-uploaded"
	corruptInCache      = "corrupt-in-cache"
	salvaged            = "salvaged"
	onAnotherMachine    = "on-another-machine"
	eligible            = "eligible"
	withoutDirectory    = "without-directory"
	lagging             = "lagging"
	hidden              = "hidden"
)

// Words from the choices that several decisions have.
const (
	downloadIt    = "download"
	acceptTheLoss = "accept the"
)

var (
	alone = []int32{2}
	two   = []int32{2, 3}
	three = []int32{2, 3, 1}
)

const garbage = "garbage!garbage!garbage!"

// faultsOfOneBroker are repaired from the files of broker 2 and the remote store, while the other brokers run.
var faultsOfOneBroker = []tieredFault{
	{topic: "fetched-again", brokers: three, step: planned.MoveAway, damage: func(r replica) { r.zero(inUploaded) }},
	{topic: eligible, brokers: two, step: planned.MoveAway, damage: func(r replica) { r.zero(inActive) }},
	{topic: "indexes", brokers: alone, step: planned.Rebuild, damage: func(r replica) {
		r.keepOnlyActive().overwrite("*.index").overwrite("*.timeindex").overwrite("*.txnindex")
	}},
	{topic: "epochs", brokers: alone, step: planned.Rebuild, damage: func(r replica) { r.overwrite("leader-epoch-checkpoint") }},
	{topic: "topic-id", brokers: alone, step: planned.WriteTopicID, damage: func(r replica) { r.remove("partition.metadata") }},
	{topic: "flipped-bit", brokers: alone, step: planned.WriteLog, damage: func(r replica) { r.flipBit(inUploaded) }},
	{topic: "not-uploaded", brokers: alone, step: planned.WriteLog, loses: true, damage: func(r replica) { r.zero(inActive) }},
	{
		topic: "downloaded", brokers: alone, damage: func(r replica) { r.zero(inUploaded) },
		asks: decision.Unseen, choice: downloadIt, step: planned.WriteLog,
	},
	{
		topic: withoutDirectory, brokers: alone, damage: func(r replica) { r.removeDirectory() },
		asks: decision.Lost, choice: acceptTheLoss, step: planned.WriteLog, loses: true,
	},
	{
		topic: "without-directory-in-transaction", brokers: alone, damage: func(r replica) { r.removeDirectory() },
		asks: decision.Lost, choice: downloadIt, step: planned.WriteLog, loses: true,
	},
	{
		topic: "commit-marker", brokers: alone, damage: func(r replica) { r.zero(commitMarker).remove("*283.txnindex") },
		asks: decision.Transaction, step: planned.WriteLog, loses: true,
	},
	{
		topic: "marker-of-remote-records", brokers: alone,
		damage: func(r replica) { r.keepOnlyActive().zero(abortMarker).zero(activeBase).remove("*.txnindex") },
		asks:   decision.Transaction, step: planned.WriteLog, loses: true,
	},
	{
		topic: "indexed-marker-of-remote-records", brokers: alone, step: planned.WriteLog, loses: true,
		damage: func(r replica) { r.keepOnlyActive().zero(abortMarker).zero(activeBase) },
	},
	{
		topic: "log-start", brokers: alone, damage: func(r replica) { r.raiseLogStart() },
		asks: decision.LogStart, choice: "keep the records", step: planned.WriteCheckpoint,
	},
}

// faultsAfterACrash are repaired with the log dirs of all brokers.
var faultsAfterACrash = []tieredFault{
	{topic: "hole", brokers: three, step: planned.WriteLog, damage: func(r replica) { r.zero(inUploaded).on(3).zero(inActive) }},
	{topic: "segment", brokers: three, step: planned.WriteLog, damage: func(r replica) { r.remove("*220.*") }},
	{topic: "directory", brokers: two, step: planned.WriteLog, damage: func(r replica) { r.removeDirectory().on(3).keepOnlyActive() }},
	{topic: lagging, brokers: two, step: planned.WriteLog, damage: func(r replica) { r.truncate(lastBatch) }},
	{topic: "all-epochs", brokers: two, step: planned.Rebuild, damage: func(r replica) {
		r.overwrite("leader-epoch-checkpoint").on(3).remove("leader-epoch-checkpoint")
	}},
	{
		topic: "conflict", brokers: two, damage: func(r replica) { r.changeRecord(inActive) },
		asks: decision.Conflict, choice: "use the records of broker 3", step: planned.WriteLog,
	},
	{
		topic: hidden, brokers: two, damage: func(r replica) { r.zero(inNewestUpload).on(3).zero(inNewestUpload) },
		asks: decision.Unseen, choice: acceptTheLoss, step: planned.WriteLog,
	},
}

func topicsOf(faults []tieredFault) (topics []string) {
	for _, fault := range faults {
		topics = append(topics, fault.topic)
	}
	return topics
}

// replica is the directory of partition 0 of a topic on a stopped broker.
type replica struct {
	c     *tieredCluster
	topic string
	dir   string
}

func (c *tieredCluster) replica(broker int, topic string) replica {
	for _, disk := range c.disks(broker) {
		dir := filepath.Join(disk, topic+"-0")
		if _, err := os.Stat(dir); err == nil {
			return replica{c, topic, dir}
		}
	}
	c.t.Fatalf("broker %d has no replica of %s", broker, topic)
	return replica{}
}

// on returns the replica of another broker.
func (r replica) on(broker int) replica { return r.c.replica(broker, r.topic) }

func (r replica) files(pattern string) []string {
	files, _ := filepath.Glob(filepath.Join(r.dir, pattern))
	if files == nil {
		r.c.t.Fatalf("%s has no %s", r.dir, pattern)
	}
	return files
}

func (r replica) remove(pattern string) replica {
	for _, file := range r.files(pattern) {
		if err := os.RemoveAll(file); err != nil {
			r.c.t.Fatal(err)
		}
	}
	return r
}

func (r replica) removeDirectory() replica { return r.remove("") }

func (r replica) overwrite(pattern string) replica {
	for _, file := range r.files(pattern) {
		write(r.c.t, file, []byte(garbage))
	}
	return r
}

// keepOnlyActive deletes the uploaded segments, as a shorter local retention does.
func (r replica) keepOnlyActive() replica {
	for _, file := range r.files("0*") {
		if name := filepath.Base(file); logdir.ParseName(name).BaseOffset < activeBase {
			r.remove(name)
		}
	}
	return r
}

// edit replaces the log that has the batch with this base offset. change gets its bytes, and the positions of that batch.
func (r replica) edit(offset int64, change func(log []byte, from, to int64) []byte) replica {
	for _, file := range r.files("*.log") {
		log := read(r.c.t, file)
		for b, err := range recordbatch.NewScanner(bytes.NewReader(log), int64(len(log)), recordbatch.Options{}).Batches() {
			if err == nil && b.BaseOffset() == offset {
				write(r.c.t, file, change(bytes.Clone(log), b.Position, b.EndPosition()))
				return r
			}
		}
	}
	r.c.t.Fatalf("%s has no batch at offset %d", r.dir, offset)
	return r
}

func (r replica) zero(offset int64) replica {
	return r.edit(offset, func(log []byte, from, to int64) []byte {
		clear(log[from:to])
		return log
	})
}

func (r replica) truncate(offset int64) replica {
	return r.edit(offset, func(log []byte, from, _ int64) []byte { return log[:from] })
}

// tearLastBatch cuts the log inside its last batch, and checkpoints the high watermark after that batch.
func (r replica) tearLastBatch() {
	file := newest(r.c.t, r.dir)
	log := read(r.c.t, file)
	var end int64
	for b, err := range recordbatch.NewScanner(bytes.NewReader(log), int64(len(log)), recordbatch.Options{}).Batches() {
		if err == nil {
			end = b.LastOffset() + 1
		}
	}
	write(r.c.t, file, log[:len(log)-inLastValue])
	checkpoint := filepath.Join(filepath.Dir(r.dir), "replication-offset-checkpoint")
	line := regexp.MustCompile(`(?m)^` + r.topic + ` 0 \d+$`)
	write(r.c.t, checkpoint, line.ReplaceAll(read(r.c.t, checkpoint), fmt.Appendf(nil, "%s 0 %d", r.topic, end)))
}

// inLastValue is the distance of a byte of the last record's value from the end of its batch.
const inLastValue = 5

func (r replica) flipBit(offset int64) replica {
	return r.edit(offset, func(log []byte, _, to int64) []byte {
		log[to-inLastValue] ^= 1
		return log
	})
}

// changeRecord gives a batch another value, and the right checksum for that.
func (r replica) changeRecord(offset int64) replica {
	const checksumField, checksummedPart = 17, 21
	return r.edit(offset, func(log []byte, from, to int64) []byte {
		log[to-inLastValue] ^= 1
		binary.BigEndian.PutUint32(log[from+checksumField:], crc32.Checksum(log[from+checksummedPart:to], crc32.MakeTable(crc32.Castagnoli)))
		return log
	})
}

// raiseLogStart moves the checkpointed log start past the end of the log.
func (r replica) raiseLogStart() {
	file := filepath.Join(filepath.Dir(r.dir), "log-start-offset-checkpoint")
	write(r.c.t, file, []byte(strings.Replace(string(read(r.c.t, file)), "\n"+r.topic+" 0 0\n", "\n"+r.topic+" 0 9000\n", 1)))
}
