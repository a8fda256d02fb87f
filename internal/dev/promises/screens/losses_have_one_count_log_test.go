package screens

// This file generates a partition with up to four faults, and keeps the truth about what they have destroyed.

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/notation"
	"github.com/kafsck/kafsck/internal/dev/scenes"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// lossyLog is the only replica of orders-0.
type lossyLog struct {
	*scenes.Scene
	random   *rand.Rand
	segments []*lossySegment

	isPlain, compacted, crashed  bool
	logStart, recoveryPoint, end int64
	// backedUp counts the oldest segments, of which the directory "backup" has intact copies.
	backedUp int
	// hidesAnEnd means that an accident may have left no proof of where the log or a gap ended.
	hidesAnEnd bool
}

// lossySegment is a segment as it was written, and what has become of it.
type lossySegment struct {
	*batchtest.Segment
	name string // the path of its files, without an extension
	// data is the content of the log, or nil if it is deleted.
	data  []byte
	fates []fate // of its batches
}

// fate is what the accidents have done to a batch.
type fate int

const (
	untouched fate = iota
	correctable
	destroyed
)

// drawLossyLog returns a log in the notation. With transactions, some segments may still have none.
func drawLossyLog(random *rand.Rand, compacted, transactional bool) string {
	segments := make([]string, 3+random.IntN(3))
	for i := range segments {
		parts := []string{"a", "aa", "b.."}
		if compacted && i < len(segments)-1 {
			parts = append(parts, "..a", "c...")
		}
		if transactional && random.IntN(2) == 0 {
			parts = append(parts, "E+", "FG+")
		}
		segments[i] = "ab.."
		for range 2 + random.IntN(8) {
			segments[i] += parts[random.IntN(len(parts))]
		}
	}
	return strings.Join(segments, "|")
}

// buildBatch gives the batches b and c further records, at the offsets that drawLog leaves free after them.
func buildBatch(b notation.Batch) batchtest.Batch {
	timestamp := scenes.Written.UnixMilli() + b.Offset
	record := batchtest.KV(fmt.Sprint("key-", b.Offset), strings.Repeat(b.Value, 700))
	switch b.Value {
	case "b":
		return batchtest.NewBatch(b.Offset, timestamp, record, record, record)
	case "c": // compaction has removed the two in the middle
		last := record
		last.OffsetDelta = 3
		return batchtest.NewBatch(b.Offset, timestamp, record, last)
	}
	return b.Build(timestamp, record)
}

// newLossyLog takes the kind of topic and of shutdown from the lowest four bits of the seed.
func newLossyLog(t *testing.T, seed uint64) *lossyLog {
	l := &lossyLog{Scene: scenes.New(t), random: rand.New(rand.NewPCG(seed, 1))}
	l.compacted = seed&1 != 0
	transactional := seed&2 != 0
	purged := seed&4 != 0
	l.crashed = seed&8 != 0
	l.isPlain = !l.compacted && !transactional
	picture := drawLossyLog(l.random, l.compacted, transactional)
	l.write(notation.Parse(picture).Encode(buildBatch))
	if l.compacted {
		l.checkpoint("cleaner", l.newest().Layout.BaseOffset)
	}
	if purged {
		l.logStart = 1 + l.random.Int64N(l.segments[0].Layout.NextOffset()-1)
		l.checkpoint("log-start", l.logStart)
	}
	if l.crashed {
		l.crash()
	}
	t.Logf("%s from offset %d on; crashed: %v; segments in the backup: %d", picture, l.logStart, l.crashed, l.backedUp)
	for range 1 + l.random.IntN(4) {
		l.damage(l.segments[l.random.IntN(len(l.segments))])
	}
	return l
}

func (l *lossyLog) write(segments []*batchtest.Segment) {
	l.Remove("data/orders-0")
	partition := &batchtest.Partition{Topic: "orders", TopicID: scenes.OrdersID, Segments: segments}
	_, err := partition.Write(l.At("data"))
	l.Must(err)
	for _, s := range segments {
		name := fmt.Sprintf("data/orders-0/%020d", s.Layout.BaseOffset)
		l.segments = append(l.segments, &lossySegment{Segment: s, name: name, data: bytes.Clone(s.Data), fates: make([]fate, len(s.Layout.Batches))})
	}
	l.end = partition.NextOffset()
	l.recoveryPoint = l.end
	l.checkpoint("replication", l.end)
	l.checkpoint("recovery-point", l.end)
	if l.random.IntN(3) == 0 {
		l.backedUp = 1 + l.random.IntN(len(segments)-1)
		partition.Segments = segments[:l.backedUp]
		l.Must(os.Mkdir(l.At("backup"), 0o755))
		_, err = partition.Write(l.At("backup"))
		l.Must(err)
	}
}

// crash leaves some segments unflushed, and a high watermark that may be too old for the last batches.
func (l *lossyLog) crash() {
	l.Remove("data/.kafka_cleanshutdown")
	l.recoveryPoint = l.segments[l.random.IntN(len(l.segments))].Layout.BaseOffset
	l.checkpoint("recovery-point", l.recoveryPoint)
	batches := l.newest().Layout.Batches
	l.checkpoint("replication", batches[l.random.IntN(len(batches))].LastOffset+1)
}

func (l *lossyLog) newest() *lossySegment { return l.segments[len(l.segments)-1] }

func (l *lossyLog) checkpoint(kind string, offset int64) {
	l.Write("data/"+kind+"-offset-checkpoint", fmt.Sprintf("0\n1\norders 0 %d\n", offset))
}

// damage draws an accident of a segment. It spares a batch that has already had one.
func (l *lossyLog) damage(s *lossySegment) {
	i := l.random.IntN(len(s.fates))
	if s.fates[i] != untouched {
		return
	}
	hit := s.Layout.Batches[i]
	batch := s.data[hit.Position:][:hit.Size]
	accidents := []string{
		"flipped record", "flipped record", "flipped length", "flipped offset", "zeroed", "overwritten", "overwritten header",
		"cut", "zeroed end", "emptied", "deleted", "partly proved", "no index", "wrong index",
	}
	accident := accidents[l.random.IntN(len(accidents))]
	l.Logf("%s: %s at offset %d", s.name, accident, hit.BaseOffset)
	switch accident {
	case "flipped record":
		batch[len(batch)-3] ^= 4
		s.fates[i] = correctable
	case "flipped length":
		batch[batchtest.PosLength+2] ^= 1
		s.fates[i] = correctable
	case "flipped offset":
		batch[batchtest.PosLength-2] ^= 4
		s.fates[i] = correctable
	case "zeroed":
		clear(batch)
		s.fates[i] = destroyed
	case "overwritten":
		copy(batch[len(batch)-12:], "not the data")
		s.fates[i] = destroyed
	case "overwritten header":
		copy(batch[batchtest.PosAttributes:], "\x00\x00\x04not the header")
		s.fates[i] = destroyed
	case "cut":
		s.data = s.data[:hit.Position+30]
		s.destroyFrom(i)
	case "zeroed end":
		clear(s.data[hit.Position:])
		s.destroyFrom(i)
	case "emptied":
		s.data = []byte{}
		s.destroyFrom(0)
	case "deleted":
		s.data = nil
		s.destroyFrom(0)
	case "partly proved": // only the .index is left, which lacks the last batches
		s.data = nil
		s.destroyFrom(0)
		l.Remove(s.name + ".timeindex")
		l.Write(s.name+".index", "\x00\x00\x00\x03\x00\x00\x03\x00")
		l.hidesAnEnd = true
	case "no index": // startup then recovers the segment
		l.Remove(s.name + ".index")
	case "wrong index": // its only entry points into a batch
		l.Write(s.name+".index", "\x00\x00\x00\x03\x00\x00\x00\x65")
	}
	l.hidesAnEnd = l.hidesAnEnd || l.crashed && s == l.newest()
	l.Remove(s.name + ".log")
	if s.data != nil {
		l.Write(s.name+".log", string(s.data))
	}
}

func (s *lossySegment) destroyFrom(first int) {
	for i := first; i < len(s.fates); i++ {
		s.fates[i] = destroyed
	}
}

// countRecords counts the records from the log start on in the batches for which isMissing is true. It leaves out the markers.
func (l *lossyLog) countRecords(isMissing func(s *lossySegment, batch int) bool) (count int64) {
	for _, s := range l.segments {
		for i, b := range s.Layout.Batches {
			if b.Attributes&batchtest.AttrControl != 0 || !isMissing(s, i) {
				continue
			}
			for _, r := range b.Records {
				if r.Offset >= l.logStart {
					count++
				}
			}
		}
	}
	return count
}

// gone counts the records that neither a correction nor the backup brings back.
func (l *lossyLog) gone() int64 {
	return l.countRecords(func(s *lossySegment, i int) bool {
		return s.fates[i] == destroyed && slices.Index(l.segments, s) >= l.backedUp
	})
}

// noteUncorrected takes the repaired logs, and marks the batches as destroyed that they lack. A flipped bit can't be corrected
// without an intact neighbour, or if compaction has left room for the batch at several offsets.
func (l *lossyLog) noteUncorrected(logs []byte) {
	for number, s := range l.segments {
		for i, b := range s.Layout.Batches {
			isDeleted := b.LastOffset < l.logStart
			switch {
			case isDeleted, bytes.Contains(logs, s.Data[b.Position:][:b.Size]):
			case s.fates[i] == untouched, number < l.backedUp:
				l.Errorf("the repair has lost the batch at offset %d", b.BaseOffset)
			default:
				s.fates[i] = destroyed
			}
		}
	}
}

// loadedLog is what a startup has made of the log.
type loadedLog struct {
	loads bool
	end   int64
	// sizes has the size of each remaining log, by base offset.
	sizes map[int64]int64
}

// serves reports whether a batch of a segment is still in the log, and before its end.
func (loaded loadedLog) serves(s *lossySegment, batch int) bool {
	b := s.Layout.Batches[batch]
	isRemoved := b.Position+int64(b.Size) > loaded.sizes[s.Layout.BaseOffset]
	isPastEnd := loaded.loads && b.BaseOffset >= loaded.end
	return !isRemoved && !isPastEnd
}

// missingAfter counts the records that consumers can't get after a startup.
func (l *lossyLog) missingAfter(loaded loadedLog) int64 {
	return l.countRecords(func(s *lossySegment, i int) bool { return s.fates[i] != untouched || !loaded.serves(s, i) })
}

// removedNeedlessly counts the records that a startup removes although they are intact, or can be corrected.
func (l *lossyLog) removedNeedlessly(loaded loadedLog) int64 {
	return l.countRecords(func(s *lossySegment, i int) bool { return s.fates[i] != destroyed && !loaded.serves(s, i) })
}
