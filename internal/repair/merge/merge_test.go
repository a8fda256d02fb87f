package merge

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/repair/inventory"
	"github.com/kafsck/kafsck/internal/statefile"
)

// draw makes a copy from a picture with one character for each offset: a digit is an
// intact record of that leader epoch, x a damaged one, a dot one that compaction removed.
// A bar begins a segment, and spaces at the start are deleted by retention.
func draw(node int, picture string) *Copy {
	c := &Copy{Replica: new(inventory.Replica), Node: int32(node), MayLead: true}
	rest := strings.TrimLeft(picture, " ")
	offset := int64(len(picture) - len(rest))
	for _, part := range strings.FieldsFunc(rest, func(r rune) bool { return r == '|' }) {
		s := inventory.Segment{Base: offset, End: offset, Size: int64(len(part))}
		for _, char := range part {
			switch epoch := char - '0'; char {
			case 'x':
				s.Damaged, c.Missing = true, c.Missing.Plus(inventory.Between(offset, offset+1))
			case '.':
				c.CleanedTo = s.Base + s.Size
			default:
				s.Runs, s.End = append(s.Runs, inventory.Run{Span: inventory.Span{First: offset, Last: offset}, Epoch: epoch}), offset+1
				if epoch > c.Epochs.Latest() {
					c.Epochs = append(c.Epochs, statefile.EpochEntry{Epoch: epoch, StartOffset: offset})
				}
			}
			offset++
		}
		c.Segments = append(c.Segments, s)
	}
	return c
}

// writes shows the segments that change: the base, and a letter for the copy that
// supplies each offset.
func writes(t *Target) string {
	if t.Stale != nil {
		return "stale"
	}
	var words []string
	for _, s := range t.Writes {
		word := fmt.Sprintf("%d:", s.Base)
		for _, p := range s.Pieces {
			letter := "?"
			if p.From != nil {
				letter = string('a' + p.From.Node)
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

func TestTargets(t *testing.T) {
	follows := func(a, _ *Copy, _ *Options) { a.MayLead = false }
	for _, c := range []struct {
		name, a, b, want string
		change           func(a, b *Copy, o *Options)
	}{
		{"equal, rolled elsewhere", "00|00", "0|000", "", nil},
		{"one bad segment", "00|0x0|00", "0000|000", "2:aba", nil},
		{"a shorter leader keeps its segments", "00|0", "00|000|00", "3:bb 5:bb", nil},
		{"a shorter follower fetches", "00|0", "00|000", "", follows},
		{"a follower never fetches a hole", "x0|0", "00|000", "0:ba", follows},
		{"damaged in both", "0xx0", "00xx", "0:ab?a", nil},
		{"gone", "", "  00|00", "2:bb 4:bb", nil},
		{"retention isn't undone", "  0x", "00|00", "2:ab", nil},
		{"a beginning that nothing has deleted", "  00", "00|00", "0:bb", func(a, _ *Copy, _ *Options) { a.HeadGone, a.Epochs[0].StartOffset = true, 0 }},
		{"DeleteRecords isn't undone", "xx0x", "0000", "0:ab", func(a, _ *Copy, _ *Options) { a.LogStart = 2 }},
		{"another history is replaced", "000|00|0", "0011", "0:aabb -5 -3", nil},
		{"a follower truncates it itself", "0000", "0011", "", follows},
		{"another history fills no hole", "001x1", "000000", "0:aaa?a", nil},
		{"an epoch hidden by damage", "0x1", "011", "0:aba", func(a, _ *Copy, _ *Options) { a.EpochsInferred = true }},
		{"compacted differently, but intact", "0..0|00", "0000|00", "", nil},
		{"compacted equally", ".0x0|00", ".000|00", "0:aba", nil},
		{"damage after the compacted part", "0..0|x0", "0000|00", "4:ba", nil},
		{"a less compacted source", "0.x0|00", "0000|00", "stale", nil},
		{"a more compacted source may lack a tombstone", "00|x0|0", ".0.0|0", "0:b 2:a", nil},
		{"a lost end may be less compacted", "0.0xx", "00000|0", "0:aabb 5:b", nil},
		{"a preferred source", "0.x0|0", "0000|0", "0:bbbb 4:b", func(_, b *Copy, o *Options) { o.Prefer = b }},
	} {
		t.Run(c.name, func(t *testing.T) {
			a, b, o := draw(0, c.a), draw(1, c.b), Options{}
			if c.change != nil {
				c.change(a, b, &o)
			}
			if got := writes(Partition([]*Copy{a, b}, o).Targets[0]); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestCommittedRecordsAreNotDroppedForNothing(t *testing.T) {
	for watermark, disputed := range map[int64]bool{2: false, 4: true} {
		old, leader := draw(0, "0000"), draw(1, "00")
		old.HighWatermark, leader.Epochs = watermark, append(leader.Epochs, statefile.EpochEntry{Epoch: 1, StartOffset: 2})
		if got := Partition([]*Copy{old, leader}, Options{}); (got.Disputed == old) != disputed || got.End != 2 {
			t.Errorf("high watermark %d: %+v", watermark, got)
		}
	}
}

// Whatever is damaged and wherever the segments roll, each leader ends up with exactly the
// offsets that were intact somewhere, in segments that don't overlap.
func TestLeadersGetEveryIntactOffset(t *testing.T) {
	for seed := range uint64(1000) {
		random := rand.New(rand.NewPCG(seed, 0))
		var copies []*Copy
		var intact inventory.Spans
		for node := range 1 + random.IntN(3) {
			var picture strings.Builder
			for offset := range random.IntN(20) {
				epoch := fmt.Sprint(offset / 7)
				picture.WriteString([]string{epoch, epoch, epoch, epoch, "|" + epoch, "x", "|x"}[random.IntN(7)])
			}
			c := draw(node, picture.String())
			c.EpochsInferred = true
			copies, intact = append(copies, c), intact.Plus(c.Held())
		}
		for _, target := range Partition(copies, Options{}).Targets {
			files := make(map[int64][]inventory.Span)
			for _, s := range target.Copy.Segments {
				written := slices.ContainsFunc(target.Writes, func(w Segment) bool { return w.Base == s.Base })
				if s.Damaged != written {
					t.Fatalf("seed %d: segment %d: damaged %v, written %v", seed, s.Base, s.Damaged, written)
				}
				files[s.Base] = inventory.Between(s.Base, s.End)
			}
			for _, s := range target.Writes {
				files[s.Base] = nil
				for _, p := range s.Pieces {
					if p.From != nil {
						files[s.Base] = append(files[s.Base], p.Span)
					}
				}
			}
			var got inventory.Spans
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

func TestLostEndStaysAsCompactedAsItsSource(t *testing.T) {
	a, b := draw(0, "0.0xxxx"), draw(1, "0.00.|000")
	if got := Partition([]*Copy{a, b}, Options{}).Targets[0].CleanedTo; got != b.CleanedTo {
		t.Errorf("cleaned to %d, want %d", got, b.CleanedTo)
	}
}

func TestOnlyAWholeCopyProvesALostSegment(t *testing.T) {
	for _, c := range []struct {
		name, a, b      string
		keepsHead, want bool
	}{
		{"whole", "0..|0.0|0", "0000000", false, true},
		{"lags behind the cleaner", "0..|0.0|0", "0000", false, false},
		{"damage may hide a tombstone", "0..|0.0|0", "0000x00", false, false},
		{"the first segment", "   0.0|0", "0000000", true, true},
		{"retention", "   0.0|0", "0000000", false, false},
	} {
		a, b := draw(0, c.a), draw(1, c.b)
		a.Epochs[0].StartOffset, b.Survivors = 0, []int64{1}
		copies := []*Copy{a, b}
		Partition(copies, Options{})
		if got := MarkLost(copies, map[*Copy]inventory.Spans{a: a.Gaps(c.keepsHead)}); got != c.want {
			t.Errorf("%s: missing %v", c.name, a.Missing)
		}
	}
}
