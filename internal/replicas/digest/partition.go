package digest

import (
	"bytes"
	"cmp"
	"math"
	"slices"
	"strconv"

	"github.com/kafsck/kafsck/internal/broker/leaderepoch"
	"github.com/kafsck/kafsck/internal/evidence"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/statefile"
)

// Name identifies a partition. ID is the topic id, all zeros if unknown.
type Name struct {
	Topic  string
	ID     statefile.UUID
	Number int32
}

// HasID reports whether the topic id is known.
func (n Name) HasID() bool { return n.ID != (statefile.UUID{}) && n.ID != Unreadable }

// String returns the name as in that of the directory.
func (n Name) String() string { return n.Topic + "-" + strconv.Itoa(int(n.Number)) }

// Compare orders names by topic, partition and topic id.
func (n Name) Compare(o Name) int {
	return cmp.Or(cmp.Compare(n.Topic, o.Topic), cmp.Compare(n.Number, o.Number), bytes.Compare(n.ID[:], o.ID[:]))
}

// Partition is the digest of one replica of a partition.
type Partition struct {
	Name
	// Start is the first offset of its first segment, End the one after its last
	// batch.
	Start, End int64
	// LogStart is the log start offset, which is at least Start.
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
	// ReadAt is when the newest part was read, in epoch milliseconds.
	ReadAt int64
}

// Logs returns the logs of a partition as the broker's next start leaves them, by
// base offset. A .log.swap file replaces the segments that it covers. These are
// known only after it was read; Join leaves them out.
func Logs(p *logdir.Partition) []logdir.Entry {
	logs := append(p.Logs(), p.Swapped()...)
	slices.SortStableFunc(logs, func(a, b logdir.Entry) int {
		// In reverse order of suffixes, "swap" comes before "".
		return cmp.Or(cmp.Compare(a.File.BaseOffset, b.File.BaseOffset), cmp.Compare(b.File.Suffix, a.File.Suffix))
	})
	return logs
}

// Next returns the base offset of the log after logs[i], math.MaxInt64 for the last.
func Next(logs []logdir.Entry, i int) int64 {
	for _, e := range logs[i+1:] {
		if e.File.BaseOffset > logs[i].File.BaseOffset && (logs[i].File.Suffix == logdir.NoSuffix || e.File.Suffix == logdir.Swap) {
			return e.File.BaseOffset
		}
	}
	return math.MaxInt64
}

// Join makes the digest of a partition from those of its logs, as listed by Logs;
// nil means that a log wasn't read. checkpoint is its leader-epoch-checkpoint, nil
// if there is none.
func Join(name Name, logs []logdir.Entry, segments []*Segment, around *evidence.Dir, checkpoint leaderepoch.History) *Partition {
	p := &Partition{Name: name, Start: -1}
	covered, bytes := int64(-1), int64(0)
	for i := range logs {
		bytes += logs[i].Size
	}
	known, cleaned := around.Offsets(name.Topic, name.Number), false
	for i, s := range segments {
		base := logs[i].File.BaseOffset
		if base < covered {
			continue
		}
		if p.Start < 0 {
			p.Start = base
		}
		p.End = max(p.End, base)
		if s == nil {
			next := Next(logs, i)
			if next == math.MaxInt64 { // the log has at least what was acknowledged
				next = max(base, known.HighWatermark)
				p.End = next
			}
			if logs[i].Size > 0 {
				p.Unread = addRange(p.Unread, Range{base, max(base, next-1)})
			}
			continue
		}
		if logs[i].File.Suffix == logdir.Swap {
			covered = s.End
		}
		p.End = max(p.End, s.End)
		p.Cells.Add(s.Cells, mostCells(bytes))
		for _, r := range s.Damaged {
			p.Damaged = addRange(p.Damaged, r)
		}
		for _, e := range s.Epochs {
			if e.Epoch > p.Epochs.Latest() {
				p.Epochs = append(p.Epochs, e)
			}
		}
		cleaned = cleaned || s.Cleaned
	}
	p.Start = max(p.Start, 0)
	if leaderepoch.Sound(checkpoint) {
		p.Epochs = checkpoint
	}
	p.LogStart, p.HighWatermark, p.CleanedTo = max(known.LogStart, p.Start), known.HighWatermark, max(known.CleanedTo, 0)
	compacted := cleaned || known.CleanedTo >= 0 || around.Cluster != nil && around.Cluster.Compacted(name.Topic)
	switch {
	case around.Live && compacted:
		p.CleanedTo = p.End // it may roll and clean any segment before that is read
	case cleaned && known.CleanedTo < 0:
		p.CleanedTo = logs[len(logs)-1].File.BaseOffset // an interrupted cleaning leaves no entry
	}
	return p
}
