package salvage

import (
	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/kafka/broker/producerstate"
)

// With tiered storage, consumers read records that come before the first local segment. A transaction may begin there
// and end in the local log, so a new log must continue from the producer snapshot at its first offset:
//
//	remote: 273 ... 277  |  local: 288 ABORT
//
// Without that snapshot, the new .txnindex wouldn't hide 273 to 277, and nobody would miss the marker if it were lost.

// Earlier is the state of the producers after the remote records. The zero value stands for a log without such records.
type Earlier struct {
	// Offset is the first offset of the local log.
	Offset    int64
	Producers []statefile.ProducerEntry
}

// Known reports whether a snapshot was found.
func (e Earlier) Known() bool { return e.Offset > 0 }

// EarlierAt returns the first intact snapshot that one of the copies has for exactly this offset.
func EarlierAt(offset int64, copies []*logdir.Partition) Earlier {
	for _, p := range copies {
		file := logcheck.SnapshotFrom(p, offset)
		if file == nil || file.ParsedName.BaseOffset != offset {
			continue
		}
		if snapshot := logdir.Parse(file, statefile.ReadProducerSnapshot); snapshot.OK() {
			return Earlier{Offset: offset, Producers: snapshot.Value.Entries}
		}
	}
	return Earlier{}
}

// forCut returns the state for a result that has only the requested offsets. It doesn't apply if these begin later.
func (e Earlier) forCut(requested offsets.Span) Earlier {
	if requested.First > e.Offset {
		return Earlier{}
	}
	return e
}

// state returns a new producer state that continues from the snapshot.
func (e Earlier) state() *producerstate.State {
	state := producerstate.New(kafkaversion.Latest, 0)
	if e.Known() {
		state.Load(e.Producers, e.Offset)
	}
	return state
}

// findEarlier returns the state before the job's first segment, if remote storage may have records there.
func (j *Job) findEarlier() Earlier {
	remote := j.possibleRemoteRange()
	if !remote.Tiered() {
		return Earlier{}
	}
	var copies []*logdir.Partition
	for i := range j.Replicas {
		if p := j.Replicas[i].partition; p != nil {
			copies = append(copies, p)
		}
	}
	return EarlierAt(remote.LocalStart, copies)
}
