package survey

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/recordbatch"
)

func TestWhenTwoBatchesAgree(t *testing.T) {
	type pair struct {
		a, b      intact.Entry
		cleanedTo int64
	}
	batch := intact.Entry{First: 4, Last: 5, Batch: recordbatch.Batch{Magic: 2, Count: 2, LastOffsetDelta: 1}}
	rule := func(p pair) bool { return p.a.Agrees(&p.b, p.cleanedTo) }
	for _, cleanedTo := range []int64{0, 9} {
		checkRule(t, rule, pair{batch, batch, cleanedTo}, []row[pair, bool]{
			{"equal batches", nil, true},
			{"another first offset", func(p *pair) { p.b.First = 3 }, false},
			{"another last offset", func(p *pair) { p.b.Last = 6 }, false},
			{"another producer", func(p *pair) { p.b.Batch.ProducerID = 1 }, false},
			{"compaction moves the first offset of an old message", func(p *pair) { p.a.First, p.a.Batch.Magic = 5, 1 }, cleanedTo > 0},
		})
	}
	changed := batch
	changed.Batch.CRC = 1
	checkRule(t, rule, pair{batch, changed, 4}, []row[pair, bool]{
		{"another checksum", nil, false},
		{"below the cleaner offset", func(p *pair) { p.cleanedTo = 5 }, true},
		{"the first is compacted", func(p *pair) { p.a.Batch.Count = 1 }, true},
		{"the second is compacted", func(p *pair) { p.b.Batch.Count = 1 }, true},
	})
}

func TestContradiction(t *testing.T) {
	contradicts := func(c *Cluster) string {
		p, all := drawnPartition(c), offsets.Span{Last: 9}
		reason, err := p.Contradiction(t.Context(), p.OnBroker(0), all, p.OnBroker(1).Within(t.Context(), all))
		return flags{"differs": reason != "", "error": err != nil}.String()
	}
	checkExamples(t, contradicts, []example{
		{"another record", "abc xbc", nil, "differs"},
		{"a record of a later leader", "ab a/x", nil, ""},
		{"the same batch in another epoch", "ab a/b", nil, "differs"},
		{"the same marker from two leaders", "A+ A/+", nil, ""},
		{"a batch that the other has compacted", "abc|d a.c|d", nil, ""},
		{"its own placeholder", "ab abc", after(placeholder(0, 2)), ""},
		{"the other's placeholder", "abc ab", after(placeholder(1, 2)), ""},
		{"a corrected batch", "abc axc", after(flip(0, 1)), ""},
		{"below the log start", "abc xbc", after(checkpoint(0, "log-start-offset-checkpoint", 1)), ""},
	})
}

func TestConflicts(t *testing.T) {
	conflict := func(c *Cluster) string {
		if conflict := drawnPartition(c).Conflict; conflict != nil {
			return conflict.Replica.Title()
		}
		return ""
	}
	checkExamples(t, conflict, []example{
		{"the first difference counts", "abc xbc abc", nil, "broker 0"},
		{"in the compacted part", "1.b|c 2.b|c 1.b|c", nil, "broker 1"},
		{"--prefer decides", "abc xbc", after(prefer("0/t-0")), ""},
	})
}

// A different record is found wherever it is in the offsets that two replicas share, and wherever each of them ends.
func TestConflictsBetweenLogsOfDifferentLengths(t *testing.T) {
	for seed := range fixture.Seeds(t, 12) {
		r := rand.New(rand.NewPCG(seed, 0))
		shorter := 1 + r.IntN(1500)
		longer := []byte(strings.Repeat("a", shorter+1+r.IntN(5)))
		differs := seed%3 > 0
		if differs {
			longer[max(0, shorter-1-r.IntN(4))] = 'x'
		}
		p := drawnPartition(newSite(t, strings.Repeat("a", shorter)+" "+string(longer)).survey())
		if found := p.Conflict != nil; found != differs {
			t.Errorf("seed %d: the logs have %d and %d records; conflict: %t, want %t", seed, shorter, len(longer), found, differs)
		}
	}
}
