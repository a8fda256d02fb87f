package merge

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/dev/verdicttest"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/inventory"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/verdict"
)

// writes shows the segments that change: the base, and a letter for the copy that
// supplies each offset.
func writes(t *Target) string {
	if t.OnlyInOtherCompactedParts != nil {
		return "stale"
	}
	var words []string
	for _, s := range t.Writes {
		word := fmt.Sprintf("%d:", s.Base)
		for _, p := range s.Pieces {
			letter := "?"
			if p.Source != nil {
				letter = string('a' + p.Source.Node)
			}
			word += strings.Repeat(letter, int(p.Last-p.First+1))
		}
		words = append(words, word)
	}
	for _, base := range t.Removes {
		words = append(words, fmt.Sprintf("-%d", base))
	}
	return strings.Join(words, " ")
}

// repairs returns the target of the first of some drawn copies.
func repairs(copies []*verdict.Copy, given verdict.Given, o Options) *Target {
	return Repair(verdict.Decide(copies, given), copies[0], o)
}

func TestTargets(t *testing.T) {
	type copies = []*verdict.Copy
	follows := func(c copies, _ *verdict.Given, _ *Options) { c[0].Role = verdict.Follower }
	purgedTo := func(start int64) func(copies, *verdict.Given, *Options) {
		return func(c copies, _ *verdict.Given, _ *Options) {
			c[0].LogStart = start
			c[0].LogStartBelieved = true
		}
	}
	mustEndInBatch := func(_ copies, _ *verdict.Given, o *Options) { o.MustEndInBatch = true }
	prefersB := func(c copies, g *verdict.Given, _ *Options) { g.Preferred = c[1] }
	for _, c := range []struct {
		name, pictures, want string
		change               func(copies, *verdict.Given, *Options)
	}{
		{"equal, rolled elsewhere", "aa|aa,a|aaa", "", nil},
		{"one bad segment", "aa|a?a|aa,aaaa|aaa", "2:aba", nil},
		{"a shorter leader keeps its segments", "aa|a,aa|aaa|aa", "3:bb 5:bb", nil},
		{"a shorter follower fetches", "aa|a,aa|aaa", "", follows},
		{"a follower never fetches a hole", "?a|a,aa|aaa", "0:ba", follows},
		{"damaged in both", "a??a,aa??", "0:ab?a", nil},
		{"a hole joins the next segment", "aa|??|aa|a", "2:??aa -4", nil},
		{"except in a tiered log", "aa|??|aa|a", "2:??", func(_ copies, _ *verdict.Given, o *Options) { o.MayBeTiered = true }},
		{"unless it begins that log", "??|aa|a", "0:??aa -2", func(_ copies, _ *verdict.Given, o *Options) { o.MayBeTiered = true }},
		{"a lost end is omitted", "aa|a??", "2:a", mustEndInBatch},
		{"with the segments after it", "aa|??|??", "2: -4", mustEndInBatch},
		{"but not an earlier hole", "a?|aa", "0:a?", mustEndInBatch},
		{"a placeholder may end a segment", "a?|aa", "0:a?", nil},
		{"a bare gap may not", "a?|aa", "0:a 1:?aa -2", func(_ copies, _ *verdict.Given, o *Options) { o.PlaceholdersFrom = math.MaxInt64 }},
		{"gone", ",~~aa|aa", "2:bb 4:bb", nil},
		{"gone, with a log start inside a segment", ",aaaa", "0:bbbb", func(c copies, _ *verdict.Given, _ *Options) {
			c[1].LogStart = 2
		}},
		{"gone, and retention has cut one copy", ",aaaa,~~aa", "2:bb", nil},
		{"all damaged, and retention has cut one copy", "????,aaaa,~~aa", "2:bb -0", nil},
		{"a lost beginning may be inside a batch", "~~~~aa,a|aaa|aa", "1:bbb", func(c copies, _ *verdict.Given, _ *Options) {
			c[0].Missing = offsets.Between(2, 4)
			source := &c[1].Segments[1]
			source.Runs = source.Runs[:1] // a drawing has one run for each offset
			source.Runs[0].Last = 3
		}},
		{"retention isn't undone", "~~a?,aa|aa", "2:ab", nil},
		{"a beginning that nothing has deleted", "~~aa,aa|aa", "0:bb", func(c copies, _ *verdict.Given, _ *Options) { c[0].HeadGone, c[0].Epochs[0].StartOffset = true, 0 }},
		{"DeleteRecords isn't undone", "??a?,aaaa", "0:ab", func(c copies, _ *verdict.Given, _ *Options) { c[0].LogStart = 2 }},
		{"no log ends below a confirmed start", "aa|a?", "6: -0 -2", purgedTo(6)},
		{"nor if its last deleted batch is damaged", "aa|a?", "4: -0 -2", purgedTo(4)},
		{"a log that reaches its start keeps its segments", "aa|?a", "2:a", purgedTo(4)},
		{"another history is replaced", "aaa|aa|a,aa/aa", "0:aabb -5 -3", nil},
		{"an uncommitted tail stays", "a?^aa,aa^/aa", "0:abaa", nil},
		{"uncommitted records aren't spread", "a?a^,aaa^aa", "0:aba", nil},
		{"a lost end gets what all others have", "aa^?,aa^aa,aa^aaa", "0:aabb", nil},
		{"another history fills no hole", "aa/a?a,aaaaaa", "0:aaa?a", nil},
		{"an epoch hidden by damage", "a?/a,a/aa", "0:aba", func(c copies, _ *verdict.Given, _ *Options) { c[0].EpochsInferred = true }},
		{"compacted differently, but intact", "a..a|aa,aaaa|aa", "", nil},
		{"damage after the compacted part", "a..a|?a,aaaa|aa", "4:ba", nil},
		{"compacted equally", ".a?a|aa,.aaa|aa", "0:bbb -0", nil},
		{"a less compacted source comes whole", "a.?a|aa,aa|aa|aa", "0:bb 2:bb -0", nil},
		{"a more compacted source comes whole", "aa|?a|a,.a.a|a", "0:bb -0 -2", nil},
		{"the end stays its own", "a.?a|aaa,a.aa|a", "0:bbb -0", nil},
		{"a lost end may be less compacted", "a.a??,aaaaa|a", "0:aabb 5:b", nil},
		{"an intact copy beats a damaged one", "a.?a|a,?.aa|a,aaaa|a", "0:cccc -0", nil},
		{"a copy that kept deleted keys is no base", "a.?a|a,aaaa|a", "stale", func(c copies, _ *verdict.Given, _ *Options) { c[1].KeepsDeleted = true }},
		{"a single copy has nothing to mix with", "a|?.?", "4:??? -1", func(c copies, _ *verdict.Given, o *Options) {
			c[0].Segments = append(c[0].Segments, inventory.Segment{Base: 4, End: 4})
			o.PlaceholdersFrom = math.MaxInt64
		}},
		{"two damaged copies don't mix", "a.?a|a,?a.a|a", "stale", nil},
		{"unless the operator joins them", "?a.a|a,aa?a|a", "0:bb?b -0", prefersB},
		{"a further compacted copy supplies all up to the hole", "aa?a|aaa|a,.a.a|a?.|a", "0:ba", func(c copies, g *verdict.Given, _ *Options) { g.Preferred = c[0] }},
		{"or gives the records up", "a.?a|a,?a.a|a", "0:a?a", func(_ copies, _ *verdict.Given, o *Options) { o.AcceptLoss = true }},
	} {
		t.Run(c.name, func(t *testing.T) {
			all, given, o := verdicttest.Draw(strings.Split(c.pictures, ",")...), verdict.Given{LeaderEpoch: -1}, Options{}
			if c.change != nil {
				c.change(all, &given, &o)
			}
			if got := writes(repairs(all, given, o)); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

// Whatever is damaged and wherever the segments roll, each leader ends up with exactly the
// offsets that were intact somewhere, in segments that don't overlap.
func TestLeadersGetEveryIntactOffset(t *testing.T) {
	for seed := range uint64(1000) {
		random := rand.New(rand.NewPCG(seed, 0))
		var pictures []string
		for range 1 + random.IntN(3) {
			var picture strings.Builder
			for offset := range random.IntN(20) {
				if offset > 0 && offset%7 == 0 {
					picture.WriteByte('/')
				}
				picture.WriteString([]string{"a", "a", "a", "a", "|a", "?", "|?"}[random.IntN(7)])
			}
			pictures = append(pictures, picture.String())
		}
		copies := verdicttest.Draw(pictures...)
		var intact offsets.Spans
		for _, c := range copies {
			c.EpochsInferred, intact = true, intact.Plus(c.PresentOffsets())
		}
		v := verdict.Decide(copies, verdict.Given{LeaderEpoch: -1})
		for _, c := range copies {
			target := Repair(v, c, Options{})
			all := target.segments()
			for _, s := range all[:max(0, len(all)-1)] {
				if len(s.Pieces) > 0 && !s.hasBatches() {
					t.Fatalf("seed %d: the closed segment %d has only holes: %s", seed, s.Base, writes(target))
				}
			}
			files := make(map[int64][]offsets.Span)
			for _, s := range target.Copy.Segments {
				written := slices.ContainsFunc(target.Writes, func(w Segment) bool { return w.Base == s.Base })
				// A segment is written under a lower name if the one before it has no batch.
				if slices.Contains(target.Removes, s.Base) && !intact.Touches(offsets.Span{First: s.Base - 1, Last: s.Base - 1}) {
					continue
				}
				if s.Damaged != written {
					t.Fatalf("seed %d: segment %d: damaged %v, written %v", seed, s.Base, s.Damaged, written)
				}
				files[s.Base] = offsets.Between(s.Base, s.End)
			}
			for _, s := range target.Writes {
				files[s.Base] = nil
				for _, p := range s.Pieces {
					if p.Source != nil {
						files[s.Base] = append(files[s.Base], p.Span)
					}
				}
			}
			var got offsets.Spans
			for _, base := range slices.Sorted(maps.Keys(files)) {
				if got.End() > base || len(files[base]) > 0 && files[base][0].First < base {
					t.Fatalf("seed %d: segment %d overlaps another: %s", seed, base, writes(target))
				}
				got = got.Plus(files[base])
			}
			if !slices.Equal(got, intact) {
				t.Fatalf("seed %d: got %v, want %v", seed, got, intact)
			}
		}
	}
}

// However the copies are compacted and damaged, a complete target has the compacted part of one
// copy, and then only batches that no cleaner has touched.
func TestCompactedPartsNeverMix(t *testing.T) {
	complete := 0
	for seed := range uint64(2000) {
		random := rand.New(rand.NewPCG(seed, 1))
		var pictures []string
		for range 2 + random.IntN(2) {
			var picture strings.Builder
			cleaned := random.IntN(4) * 4
			for offset := range 16 {
				if offset%4 == 0 {
					picture.WriteByte('|')
				}
				switch n := random.IntN(12); {
				case n == 0:
					picture.WriteByte('?')
				case n < 6 && offset < cleaned:
					picture.WriteByte('.')
				default:
					picture.WriteByte('a')
				}
			}
			pictures = append(pictures, picture.String())
		}
		target := repairs(verdicttest.Draw(pictures...), verdict.Given{LeaderEpoch: -1}, Options{})
		if target.OnlyInOtherCompactedParts != nil {
			continue
		}
		complete++
		for _, p := range target.Pieces {
			if p.Source != nil && p.Source != target.BaseCopy && p.First < max(p.Source.CleanedEnd(), target.BaseCopy.CleanedEnd()) {
				t.Fatalf("%q: offset %d comes from copy %d, and the base is %d", pictures, p.First, p.Source.Node, target.BaseCopy.Node)
			}
		}
		if offset := target.CleanerOffset(); offset > target.BaseCopy.CleanedTo {
			t.Fatalf("%q: the cleaner would skip the offsets up to %d", pictures, offset)
		}
	}
	if complete < 1000 {
		t.Errorf("only %d targets are complete", complete)
	}
}

func TestAFollowerEndsWithItsLastBatch(t *testing.T) {
	copies := verdicttest.Draw("a.?a", "aa...a|a")
	copies[0].Role = verdict.Follower
	if target := repairs(copies, verdict.Given{LeaderEpoch: -1}, Options{}); target.End != 2 {
		t.Errorf("it ends at %d with %q", target.End, writes(target))
	}
}

// A former leader drops the records that the operator leaves out of the leader's log. It gets the
// same hole only if it may be elected.
func TestDoubtedRecordsGoWithTheLoss(t *testing.T) {
	for role, want := range map[verdict.Role]string{verdict.Follower: "0:aaa", verdict.Candidate: "0:aaa????"} {
		copies := verdicttest.Draw("aaa^aaa", "aaa????")
		copies[0].Role = role
		copies[1].EpochsInferred = true
		target := repairs(copies, verdict.Given{LeaderEpoch: 1}, Options{AcceptLoss: true, OwnGivenUp: offsets.Between(3, 6)})
		if got := writes(target); got != want {
			t.Errorf("role %d: got %q, want %q", role, got, want)
		}
	}
}
