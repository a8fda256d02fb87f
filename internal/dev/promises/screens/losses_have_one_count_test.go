package screens

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
	"github.com/kafsck/kafsck/internal/finding/effect"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair/impact"
	"github.com/kafsck/kafsck/internal/outage/status"
)

// run gives the backup to the commands that take one.
func (l *lossyLog) run(args ...string) string {
	if l.backedUp > 0 && args[0] != "recovery" {
		args = append(args, "--from", l.At("backup"))
	}
	return stdoutOf(l.Context(), append(args, l.At("data"))...)
}

// row returns the partition's row. If there is none, kafsck says that nothing is missing.
func (l *lossyLog) row() *status.DamageRow {
	table := parseTable(l.T, l.run("status", "--format=json")).damage
	if l.backedUp == 0 {
		table = agreedTables(l.T, l.run).damage
	}
	if row := table.ByPlace()["orders-0"]; row != nil {
		return row
	}
	return new(status.DamageRow)
}

// predicted returns what the model of startup does with the log. The tests of package startup compare that model with Kafka.
func (l *lossyLog) predicted() loadedLog {
	for line := range strings.Lines(l.run("recovery", "--format=json")) {
		var o struct {
			Type, Partition string
			Loads           bool
			LogEndOffset    int64
			Segments        []startup.Segment
		}
		if json.Unmarshal([]byte(line), &o) != nil || o.Type != "recovery-summary" || o.Partition != "orders-0" {
			continue
		}
		loaded := loadedLog{loads: o.Loads, end: o.LogEndOffset, sizes: make(map[int64]int64)}
		for _, s := range o.Segments {
			loaded.sizes[s.BaseOffset] = s.Size
		}
		return loaded
	}
	l.Fatal("recovery has no summary")
	return loadedLog{}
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

// checkTrue fails unless a count is exact, or a true bound for which the log gives a reason.
func (l *lossyLog) checkTrue(what string, c facts.RecordCount, truth int64) {
	l.Helper()
	tooHigh := c.Records > truth && !c.MayBeFewer || c.Records > l.end-l.logStart
	tooLow := c.Records < truth && !c.MayBeMore
	// At the end of a crashed log, the count may come from a damaged header.
	tooVague := c.MayBeMore && !l.hidesAnEnd || c.MayBeFewer && l.isPlain && !c.MayBeMore
	if tooHigh || tooLow || tooVague {
		l.Errorf("%s: kafsck says %+v, and it is %d", what, c, truth)
	}
}

// checkSays fails if a screen has another count after some words.
func (l *lossyLog) checkSays(screen, words string, want facts.RecordCount) {
	l.Helper()
	for _, found := range regexp.MustCompile(words+` +([a-z ]*\d+ records?)`).FindAllStringSubmatch(screen, -1) {
		if found[1] != want.Text() {
			l.Errorf("%q should have %s", found[0], want.Text())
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

// checkFigures compares both figures of the row with the truth, whatever outcomes it has.
func (l *lossyLog) checkFigures(row *status.DamageRow, loaded loadedLog) {
	ifStarted, afterRepair := row.Figures()
	l.checkTrue("if started", ifStarted.RecordCount, l.missingAfter(loaded))
	if !l.asksAboutBackup(row) {
		l.checkTrue("after the repair", afterRepair.RecordCount, l.gone())
	}
	if ifStarted.IsUnknown || afterRepair.IsUnknown && !l.asksAboutBackup(row) {
		l.Errorf("the only replica has no figures: %+v", row)
	}
	if ifStarted.Records < afterRepair.Records || afterRepair.MayBeMore && !ifStarted.MayBeMore {
		l.Errorf("starting looks cheaper than the repair: %+v and %+v", ifStarted, afterRepair)
	}
	if fails := row.Effect().Kind == effect.StartupFails; fails == loaded.loads {
		l.Errorf("the log loads: %t, but the effect is %+v", loaded.loads, row.Effect())
	}
	if reuses := loaded.loads && loaded.end < l.end; reuses != row.IfStarted.ReusesOffsets {
		l.Errorf("the log ends at %d instead of %d, but the row has %+v", loaded.end, l.end, row.IfStarted)
	}
}

// asksAboutBackup reports whether the operator must first decide which of two compacted copies to trust.
func (l *lossyLog) asksAboutBackup(row *status.DamageRow) bool {
	return l.compacted && l.backedUp > 0 && row.AfterRepair.Outcome == impact.AwaitsDecision
}

// checkSentences compares the numbers on the screen with the row.
func (l *lossyLog) checkSentences(screen string, row *status.DamageRow, loaded loadedLog) {
	l.checkSays(screen, "has lost", row.AfterRepair.Count())
	l.checkSays(screen, "would lose", row.IfStarted.Count())
	if regexp.MustCompile(`\d+ records? that the repair saves`).MatchString(screen) {
		l.Error("the answer has a figure beside those of the table")
	}
	if strings.Contains(screen, "would delete records that the repair saves") && l.removedNeedlessly(loaded) == 0 {
		l.Error("the answer says that the repair saves records, but startup deletes no intact one")
	}
}

// repair carries out the repair, and compares what it reports with the plan and the row.
func (l *lossyLog) repair(row *status.DamageRow) {
	counts := l.losses("status")
	if ofPlan := l.losses("repair"); !slices.Equal(counts, ofPlan) {
		l.Errorf("status has %+v, and the plan %+v", counts, ofPlan)
	}
	total := sumOfCounts(counts)
	if after := row.AfterRepair.Count(); after != total && row.AfterRepair.Outcome != impact.CutsEnd {
		l.Errorf("the table has %+v, but the loss is %+v", after, total)
	}
	if applied := l.losses("repair", "--apply", "--accept-loss=orders-0", "--keep-in", l.At("old")); sumOfCounts(applied) != total {
		l.Errorf("the plan has %+v, and its result %+v", counts, applied)
	}
	// A question about a transaction leaves the logs as they are.
	if strings.Contains(l.run("status", "--format=json"), `"start":"yes"`) {
		l.noteUncorrected(l.logs())
	}
}

func (l *lossyLog) logs() (all []byte) {
	paths, err := filepath.Glob(l.At("data/orders-0/*.log"))
	l.Must(err)
	for _, path := range paths {
		all = append(all, filetest.Content(l.T, path)...)
	}
	return all
}

// check takes what a startup makes of the files before they are repaired.
func (l *lossyLog) check(loaded loadedLog) {
	screen, row := l.run("status", "--all"), l.row()
	l.Log(screen)
	if !l.asksAboutBackup(row) {
		l.repair(row)
	}
	l.checkFigures(row, loaded)
	l.checkSentences(screen, row, loaded)
}

// Both figures of every row are exact or a true bound. The sentences, the plan, the result of the repair and their JSON agree
// with them.
func TestALossHasOneTrueCount(t *testing.T) {
	for seed := range fixture.Seeds(t, 96) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			l := newLossyLog(t, seed)
			l.check(l.predicted())
		})
	}
}
