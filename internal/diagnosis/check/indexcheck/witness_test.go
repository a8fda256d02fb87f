package indexcheck

import (
	"bytes"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
)

func TestOffsetPast(t *testing.T) {
	end := int64(len(ruleLog))
	right := [2]int64{19, ruleSize}
	// wide returns entries with many large steps, as a compacted log has them, and one more.
	wide := func(steps, last int64) []byte {
		var entries pairs
		for n := range steps {
			entries = append(entries, [2]int64{(n + 1) << 21, end + n})
		}
		return append(entries, [2]int64{steps<<21 + last, end + steps}).offsets()
	}
	for _, c := range []struct {
		name   string
		index  []byte
		proves bool
	}{
		{"the first lost batch", pairs{right, {50, end}}.offsets(), true},
		{"an append whose end is lost", pairs{{50, 4 * ruleSize}, {60, end}}.offsets(), true},
		{"one match is enough", pairs{right, {25, 2*ruleSize + 1}, {50, end}}.offsets(), true},
		{"the index of another log", pairs{{15, ruleSize}, {50, end}}.offsets(), false},
		{"a position in the log", pairs{right, {50, 4 * ruleSize}}.offsets(), false},
		{"an existing offset after the log", pairs{right, {49, end}, {60, end + 100}}.offsets(), false},
		{"an incomplete entry", append(pairs{right, {50, end}}.offsets(), 1), false},
		{"one offset twice", pairs{{50, end}, {50, end + 100}}.offsets(), false},
		{"one position twice", pairs{{50, end}, {60, end}}.offsets(), false},
		{"a huge position", pairs{right, {50, 1 << 30}}.offsets(), false},
		{"the largest usual step", pairs{{usualStepOffsets, end}}.offsets(), true},
		{"a few wide steps", wide(habitSteps-1, 1<<21), false},
		{"many wide steps", wide(habitSteps, 1<<23), true},
		{"a much wider last step", wide(habitSteps, 1<<24), false},
	} {
		r := indexfile.NewOffsetReader(bytes.NewReader(c.index), int64(len(c.index)), 0)
		if _, got := OffsetPast(r, bytes.NewReader(ruleLog), end, 50); got != c.proves {
			t.Errorf("%s: %v", c.name, got)
		}
	}
}

func TestLastTimedOffset(t *testing.T) {
	for _, c := range []struct {
		name   string
		index  []byte
		proves bool
	}{
		{"intact", pairs{{1, 0}, {2, 9}}.times(), true},
		{"preallocated", pairs{{1, 9}, {}}.times(), false},
		{"an incomplete entry", append(pairs{{1, 9}}.times(), 1), false},
		{"one timestamp twice", pairs{{1, 5}, {1, 9}}.times(), false},
		{"an earlier timestamp falls", pairs{{2, 1}, {1, 5}, {3, 9}}.times(), false},
		{"an offset falls", pairs{{1, 10}, {2, 9}}.times(), false},
	} {
		offset, got := LastTimedOffset(indexfile.NewTimeReader(bytes.NewReader(c.index), int64(len(c.index)), 100))
		if got != c.proves || got && offset != 109 {
			t.Errorf("%s: %d, %v", c.name, offset, got)
		}
	}
}

func TestOutlives(t *testing.T) {
	for _, c := range []struct {
		name    string
		entries pairs
		want    bool
	}{
		{"intact", pairs{{19, 100}}, false},
		{"a lost batch", pairs{{19, 100}, {39, 300}}, true},
		{"an append whose end is lost", pairs{{39, 200}, {49, 400}}, true},
		{"two such appends", pairs{{39, 100}, {45, 200}, {49, 400}}, false},
		{"a wrong entry before", pairs{{15, 100}, {39, 300}}, false},
		{"a wrong entry after", pairs{{39, 300}, {-1, 400}}, false},
		{"garbage", pairs{{1 << 30, 1 << 30}}, false},
	} {
		x := offsetsOf(t, c.entries.offsets())
		if validLog(3).check(x, rolled); x.Outlives() != c.want {
			t.Errorf("%s: want %v", c.name, c.want)
		}
	}
}
