package digest

import (
	"bytes"
	"cmp"
	"errors"
	"math"
	"strconv"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/align"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/kafka/broker/leaderepoch"
)

// Name identifies a partition. ID is the topic id, all zeros if unknown.
type Name struct {
	Topic  string
	ID     statefile.UUID
	Number int32
}

// HasID reports whether the topic id is known. The id Unreadable stands for a damaged partition.metadata.
func (n Name) HasID() bool { return n.ID != (statefile.UUID{}) && n.ID != Unreadable }

// String returns the name in the form TOPIC-PARTITION.
func (n Name) String() string { return n.Topic + "-" + strconv.Itoa(int(n.Number)) }

// Compare orders names by topic, partition and topic id.
func (n Name) Compare(o Name) int {
	return cmp.Or(cmp.Compare(n.Topic, o.Topic), cmp.Compare(n.Number, o.Number), bytes.Compare(n.ID[:], o.ID[:]))
}

// Partition is the digest of one replica: its offsets, its leader epochs, and a checksum for each
// range of offsets (a cell). That is enough to compare it with replicas on other machines.
type Partition struct {
	Name
	// Start is the base offset of its first segment, or later if that segment begins with a gap below the log start
	// offset. End is the offset after its last batch.
	Start, End int64
	// LogStart is the log start offset, which is at least Start. It may be past End, if the log has lost deleted records.
	LogStart int64
	// HighWatermark is −1 if unknown.
	HighWatermark int64
	// CleanedTo is the offset that the cleaner has reached, 0 for a log that was
	// never cleaned.
	CleanedTo int64
	Epochs    leaderepoch.History
	Cells     Cells
	Damaged   []Range
	// Unread are offsets that were not read yet: their cells are meaningless.
	Unread []Range
	// ReadAt is when the newest part was read, in Unix milliseconds. Join leaves it to the caller.
	ReadAt int64
}

// Join makes the digest of a partition from the digests of its segments. from supplies the topic's cleanup policy. dir
// is the partition directory, logs are its .log files in order, and segments[i] is the digest of logs[i], or nil if
// that log wasn't read.
func Join(from *store.Store, dir *logdir.Partition, logs []logdir.Entry, segments []*Segment) (*Partition, error) {
	name, err := NameOf(dir)
	if err = errors.Join(err, dir.Epochs().Unread()); err != nil { // leader-epoch-checkpoint couldn't be read
		return nil, err
	}
	p := &Partition{Name: name, HighWatermark: -1}
	if offset, ok := dir.Checkpointed(logdir.KindHighWatermarks); ok {
		p.HighWatermark = offset
	}
	logBytes, rewrittenTo := int64(0), int64(0)
	for i := range logs {
		logBytes += logs[i].Size
	}
	for i, s := range segments {
		base := logs[i].ParsedName.BaseOffset
		if i == 0 {
			p.Start = base
		}
		p.End = max(p.End, base)
		if s == nil {
			next := LogAt(logs, i).Next // the next segment's base offset, or math.MaxInt64
			if next == math.MaxInt64 {  // the newest segment reaches at least to the high watermark
				next = max(base, p.HighWatermark)
				p.End = next
			}
			if logs[i].Size > 0 {
				p.Unread = addRange(p.Unread, Range{base, max(base, next-1)})
			}
			continue
		}
		p.End = max(p.End, s.End)
		p.Cells.Add(s.Cells, mostCells(logBytes)) // widens the cells if there are too many for the log's size
		for _, r := range s.Damaged {
			p.Damaged = addRange(p.Damaged, r)
		}
		p.Epochs = addEpochs(p.Epochs, s.Epochs)
		if s.Cleaned { // one of its batches shows traces of the cleaner
			rewrittenTo = s.End
		}
	}
	// Prefer leader-epoch-checkpoint to the epochs in the batches, if it is valid.
	if checkpoint := dir.ValidEpochs(); len(checkpoint) > 0 {
		p.Epochs = withDeletedHead(checkpoint, p.Epochs)
	}
	p.LogStart = max(situation.LogStartOf(dir).DeletedBelow(), p.Start)
	// A gap before the first batch is no loss if its offsets are deleted anyway. With the log start offset 601, a
	// repair may leave a segment 556 whose first batch begins at 600.
	beginsIntact := len(segments) > 0 && segments[0] != nil && len(segments[0].Damaged) == 0
	if p.LogStart > p.Start && beginsIntact {
		p.Start = min(p.LogStart, firstBatchOffset(&logs[0]))
	}
	p.CleanedTo = cleanedTo(from, dir, rewrittenTo, p.End)
	return p, nil
}

// firstBatchOffset returns the offset in the first header of a log. If the log is empty, or a running broker has
// deleted it since it was read, the result is its base offset, so that no offsets are left out of a comparison.
func firstBatchOffset(log *logdir.Entry) int64 {
	base := log.ParsedName.BaseOffset
	if b := log.FirstHeader(); b != nil {
		return max(base, b.Offset)
	}
	return base
}

// cleanedTo returns the offset below which a log that ends at end may be compacted. That is normally its entry
// in cleaner-offset-checkpoint. rewrittenTo is the end of its last segment with traces of the cleaner, or 0. It
// can be above the checkpoint, if the compaction is newer or the batches were fetched from a compacted leader.
func cleanedTo(from *store.Store, dir *logdir.Partition, rewrittenTo, end int64) int64 {
	checkpointed := situation.CleanedToOf(dir)
	known := max(checkpointed.Value, rewrittenTo)
	interrupted := rewrittenTo > 0 && checkpointed.Source != situation.CheckpointLine // an interrupted cleaner hasn't written its checkpoint entry
	// MayBeCleaning means that the broker is running, or that the directory has a temporary .log file such as
	// .cleaned or .swap. The cleaner may then be further than anything shows.
	if !interrupted && !align.MayBeCleaning(dir) {
		return known
	}
	switch compaction := from.Compaction(dir); {
	case rewrittenTo == 0 && compaction.Policy != evidence.PolicyCompact:
		return known
	case situation.IsRunning(dir):
		return end // a running broker may roll and compact any segment before kafsck reads it
	default:
		return max(known, compaction.Active) // everything below the active segment may be compacted
	}
}

// withDeletedHead prepends the leader epochs of the batches below the log start offset to the
// checkpointed epochs. A broker drops those checkpoint entries immediately, but keeps the batches
// until it deletes their segment.
func withDeletedHead(checkpoint, batches leaderepoch.History) leaderepoch.History {
	var head leaderepoch.History
	for _, e := range batches {
		if e.StartOffset < checkpoint[0].StartOffset && e.Epoch <= checkpoint[0].Epoch {
			head = append(head, e)
		}
	}
	// That epoch began below the log start offset, so keep its earlier start from the batches.
	if head.Latest() == checkpoint[0].Epoch {
		checkpoint = checkpoint[1:]
	}
	return append(head, checkpoint...)
}
