package chaos

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/dev/raw"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// This file has two accidents with a time of normal operation between them. It needs a cluster that is neither Compacted,
// Diverged nor Lived.

// minorFaults remove files that a broker does without. The leader epochs are there several times, because only their loss
// leaves a lasting trace.
var minorFaults = slices.Concat(
	slices.Repeat([]fault{
		{"the leader epochs are gone", func(s *site) string { return s.remove(filepath.Join(s.replica.Path, raw.Epochs)) }},
		{"the leader epochs are emptied", func(s *site) string { return s.write(filepath.Join(s.replica.Path, raw.Epochs), nil) }},
	}, 3),
	[]fault{
		{"an .index is gone", func(s *site) string { return s.editIndex(".index", nil) }},
		{"the recovery points are gone", func(s *site) string { return s.remove(s.checkpoint(raw.RecoveryPoints)) }},
		{"the cleaner's offsets are gone", func(s *site) string { return s.remove(s.checkpoint(raw.CleanerOffsets)) }},
	},
)

var logStartFaults = []fault{
	{"the log starts are gone", func(s *site) string { return s.remove(s.checkpoint(raw.LogStarts)) }},
	{"the log starts are emptied", func(s *site) string { return s.write(s.checkpoint(raw.LogStarts), nil) }},
	{"the log starts are zeroed", func(s *site) string { return s.write(s.checkpoint(raw.LogStarts), make([]byte, 20)) }},
	{"a startup fails", func(s *site) string {
		s.write(s.checkpoint(raw.RecoveryPoints), batchtest.OffsetCheckpoint())
		return s.write(s.checkpoint(raw.LogStarts), batchtest.OffsetCheckpoint())
	}},
}

func (s *site) checkpoint(name string) string { return filepath.Join(s.replica.disk.path, name) }

// LoseMinorFile takes a file from a replica or its log dir, without which the broker starts and loses nothing.
func (d *Day) LoseMinorFile(r *Replica) { d.strikeOneOf(r, minorFaults) }

// LoseLogStarts lets the log dir of a replica lose the content of its log-start-offset-checkpoint.
func (d *Day) LoseLogStarts(r *Replica) { d.strikeOneOf(r, logStartFaults) }

func (d *Day) strikeOneOf(r *Replica, faults []fault) {
	for before := len(d.Faults); len(d.Faults) == before; {
		d.strike(r, pick(d.dice, faults))
	}
}

// Operate starts the brokers on their files, lets them append and perhaps delete records, and stops them cleanly.
func (d *Day) Operate() {
	for _, p := range d.Partitions {
		epoch := p.batches[len(p.batches)-1].LeaderEpoch
		// With KRaft, a leader that restarts gets a higher epoch. Its followers may restart without it, and a single broker
		// with ZooKeeper keeps its epoch.
		isAlone := len(p.Replicas) == 1
		if isAlone && !d.ZooKeeper || !isAlone && d.dice.IntN(2) == 0 {
			epoch++
		}
		for range 1 + d.dice.IntN(12) {
			p.add(dataBatch(d.dice, p.End(), epoch))
		}
		p.committed = p.End()
		if d.dice.IntN(2) == 0 {
			p.LogStart += d.dice.Int64N(p.End() - p.LogStart)
		}
		for _, r := range p.Replicas {
			d.continueReplica(r)
		}
	}
	d.StopAll(true)
	if !d.ZooKeeper {
		d.writeMetadata()
	}
	d.takeStock()
	d.Faults = append(d.Faults, "the cluster runs for a while")
}

// continueReplica brings a replica up to the end of its partition's history.
func (d *Day) continueReplica(r *Replica) {
	p := r.partition
	var bases []int64
	for _, log := range raw.Files(r.Path, ".log") {
		bases = append(bases, raw.BaseOf(log))
	}
	// A broker only notes the epochs of the batches that it appends or recovers.
	notesFrom := r.end
	if !raw.Exists(filepath.Join(r.disk.path, raw.CleanMarker)) {
		notesFrom = bases[len(bases)-1]
	}
	for _, b := range p.batches[len(r.log):] {
		if d.dice.IntN(12) == 0 {
			bases = append(bases, b.BaseOffset)
		}
	}
	if bases[0] > 0 { // the snapshots also depend on the deleted segments
		bases = slices.Insert(bases, 0, 0)
	}

	written := &batchtest.Partition{Topic: p.Topic, TopicID: p.id, IndexInterval: indexInterval, Segments: segments(p.batches, bases)}
	files := written.Build()
	files[raw.Epochs] = batchtest.EpochCheckpoint(r.continuedEpochs(notesFrom)...)
	// Startup leaves a snapshot at the end of the log, and removes the earlier ones that belong to no segment.
	atStartup := batchtest.FileName(r.end, ".snapshot")
	files[atStartup] = (&batchtest.Partition{Segments: segments(r.log, []int64{0})}).Build()[atStartup]
	for len(bases) > 1 && bases[1] <= p.LogStart {
		bases = bases[1:]
	}
	maps.DeleteFunc(files, func(name string, _ []byte) bool { return strings.HasPrefix(name, "0") && raw.BaseOf(name) < bases[0] })

	d.check(os.RemoveAll(r.Path))
	d.check(os.Mkdir(r.Path, 0o755))
	for name, data := range files {
		d.check(os.WriteFile(filepath.Join(r.Path, name), data, 0o644))
	}
	r.log, r.end, r.InSync = p.batches, p.End(), true
}

// continuedEpochs returns the epochs in a replica's file, with those of the batches from an offset on, and without those before
// the log start offset (LeaderEpochFileCache).
func (r *Replica) continuedEpochs(from int64) (epochs []batchtest.EpochStart) {
	rows, _ := raw.Rows(filepath.Join(r.Path, raw.Epochs))
	for _, row := range rows {
		epochs = append(epochs, batchtest.EpochStart{Epoch: int32(raw.Number(row[0])), Offset: raw.Number(row[1])})
	}
	for _, b := range r.partition.batches {
		if b.BaseOffset >= from && (epochs == nil || b.LeaderEpoch > epochs[len(epochs)-1].Epoch) {
			epochs = slices.DeleteFunc(epochs, func(e batchtest.EpochStart) bool { return e.Offset >= b.BaseOffset })
			epochs = append(epochs, batchtest.EpochStart{Epoch: b.LeaderEpoch, Offset: b.BaseOffset})
		}
	}
	start := r.partition.LogStart
	for len(epochs) > 1 && epochs[1].Offset <= start {
		epochs = epochs[1:]
	}
	epochs[0].Offset = max(epochs[0].Offset, start)
	return epochs
}
