package screens

// This file requires that each command answers its own question first, however many other faults there are.

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/recordbatch"
)

var indexName = regexp.MustCompile(`\d{20}\.(time)?index`)

func TestEachCommandAnswersItsOwnQuestionFirst(t *testing.T) {
	sizes := []int{1, 2, 4, 8, 15, 40}
	for seed := range fixture.Seeds(t, 4*uint64(len(sizes))) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			m := newManyFaults(t, seed, sizes[int(seed/2)%len(sizes)])
			m.checkIndexesAreNamed(t)
			m.checkRebuiltFilesStayInView()
			m.checkRecoveryHasOnlyItsTable()
		})
	}
}

func (m *manyFaults) checkIndexesAreNamed(t *testing.T) {
	screen := runOnScreen(m.Context(), "index", []string{"data"})
	hasDamagedIndex := slices.ContainsFunc(toldBy(m.Context(), t, "finding", "index", "data"), func(f toldFault) bool { return indexName.MatchString(f.File) })
	if hasDamagedIndex && !indexName.MatchString(screen.visible()) {
		m.Errorf("index names no damaged index:\n%s", screen.all())
	}
	if entries := regexp.MustCompile(`(?m)^(error|warning) +data.*\.log `); entries.MatchString(screen.all()) {
		m.Errorf("index lists the damaged logs:\n%s", screen.all())
	}
}

func (m *manyFaults) checkRebuiltFilesStayInView() {
	screen := runOnScreen(m.Context(), "rebuild-index", []string{"data"})
	listed := regexp.MustCompile(`(?m)^would rebuild \d+ files?:|index is (damaged|missing)`)
	if all, inView := listed.FindAllString(screen.all(), -1), listed.FindAllString(screen.visible(), -1); len(inView) < len(all) {
		m.Errorf("the list of rebuild-index has scrolled away:\n%s", screen.all())
	}
	if listed.MatchString(m.run("rebuild-index")) && !indexName.MatchString(screen.visible()) {
		m.Errorf("rebuild-index names no file:\n%s", screen.all())
	}
}

func (m *manyFaults) checkRecoveryHasOnlyItsTable() {
	brief := m.run("recovery")
	if !strings.Contains(brief, "\n  partition  ") {
		return
	}
	const prose = "; after startup: log start"
	if strings.Contains(brief, prose) {
		m.Errorf("recovery repeats its table:\n%s", brief)
	}
	if all := m.run("recovery", "--all"); !strings.Contains(all, prose) && !strings.Contains(all, "can't be loaded") {
		m.Errorf("recovery --all has no details:\n%s", all)
	}
}

func TestSanityCheckNamesWhatHappensNowBeforeALaterRecovery(t *testing.T) {
	const partitions = 14 // too many for whole effects, but too few to share an entry
	s := singleBrokerWith(t, partitions)
	t.Chdir(s.Root)
	for i := range partitions {
		editAt(t, fmt.Sprintf("data/orders-%d/00000000000000000000.log", i), recordbatch.HeaderSize)
	}
	sentences := func() string {
		return strings.Join(strings.Fields(runOnScreen(s.Context(), "sanity-check", []string{"data"}).visible()), " ")
	}
	if screen := sentences(); !strings.Contains(screen, "; consumers stop here, and recovery after a later crash would delete 6 intact records") {
		t.Errorf("after a clean shutdown: %s", screen)
	}
	s.Remove("data/.kafka_cleanshutdown")
	s.Write("data/recovery-point-offset-checkpoint", "0\n0\n")
	if screen := sentences(); !strings.Contains(screen, "; recovery would delete 6 intact records too") {
		t.Errorf("after a crash: %s", screen)
	}
}
