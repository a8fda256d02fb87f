package repair

import (
	"testing"

	"github.com/kafsck/kafsck/internal/repair/replay"
)

func TestWhichRefusedBaseGivesWay(t *testing.T) {
	const cleanedEnd = 100
	for _, c := range []struct {
		name   string
		base   refusedBase
		kind   replay.Kind
		offset int64
		want   bool
	}{
		{"another copy's compacted part", refusedBase{}, replay.Ending, cleanedEnd - 1, true},
		{"the part that all copies share", refusedBase{}, replay.KeyLost, cleanedEnd, false},
		{"a key that comes back, wherever its value is", refusedBase{}, replay.KeyBack, cleanedEnd, true},
		{"the operator's choice", refusedBase{preferred: true}, replay.KeyBack, 0, false},
		{"a copy that was refused before", refusedBase{distrusted: true}, replay.KeyBack, 0, false},
		{"its own cleaner removed the last value that is left", refusedBase{own: true}, replay.KeyLost, cleanedEnd - 1, true},
		{"the value isn't in its own compacted part", refusedBase{own: true}, replay.KeyLost, cleanedEnd, false},
		{"its own part has a key that others lack", refusedBase{own: true}, replay.KeyBack, 0, false},
	} {
		c.base.cleanedEnd = cleanedEnd
		if got := c.base.givesWay(&replay.Refusal{Kind: c.kind, Offset: c.offset}); got != c.want {
			t.Errorf("%s: got %v", c.name, got)
		}
	}
}
