package chaos

import (
	"math"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/dev/raw"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// indexInterval gives even small segments some index entries.
const indexInterval = 256

// Partition is partition 0 of a topic.
type Partition struct {
	Topic     string
	Compacted bool
	Replicas  []*Replica // the first one led last
	// LogStart is the offset below which DeleteRecords has deleted.
	LogStart int64

	*history
	id [16]byte
	// left is a directory that remains on a broker without a replica, or nil.
	left *Replica
	// committed is the high watermark: all replicas in sync have the records below it.
	committed int64
	// cleanable is the number of batches that a cleaner may work on.
	cleanable int
	// intact are the offsets that some replica still has after the faults, removed those
	// that some cleaner has removed.
	intact, removed map[int64]bool
}

// Name returns the name of its directories.
func (p *Partition) Name() string { return p.Topic + "-0" }

// End returns the offset after the last record that was ever written.
func (p *Partition) End() int64 { return int64(len(p.records)) }

// Aborted reports whether the record at an offset was aborted.
func (p *Partition) Aborted(offset int64) bool { return p.records[offset].aborted }

// Replica is a directory of a partition.
type Replica struct {
	Path   string
	InSync bool
	// Hurt means that a fault has changed its logs.
	Hurt bool

	partition *Partition
	disk      *disk
	log       []batchtest.Batch // before the faults
	// divergence is the offset from which on it has the batches of a former leader.
	divergence int64
	cleanedTo  int64
	end        int64
	// unflushed is the number of offsets above its recovery point.
	unflushed int64
	// emptyEpoch is an epoch that it has led last, without a record; or 0.
	emptyEpoch int32
}

func (d *Day) addPartition(topic string, transactions, compacted bool) {
	r := d.dice
	p := &Partition{Topic: topic, Compacted: compacted, history: newHistory(r, transactions), removed: map[int64]bool{}}
	if transactions && d.Coordinated {
		d.addLastTransaction(p.history)
	}
	p.committed, p.cleanable = int64(len(p.records)), len(p.batches)
	if d.Lived {
		p.cleanable = p.lastCalm() // no cleaner passes the high watermark
	}
	if d.topicIDs {
		p.id = d.newID()
	}
	if !compacted && r.IntN(3) == 0 {
		p.LogStart = r.Int64N(int64(len(p.records)) / 4)
	}
	if d.Purged {
		batch := pick(r, p.batches[len(p.batches)/2:])
		p.LogStart = pick(r, []int64{batch.LastOffset(), batch.BaseOffset, int64(len(p.records))})
	}
	d.Partitions = append(d.Partitions, p)
	order := r.Perm(len(d.Nodes))[:2+r.IntN(2)]
	if d.OneReplica {
		order = order[:1]
	}
	for i, node := range order {
		disk := pick(r, d.Nodes[node].disks)
		replica := &Replica{Path: filepath.Join(disk.path, p.Name()), InSync: true, partition: p, disk: disk, log: p.batches, divergence: math.MaxInt64}
		shared := len(p.batches)
		switch last := i == len(order)-1; {
		case last && d.Diverged:
			replica.log, shared = p.abandoned(r)
			replica.InSync, replica.divergence = false, p.batches[shared].BaseOffset
		case last && i > 0 && !d.Purged && r.IntN(4) == 0:
			shared -= 1 + r.IntN(shared/2)
			replica.InSync, replica.log = false, p.batches[:shared]
		case d.Lived && i > 0:
			shared = d.lag(replica)
		}
		p.Replicas, disk.replicas = append(p.Replicas, replica), append(disk.replicas, replica)
		d.writeReplica(replica, shared)
	}
	if d.Lived {
		d.addLeftovers(p)
	}
}

// writeReplica lets the broker roll, clean and delete at its own moments. shared is how many
// batches it has of the history.
func (d *Day) writeReplica(replica *Replica, shared int) {
	r, p := d.dice, replica.partition
	replica.end = replica.log[len(replica.log)-1].LastOffset() + 1
	var bases []int64
	for i := 0; i < len(replica.log); i += 6 + r.IntN(8) {
		bases = append(bases, replica.log[i].BaseOffset)
	}
	beginsAtLogStart := func(b batchtest.Batch) bool { return b.BaseOffset == p.LogStart }
	if d.Purged && slices.ContainsFunc(replica.log, beginsAtLogStart) && r.IntN(4) > 0 {
		bases = slices.Compact(slices.Sorted(slices.Values(append(bases, p.LogStart))))
	}
	whole := replica.log
	if calm := pick(r, p.calm); p.Compacted && calm < min(shared, p.cleanable) {
		replica.cleanedTo = p.batches[calm].BaseOffset
		replica.log = p.cleaned(whole, replica.cleanedTo, r.Int64N(2*replica.cleanedTo+1))
		bases = slices.Compact(slices.Sorted(slices.Values(append(bases, replica.cleanedTo))))
		for offset := range replica.cleanedTo {
			p.removed[offset] = p.removed[offset] || !replica.had(offset)
		}
	}
	written := &batchtest.Partition{Topic: p.Topic, TopicID: p.id, IndexInterval: indexInterval, Segments: segments(replica.log, bases), Files: map[string][]byte{}}
	// The cleaner changes neither snapshots nor leader epochs.
	bases = bases[:0]
	for _, s := range written.Segments {
		bases = append(bases, s.Layout.BaseOffset)
	}
	for name, data := range (&batchtest.Partition{Segments: segments(whole, bases)}).Build() {
		if strings.HasSuffix(name, ".snapshot") {
			written.Files[name] = data
		}
	}
	written.Files[raw.Epochs] = batchtest.EpochCheckpoint(replica.epochs(whole)...)
	awaitsRetention := d.Purged && r.IntN(2) == 0 // which deletes the segments some minutes later
	for ; !awaitsRetention && len(bases) > 1 && bases[1] <= p.LogStart; bases = bases[1:] {
		for _, extension := range []string{".log", ".index", ".timeindex", ".txnindex", ".snapshot"} {
			written.Files[batchtest.FileName(bases[0], extension)] = nil
		}
	}
	_, err := written.Write(replica.disk.path)
	d.check(err)
}

// had reports whether the replica had the record of the history at an offset.
func (r *Replica) had(offset int64) bool {
	return offset < r.divergence && slices.ContainsFunc(r.log, func(b batchtest.Batch) bool {
		return slices.ContainsFunc(b.Records, func(r batchtest.Record) bool { return b.BaseOffset+int64(r.OffsetDelta) == offset })
	})
}

// segments splits a log. A segment that the cleaner has emptied joins the next one.
func segments(log []batchtest.Batch, bases []int64) (all []*batchtest.Segment) {
	for _, b := range log {
		if len(bases) > 0 && bases[0] <= b.BaseOffset {
			all = append(all, batchtest.NewSegment(bases[0]))
		}
		for len(bases) > 0 && bases[0] <= b.BaseOffset {
			bases = bases[1:]
		}
		all[len(all)-1].Add(b)
	}
	return all
}

func (r *Replica) epochs(log []batchtest.Batch) (epochs []batchtest.EpochStart) {
	start := r.partition.LogStart
	for _, b := range log {
		if b.LastOffset() >= start && (epochs == nil || b.LeaderEpoch > epochs[len(epochs)-1].Epoch) {
			epochs = append(epochs, batchtest.EpochStart{Epoch: b.LeaderEpoch, Offset: max(start, b.BaseOffset)})
		}
	}
	if epochs == nil && start == r.end { // all records are deleted, but their last epoch stays
		epochs = append(epochs, batchtest.EpochStart{Epoch: log[len(log)-1].LeaderEpoch, Offset: start})
	}
	if r.emptyEpoch > 0 {
		epochs = append(epochs, batchtest.EpochStart{Epoch: r.emptyEpoch, Offset: r.end})
	}
	return epochs
}
