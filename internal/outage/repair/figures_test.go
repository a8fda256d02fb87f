package repair

import (
	"fmt"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/impact"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func (o outline) figures() Figures {
	remedies, _ := o.Remedies()
	return firstOf(o.s.T, FiguresOf(remedies, o.Costs().Losses))
}

// gistOf returns the outcome of an impact, its number of records, and + if there may be more.
func gistOf(i impact.Impact) string {
	if i.MayBeMore {
		return fmt.Sprint(i.Outcome, " ", i.Records, "+")
	}
	return fmt.Sprint(i.Outcome, " ", i.Records)
}

func bothFigures(s *scene) string {
	f := s.plan().figures()
	return gistOf(f.IfStarted) + ", " + gistOf(f.AfterRepair)
}

func TestTheReplicaThatLacksMostStandsForItsPartition(t *testing.T) {
	const picture = "ab|c|def|gh"
	brokers := func() *scene { return kraft(t, picture, picture).cleanShutdown(0).cleanShutdown(1) }
	small, large := func(node int) string { return segmentFile(node, 2, ".*") }, func(node int) string { return segmentFile(node, 3, ".*") }
	repairtest.Rows[*scene, string]{
		"the first lacks more":      {In: brokers().remove(large(0), small(1)), Want: "may-lose 3, keeps-all 0"},
		"the second lacks more":     {In: brokers().remove(small(0), large(1)), Want: "may-lose 3, keeps-all 0"},
		"both lack the same":        {In: brokers().remove(small(0), small(1)), Want: "loses 1, loses 1"},
		"one lacks further records": {In: brokers().remove(small(0), small(1), large(1)), Want: "may-lose 4, loses 1"},
	}.Check(t, bothFigures)
}

func TestTheRecordsOfAStrayCountBesideItsLoss(t *testing.T) {
	broker := func() *scene { return kraft(t, "ab|c|def|gh").cleanShutdown(0) }
	const topicID = "0/t-0/partition.metadata"
	repairtest.Rows[*scene, string]{
		"a lost end":                 {In: broker().remove(segmentFile(0, 6, ".*")), Want: "loses 2, loses 2"},
		"a stray with a lost end":    {In: broker().remove(segmentFile(0, 6, ".*"), topicID), Want: "loses 8, loses 2"},
		"a stray with a lost middle": {In: broker().remove(segmentFile(0, 3, ".*"), topicID), Want: "loses 8, loses 3"},
	}.Check(t, bothFigures)
}

func TestOnlyTheTornEndOfTheLongestLogMayHideMoreRecords(t *testing.T) {
	torn := func(pictures ...string) *scene {
		return kraft(t, pictures...).remove("*/t-0/*02.*").losesPower(0, 5).tear(segmentFile(0, 3, ".log"))
	}
	repairtest.Rows[*scene, bool]{
		"the only replica":       {In: torn("ab|c|de"), Want: true},
		"another one is as long": {In: torn("ab|c|de", "ab|c|de"), Want: true},
		"another one is longer":  {In: torn("ab|c|de", "ab|c|def"), Want: false},
	}.Check(t, func(s *scene) bool { return s.plan().figures().AfterRepair.MayBeMore })
}

func TestALastBatchWithAFlippedLengthIsNoTornEnd(t *testing.T) {
	flipped := func() *scene {
		s, path := kraft(t, "ab").losesPower(0, 1), segmentFile(0, 0, ".log")
		log := []byte(s.content(path))
		log[len(log)/2+batchtest.PosLength+2] ^= 1
		return s.write(path, string(log))
	}
	repairtest.Rows[*scene, string]{
		"other files have its offset": {In: flipped(), Want: "loses 1, keeps-all 0"},
		"no other file has it":        {In: flipped().remove("0/t-0/*index", "0/t-0/*.snapshot"), Want: "loses 1, keeps-all 0"},
	}.Check(t, bothFigures)
}

func TestZerosAreATornEndUnlessTheyArePreallocated(t *testing.T) {
	endsInZeros := func(s *scene, size int) *scene {
		log := segmentFile(0, 0, ".log")
		return s.write(log, s.content(log)+strings.Repeat("\x00", size))
	}
	fills := func(s *scene, size int) *scene { return endsInZeros(s, size-len(s.content(segmentFile(0, 0, ".log")))) }
	repairtest.Rows[*scene, impact.Outcome]{
		"in place of a batch":                 {In: endsInZeros(kraft(t, "ab"), 80), Want: impact.CutsEnd},
		"of either kind":                      {In: endsInZeros(kraft(t, "ab"), 8192), Want: impact.CutsEnd},
		"after a restart has trimmed the log": {In: endsInZeros(kraft(t, "ab").setting("preallocate", "true"), 8192), Want: impact.CutsEnd},
		"up to segment.bytes":                 {In: fills(kraft(t, "ab").setting("segment.bytes", "9001"), 9001), Want: impact.Fixed},
	}.Check(t, func(s *scene) impact.Outcome { return firstOf(t, s.plan().StartupRepairs()).Impact.Outcome })
}

func TestWhatTheResultOfARepairWaitsFor(t *testing.T) {
	type d = decision.Decision
	repairtest.Rows[d, impact.Outcome]{
		"only the consent to a loss":    {In: d{Kind: decision.Lost}, Want: impact.KeepsAll},
		"a file from another machine":   {In: d{Kind: decision.Fetch}, Want: impact.KeepsAll},
		"a file that may have the loss": {In: d{Kind: decision.Lost, MisnamedLog: "old.log"}, Want: impact.AwaitsDecision},
		"the leaders":                   {In: d{Kind: decision.Lost, AsksLeaders: true}, Want: impact.AwaitsOthers},
		"the quorum":                    {In: d{Kind: decision.Metadata, QuorumOf: new(facts.LogDir)}, Want: impact.AwaitsOthers},
		"a replica that wasn't given":   {In: d{Kind: decision.Unseen}, Want: impact.AwaitsOthers},
		"the repair of another broker":  {In: d{Kind: decision.Elsewhere}, Want: impact.AwaitsOthers},
		"replicas that would be empty":  {In: d{Kind: decision.Vanished, EmptiesOtherReplicas: true}, Want: impact.AwaitsOthers},
		"a choice between copies":       {In: d{Kind: decision.Conflict}, Want: impact.AwaitsDecision},
		"a shutdown":                    {In: d{Kind: decision.Running}, Want: impact.AwaitsShutdown},
		"a fix by hand":                 {In: d{Kind: decision.Manual}, Want: impact.AwaitsOperator},
	}.Check(t, func(waitsFor d) impact.Outcome {
		remedy := NoRemedy(&facts.Problem{Code: finding.RecordsMissing, Finding: new(finding.Finding)})
		remedy.WaitsFor = &waitsFor
		return remedy.outcomeOfAdvice()
	})
}
