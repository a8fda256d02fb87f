package sanity

import (
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/zoo"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// If the next startup truncates a log, the finding counts the same intact records as the model of startup.
func TestLostRecordsAreThoseOfStartup(t *testing.T) {
	truncated := 0
	for seed := range fixture.Seeds(t, 24) {
		random := rand.New(rand.NewPCG(seed, 0))
		p := batchtest.GeneratePartition(seed, batchtest.Plain(), 3)
		files := zoo.Built(p, nil)
		layout := &p.Segments[random.IntN(3)].Layout
		stem := p.Dir() + "/" + batchtest.FileName(layout.BaseOffset, "")
		b := layout.Batches[random.IntN(len(layout.Batches))]
		files[stem+".log"][b.Position+recordbatch.HeaderSize] ^= 1
		if seed%2 == 0 {
			delete(files, stem+".index")
		}
		state := zoo.Tree{"recovery-point-offset-checkpoint": batchtest.OffsetCheckpoint()}
		if seed%4 < 2 {
			state[".kafka_cleanshutdown"] = nil
		}
		input := zoo.Exhibit{Tree: zoo.LogDir("data", files, state)}
		dir := filepath.Join(input.Write(t), "data", p.Dir())

		s := storetest.Open(t, dir)
		listing := s.Targets()[0].Partition
		prediction, err := startup.Partition(t.Context(), listing, s.StartupOptions(listing))
		if err != nil {
			t.Fatal(err)
		}
		if !prediction.Lost.Any() {
			continue
		}
		truncated++
		for _, f := range check(t, Options{}, dir).findings {
			if f.Code == finding.BatchCRCMismatch && *f.Detail.LostRecords != prediction.Lost.IntactRecords {
				t.Errorf("seed %d: %d records, but startup deletes %d", seed, *f.Detail.LostRecords, prediction.Lost.IntactRecords)
			}
		}
	}
	if truncated == 0 {
		t.Error("startup truncates no log")
	}
}

func TestATornEndIsOnlyTruncatedAfterACrash(t *testing.T) {
	for want, state := range map[string]zoo.Tree{
		"startup cuts off the unreadable end": {"recovery-point-offset-checkpoint": batchtest.OffsetCheckpoint()},
		"the broker appends after it":         {".kafka_cleanshutdown": nil},
	} {
		torn := zoo.Small(func(files zoo.Tree) {
			files[zoo.Seg8+".log"] = append(files[zoo.Seg8+".log"], zoo.KV(11).Encode()[:65]...)
		})
		input := zoo.Exhibit{Tree: zoo.LogDir("data", torn, state)}
		if got := check(t, Options{}, filepath.Join(input.Write(t), "data")).String(); !strings.Contains(got, want) {
			t.Errorf("no %q in %s", want, got)
		}
	}
}

func TestWhatARecoveryWouldDelete(t *testing.T) {
	const withLaterSegment, ownSegment = "delete 3 intact batches", "delete 2 intact batches"
	failsItsCheck := abortEntries("1.txnindex", [3]int64{0, 0, 0}, [3]int64{2, 3, 4})
	expect(t, "after a crash", "p|pA-|p", withLaterSegment, corrupted(1))
	expect(t, "for a .txnindex", "p|pA-|p", ownSegment, corrupted(1), failsItsCheck)
	expect(t, "startup overlooks another index fault", "p|pA-|p", withLaterSegment, corrupted(1), extended("1.index", []byte{1}))
	expect(t, "a format that is too new", "ppp", "which would delete", readBy("0.10.2"))
	expect(t, "a negative offset isn't a deleted one", "pppp", "delete 3 intact batches", corrupted(0), movedTo(2, -5))

	const later = "recovery after a later crash would delete 2 intact records"
	expect(t, "after a clean shutdown", "pp|p", later, corrupted(0), cleanShutdown)
	expect(t, "in a flushed segment", "pp|p", later, corrupted(0), recoveryPoint(2))
	expect(t, "in an unflushed one", "pp|p", "truncates the log here|!later crash", corrupted(0))

	endsAt3 := exchanged(1, gBatch(1, 3, zoo.At))
	expect(t, "a batch ends at the log start", "pp", "delete 1 intact batch with 1 record", corrupted(0), endsAt3, logStartAt(3))
	expect(t, "it ends before it", "pp", "only deleted records follow", corrupted(0), endsAt3, logStartAt(4))
	expect(t, "the damage is before it", "pppp", "no consumer reads this part", corrupted(0), logStartAt(3))
}

func TestWhichDamageARecoveryReaches(t *testing.T) {
	const stopsAt = "because it truncates the log at position "
	const notReached, inFirstLog = "wouldn't get this far", stopsAt + "0 of 00000000000000000000.log"
	expect(t, "a crash ends it at the first", "pp|pp", inFirstLog, corrupted(0), corrupted(2))
	expect(t, "a missing .index only ends that segment", "pp|pp", "!"+notReached, corrupted(0), corrupted(2), lacking("0.index"))
	expect(t, "also at its first damage", "pppp|p", inFirstLog, corrupted(0), corrupted(2), lacking("0.index"))

	torn := extended("2.log", batchtest.OneRecord(6)[:30])
	flushed := recoveryPoint(2)
	expect(t, "startup skips a flushed segment", "pp|pp", "startup cuts off|!"+notReached, corrupted(0), flushed, extended("2.log", batchtest.OneRecord(4)[:30]))
	expect(t, "it stops before a torn end", "pp|pppp", inFirstLog+"|!00000000000000000002.log", corrupted(0), corrupted(2), torn)
	expect(t, "the cost is counted from the first damage", "pp|pppp", inFirstLog+"|!00000000000000000002.log", corrupted(0), corrupted(2), corrupted(4), flushed)
}

func TestWhichRecoveryKeepsLaterSegments(t *testing.T) {
	for _, c := range []struct {
		name    string
		drawing string
		steps   []step
		want    bool
	}{
		{"for a missing .index", "pp|p", []step{corrupted(0), lacking("0.index")}, true},
		{"after a crash", "pp|p", []step{corrupted(0)}, false},
		{"there is none", "pp", []step{corrupted(0), lacking("0.index")}, false},
	} {
		p := newCheckOf(t, c.drawing, c.steps...)
		p.segments()
		if got := p.truncations[0].finding.Detail.KeepsLaterSegments; got != c.want {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}
