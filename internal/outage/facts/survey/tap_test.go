package survey

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/dev/notation"
	"github.com/kafsck/kafsck/recordbatch"
)

// withSums returns a partition of two copies, with checksums that follow the values of their records.
func withSums(a, b string) *Partition {
	p := partitionOf(a, b)
	p.cluster.batchTap = batchTap{sums: true, of: map[string]*tappedReplica{}}
	for i, picture := range []string{a, b} {
		seen := new(tappedReplica)
		for _, b := range notation.Parse(picture).Batches() {
			seen.cells.AddBatch(&recordbatch.Batch{Magic: 2, Offset: b.Offset, CRC: uint32(b.Value[0])}, 0)
		}
		p.Replicas[i].Path = text.Int(i)
		p.cluster.batchTap.of[text.Int(i)] = seen
	}
	return p
}

func TestWhatTheChecksumsShow(t *testing.T) {
	for _, c := range []struct {
		name, a, b       string
		alike, different string
		sameClosed       bool
	}{
		{"equal logs", "abc|d", "abc|d", "0123", "", true},
		{"a difference may reach into the next cell", "abc|d", "azc|d", "03", "1", false},
		{"the last closed batch differs", "abc|d", "abz|d", "01", "2", false},
		{"the active segment differs", "abc|d", "abc|z", "012", "3", true},
		{"a difference below the cleaner offset", "abc|d", "zbc|d", "23", "", false},
		{"one has a gap", "abc|d", "a.c|d", "03", "", false},
		{"both have a gap", "a.c|d", "a.c|d", "023", "", true},
	} {
		p := withSums(c.a, c.b)
		a, b, sums := p.OnBroker(0), p.OnBroker(1), &p.cluster.batchTap
		a.CleanedTo = 1
		alike, different := digits(p.Alike(a, b)), digits(p.mayDiffer(a, b))
		if same := sums.sameWhenClosed(a, b); alike != c.alike || different != c.different || same != c.sameClosed {
			t.Errorf("%s: alike %q, different %q, closed segments equal: %v", c.name, alike, different, same)
		}
	}
}

func TestWithoutChecksumsNoCopiesAreEqual(t *testing.T) {
	equal := func(p *Partition, r *Replica) bool {
		sums := &p.cluster.batchTap
		return sums.sameWhenClosed(r, p.OnBroker(1)) || sums.sameWhenClosed(p.OnBroker(1), r)
	}
	checkVariants(t, func() *Partition { return withSums("a|b", "a|b") }, equal, []variant{
		{"both have checksums", unchanged, true},
		{"none were collected", func(p *Partition, _ *Replica) { p.cluster.batchTap.sums = false }, false},
		{"a backup has none", func(_ *Partition, r *Replica) { r.Path = "backup" }, false},
		{"a copy has no segments", func(_ *Partition, r *Replica) { r.Segments = nil }, false},
	})
}

func TestChecksumsAreKeptOnlyForARepair(t *testing.T) {
	alike := func(c *Cluster) string {
		p := drawnPartition(c)
		return digits(p.Alike(p.OnBroker(0), p.Replicas[len(p.Replicas)-1]).Intersect(offsets.Between(0, 4)))
	}
	checkExamples(t, alike, []example{
		{"intact replicas", "abcd abcd", nil, ""},
		{"a damaged one", "abcd abcd", after(damage(0, 1)), "03"},
		{"a replica is like itself", "abcd", nil, "0123"},
	})
}

func TestAQuickCheckDoesNotRereadTheEndsOfLaggingReplicas(t *testing.T) {
	const shorter = 101 // it ends inside a cell
	p := withSums(strings.Repeat("a", shorter), strings.Repeat("a", shorter+1))
	if p.mayDiffer(p.OnBroker(0), p.OnBroker(1)) == nil {
		t.Error("a full check skips the last cell")
	}
	p.cluster.Report = newSite(t, "a", quick).survey().Report
	if spans := p.mayDiffer(p.OnBroker(0), p.OnBroker(1)); spans != nil {
		t.Errorf("a quick check reads %s", spans)
	}
}
