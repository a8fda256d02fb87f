package indexcheck

import (
	"math/rand/v2"
	"slices"
	"testing"
)

// A page of another index that keeps the order is sampled, and few others are.
func TestSampleFindsAPageThatKeepsTheOrder(t *testing.T) {
	const width, perPage, count, foreign = 8, pageSize / 8, 200, 77
	for name, fault := range map[string]struct {
		shift  int64 // of the positions
		shares bool  // whether the time index has its offsets
	}{"other positions": {900, true}, "other offsets": {0, false}} {
		random, p := rand.New(rand.NewPCG(1, 2)), sampler{width: width}
		var at point
		for slot := range count * perPage {
			at = point{at.offset + 1 + random.Int64N(20), at.value + 4097 + random.Int64N(500)}
			entry, isForeign := at, slot/perPage == foreign
			if isForeign {
				entry.value += fault.shift
			}
			if p.add(entry); !isForeign || fault.shares {
				p.markShared(slot)
			}
		}
		sample := p.sample()
		if len(sample) > 10 || !slices.ContainsFunc(sample, func(slot int) bool { return slot/perPage == foreign }) {
			t.Errorf("%s: sampled the slots %v", name, sample)
		}
	}
}

// pagesWith returns an index whose entries rise by 10 and 100, except for the step into page 2.
func pagesWith(count int, step point) *sampler {
	p := &sampler{width: 8}
	var at point
	for slot := range count * 512 {
		by := point{10, 100}
		if slot == 1024 {
			by = step
		}
		at = point{at.offset + by.offset, at.value + by.value}
		p.add(at)
	}
	return p
}

func TestAnUnusualStepBetweenPagesIsSampled(t *testing.T) {
	for step, want := range map[point]bool{{10, 100}: false, {9, 100}: true, {11, 100}: true, {10, 99}: true, {10, 101}: true} {
		if sample := pagesWith(fewPages+1, step).sample(); slices.Contains(sample, 1024) != want {
			t.Errorf("step %v: sampled %v", step, sample)
		}
	}
}

func TestEachPageOfASmallIndexIsSampledOnce(t *testing.T) {
	want := []int{0}
	for page := range fewPages {
		want = append(want, 512*page+511)
	}
	if got := pagesWith(fewPages, point{1, 1}).sample(); !slices.Equal(got, want) {
		t.Errorf("sampled %v", got)
	}
}

func TestAFewSharedOffsetsSayNothing(t *testing.T) {
	for shared, want := range map[int]bool{31: false, 32: true} {
		p := pagesWith(fewPages+1, point{10, 100})
		for slot := range shared {
			p.markShared(slot)
		}
		if slices.Contains(p.sample(), 1023) != want {
			t.Errorf("the first page shares %d offsets: sampled %v", shared, p.sample())
		}
	}
}

func TestAPageSharesTooFewBelowThreeQuartersOfItsNeighbour(t *testing.T) {
	for shared, want := range map[int]bool{59: true, 60: false} {
		p := sampler{all: []page{{entries: 100, shared: shared}, {entries: 100, shared: 80}}}
		if got := p.sharesTooFew(0); got != want {
			t.Errorf("%d%% next to 80%%: too few is %v", shared, got)
		}
	}
	if slots := new(sampler).sample(); slots != nil {
		t.Errorf("the sample of an empty index is %v", slots)
	}
}
