//go:build kafka

package lookup

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// After random damage to one index of a real partition, the broker's answer matches Kafka's UnifiedLog, the log's
// answer stays the same, and an error explains every difference. Every second trial damages the newest segment.
func TestBrokerAnswersAreKafkas(t *testing.T) {
	k := oracle.Open(t)
	sources := []string{
		"kafka-4.4.0/closed/many-0", "kafka-4.4.0/closed/txn-0", "kafka-4.4.0/closed/compacted-0", "kafka-4.4.0/closed/many-0",
		"kafka-4.4.0/closed/time-disorder-0", "kafka-4.4.0/closed/codec-lz4-0", "legacy/0.9.0.1/closed/gzip-0",
	}
	differences := map[Outcome]int{}
	seeds := fixture.Seeds(t, 100)
	for seed := range seeds {
		random := rand.New(rand.NewPCG(seed, 92))
		dir := fixture.Copy(t, sources[random.IntN(len(sources))])
		must(t, os.WriteFile(filepath.Join(dir, "..", ".kafka_cleanshutdown"), nil, 0o600))
		p, err := open(t, dir)
		must(t, err)
		for _, s := range p.Segments { // Kafka gets a new copy, and may choose a segment by its modification time
			must(t, os.Chtimes(s.Log.Path, time.Time{}, time.Now()))
		}
		damaged := len(p.Segments) - 1
		if seed%2 == 0 {
			damaged = random.IntN(len(p.Segments))
		}
		targets := append(targetsOf(scanPartition(t, p)), Target{Special: MaxTimestamp}, Target{Special: Latest})
		before := lookupAll(t, dir, targets)
		how := damageIndex(t, random, &p.Segments[damaged])
		want := kafkaAnswers(k, dir, targets)
		for i, r := range lookupAll(t, dir, targets) {
			name := fmt.Sprintf("seed %d, %s, %s, %+v", seed, filepath.Base(dir), how, targets[i])
			// Only a search that gets to the newest segment notices that the partition doesn't load.
			isComparable := want[i] != doesNotLoad || targets[i].Special == Latest
			if got := brokerAnswer(r); got != want[i] && isComparable {
				t.Errorf("%s: got %s, but Kafka answers %s", name, got, want[i])
			}
			if !same(r.Found, before[i].Found) || before[i].BrokerDiffers() {
				t.Errorf("%s: the log's answer is %+v, and was %+v with %+v", name, r.Found, before[i].Found, before[i].Broker)
			}
			if r.BrokerDiffers() {
				differences[r.Broker.Outcome]++
			}
			if brokerAnswer(r) != brokerAnswer(before[i]) && !r.HasError() {
				t.Errorf("%s: no error explains %s, only %q", name, brokerAnswer(r), codesOf(r))
			}
		}
	}
	t.Logf("different answers by outcome: %v", differences)
	if seeds >= 100 && len(differences) < 3 {
		t.Errorf("the damage hasn't led to every outcome: %v", differences)
	}
}

func lookupAll(t *testing.T, dir string, targets []Target) (results []*Result) {
	p, err := open(t, dir)
	must(t, err)
	for _, target := range targets {
		r, err := p.Lookup(t.Context(), target, Options{})
		must(t, err)
		results = append(results, r)
	}
	return results
}

// damageIndex changes one index of a segment, and says how. It prefers the last entry, which a broker uses most.
func damageIndex(t *testing.T, random *rand.Rand, s *logdir.Segment) string {
	file, width, limit := s.Index, indexfile.OffsetEntrySize, s.Log.Size
	if s.TimeIndex != nil && random.IntN(3) == 0 {
		file, width, limit = s.TimeIndex, indexfile.TimeEntrySize, 500
	}
	data, err := os.ReadFile(file.Path)
	must(t, err)
	if len(data) == 0 {
		data = make([]byte, width)
	}
	entries := len(data) / width
	at := min(random.IntN(entries+entries/2), entries-1) * width
	entry := data[at : at+width]
	ways := []struct {
		name  string
		apply func()
	}{
		{"a flipped bit", func() { entry[random.IntN(width)] ^= 1 << random.IntN(8) }},
		{"a nearby value", func() { binary.BigEndian.PutUint32(entry[width-4:], uint32(random.Int64N(limit+20))) }},
		{"a shifted value", func() { entry[width-1] += byte(1 + random.IntN(60)) }},
		{"the last entry's value", func() { copy(entry[width-4:], data[len(data)-4:]) }},
		{"garbage", func() { binary.BigEndian.PutUint64(entry[width-8:], random.Uint64()) }},
		{"zeros", func() { clear(entry) }},
		{"zeros at the end", func() { data = slices.Concat(data, make([]byte, width*(1+random.IntN(2000)))) }},
		{"cut", func() { data = data[:at+random.IntN(2)] }},
	}
	way := ways[random.IntN(len(ways))]
	way.apply()
	must(t, os.WriteFile(file.Path, data, 0o600))
	return fmt.Sprintf("%s in slot %d of %d of %s", way.name, at/width, entries, file.Name)
}

var offsetInAnswer = regexp.MustCompile(`(?:: |offset=)(-?\d+)`)

// kafkaAnswers returns Kafka's answers in the words of brokerAnswer. The targets by offset must come first, and
// Latest must come last.
func kafkaAnswers(k *oracle.Client, dir string, targets []Target) (words []string) {
	var offsets, times []int64
	for _, target := range targets {
		switch {
		case target.Special != NotSpecial:
			times = append(times, int64(target.Special))
		case target.ByTime:
			times = append(times, target.Timestamp)
		default:
			offsets = append(offsets, target.Offset)
		}
	}
	answers := k.Answers(dir, offsets, times)
	if answers["fetches"] == nil {
		return slices.Repeat([]string{doesNotLoad}, len(targets))
	}
	for _, answer := range slices.Concat(answers["fetches"], answers["lookups"]) {
		switch offset := offsetInAnswer.FindStringSubmatch(answer); {
		case strings.Contains(answer, "OffsetOutOfRange"):
			words = append(words, outOfRange)
		case strings.Contains(answer, "fails with"), strings.Contains(answer, "valid false"):
			words = append(words, fails)
		case offset == nil:
			words = append(words, nothing)
		default:
			words = append(words, offset[1])
		}
	}
	// The harness asks UnifiedLog. The layer above it drops a match at or past the high watermark.
	end, _ := strconv.Atoi(words[len(words)-1])
	for i := len(offsets); i < len(words)-1; i++ {
		if match, err := strconv.Atoi(words[i]); err == nil && match >= end {
			words[i] = nothing
		}
	}
	return words
}
