package cmd

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/notation"
	"github.com/kafsck/kafsck/internal/dev/scenes"
	"github.com/kafsck/kafsck/internal/facts"
	"github.com/kafsck/kafsck/internal/repair/impact"
	"github.com/kafsck/kafsck/internal/status"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// lossyLog is the only replica of orders-0, and the truth about what its accidents have destroyed.
type lossyLog struct {
	*scenes.Scene
	random           *rand.Rand
	segments         []*batchtest.Segment
	logStart         int64
	isPlain, crashed bool
	// live has the offsets of the records that consumers got before the accidents, and destroyed those that are gone.
	live, destroyed []int64
}

// drawLog returns a log in the notation. With transactions, some segments may still have none.
func drawLog(random *rand.Rand, compacted, transactional bool) string {
	segments := make([]string, 3+random.IntN(3))
	for i := range segments {
		parts := []string{"a", "bc"}
		if compacted && i < len(segments)-1 {
			parts = append(parts, "..d")
		}
		if transactional && random.IntN(2) == 0 {
			parts = append(parts, "E+", "FG+")
		}
		segments[i] = "ab"
		for range 2 + random.IntN(8) {
			segments[i] += parts[random.IntN(len(parts))]
		}
	}
	return strings.Join(segments, "|")
}

func newLossyLog(t *testing.T, seed uint64) *lossyLog {
	l := &lossyLog{Scene: scenes.New(t), random: rand.New(rand.NewPCG(seed, 1))}
	compacted := seed&1 != 0
	transactional := seed&2 != 0
	purged := seed&4 != 0
	l.crashed = seed&8 != 0
	l.isPlain = !compacted && !transactional
	picture := drawLog(l.random, compacted, transactional)
	l.segments = notation.Parse(picture).Encode(func(b notation.Batch) batchtest.Batch {
		b.Value = strings.Repeat(b.Value, 1000)
		return b.Build(scenes.Written.UnixMilli()+b.Offset, b.Record())
	})
	l.Remove("data/orders-0")
	partition := &batchtest.Partition{Topic: "orders", TopicID: scenes.OrdersID, Segments: l.segments}
	_, err := partition.Write(l.At("data"))
	l.Must(err)
	l.checkpoint("replication", partition.NextOffset())
	l.checkpoint("recovery-point", partition.NextOffset())
	if compacted {
		l.checkpoint("cleaner", l.segments[len(l.segments)-2].Layout.NextOffset())
	}
	if purged {
		l.logStart = 1 + l.random.Int64N(3)
		l.checkpoint("log-start", l.logStart)
	}
	if l.crashed {
		l.Remove("data/.kafka_cleanshutdown")
		l.checkpoint("recovery-point", 0)
	}
	for _, s := range l.segments {
		l.live = append(l.live, l.recordsIn(l.batchesOf(s))...)
	}
	t.Logf("%s from offset %d on; crashed: %v", picture, l.logStart, l.crashed)
	return l
}

func (l *lossyLog) checkpoint(kind string, offset int64) {
	l.Write("data/"+kind+"-offset-checkpoint", fmt.Sprintf("0\n1\norders 0 %d\n", offset))
}

// placedBatch is a batch with one offset.
type placedBatch struct {
	offset, position, endPosition int64
	isMarker                      bool
}

func (l *lossyLog) batchesOf(s *batchtest.Segment) (all []placedBatch) {
	for b, err := range recordbatch.NewScanner(bytes.NewReader(s.Data), int64(len(s.Data)), recordbatch.Options{}).Batches() {
		l.Must(err)
		all = append(all, placedBatch{b.BaseOffset(), b.Position, b.EndPosition(), b.IsControl()})
	}
	return all
}

func (l *lossyLog) recordsIn(batches []placedBatch) (offsets []int64) {
	for _, b := range batches {
		if !b.isMarker && b.offset >= l.logStart {
			offsets = append(offsets, b.offset)
		}
	}
	return offsets
}

// damage draws an accident of a segment.
func (l *lossyLog) damage(s *batchtest.Segment) {
	batches := l.batchesOf(s)
	name := fmt.Sprintf("data/orders-0/%020d", batches[0].offset)
	i := l.random.IntN(len(batches))
	hit := batches[i]
	data := bytes.Clone(s.Data)
	accidents := []string{"deleted", "emptied", "cut", "zeroed", "overwritten", "partly proved"}
	accident := accidents[l.random.IntN(len(accidents))]
	switch accident {
	case "deleted":
		l.Remove(name + ".log")
	case "partly proved": // only the .index is left, which lacks the last batches
		l.Remove(name + ".log")
		l.Remove(name + ".timeindex")
		l.Write(name+".index", "\x00\x00\x00\x03\x00\x00\x0c\x00")
	case "emptied":
		l.Write(name+".log", "")
	case "cut":
		l.Write(name+".log", string(data[:hit.position+30]))
		batches = batches[i:]
	case "zeroed":
		clear(data[hit.position:hit.endPosition])
		l.Write(name+".log", string(data))
		batches = batches[i : i+1]
	case "overwritten":
		copy(data[hit.endPosition-12:], "not the data")
		l.Write(name+".log", string(data))
		batches = batches[i : i+1]
	}
	l.Logf("%s: %s from offset %d on", name, accident, batches[0].offset)
	l.destroyed = append(l.destroyed, l.recordsIn(batches)...)
}

func (l *lossyLog) run(args ...string) string {
	var out, notes strings.Builder
	Run(l.Context(), append(args, l.At("data")), Streams{Out: &out, Err: &notes})
	return out.String()
}

// losses returns the counts of the lost and missing records in the summary of a command's JSON.
func (l *lossyLog) losses(args ...string) (losses []facts.RecordCount) {
	for line := range strings.Lines(l.run(append(args, "--format=json")...)) {
		var o struct{ LostRecords, MissingRecords []facts.RecordCount }
		l.Must(json.Unmarshal([]byte(line), &o))
		losses = slices.Concat(losses, o.LostRecords, o.MissingRecords)
	}
	return losses
}

func (l *lossyLog) checkTrue(c facts.RecordCount, truth int) {
	l.Helper()
	tooHigh := c.Records > int64(truth) && !c.MayBeFewer
	tooLow := c.Records < int64(truth) && !c.MayBeMore
	// Only a crash hides where the log ended.
	tooVague := c.MayBeFewer && (l.isPlain || c.MayBeMore && !l.crashed)
	if tooHigh || tooLow || tooVague {
		l.Errorf("kafsck says %s, and it is %d", c.Text(), truth)
	}
}

// lostAtStartup counts the records that consumers don't get after a startup which truncates the log at an offset.
func (l *lossyLog) lostAtStartup(logEnd int64) int {
	survives := func(offset int64) bool { return offset < logEnd && !slices.Contains(l.destroyed, offset) }
	return len(slices.DeleteFunc(slices.Clone(l.live), survives))
}

// checkSays fails if a screen has another count after some words.
func (l *lossyLog) checkSays(screen, words string, allowed ...facts.RecordCount) {
	l.Helper()
	for _, found := range regexp.MustCompile(words+` +([a-z ]*\d+ records?(?: \(and perhaps later ones\))?)`).FindAllStringSubmatch(screen, -1) {
		if !slices.ContainsFunc(allowed, func(c facts.RecordCount) bool { return c.Text() == found[1] }) {
			l.Errorf("%q should have one of %+v", found[0], allowed)
		}
	}
}

// sumOfCounts adds what a repair gives up to what it asks about.
func sumOfCounts(counts []facts.RecordCount) (total facts.RecordCount) {
	for _, c := range counts {
		total = total.Plus(c)
	}
	return total
}

func (l *lossyLog) checkCounts() {
	screen := l.run("status", "--all")
	l.Log(screen, l.run("repair"))
	counts := l.losses("status")
	if ofPlan := l.losses("repair"); !slices.Equal(counts, ofPlan) {
		l.Errorf("status has %+v, and the plan %+v", counts, ofPlan)
	}
	total := sumOfCounts(counts)
	l.checkTrue(total, len(l.destroyed))
	l.checkSays(screen, "(?:has lost|lacks)", total)
	tables := agreedTables(l.T, l.run)
	if row := tables.damage.ByPlace()["orders-0"]; row != nil {
		l.checkRow(screen, row, total, tables.logEnds["orders-0"])
	} else if total.Records > 0 {
		l.Error("the table lacks the loss")
	}
	if applied := l.losses("repair", "--apply", "--accept-loss=orders-0", "--keep-in", l.At("old")); sumOfCounts(applied) != total {
		l.Errorf("the plan has %+v, and its result %+v", counts, applied)
	}
}

func (l *lossyLog) checkRow(screen string, row *status.DamageRow, total facts.RecordCount, logEnd int64) {
	if after := row.AfterRepair.Count(); after != total && row.AfterRepair.Outcome != impact.CutsEnd {
		l.Errorf("the table has %s, but the loss is %s", after.Text(), total.Text())
	}
	if row.IfStarted.CostsRecords() {
		l.checkTrue(row.IfStarted.Count(), l.lostAtStartup(logEnd))
	}
	l.checkSays(screen, "would lose", row.IfStarted.Count())
}

// The answer, the table, the plan, the result of the repair and their JSON have one count, which is exact or a true bound.
func TestALossHasOneTrueCount(t *testing.T) {
	for seed := range fixture.Seeds(t, 64) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			l := newLossyLog(t, seed)
			for _, i := range l.random.Perm(len(l.segments))[:1+l.random.IntN(3)] {
				l.damage(l.segments[i])
			}
			l.checkCounts()
		})
	}
}
