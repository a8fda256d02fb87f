//go:build kafka

package sanity_test

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
)

// After random damage to the indexes of a segment, the findings name every kind of harm that Kafka's UnifiedLog shows,
// and hardly any other.
func TestHarmsAreKafkas(t *testing.T) {
	k := oracle.Open(t)
	partitions := stoppedPartitions(t, 12)
	type healthy struct {
		questions oracle.Questions
		visited   *oracle.Visited
	}
	bySegment := map[string]healthy{}
	seen := map[finding.Harm]int{}
	trials, overstated := fixture.Seeds(t, 600), uint64(0)
	for seed := range trials {
		random := rand.New(rand.NewPCG(seed, 115))
		p := partitions[random.IntN(len(partitions))]
		number := random.IntN(len(p.Segments))
		segment := &p.Segments[number]
		before, isKnown := bySegment[segment.Log.Path]
		if !isKnown {
			before.questions = questionsAbout(t, p, number)
			before.visited = k.Visit(p.Path, before.questions)
			bySegment[segment.Log.Path] = before
			if v := before.visited; v.Failure != nil || v.Refusal != "" {
				t.Fatalf("the undamaged %s: %v %s", p.Path, v.Failure, v.Refusal)
			}
		}
		how, undo := damageSegment(t, random, segment)
		var told []finding.Harm
		var texts []string
		for _, f := range indexFaults(t, p.Path) {
			told = append(told, f.Detail.Harms...)
			texts = append(texts, f.Broker)
		}
		happened := harmsOf(before.visited, k.Visit(p.Path, before.questions), number)
		undo()

		for _, harm := range happened {
			seen[harm]++
		}
		untold, invented := compareHarms(told, happened)
		report := t.Errorf
		if len(untold) == 0 {
			report = t.Logf
		}
		if len(invented) > 0 {
			overstated++
		}
		if len(untold)+len(invented) > 0 {
			report("seed %d, %s: %snot told: %v; not seen: %v; effects: %q", seed, filepath.Base(p.Path), how, untold, invented, slices.Compact(texts))
		}
	}
	t.Logf("%d of %d overstated; Kafka has shown %v", overstated, trials, seen)
	if overstated*100 > trials {
		t.Error("more than one effect in a hundred is overstated")
	}
	for _, harm := range finding.Harms {
		if trials >= 600 && harm != finding.SlowFetches && seen[harm] == 0 {
			t.Errorf("no damage has led to %s", harm)
		}
	}
}

// compareHarms returns the harms that have happened but weren't told, and the reverse.
func compareHarms(told, happened []finding.Harm) (untold, invented []finding.Harm) {
	// Speed isn't measured, and with a wrong log end, all other answers differ for that reason alone.
	isComparable := func(h finding.Harm) bool {
		return h != finding.SlowFetches && (h == finding.WrongLogEnd || !slices.Contains(happened, finding.WrongLogEnd))
	}
	for _, harm := range finding.Harms {
		isTold, hasHappened := slices.Contains(told, harm), slices.Contains(happened, harm)
		switch {
		case !isComparable(harm):
		case hasHappened && !isTold:
			untold = append(untold, harm)
		case isTold && !hasHappened:
			invented = append(invented, harm)
		}
	}
	return untold, invented
}

// questionsAbout returns the offsets and the times at both ends of each batch of a segment, and after it.
func questionsAbout(t *testing.T, p stopped, number int) oracle.Questions {
	const maxTimestamp, year = -3, 365 * 24 * 60 * 60 * 1000
	q := oracle.Questions{LogStartOffset: p.logStart, Offsets: []int64{}, Timestamps: []int64{maxTimestamp, 0}}
	s := &p.Segments[number]
	f, err := os.Open(s.Log.Path)
	noError(t, err)
	defer f.Close()
	next := max(s.BaseOffset, p.logStart)
	for b, err := range recordbatch.Headers(f, s.Log.Size, 0) {
		noError(t, err)
		if next <= b.LastOffset() {
			q.Offsets = append(q.Offsets, next, max(next, b.BaseOffset()), b.LastOffset())
			next = b.LastOffset() + 1
		}
		q.Timestamps = append(q.Timestamps, max(b.BaseTimestamp, 0), max(b.MaxTimestamp, 0), max(b.MaxTimestamp, 0)+1)
		q.AppendAt = max(q.AppendAt, b.MaxTimestamp+year)
	}
	q.Offsets = slices.Compact(q.Offsets)
	slices.Sort(q.Timestamps)
	q.Timestamps = slices.Compact(q.Timestamps)
	return q
}

// harmsOf compares what Kafka does after damage to the segment with this number with what it did before.
func harmsOf(before, after *oracle.Visited, number int) (harms []finding.Harm) {
	if after.Failure != nil {
		return []finding.Harm{finding.StartupFails}
	}
	if after.LogEndOffset != before.LogEndOffset {
		return []finding.Harm{finding.WrongLogEnd}
	}
	add := func(harm finding.Harm, happens bool) {
		if happens && !slices.Contains(harms, harm) {
			harms = append(harms, harm)
		}
	}
	isRecovery := func(line string) bool { return strings.Contains(line, "recovering segment") }
	add(finding.RecoveryAtStartup, slices.ContainsFunc(after.Log, isRecovery))
	isNewest := number == len(before.Segments)-1
	for i, answer := range after.Answers["fetches"] {
		switch {
		case answer == before.Answers["fetches"][i]:
		case strings.Contains(answer, "fails with"), strings.Contains(answer, "valid false"):
			add(finding.FetchesFail, true)
		default: // if the later segments are empty, the consumer skips to their first record once there is one
			hangs := isNewest && strings.HasSuffix(answer, "nothing")
			add(finding.ConsumersHang, hangs)
			add(finding.RecordsSkipped, !hangs)
		}
	}
	add(finding.WrongTimeLookups, !slices.Equal(before.Answers["lookups"], after.Answers["lookups"]))
	// Without a timestamp, the broker takes the modification time of the log, which may be anything.
	trueAge, _ := strconv.ParseInt(before.Answers["ages"][number], 10, 64)
	age, _ := strconv.ParseInt(after.Answers["ages"][number], 10, 64)
	add(finding.EarlyRetention, age < trueAge && trueAge >= 0)
	add(finding.LateRetention, age > trueAge && age >= 0)
	isNew := func(old []int64) func(int64) bool {
		return func(offset int64) bool { return !slices.Contains(old, offset) }
	}
	add(finding.AbortedVisible, slices.ContainsFunc(after.ReadCommitted.Delivered, isNew(before.ReadCommitted.Delivered)))
	add(finding.CommittedHidden, slices.ContainsFunc(after.ReadCommitted.Dropped, isNew(before.ReadCommitted.Dropped)))
	add(finding.WritesRefused, after.Refusal != "")
	return harms
}
