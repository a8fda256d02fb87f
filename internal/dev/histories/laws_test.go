//go:build kafka

package histories

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
)

const (
	usualSeeds       = 25
	trialsPerHistory = 2
	exitDamage       = 3
)

// author is a Kafka release that writes histories.
type author interface {
	History(dir string, seed uint64) *oracle.History
}

func TestLawsHoldOnHistories(t *testing.T) {
	t.Run("2.8.2", func(t *testing.T) { tryHistories(t, oracle.Earlier(t, "2.8.2")) })
	t.Run("3.9.1", func(t *testing.T) { tryHistories(t, oracle.Earlier(t, "3.9.1")) })
	t.Run(oracle.DefaultKafkaVersion, func(t *testing.T) {
		if oracle.KafkaVersion() != oracle.DefaultKafkaVersion {
			t.Skip("Kafka " + oracle.KafkaVersion() + " doesn't write histories")
		}
		tryHistories(t, oracle.Open(t))
	})
}

func tryHistories(t *testing.T, kafka author) {
	tried := map[string]int{} // the events of all histories, and the laws
	histories := 0
	for seed := range fixture.Seeds(t, usualSeeds) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			h := history{T: t, History: kafka.History(t.TempDir(), seed), dice: rand.New(rand.NewPCG(seed, 0)), tried: tried}
			h.checkLaws()
			histories++
		})
	}
	t.Log(tried)
	if histories < usualSeeds {
		return
	}
	for _, what := range []string{"election", "truncation", "crash", "compaction", "DeleteRecords", "undamaged", "copied", "passes", "same", "noticed", "alone", "aborts"} {
		if tried[what] == 0 {
			t.Errorf("no history has tried %q", what)
		}
	}
}

// history checks the laws on the files of one history.
type history struct {
	*testing.T
	*oracle.History
	dice  *rand.Rand
	tried map[string]int
}

func (h history) checkLaws() {
	h.Cleanup(func() {
		if h.Failed() {
			h.Log("the history:\n" + strings.Join(h.Trace, "\n"))
		}
	})
	for event, count := range h.Events {
		h.tried[event] += count
	}
	h.checkUndamaged(h.Crashed)
	faultless := h.checkUndamaged(h.Clean)
	if len(faultless) == 0 {
		return
	}
	for range trialsPerHistory {
		if d, ok := randomDamage(h.T, h.dice, pick(h.dice, faultless)); ok {
			h.checkDamaged(d)
		}
	}
	h.checkAborts(pick(h.dice, faultless))
}

// law counts a trial of a law, and fails the test unless the law holds.
func (h history) law(name string, holds bool, format string, args ...any) {
	h.Helper()
	h.tried[name]++
	if !holds {
		h.Errorf("%s: %s", name, fmt.Sprintf(format, args...))
	}
}

// checkUndamaged checks the laws undamaged and copied, and returns the partitions without any error.
func (h history) checkUndamaged(logDir string) (faultless []string) {
	partitions := glob(h.T, logDir, "*-0")
	if len(partitions) == 0 {
		return nil
	}
	fixtures := h.TempDir()
	for _, p := range partitions {
		copyInto(h.T, fixtures, p)
	}
	inLogDir := errorsIn(h.T, logDir)
	inCopies := errorsIn(h.T, fixtures)
	inOldCopies := errorsInFuture(h.T, fixtures)
	for _, p := range partitions {
		name := filepath.Base(p)
		h.law("undamaged", falseAlarms(inLogDir, name) == nil, "%v", falseAlarms(inLogDir, name))
		h.law("copied", falseAlarms(inCopies, name) == nil, "%v", falseAlarms(inCopies, name))
		h.law("copied", falseAlarms(inOldCopies, name) == nil, "decades later: %v", falseAlarms(inOldCopies, name))
		if !slices.ContainsFunc(inLogDir, func(e reported) bool { return e.concerns(name) }) {
			faultless = append(faultless, p)
			h.checkPasses(p, filepath.Join(fixtures, name))
		}
	}
	return faultless
}

// checkPasses checks the law passes on a partition and its copy. These histories preallocate segments of odd sizes, and no file
// has that setting, so the zeros are a doubt. All commands must then agree on that.
func (h history) checkPasses(paths ...string) {
	want := make([]int, len(paths))
	if endsInZeros(h.T, paths[0]) {
		want = exitCodes(h.T, "sanity-check", paths...)
	}
	for _, command := range []string{"index", "sanity-check", "rebuild-index", "dump", "lookup --timestamp latest"} {
		exits := exitCodes(h.T, command, paths...)
		h.law("passes", slices.Equal(exits, want) && slices.Max(exits) <= 1, "%s exits with %v instead of %v for %v", command, exits, want, paths)
	}
}

// endsInZeros reports whether the newest log of a partition ends in enough zeros for a batch.
func endsInZeros(t *testing.T, partition string) bool {
	logs := glob(t, partition, "*.log")
	content, err := os.ReadFile(logs[len(logs)-1])
	if err != nil {
		t.Fatal(err)
	}
	return len(content)-len(bytes.TrimRight(content, "\x00")) >= recordbatch.HeaderSize
}

// falseAlarms returns the errors about an undamaged partition, except for the fault that Kafka itself leaves.
func falseAlarms(all []reported, partition string) (alarms []reported) {
	for _, e := range all {
		if e.concerns(partition) && e.Code != finding.TimeIndexLastEntryMissing {
			alarms = append(alarms, e)
		}
	}
	return alarms
}

// checkDamaged checks the laws same, noticed and alone.
func (h history) checkDamaged(d damage) {
	repository := h.TempDir()
	folder := filepath.Join(repository, "testdata")
	partition := filepath.Dir(d.file)

	undo := d.apply(h.T)
	inLogDir := slices.DeleteFunc(errorsIn(h.T, partition), func(e reported) bool { return e.File != d.file || !e.isAboutContent() })
	copied := copyInto(h.T, folder, partition)
	undo()

	namings := []string{copied, folder, repository, archiveOf(h.T, repository)}
	for _, command := range []string{"sanity-check", "index", "dump --verify-index-only", "rebuild-index --only-damaged"} {
		exits := exitCodes(h.T, command, namings...)
		h.law("same", slices.Min(exits) == slices.Max(exits), "%s: %s exits with %v for the partition, its folder, their parent and an archive", d, command, exits)
	}
	exits := exitCodes(h.T, "sanity-check", copied)
	h.changeDates(copied)
	exits = append(exits, exitCodes(h.T, "sanity-check", copied)...)
	h.law("same", exits[0] == exits[1], "%s: sanity-check exits with %v before and after the dates change", d, exits)

	if len(inLogDir) > 0 && d.provable {
		h.law("noticed", exits[0] != 0, "%s: the copy passes, but the log dir has %v", d, inLogDir)
	}
	if d.tearsBatch {
		log := filepath.Join(copied, filepath.Base(d.file))
		removeAllBut(h.T, log)
		exits := exitCodes(h.T, "sanity-check", log, repository)
		h.law("alone", slices.Equal(exits, []int{exitDamage, exitDamage}), "%s: sanity-check exits with %v for the file and its folder", d, exits)
	}
}

// changeDates moves each file of a directory far into the past or the future.
func (h history) changeDates(dir string) {
	for _, file := range glob(h.T, dir, "*") {
		date := time.Date(pick(h.dice, []int{2001, 2096}), time.January, 1, 0, 0, 0, 0, time.UTC)
		must(h.T, os.Chtimes(file, date, date))
	}
}

func pick[T any](dice *rand.Rand, choices []T) T { return choices[dice.IntN(len(choices))] }
