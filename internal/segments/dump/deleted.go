package dump

import (
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
)

// DeleteRecords only moves the log start offset, so a segment can begin with records that no consumer gets. A dump prints
// them too. JSON marks each of them, and this file also keeps track of them for a note.

// Deleted describes the deleted records that a dump has printed or counted. The zero value means that there are none.
type Deleted struct {
	// Below is the log start offset if the output has records before it, and otherwise 0.
	Below int64
	// LikelyBelow is the same for a later log start offset that only the leader epochs suggest.
	LikelyBelow int64
}

// Any reports whether the output has records that are deleted, or probably are.
func (d Deleted) Any() bool { return d != Deleted{} }

func (d *Deleted) add(other Deleted) {
	d.Below = max(d.Below, other.Below)
	d.LikelyBelow = max(d.LikelyBelow, other.LikelyBelow)
}

// from returns what applies to an output that begins at an offset.
func (d Deleted) from(offset int64) Deleted {
	if offset >= d.Below {
		d.Below = 0
	}
	if offset >= d.LikelyBelow {
		d.LikelyBelow = 0
	}
	return d
}

// appendMark appends the field "deleted" to the object of a record that has one. It is null if only the leader epochs
// suggest the deletion.
func (d Deleted) appendMark(dst []byte, offset int64) []byte {
	switch {
	case offset < d.Below:
		return append(dst, `,"deleted":true`...)
	case offset < d.LikelyBelow:
		return append(dst, `,"deleted":null`...)
	}
	return dst
}

// deletedIn returns what applies to the dump of a whole file. Only the segments of a topic count. The name of a leftover
// such as a .log.deleted already says that nobody reads it, and no user deletes records of the metadata log.
func deletedIn(e *logdir.Entry) Deleted {
	name := e.ParsedName
	isSegment := name.Kind == logdir.KindLog && name.HasOffset && (name.Suffix == logdir.NoSuffix || name.Suffix == logdir.Swap)
	if !isSegment || e.Partition().ParsedName.IsMetadata() {
		return Deleted{}
	}
	start := situation.LogStartOf(e.Partition())
	return Deleted{Below: start.DeletedBelow(), LikelyBelow: start.Likely}.from(name.BaseOffset)
}

// noteShown records that the output has the current batch from an offset on, unless that offset can't be believed.
func (w *renderer) noteShown(offset int64) {
	if w.deleted.Any() && !w.batchIsUnchecked {
		w.out.deleted.add(w.deleted.from(offset))
	}
}

// DeletedPartition is a partition of which a dump has printed or counted deleted records.
type DeletedPartition struct {
	Path string
	Deleted
}

// DeletedPartitions returns those partitions in the order of the dump.
func DeletedPartitions(files []Summary) (all []DeletedPartition) {
	indexByPath := map[string]int{}
	for _, f := range files {
		if !f.Deleted.Any() {
			continue
		}
		path := logdir.Parent(f.File)
		if _, isListed := indexByPath[path]; !isListed {
			indexByPath[path] = len(all)
			all = append(all, DeletedPartition{Path: path})
		}
		all[indexByPath[path]].add(f.Deleted)
	}
	return all
}
