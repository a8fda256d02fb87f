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
		{"given up in another copy", offsets.Between(22, 30), nil, []*verdict.Copy{{Replica: &inventory.Replica{AcceptedAsLost: offsets.Between(22, 30)}}}},
		{"an unknown end", offsets.Spans{{First: 32, Last: -1}}, nil, []*verdict.Copy{damagedAt(10)}},
	} {
		if got := outsideDamage(c.lost, c.copies); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", c.name, got, c.want)
		}
	}
}

func TestAnEmptyLogDirSharesNoOtherDecision(t *testing.T) {
	o := zooKeeper(t, "a").plan()
	_, r := o.replica(0)
	o.Decisions = []*Decision{{Kind: EmptyLogDir, Path: "other"}, {Kind: Manual, Path: r.LogDir.Path}}
	equal(t, "shared", slices.Contains(o.Decisions, o.emptyLogDir(r)), false)
}
