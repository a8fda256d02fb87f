package survey

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/inventory"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestWhenABrokenEndMayHideRecords(t *testing.T) {
	checkRule(t, brokenEnd.mayHideRecords, brokenEnd{newest: true, damaged: true}, []row[brokenEnd, bool]{
		{"damage at the end of the log", nil, true},
		{"another segment follows", func(e *brokenEnd) { e.newest = false }, false},
		{"an interrupted write", func(e *brokenEnd) { e.damaged = false }, false},
		{"the damage was corrected", func(e *brokenEnd) { e.afterHealed = true }, false},
		{"a crashed broker wrote past its recovery point", func(e *brokenEnd) { e.atRecoveryPoint = true }, true},
		{"a clean shutdown at another offset", func(e *brokenEnd) { e.cleanShutdown = true }, true},
		{"a clean shutdown at this offset", func(e *brokenEnd) { e.cleanShutdown, e.atRecoveryPoint = true, true }, false},
	})
}

// inventoryOf describes a replica as "its runs/its missing offsets", followed by its properties.
func inventoryOf(r *Replica) string {
	var runs []string
	for run := range r.Runs() {
		runs = append(runs, digits(offsets.Spans{run.Span}))
	}
	properties := flags{"damaged": r.Damaged(), "tail": r.TailDamaged, "end-unknown": r.EndUnknown, "txn": r.Transactional}
	return strings.TrimSpace(fmt.Sprintf("%s/%s %s", strings.Join(runs, ","), digits(r.Missing), properties))
}

func firstInventory(c *Cluster) string { return inventoryOf(drawnPartition(c).Replicas[0]) }

func TestInventoryOfAnIntactLog(t *testing.T) {
	checkExamples(t, firstInventory, []example{
		{"a run ends with its segment or epoch", "ab/cd|e", nil, "01,23,4/"},
		{"the batches replace a lost epoch checkpoint", "ab/cd|e", after(remove("0" + epochsFile)), "01,23,4/"},
		{"a quick check doesn't read them for that", "ab/cd|e", after(remove("0"+epochsFile), quick), "0123,4/"},
		{"transactions", "A+b", after(remove("0" + epochsFile)), "012/ txn"},
		{"transactions in a log that isn't read again", "A+|b", nil, "01,2/ txn"},
		{"a repair's marker has its own run", "A", after(remove("0"+epochsFile), repairedMarker(1)), "0,1/ txn"},
		{"a run spans compacted offsets", "a.c|d", after(remove("0" + epochsFile)), "012,3/"},
		{"--prefer needs to know each gap", "a.cd|e", after(prefer("0/t-0")), "0,23,4/"},
		{"a gap without compaction", "a.c|d", after(write("0/"+cleanerOffsets, "0\n0\n")), "0,2,3/"},
	})
}

// The map of the first check only saves reading a log again, and must never change the inventory.
func TestMapsGiveTheSameInventoryAsTheBatches(t *testing.T) {
	for seed := range fixture.Seeds(t, 30) {
		random := rand.New(rand.NewPCG(seed, 4))
		drawing := "a"
		for range 5 {
			drawing += []string{"a", "a", "|a", "|a", "/a", "|/a", ".a", "|.a"}[random.IntN(8)]
		}
		steps := []step{remove("0" + epochsFile), damage(0, 0), write("0/"+cleanerOffsets, "0\n0\n")}
		steps = slices.DeleteFunc(steps, func(step) bool { return random.IntN(2) == 0 })
		r := drawnPartition(newSite(t, drawing, steps...).survey()).Replicas[0]
		var inventories [2]inventory.Replica
		for i := range inventories {
			if err := r.buildInventory(t.Context(), reading{depth: allLogs}); err != nil {
				t.Fatal(err)
			}
			inventories[i] = *r.Replica
			clear(r.State.SegmentEnds)
		}
		if !reflect.DeepEqual(inventories[0], inventories[1]) {
			t.Errorf("%s:\n%+v from the maps\n%+v from the batches", drawing, inventories[0], inventories[1])
		}
	}
}

func TestInventoryOfADamagedLog(t *testing.T) {
	checkExamples(t, firstInventory, []example{
		{"in the middle", "abcd", after(damage(0, 1)), "0,23/1 damaged"},
		{"in a compacted segment", "abc.e|f", after(damage(0, 1)), "0,234,5/1 damaged"},
		{"a corrected batch", "abc", after(flip(0, 1)), "0,1,2/ damaged"},
		{"the end of a closed segment", "ab|c", after(damage(0, 1)), "0,2/1 damaged"},
		{"the end of a compacted segment", "a.cd|e", after(damage(0, 3)), "012,4/3 damaged"},
		{"a gap after damage", "ab|c.e|f", after(write("0/"+cleanerOffsets, "0\n0\n"), damage(0, 1)), "0,2,4,5/1 damaged"},
	})
}

func TestInventoryOfTheEndOfALog(t *testing.T) {
	torn := appendTo(logAt(0, 0), string(batchtest.OneRecord(3)[:65]))
	checkExamples(t, firstInventory, []example{
		{"damage after a crash", "abc", after(damage(0, 2)), "01/2 damaged end-unknown tail"},
		{"damage after a clean shutdown", "abc", after(damage(0, 2), clean(0)), "01/2 damaged tail"},
		{"an interrupted write", "abc", after(torn), "012/ damaged"},
		{"an interrupted write after other damage", "abc", after(damage(0, 1), torn), "0,2/1 damaged"},
		{"an incomplete batch that was committed", "abc", after(torn, checkpoint(0, watermarks, 4), checkpoint(0, recoveryPoints, 4)), "012/3 damaged end-unknown"},
		{"beside damage, the recovery point counts", "abc", after(damage(0, 1), checkpoint(0, recoveryPoints, 5)), "0,2/134 damaged end-unknown"},
	})
}

// placeholder appends the batch with which a repair has given up the offsets up to last.
func placeholder(node int, last int64) step {
	return appendTo(logAt(node, 0), string(evidence.Placeholder("t-0", last, 0, -1)))
}

// repairedMarker appends the marker with which a repair has ended a transaction.
func repairedMarker(offset int64) step {
	marker := batchtest.Marker(offset, 1<<42, 7, 0, false, 0)
	marker.BaseTimestamp--
	return appendTo(logAt(0, 0), string(marker.Encode()))
}

// compactedBatch appends a batch of two offsets, of which compaction has left only the first.
func compactedBatch(offset int64) step {
	b := batchtest.NewBatch(offset, 1<<42, batchtest.KV("k", "v"))
	b.LastOffsetDelta = 1
	return appendTo(logAt(0, 0), string(b.Encode()))
}

func TestHowFarAReplicaCountsAsCompacted(t *testing.T) {
	progress := func(c *Cluster) string {
		r := drawnPartition(c).Replicas[0]
		return fmt.Sprintf("at most %d, guessed %d, at least %d", r.CleanedTo, r.CleanedByGaps, r.CleanerOffset)
	}
	readAll := remove("0" + epochsFile)
	noEntry := write("0/"+cleanerOffsets, "0\n0\n")
	noFile := remove("0/" + cleanerOffsets)
	checkExamples(t, progress, []example{
		{"the checkpoint", "a.cd|e", nil, "at most 4, guessed 0, at least 4"},
		{"one gap and no checkpoint", "a.cd|e", after(noFile, readAll), "at most 2, guessed 2, at least 0"},
		{"many gaps", strings.Repeat("a.", manyGaps) + "a|a", after(noEntry, readAll), "at most 32, guessed 0, at least 0"},
		{"a compacted batch", "ab", after(compactedBatch(2), readAll), "at most 4, guessed 0, at least 0"},
		{"a gap after a compacted batch", "ab", after(compactedBatch(2), appendTo(logAt(0, 0), string(batchtest.OneRecord(6))), readAll), "at most 6, guessed 2, at least 0"},
		{"an accepted loss", "ab", after(placeholder(0, 4), noFile, readAll), "at most 0, guessed 0, at least 0"},
		{"the checkpoint is newer than the directory", "a.|c|d", after(checkpoint(0, cleanerOffsets, 9)), "at most 9, guessed 0, at least 2"},
		{"the end of the log is lost", "a.cd|ef", after(damage(0, 5)), "at most 4, guessed 0, at least 2"},
	})
}

func TestWhichBatchesShareARun(t *testing.T) {
	batch := func(offset int64) batchSummary {
		return batchSummary{First: offset, Last: offset}
	}
	runsWith := func(middle batchSummary) string {
		r := remoteCopy(0, "")
		s := inventoryBuilder{Replica: r}
		for _, b := range []batchSummary{batch(0), middle, batch(2)} {
			s.add(&r.Segments[0], b)
		}
		return inventoryOf(r)
	}
	checkRule(t, runsWith, batch(1), []row[batchSummary, string]{
		{"ordinary batches", nil, "012/"},
		{"a placeholder has no records", func(b *batchSummary) { b.placeholder = true }, "0,2/"},
		{"a marker from a repair", func(b *batchSummary) { b.SubstitutesLostData = true }, "0,1,2/"},
	})
}

func TestATimeIndexShowsThatACompactedSegmentWasCut(t *testing.T) {
	type state struct {
		entry, cleanedTo int64
		compacted        bool
	}
	cut := func(in state) string {
		r := remoteCopy(0, "aa..|a")
		r.anyCopyShowsCompaction = in.compacted
		r.CleanedTo = in.cleanedTo
		r.Logs = map[int64]*Log{0: {Entry: logdir.Entry{Path: logAt(0, 0)}}}
		r.Findings = []*finding.Finding{{File: logdir.SiblingPath(logAt(0, 0), logdir.KindTimeIndex), Offset: in.entry}}
		return digits((&inventoryBuilder{Replica: r}).cutEnds())
	}
	checkRule(t, cut, state{entry: 2, cleanedTo: 2, compacted: true}, []row[state, string]{
		{"an entry points into the gap", nil, "23"},
		{"before it", func(s *state) { s.entry = 1 }, ""},
		{"after it", func(s *state) { s.entry = 4 }, ""},
		{"compaction has reached the gap", func(s *state) { s.cleanedTo = 3 }, ""},
		{"without compaction, the gap is its own proof", func(s *state) { s.compacted = false }, ""},
	})
}
