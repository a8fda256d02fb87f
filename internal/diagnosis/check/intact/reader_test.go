package intact_test

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/stream/readonly"
	. "github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/assess"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestMain(m *testing.M) { fixture.Run(m) }

// batchSize is the number of bytes of each batch in a picture.
const batchSize = 573

// rows are replicas of a broker that has crashed.
type rows Rows

// replica is the partition of a row, in a run.
type replica struct {
	*Cluster
	store   *store.Store
	listing *logdir.Partition
	logs    []*intact.Log
}

func (all rows) check(t *testing.T, ask func(replica) string) {
	Rows(all).Check(t, func(c *Cluster) string {
		s := c.Open()
		p, err := s.Dirs()[0].Partitions[0].Open()
		c.Must(err)
		return ask(replica{c, s, p, intact.Logs(p.Logs(), p)})
	})
}

// read lists what a Reader returns and leaves out, in its order:
//
//	2                the batch with this first offset is returned
//	2 by bit         it was healed, in this way
//	2 moved          it was stored after higher offsets
//	2 after loss     something before it was lost
//	log-garbage 1-3  a range is left out for this reason, with its offsets if they are known
//	fails            the Reader returns an error
func (r replica) read(o intact.Options) string {
	var events []string
	o.OnLeft = func(l *intact.Left) {
		text := l.Reason
		if l.FirstOffset >= 0 {
			text += fmt.Sprintf(" %d-%d", l.FirstOffset, l.LastOffset)
		}
		events = append(events, text)
	}
	for e, err := range intact.Read(r.Context(), r.logs, o) {
		if err != nil {
			events = append(events, "fails")
			continue
		}
		text := fmt.Sprint(e.First)
		if e.Healed != nil {
			text += " by " + e.Healed.How
		}
		if e.Moved {
			text += " moved"
		}
		if e.AfterLoss {
			text += " after loss"
		}
		events = append(events, text)
	}
	return strings.Join(events, ", ")
}

func readWith(o intact.Options) func(replica) string {
	return func(r replica) string { return r.read(o) }
}

// where lists the offsets of the batches for which something holds, once the Reader has seen the whole log.
func where(o intact.Options, holds func(*intact.Entry) bool) func(replica) string {
	return func(r replica) string {
		reader := intact.NewReader(r.Context(), r.logs, o)
		defer reader.Close()
		var found []int64
		for _, e := range drain(r, reader) {
			if holds(e) {
				found = append(found, e.First)
			}
		}
		return fmt.Sprint(found)
	}
}

func drain(r replica, reader *intact.Reader) (all []*intact.Entry) {
	for {
		e, err := reader.Next()
		r.Must(err)
		if e == nil {
			return all
		}
		all = append(all, e)
	}
}

// stored rewrites the first log with its batches in another order.
func stored(order ...int) Change {
	return Do(func(c *Cluster) {
		batches := slices.Collect(slices.Chunk(c.Read(c.Path("0.log")), batchSize))
		var log []byte
		for _, i := range order {
			log = append(log, batches[i]...)
		}
		c.Apply(Write("0.log", log), Empty("0.*index"))
	})
}

// garble replaces the batch at an offset by bytes that are no batch.
func garble(offset int64) Change {
	return Edit(offset, func(b []byte) { copy(b, batchtest.Noise(1, len(b))) })
}

// nothingElse takes away the files that could confirm an offset.
var nothingElse = With{Remove("t-0/*.snapshot"), Empty("t-0/*index"), Checkpointed(None)}

// A Reader returns the intact batches in the order of their offsets, and reports the rest with the offsets that the neighbours show. "0,
// log-zero-hole 1-2, 3 after loss" means that it returns batch 0, leaves out the offsets 1 to 2 for that reason, and returns batch 3 with
// a mark that something before it was lost. "moved" marks a batch that it has sorted, and "fails" is an error.
func TestWhatAReaderLeavesOut(t *testing.T) {
	rows{
		{"nothing is damaged", "ab|c", nil, "0, 1, 2"},
		{"a gap is no fault", "a.c|d", nil, "0, 2, 3"},

		// Damaged or unreadable bytes are left out.
		{"a wrong checksum", "abc", With{Corrupt(1)}, "0, batch-crc-mismatch 1-1, 2 after loss"},
		{"two wrong checksums", "abcd", With{Corrupt(1), Corrupt(2)}, "0, batch-crc-mismatch 1-1, batch-crc-mismatch 2-2, 3 after loss"},
		{"a wrong checksum at the end of two logs", "ab|cd|e", With{Corrupt(1), Corrupt(3)}, "0, batch-crc-mismatch 1-1, 2 after loss, batch-crc-mismatch 3-3, 4 after loss"},
		{"the neighbours show that a damaged batch had offset 1, and not 77", "abc", With{Corrupt(1), Shift(1, 77)}, "0, batch-crc-mismatch 1-1, 2 after loss"},
		{"zeros", "abcd", With{Zero(1), Zero(2)}, "0, log-zero-hole 1-2, 3 after loss"},
		{"a zeroed first batch", "abc", With{Zero(0)}, "log-zero-hole 0-0, 1 after loss, 2"},
		{"zeros in two places", "abcde", With{Zero(1), Zero(3)}, "0, log-zero-hole 1-1, 2 after loss, log-zero-hole 3-3, 4 after loss"},
		{"zeros begin where those of the previous log end", "ab|cdef", With{Zero(1), Zero(4)}, "0, log-zero-tail 1-1, 2 after loss, 3, log-zero-hole 4-4, 5 after loss"},
		{"a torn end of a closed log", "abc|d", With{Tear(1)}, "0, log-torn-tail 1-2, 3 after loss"},
		{"a torn end of the newest log", "ab", With{Tear(1)}, "0, log-torn-tail 1-1"},
		{"a running broker is writing the torn end", "ab", With{Tear(1), nothingElse, Running}, "0, being-written 1-1"},
		{"a log that can't be opened", "a|b|c", With{Unreadable("1.log")}, "0, io-error, 2 after loss, fails"},

		// A duplicate is left out, and batches in the wrong order are sorted.
		{"a batch is there twice", "abc", With{stored(0, 1, 1, 2)}, "0, 1, duplicate 1-1, 2"},
		{"two batches were swapped", "abcd", With{stored(0, 2, 1, 3)}, "0, 1 moved, 2, 3"},
		{"two batches follow a later one", "abcde", With{stored(0, 3, 1, 2, 4)}, "0, 1 moved, 2 moved, 3, 4"},
		{"damage follows the swapped batches", "abcdef", With{stored(0, 2, 1, 3, 4, 5), Corrupt(4)}, "0, 1 moved, 2, 3, batch-crc-mismatch 4-4, 5 after loss"},

		// A batch whose base offset doesn't fit its neighbours or its segment is left out.
		{"an offset is too high", "abc", With{Shift(1, 77)}, "0, out-of-place 1-1, 2 after loss"},
		{"an offset is too low", "abcde", With{Shift(3, 0)}, "0, 1, 2, out-of-place 3-3, 4 after loss"},
		{"another batch 1 follows batch 2, and no offset is free for it", "abc", With{batch(1, 1), batch(3, 3), nothingElse}, "0, 1, 2, out-of-place, 3 after loss"},
		{"an offset is below its segment", "a.|cde", With{Shift(3, 1)}, "0, 2, out-of-place 3-3, 4 after loss"},
		{"a log repeats a batch of the previous one", "a|b", With{Copy("0.log", "1.log"), Append("1.log", batchtest.OneRecord(1))}, "0, duplicate 0-0, 1"},
		{"the last offset is too high", "ab", With{Shift(1, 4097)}, "0, out-of-place 1-1"},
		{"a repair's placeholder may follow a gap", "a", With{Append("0.log", evidence.Placeholder("t-0", 4097, 0, 1))}, "0, 4097"},
	}.check(t, readWith(intact.Options{}))
}

// A crash often tears the last unflushed batch. A Reader with an Assessor, which knows how the broker stopped, reports that as
// being-written instead of as damage (log-torn-tail), so that sanity-check passes it. The result lists the offsets of the returned
// batches, and each range that is left out with its reason.
func TestAnEndThatIsExpectedAfterACrash(t *testing.T) {
	unflushed := With{nothingElse, Checkpointed(1)}
	rows{
		{"a torn batch", "ab", With{Tear(1), unflushed}, "0, being-written 1-1"},
		{"a torn batch after a shutdown", "ab", With{Tear(1), Stopped}, "0, log-torn-tail 1-1"},
		{"no crash explains the damage before the torn batch", "abc", With{Corrupt(1), Tear(2), unflushed}, "0, batch-crc-mismatch 1-1, log-torn-tail 2-2"},
		{"a wrong checksum", "abc", With{Corrupt(1), unflushed}, "0, batch-crc-mismatch 1-1, 2 after loss"},
	}.check(t, func(r replica) string { return r.read(intact.Options{Assessor: assess.In(r.store)}) })
}

// epoch overwrites the leader epoch of the batch at an offset, which no checksum covers.
func epoch(offset int64, to uint32) Change {
	return Edit(offset, func(b []byte) { binary.BigEndian.PutUint32(b[12:], to) })
}

// With Heal, a Reader corrects one flipped bit in a batch, and leaves out any greater damage. The result lists the offsets of the
// returned batches, and each range that is left out with its reason. "1 by bit" is the corrected batch at offset 1.
func TestHealing(t *testing.T) {
	rows{
		// The checksum shows which bit has flipped.
		{"a flipped bit", "abc", With{Flip(1)}, "0, 1 by bit, 2"},
		{"the first batch", "ab", With{Flip(0)}, "0 by bit, 1"},
		{"the last batch", "ab", With{Flip(1)}, "0, 1 by bit"},
		{"two batches in a row", "abcd", With{Flip(1), Flip(2)}, "0, 1 by bit, 2 by bit, 3"},
		{"more than a bit", "abc", With{Corrupt(1)}, "0, batch-crc-mismatch 1-1, 2 after loss"},
		{"damage precedes the healed batch", "abcd", With{Corrupt(1), Flip(2)}, "0, batch-crc-mismatch 1-1, 2 by bit after loss, 3"},
		{"damage follows the healed batch", "abcd", With{Flip(1), Corrupt(2)}, "0, 1 by bit, batch-crc-mismatch 2-2, 3 after loss"},
		{"garbage follows the healed batch", "abcd", With{Flip(1), garble(2)}, "0, 1 by bit, batch-crc-mismatch 2-2, 3 after loss"},
		{"another log has damage at the same position", "ab|cde", With{Corrupt(1), Flip(3)}, "0, batch-crc-mismatch 1-1, 2 after loss, 3 by bit, 4"},
		{"a batch with an offset below its segment isn't healed", "a.|cd", With{Flip(2), Shift(2, 1)}, "0, batch-crc-mismatch 2-2, 3 after loss"},

		// No checksum covers the base offset, so the neighbours show the bit. 65 differs from 1 in one bit, and 97 in two.
		{"a bit of the base offset", "abc", With{Shift(1, 65)}, "0, 1 by bit, 2"},
		{"two bits of the base offset", "abc", With{Shift(1, 97)}, "0, out-of-place 1-1, 2 after loss"},
		{"a bit of both the offset and the value", "abc", With{Flip(1), Shift(1, 65)}, "0, out-of-place 1-1, 2 after loss"},
		{"a bit of the offset of a compressed message", "", With{Write("0.log", slices.Concat(wrapper(0, 1), wrapper(66, 67), wrapper(4, 5)))}, "0, 2 by bit, 4"},

		// A leader epoch is only corrected between two batches of the same epoch, here 0. Otherwise it stays as it is.
		{"a bit of the leader epoch", "abc", With{epoch(1, 4)}, "0, 1 by bit, 2"},
		{"two bits of the leader epoch", "abc", With{epoch(1, 5)}, "0, 1, 2"},
		{"a new leader has written the rest", "a/bc", nil, "0, 1, 2"},
		{"a bit of the first batch's epoch", "ab", With{epoch(0, 4)}, "0, 1"},
		{"a bit of the last batch's epoch", "ab", With{epoch(1, 4)}, "0, 1"},
	}.check(t, readWith(intact.Options{Heal: true}))
}

// The batch at offset 1 has three records, and the second one is damaged in more than a bit. Heal alone leaves it out. The option
// Unproved returns it as it is if all records can be read ("1 by unproved"), but still reports the damage. Rescue returns a new batch of
// its other records ("1 by records"). The result lists the offsets of the returned batches, and each range that is left out with its
// reason.
func TestBatchesThatNoChecksumConfirms(t *testing.T) {
	value := strings.Repeat("v", 50)
	const recordSize = 58
	// withDamage overwrites the second record from a position in it, and appends a batch with the offset next.
	withDamage := func(at int, next int64) With {
		batch := batchtest.NewBatch(1, 1000, batchtest.KV("a", value), batchtest.KV("b", value), batchtest.KV("c", value)).Encode()
		copy(batch[recordbatch.HeaderSize+recordSize+at:], "\xff\xff\xff")
		return With{Append("0.log", batch), Append("0.log", batchtest.OneRecord(next))}
	}
	inValue, inLength := withDamage(20, 4), withDamage(0, 4)
	rows{
		{"all records can be read", "a", inValue, "0, batch-crc-mismatch 1-3, 4 after loss"},
		{"one record can't be read", "a", inLength, "0, batch-crc-mismatch 1-3, 4 after loss"},
	}.check(t, readWith(intact.Options{Heal: true}))
	rows{
		{"Unproved returns the readable batch", "a", inValue, "0, 1 by unproved, batch-crc-mismatch 1-3, 4 after loss"},
		{"it is left out if it overlaps the next batch, at offset 3", "a", withDamage(20, 3), "0, batch-crc-mismatch 1-2, 3 after loss"},
		{"the unproved batch ends the log", "ab", With{Edit(1, func(b []byte) { copy(b[100:], "damage") })}, "0, 1 by unproved, batch-crc-mismatch 1-1"},
	}.check(t, readWith(intact.Options{Unproved: true}))
	rows{
		{"Rescue keeps the two other records", "a", inLength, "0, 1 by records, 4"},
	}.check(t, readWith(intact.Options{Heal: true, Rescue: true}))
}

// After the last batch, a Reader sums up the log. The result has how the log ends, the end offset of the last segment with signs of
// compaction (or 0), and the number of batches with one flipped bit, which could be corrected. So "intact 4 0" ends in an intact batch,
// looks compacted below offset 4, and has nothing to correct.
func TestWhatAReaderSaysAtTheEnd(t *testing.T) {
	rows{
		{"an intact log", "ab|c", nil, "intact 0 0"},
		{"the log ends in damage", "ab", With{Corrupt(1)}, "damaged 0 0"},
		{"a batch follows the damage", "abc", With{Corrupt(1)}, "intact 0 0"},
		{"a bit of the last base offset is flipped", "ab", With{Shift(1, 4097)}, "out of place 0 1"},
		{"the log ends with a duplicate", "ab", With{stored(0, 1, 1)}, "intact 0 0"},
		{"a bit is flipped", "abc", With{Flip(1)}, "intact 0 1"},
		{"a segment has a gap", "a.c.|e", nil, "intact 4 0"},
		{"a segment has an emptied batch", "(A)b|c", nil, "intact 2 0"},
		{"a gap between segments is no sign of compaction", "a.|c", nil, "intact 0 0"},
	}.check(t, func(r replica) string {
		reader := intact.NewReader(r.Context(), r.logs, intact.Options{CountHealable: true})
		defer reader.Close()
		drain(r, reader)
		end := "intact"
		switch {
		case reader.EndsDamaged():
			end = "damaged"
		case reader.EndsOutOfPlace():
			end = "out of place"
		}
		return fmt.Sprint(end, " ", reader.GapsBelow(), " ", reader.Healable().Batches)
	})
}

// Damaged batches with plausible headers can only hide the base offsets from their first to their last. Any other damage may hide any
// offset. The result lists the intact batches that follow damage which may hide a batch at offset 3.
func TestWhatDamageMayHide(t *testing.T) {
	rows{
		{"there is no damage", "ab..e", nil, "[]"},
		{"the damaged batch had offset 3", "a..de", With{Corrupt(3)}, "[4]"},
		{"the damaged batch had another offset", "ab..e", With{Corrupt(1)}, "[]"},
		{"two damaged batches surround offset 3", "ab..ef", With{Corrupt(1), Corrupt(4)}, "[5]"},
		{"two damaged batches precede offset 3", "abc.e", With{Corrupt(1), Corrupt(2)}, "[]"},
		{"the damage is garbage", "ab..e", With{garble(1)}, "[4]"},
		{"garbage begins the log", "a...e", With{garble(0)}, "[4]"},
		{"a damaged batch follows garbage", "abc.e", With{garble(1), Corrupt(2)}, "[4]"},
		{"garbage follows a damaged batch", "abc.e", With{Corrupt(1), garble(2)}, "[4]"},
		{"the damaged header goes back", "abc.e", With{Corrupt(2), Shift(2, 1)}, "[4]"},
		{"the damaged header reaches the next batch", "ab..e", With{Corrupt(1), Shift(1, 4)}, "[4]"},
	}.check(t, where(intact.Options{MayBeCompacted: true}, func(e *intact.Entry) bool { return e.MayHide(3) }))
}

// Intact batches between two unrecognisable ranges may only be the value of a damaged record. A record may itself contain batches, so
// their checksums don't prove that they belong to the log. The result lists the offsets of such batches.
func TestWhichBatchesAreUnproved(t *testing.T) {
	rows{
		{"garbage is on both sides", "abcde", With{garble(1), garble(3)}, "[2]"},
		{"garbage is on one side", "abc", With{garble(1)}, "[]"},
		{"the damage on both sides is recognisable as batches", "abcde", With{Corrupt(1), Corrupt(3)}, "[]"},
		{"the checksum proves a correction", "abc", With{Flip(1)}, "[]"},
	}.check(t, where(intact.Options{Heal: true}, func(e *intact.Entry) bool { return !e.Proved() }))
}

// A batch with gaps on both sides has no neighbour that confirms its offset (OffsetUnconfirmed). And a batch only counts as following a
// gap (AfterGap) if its own file skips offsets without damage. The result lists the offsets of these batches.
func TestGapsBesideABatch(t *testing.T) {
	rows{
		// OffsetUnconfirmed
		{"gaps on one side", "a.cd.fg", nil, "[]"},
		{"gaps on both sides", "a.c.ef", nil, "[2]"},
	}.check(t, where(intact.Options{MayBeCompacted: true}, (*intact.Entry).OffsetUnconfirmed))
	rows{
		// AfterGap
		{"a gap in a file", "a.c|d", nil, "[2]"},
		{"a gap between files", "a.|cd", nil, "[]"},
		{"damage", "abc", With{Corrupt(1)}, "[]"},
	}.check(t, where(intact.Options{}, (*intact.Entry).AfterGap))
}

// A Reader can begin at an offset or a byte position. It skips earlier segments, and earlier batches as far as the index allows. What it
// skips is neither damage nor a gap. The result lists the offsets of the returned batches, and each range that is left out with its
// reason.
func TestReadingAPartOfALog(t *testing.T) {
	rows{
		// The reading begins at offset 4.
		{"the index leads to the offset", "ab|cdef", nil, "4, 5"},
		{"the offset begins a segment", "ab|cd|ef", nil, "4, 5"},
		{"the segment has no index", "ab|cdef", With{Remove("2.index")}, "2, 3, 4, 5"},
		{"damage before the offset isn't read", "ab|cdef", With{Corrupt(0), Corrupt(2)}, "4, 5"},
	}.check(t, readWith(intact.Options{From: 4}))
	rows{
		// The reading begins at the position of the third batch.
		{"from a position", "abcd", nil, "2, 3"},
		{"the batch at the position is damaged", "abcd", With{Corrupt(2)}, "batch-crc-mismatch 2-2, 3 after loss"},
	}.check(t, readWith(intact.Options{FromPosition: 2 * batchSize}))
	rows{
		// The reading begins at offset 2, and the result lists the batches that follow a gap.
		{"the skipped batches are no gap", "abcd", nil, "[]"},
		{"a log that is read whole shows its gap", ".bcd", With{Empty("0.index")}, "[1]"},
	}.check(t, where(intact.Options{From: 2}, (*intact.Entry).AfterGap))
	rows{
		// Only the first log is read, but the name of the second one still limits its offsets.
		{"a batch reaches into a segment that isn't read", "abc|d", With{Rename("3.log", "2.log"), nothingElse}, "0, 1, out-of-place 2-2"},
	}.check(t, func(r replica) string {
		r.logs = intact.Logs(r.listing.Logs()[:1], r.listing)
		return r.read(intact.Options{})
	})
}

// The first log stands for a disk image, in which a search has found byte ranges with batches. A Reader reads only those ranges, and the
// result lists the offsets of the batches that it returns. "by bit" marks a corrected bit, and "after loss" a batch after skipped bytes.
func TestCarvedLogs(t *testing.T) {
	type parts = [][2]int64 // positions
	carved := func(logs ...parts) func(replica) string {
		return func(r replica) string {
			r.logs = nil
			for _, log := range logs {
				var ranges []intact.Range
				for _, part := range log {
					ranges = append(ranges, intact.Range{File: r.Path("0.log"), Position: part[0], EndPosition: part[1]})
				}
				r.logs = append(r.logs, intact.Carved(r.store.FS(), ranges))
			}
			return r.read(intact.Options{Heal: true, LookAhead: true})
		}
	}
	rows{
		{"one range has the second and third batch", "abcd", nil, "1, 2"},
		{"the last batch of the range has a flipped bit", "abcd", With{Flip(2)}, "1, 2 by bit"},
	}.check(t, carved(parts{{batchSize, 3 * batchSize}}))
	rows{{"two ranges skip the second batch", "abcd", nil, "0, 2 after loss"}}.check(t, carved(parts{{0, batchSize}}, parts{{2 * batchSize, 3 * batchSize}}))
	rows{{"the two pieces of batch 1 are joined across another batch", "ab", With{stored(1, 0, 1)}, "1"}}.check(t, carved(parts{{0, 100}, {2*batchSize + 100, 3 * batchSize}}))
}

// A repair needs evidence that no transaction marker was lost. A damaged batch only gives that if its header fits its neighbours, and
// neither its size nor its attributes are a marker's. The result has the number of such batches, so "0 damaged" also stands for damage
// that may hide a marker. It ends with the log's end offset, which is -1 unless the last batch is intact.
func TestRemainsOf(t *testing.T) {
	const attributes, markerBits = 22, 0x30 // the low byte of a batch's attributes, and its transactional and control bits
	rows{
		{"an intact log", "ab", nil, "0 damaged, end 2"},
		{"an empty log", "", nil, "0 damaged, end -1"},
		{"a damaged data batch", "abc", With{Corrupt(1)}, "1 damaged, end 3"},
		{"the damaged batch is the last one", "ab", With{Corrupt(1)}, "1 damaged, end -1"},
		{"the damaged batch's offset is too high", "abc", With{Corrupt(1), Shift(1, 77)}, "0 damaged, end 3"},
		{"the damaged batch's offset is too low", "abcd", With{Corrupt(2), Shift(2, 0)}, "0 damaged, end 4"},
		{"a damaged marker", "A+c", With{Corrupt(1)}, "0 damaged, end 3"},
		{"a marker with damaged attributes", "A+c", With{Edit(1, func(b []byte) { b[attributes] = 0 })}, "0 damaged, end 3"},
		{"a data batch with a marker's attributes", "abc", With{Edit(1, func(b []byte) { b[attributes] = markerBits })}, "0 damaged, end 3"},
		{"garbage", "abc", With{garble(1)}, "0 damaged, end 3"},
		{"garbage follows a damaged batch", "abcd", With{Corrupt(1), garble(2)}, "0 damaged, end 4"},
	}.check(t, func(r replica) string {
		remains := intact.RemainsOf(r.Context(), r.listing.Segments[0].Log, 0)
		return fmt.Sprintf("%d damaged, end %d", len(remains.Data), remains.End)
	})
}

// A Cursor continues where its last portion has ended. The test reads up to offset 1, skips offset 2, reads up to 4, and peeks at the
// next batch. The result has the offsets of these three portions, separated by "|".
func TestACursorReadsInPortions(t *testing.T) {
	rows{
		{"a longer log", "abcdef", nil, "0 1 | 3 4 | 5"},
		{"a shorter log", "abcd", nil, "0 1 | 3 |"},
		{"a log that can't be opened", "ab|c", With{Unreadable("2.log")}, "0 1 | | fails"},
	}.check(t, func(r replica) string {
		cursor := intact.NewCursor(intact.Read(r.Context(), r.logs, intact.Options{}))
		defer cursor.Stop()
		var words []string
		for _, upTo := range []int64{1, 4} {
			for e := range cursor.UpTo(upTo) {
				words = append(words, fmt.Sprint(e.First))
			}
			words = append(words, "|")
			cursor.SkipUpTo(2)
		}
		if next := cursor.Peek(); next != nil {
			words = append(words, fmt.Sprint(next.First))
		}
		if cursor.Err != nil {
			words = append(words, "fails")
		}
		return strings.Join(words, " ")
	})
}

// Batch 1 is zeroed. Zeros may reach into the next base offset, so the batch that says 2 may have had 258 (0x0102). It is left out as
// out-of-place if the log has room for it at 258, and nothing confirms the 2. then(n) appends a batch with the offset n. The result lists
// the offsets of the returned batches, and each range that is left out with its reason.
func TestAnOffsetAfterZeros(t *testing.T) {
	then := func(offset int64) Change {
		return With{Zero(1), nothingElse, Append("0.log", batchtest.OneRecord(offset))}
	}
	rows{
		{"the next batch confirms the offset", "abc", With{then(3)}, "0, log-zero-hole 1-1, 2 after loss, 3"},
		{"the next batch leaves no room for 258", "abc", With{then(258)}, "0, log-zero-hole 1-1, 2 after loss, 258"},
		{"the next batch leaves room for 258", "abc", With{then(259)}, "0, log-zero-hole 1-1, out-of-place 2-2, 259 after loss"},
		{"no batch follows", "abc", With{Zero(1), nothingElse}, "0, log-zero-hole 1-1, 2 after loss"},
		{"a snapshot confirms the offset", "abc", With{then(259), Write("3.snapshot", batchtest.Snapshot())}, "0, log-zero-hole 1-1, 2 after loss, 259"},
		{"other damage leaves the offset alone", "abc", With{garble(1), nothingElse, Append("0.log", batchtest.OneRecord(259))}, "0, log-garbage 1-1, 2 after loss, 259"},
	}.check(t, readWith(intact.Options{MayBeCompacted: true}))
}

// OnMisfit gets the intact batches that are left out because their offsets don't fit, so that a repair can give them another place. A
// duplicate needs none. The result lists the stored offsets of the batches that it gets.
func TestWhichBatchesAreMisfits(t *testing.T) {
	rows{
		{"a wrong offset", "abc", With{Shift(1, 77)}, "[77]"},
		{"a duplicate", "abc", With{stored(0, 1, 1, 2)}, "[]"},
	}.check(t, func(r replica) string {
		var misfits []int64
		r.read(intact.Options{OnMisfit: func(e *intact.Entry) { misfits = append(misfits, e.First) }})
		return fmt.Sprint(misfits)
	})
}

// If files are given without their partition directory, only their names tell where each log begins and ends. The result has each log's
// base offset and the next base offset (-1 for none), or "unnamed". Each log also reports the allocated bytes of its file.
func TestLogsOfSingleFiles(t *testing.T) {
	c := Changed(t, "ab|c", Copy("0.log", "t-0/-0000000000000000005.log"))
	for names, want := range map[string]string{
		"2.log 0.log":                  "0 to 2, 2 to -1",
		"0.log":                        "0 to -1",
		"t-0/-0000000000000000005.log": "unnamed", // a base offset can't be negative
		"0.index":                      "unnamed", // an index is no log
	} {
		var files []logdir.Entry
		for name := range strings.FieldsSeq(names) {
			target, err := c.Open().FS().Open(c.Path(name))
			c.Must(err)
			files = append(files, *target.File)
		}
		var got []string
		for _, log := range intact.Logs(files, nil) {
			got = append(got, Those(If(log.Named, fmt.Sprint(log.BaseOffset, " to ", log.NextBaseOffset)), If(!log.Named, "unnamed")))
			if log.AllocatedBytes() != log.Entry().AllocatedBytes {
				t.Errorf("%s has %d bytes", log.Path, log.AllocatedBytes())
			}
		}
		if strings.Join(got, ", ") != want {
			t.Errorf("%s: got %q, want %q", names, got, want)
		}
	}
}

// These calls must not panic: releasing a nil Entry, leaving out an Entry that no Reader has read, and listing the logs of an empty
// partition.
func TestNilAndEmptyAreHarmless(t *testing.T) {
	(*intact.Entry)(nil).Release()
	intact.Made(batchtest.OneRecord(0)).LeaveOut(intact.Duplicate, "it has no reader to report to")
	if logs := intact.Logs(nil, new(logdir.Partition)); len(logs) > 0 {
		t.Error(logs)
	}
}

// The broker has appended again after a failed append, so the offsets go back. again(1, 2) appends new batches with these offsets. They
// replace the earlier ones, which are left out as "overlap", and take over their mark "after loss". Identical batches are only
// duplicates. The result lists the offsets of the returned batches, and each range that is left out with its reason.
func TestALogThatGoesBack(t *testing.T) {
	again := func(offsets ...int64) (changes With) {
		for _, offset := range offsets {
			changes = append(changes, Append("0.log", batchtest.OneRecord(offset)))
		}
		return With{changes, nothingElse}
	}
	rows{
		{"new batches replace the last two", "abc", again(1, 2, 3), "0, overlap 1-1, overlap 2-2, 1, 2, 3"},
		{"the earlier batches follow a gap", "a.cd", again(2, 3, 4), "0, overlap 2-2, overlap 3-3, 2, 3, 4"},
		{"the log only repeats batches", "abcd", With{stored(0, 1, 2, 1, 2, 3)}, "0, 1, 2, duplicate 1-1, duplicate 2-2, 3"},
		{"damage precedes a replaced batch", "abc", With{Corrupt(1), again(2, 3)}, "0, batch-crc-mismatch 1-1, overlap 2-2, 2 after loss, 3"},
		{"damage precedes a replaced series", "abcd", With{Corrupt(1), again(2, 3, 4)}, "0, batch-crc-mismatch 1-1, overlap 2-2, overlap 3-3, 2 after loss, 3, 4"},
	}.check(t, readWith(intact.Options{LookAhead: true}))
}

// wrapper returns a compressed v1 message with records at these offsets. Its header has only the last one.
func wrapper(offsets ...int64) []byte {
	var messages []batchtest.Message
	for _, offset := range offsets {
		messages = append(messages, batchtest.V1(offset, 1, nil, nil))
	}
	return batchtest.NewWrapper(1, batchtest.Snappy, batchtest.Compression{}, messages...).Append(nil)
}

// firstBatch reads the whole replica, and returns its first batch.
func (r replica) firstBatch() *intact.Entry {
	reader := intact.NewReader(r.Context(), r.logs, intact.Options{})
	r.Cleanup(reader.Close)
	return drain(r, reader)[0]
}

// The header of a compressed v1 message has only its last offset, so a Reader decodes it to find the first one, and whether records
// are missing. The result is its range of offsets.
func TestTheOffsetsOfACompressedMessage(t *testing.T) {
	rows{
		{"the message has all records", "", With{Write("0.log", wrapper(0, 1, 2))}, "0-2"},
		{"the cleaner has removed a record", "", With{Write("0.log", wrapper(0, 2))}, "0-2, compacted"},
	}.check(t, func(r replica) string {
		e := r.firstBatch()
		return Those(If(true, fmt.Sprint(e.First, "-", e.Last)), If(e.Compacted(), "compacted"))
	})
}

// Two replicas' batches agree if compaction may explain their difference. Unlike a batch of v2, a compressed v1 message loses its last
// offset if the cleaner removes that record. So the offsets 0-1 disagree with 0-2 in a log that isn't compacted (false), but agree in one
// that is compacted below offset 3 (true).
func TestCompressedMessagesWithOtherOffsetsMayAgree(t *testing.T) {
	rows{{"only below the cleaner's offset", "", With{Write("0.log", wrapper(0, 1))}, "false true"}}.check(t, func(r replica) string {
		e, longer := r.firstBatch(), &intact.Entry{First: 0, Last: 2}
		return fmt.Sprint(e.Agrees(longer, 0), e.Agrees(longer, 3))
	})
}

// A loop over a cursor may break, and Go would panic if the iterator went on. After a break at batch 0, the cursor's next batch is 1.
func TestTheCallerCanStopReading(t *testing.T) {
	rows{{"at the first batch", "ab", nil, "1"}}.check(t, func(r replica) string {
		cursor := intact.NewCursor(intact.Read(r.Context(), r.logs, intact.Options{}))
		defer cursor.Stop()
		for range cursor.UpTo(1) {
			break
		}
		return fmt.Sprint(cursor.Peek().First)
	})
}

// Zeros may have cleared a part of the next base offset. That batch is only kept if a neighbour confirms its offset, or leaves no room
// for a higher one. afterZeros appends zeros and then batches with these offsets. The result lists the offsets of all batches that are
// kept.
func TestWhatConfirmsAnOffsetAfterZeros(t *testing.T) {
	afterZeros := func(offsets ...int64) With {
		changes := With{Zeros("0.log", 100), Empty("t-0/*index"), Checkpointed(None)}
		for _, offset := range offsets {
			changes = append(changes, Append("0.log", batchtest.OneRecord(offset)))
		}
		return changes
	}
	rows{
		{"the offset continues the batch before the zeros", "a", afterZeros(1, 600), "[0 1 600]"},
		{"the offset has gaps on both sides", "a", afterZeros(2, 600), "[0 600]"},
		{"the offset is zero, and nothing follows", "", afterZeros(0), "[]"},
		{"the name of the next segment leaves no room", "a", With{afterZeros(2), Write("4.log", slices.Concat(batchtest.OneRecord(600), batchtest.OneRecord(601)))}, "[0 2 600 601]"},
		{"the offset is zero, and the next batch continues it", "", afterZeros(0, 1), "[0 1]"},
	}.check(t, where(intact.Options{MayBeCompacted: true}, func(*intact.Entry) bool { return true }))
}

// batch appends a batch with the offsets from first to last to the first log.
func batch(first, last int64) Change {
	records := slices.Repeat([]batchtest.Record{batchtest.KV("k", "v")}, int(last-first+1))
	return Append("0.log", batchtest.NewBatch(first, 1, records...).Encode())
}

// The third batch begins with the last offset of the second one, and is left out. If there is room for it before the fourth batch, its
// base offset counts as damaged, and its records as lost. The result lists the first offsets of the returned batches, and the range that
// is left out with its reason.
func TestABatchThatOverlapsItsPredecessor(t *testing.T) {
	overlapping := With{batch(0, 2), batch(3, 8), batch(8, 9)}
	rows{
		{"the log continues from the third batch", "", With{overlapping, batch(10, 10)}, "0, 3, overlap 8-9, 10"},
		{"the third batch would exactly fit", "", With{overlapping, batch(11, 11)}, "0, 3, out-of-place 9-10, 11 after loss"},
		{"there is more room than the third batch needs", "", With{overlapping, batch(20, 20), batch(21, 21)}, "0, 3, out-of-place 9-19, 20 after loss, 21"},
	}.check(t, readWith(intact.Options{}))
}

// Offset 1 is missing, and a batch that has it is stored at the end. It is moved into the gap if it fits, and is in the same segment.
// The result lists the offsets of the moved batches.
func TestWhichBatchesFillAnEarlierGap(t *testing.T) {
	rows{
		{"the batch fits exactly", "a.cd", With{batch(1, 1)}, "[1]"},
		{"the batch reaches past the gap", "a.cd", With{batch(1, 2)}, "[]"},
		{"the batch is in a later segment", "a.c|d", With{Append("3.log", batchtest.OneRecord(1))}, "[]"},
	}.check(t, where(intact.Options{}, func(e *intact.Entry) bool { return e.Moved }))
}

// One flipped bit turns offset 1 into 5. Without gaps, 0, 5, 2, 3 has only one correction, so the batch is healed and nothing is reported
// (""). But 0, 5, 2, 9 may have been 0, 1, 2, 9 as well as 0, 5, 6, 9. Then neither batch is healed, and the report says that the other
// one may be wrong. The result lists the phrases of that report.
func TestEitherOfTwoBatchesMayHaveTheWrongOffset(t *testing.T) {
	rows{
		{"the log has no gap", "abcd", With{Shift(1, 5), nothingElse}, ""},
		{"the log has room for both corrections", "abc......j", With{Shift(1, 5), nothingElse}, "probably damaged, may be the wrong one instead"},
	}.check(t, func(r replica) string {
		var messages string
		o := intact.Options{Heal: true, MayBeCompacted: true, OnLeft: func(l *intact.Left) { messages += l.Message }}
		reader := intact.NewReader(r.Context(), r.logs, o)
		defer reader.Close()
		drain(r, reader)
		return Phrases(messages, "probably damaged", "may be the wrong one instead")
	})
}

// unnamed replaces the logs of a replica by copies whose names have negative offsets, which no segment has.
func (r replica) unnamed() replica {
	var files []logdir.Entry
	for i, log := range r.logs {
		name := fmt.Sprintf("../%d.log", i-len(r.logs))
		r.Apply(Write(name, r.Read(log.Path)))
		target, err := r.store.FS().Open(r.Path(name))
		r.Must(err)
		files = append(files, *target.File)
	}
	r.logs = intact.Logs(files, nil)
	return r
}

// Without a base offset in the file's name, only an earlier batch of the same file shows which offsets damage had. Otherwise the report
// has the stored offset, here 77. The test reads the logs under such names. The result lists the offsets of the returned batches, and
// each range that is left out with its reason.
func TestFilesThatArentNamedLikeSegments(t *testing.T) {
	rows{
		{"a damaged header follows a batch", "abc", With{Corrupt(1), Shift(1, 77)}, "0, batch-crc-mismatch 1-1, 2 after loss"},
		{"a damaged header begins the file", "abc", With{Corrupt(0), Shift(0, 77)}, "batch-crc-mismatch 77-77, 1 after loss, 2"},
		{"a damaged header begins a later file", "a|bc", With{Corrupt(1), Shift(1, 77)}, "0, batch-crc-mismatch 77-77, 2 after loss"},
		{"a wrong offset follows a batch", "abcd", With{Shift(1, 77)}, "0, out-of-place 1-1, 2 after loss, 3"},
		{"a wrong offset begins the file", "abcd", With{Shift(0, 77)}, "out-of-place 77-77, 1 after loss, 2, 3"},
		{"only the next file contradicts a wrong offset", "ab|cd", With{Shift(1, 77)}, "0, out-of-place 1-1, 2 after loss, 3"},
	}.check(t, func(r replica) string { return r.unnamed().read(intact.Options{}) })
	rows{{"From: 2 skips nothing, because such a file has no index", "abcd", nil, "0, 1, 2, 3"}}.check(t, func(r replica) string {
		return r.unnamed().read(intact.Options{From: 2})
	})
	// The result lists the batches that follow a gap.
	rows{{"a first offset above 0 is no gap", "~~cd", nil, "[]"}}.check(t, func(r replica) string {
		return where(intact.Options{}, (*intact.Entry).AfterGap)(r.unnamed())
	})
}

// Logs gets only the .log, without its partition (nil). A Reader that begins at offset 2 still finds the .index beside it, and so skips
// the batches 0 and 1.
func TestASegmentThatIsGivenAloneUsesItsIndex(t *testing.T) {
	rows{{"from offset 2", "abcd", nil, "2, 3"}}.check(t, func(r replica) string {
		r.logs = intact.Logs(r.listing.Logs(), nil)
		return r.read(intact.Options{From: 2})
	})
}

// The Reader has corrected a bit in the batch at offset 2. If another replica has that batch intact, GiveWay drops the corrected one, and
// reports only its own bytes as left out. The result is their range in units of batchSize, so "2 to 3" is exactly the third batch.
func TestAHealedBatchGivesWayToAnUntouchedOne(t *testing.T) {
	rows{
		{"the healed batch is the only damage", "abcde", With{Flip(2)}, "2 to 3"},
		{"both neighbours are damaged too", "abcde", With{Corrupt(1), Flip(2), Corrupt(3)}, "2 to 3"},
	}.check(t, func(r replica) string {
		var reported []string
		o := intact.Options{Heal: true, OnLeft: func(l *intact.Left) {
			reported = append(reported, fmt.Sprint(l.Position/batchSize, " to ", l.EndPosition/batchSize))
		}}
		reader := intact.NewReader(r.Context(), r.logs, o)
		defer reader.Close()
		batches := drain(r, reader)
		reported = nil
		for _, e := range batches {
			e.GiveWay(new(intact.Entry))
		}
		return strings.Join(reported, ", ")
	})
}

// To bound its memory, a Reader only scans a limited number of batches (its window) ahead. The test takes one batch. The result is
// whether the Reader has already come to the second log, which shows because that log can't be opened.
func TestAReaderOnlyScansALittleAhead(t *testing.T) {
	rows{
		{"the first log is short", "a|b", With{Unreadable("1.log")}, "true"},
		{"the first log is longer than the window", strings.Repeat("a", 200) + "|b", With{Unreadable("200.log")}, "false"},
	}.check(t, func(r replica) string {
		reader := intact.NewReader(r.Context(), r.logs, intact.Options{})
		_, err := reader.Next()
		r.Must(err)
		reader.Close()
		return fmt.Sprint(reader.Failure() != nil)
	})
}

// badFirstSector is a file whose first sector can't be read.
type badFirstSector struct{ logdir.Opened }

func (f badFirstSector) ReadAt(p []byte, position int64) (int, error) {
	if position < readonly.Sector {
		return 0, errors.New("input/output error")
	}
	return f.Opened.ReadAt(p, position)
}

// The unreadable first sector of the log has 4096 bytes, and so ends inside the batch at offset 7, whose rest is garbage. The neighbours
// only show the offsets of both ranges together, so each is reported as 0-7. The Reader returns the later batches, and fails at the end.
func TestABadSectorOnlyCostsItsBatches(t *testing.T) {
	badSector := Do(func(c *Cluster) {
		c.Options.Open = func(path string) (logdir.Opened, int64, error) {
			f, size, err := readonly.Open(path)
			if err == nil && path == c.Path("0.log") {
				return badFirstSector{f}, size, nil
			}
			return f, size, err
		}
	})
	rows{
		{"the later batches are read", "abcdefghij", With{badSector}, "io-error 0-7, log-garbage 0-7, 8 after loss, 9, fails"},
		{"other damage keeps its reason", "abcdefghijk", With{badSector, Corrupt(9)}, "io-error 0-7, log-garbage 0-7, 8 after loss, batch-crc-mismatch 9-9, 10 after loss, fails"},
	}.check(t, readWith(intact.Options{}))
}

// A Reader reports how many batches a damaged range had. A batch with a wrong checksum still has its header, and counts as one. Garbage
// shows no batch, and counts as none. The result has that number for each range that is left out.
func TestOnlyDamageWithAHeaderCountsAsABatch(t *testing.T) {
	rows{
		{"a wrong checksum", "abc", With{Corrupt(1)}, "[1]"},
		{"garbage", "abc", With{garble(1)}, "[0]"},
	}.check(t, func(r replica) string {
		var counts []int64
		reader := intact.NewReader(r.Context(), r.logs, intact.Options{OnLeft: func(l *intact.Left) { counts = append(counts, l.Batches) }})
		defer reader.Close()
		drain(r, reader)
		return fmt.Sprint(counts)
	})
}

// On a disk image, a batch may be stored in two pieces, and its Entry must have the positions of both. The file has the batches 1, 0, 1.
// The test takes the first 100 bytes of batch 1 from its first copy, and the rest from its second copy, at 2*573 + 100 = 1246.
func TestABatchInTwoPiecesKnowsWhereBothAre(t *testing.T) {
	rows{{"another batch is between the pieces", "ab", With{stored(1, 0, 1)}, "0 to 100, and from 1246"}}.check(t, func(r replica) string {
		r.logs = []*intact.Log{intact.Carved(r.store.FS(), []intact.Range{
			{File: r.Path("0.log"), Position: 0, EndPosition: 100},
			{File: r.Path("0.log"), Position: 2*batchSize + 100, EndPosition: 3 * batchSize},
		})}
		e := r.firstBatch()
		return fmt.Sprint(e.FromPosition, " to ", e.ToPosition, ", and from ", e.Rest.Position)
	})
}

// A Reader reads ahead until the waiting batches (its window) have 8 MiB, but always takes at least two. The result is how many of four
// batches still wait after it has returned the first: all three small ones, but only one of 4 MiB.
func TestLargeBatchesFillTheWindow(t *testing.T) {
	fourOf := func(bytes int) Change {
		return Do(func(c *Cluster) {
			var log []byte
			for offset := range int64(4) {
				log = append(log, batchtest.NewBatch(offset, 1, batchtest.Record{Value: make([]byte, bytes)}).Encode()...)
			}
			c.Apply(Write("0.log", log))
		})
	}
	rows{
		{"small batches", "", With{fourOf(100)}, "3"},
		{"batches of 4 MiB", "", With{fourOf(4 << 20)}, "1"},
	}.check(t, func(r replica) string {
		reader := intact.NewReader(r.Context(), r.logs, intact.Options{})
		defer reader.Close()
		_, err := reader.Next()
		r.Must(err)
		return fmt.Sprint(len(reader.Ahead()))
	})
}
