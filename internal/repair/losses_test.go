package repair

import (
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/offsets"
	"github.com/kafsck/kafsck/internal/replicas/inventory"
	"github.com/kafsck/kafsck/internal/replicas/verdict"
)

func TestOutsideDamage(t *testing.T) {
	// damagedAt returns a copy whose segments begin at 10, 20 and 30.
	damagedAt := func(base int64) *verdict.Copy {
		r := new(inventory.Replica)
		for _, b := range []int64{10, 20, 30} {
			r.Segments = append(r.Segments, inventory.Segment{Base: b, End: b + 2, Damaged: b == base})
		}
		return &verdict.Copy{Replica: r}
	}
	for _, c := range []struct {
		name       string
		lost, want offsets.Spans
		copies     []*verdict.Copy
	}{
		{"the first segments are deleted, and the last one is torn", offsets.Between(0, 10), offsets.Between(0, 10), []*verdict.Copy{damagedAt(30)}},
		{"in a damaged segment", offsets.Between(12, 20), nil, []*verdict.Copy{damagedAt(10)}},
		{"on both sides of a damaged segment", offsets.Between(19, 31), offsets.Spans{{First: 19, Last: 19}, {First: 30, Last: 30}}, []*verdict.Copy{damagedAt(20)}},
		{"after the last intact batch", offsets.Between(32, 99), nil, []*verdict.Copy{damagedAt(30)}},
		{"damaged in another copy", offsets.Between(22, 30), nil, []*verdict.Copy{damagedAt(10), damagedAt(20)}},
		{"given up in another copy", offsets.Between(22, 30), nil, []*verdict.Copy{{Replica: &inventory.Replica{GivenUp: offsets.Between(22, 30)}}}},
		{"an unknown end", offsets.Spans{{First: 32, Last: -1}}, nil, []*verdict.Copy{damagedAt(10)}},
	} {
		if got := outsideDamage(c.lost, c.copies); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", c.name, got, c.want)
		}
	}
}

func TestARenamedSegmentIsRestoredBeforeAnythingIsGivenUp(t *testing.T) {
	s := kraft(t, "ab|cd|ef|g").rename(segmentFile(0, 2, ".log"), segmentFile(0, 2, ".log.gz"))
	d := s.plans("lost-records? 0/t-0").offers(byHand, fromBackup, giveUp).recommends(byHand).decision()
	mentions(t, d.Recommended().Instruction, "more such", false)
	d = s.rename(segmentFile(0, 4, ".log"), segmentFile(0, 4, ".log.gz")).plan().decision()
	equal(t, "files", len(d.IgnoredLogs), 2)
	mentions(t, d.Recommended().Instruction, "1 more", true)
}

func TestARenamedSegmentMayHaveAnUnknownEnd(t *testing.T) {
	p, r := zooKeeper(t, "ab|c").write(segmentFile(0, 9, ".log.gz"), garbage).plan().replica(0)
	rows[offsets.Span, bool]{
		"the end is lost":            {offsets.Span{First: 3, Last: -1}, true},
		"one earlier offset is lost": {offsets.Span{First: 1, Last: 1}, false},
	}.check(t, func(lost offsets.Span) bool { return p.inIgnoredLogs([]*replica{r}, offsets.Spans{lost}) != nil })
}

func TestAnEmptyLogDirSharesNoOtherDecision(t *testing.T) {
	o := zooKeeper(t, "a").plan()
	_, r := o.replica(0)
	o.Decisions = []*Decision{{Kind: EmptyLogDir, Path: "other"}, {Kind: Manual, Path: r.Dir.Path}}
	equal(t, "shared", slices.Contains(o.Decisions, o.emptyLogDir(r)), false)
}
