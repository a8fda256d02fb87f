package sanity

import (
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/checks"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

func TestWhichSegmentsALimitedCheckReads(t *testing.T) {
	for _, c := range []struct {
		name   string
		wanted offsets.Spans
		steps  []step
		want   []int64
	}{
		{"the wanted one", offsets.Between(2, 3), []step{cleanShutdown}, []int64{2}},
		{"at least the newest", nil, []step{cleanShutdown}, []int64{6}},
		{"those that a crash makes startup recover", offsets.Between(0, 1), []step{recoveryPoint(6)}, []int64{0, 6}},
		{"one without its .index", offsets.Between(0, 1), []step{cleanShutdown, lacking("4.index")}, []int64{0, 4}},
	} {
		p := newCheckOf(t, "**|**|**|**", c.steps...)
		p.checker.survey.Within = func(*logdir.Partition) offsets.Spans { return c.wanted }
		var got []int64
		for _, s := range p.chooseSegments() {
			got = append(got, s.BaseOffset)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: the segments %v, want %v", c.name, got, c.want)
		}
	}
}

func TestEachWindowIsCheckedByItself(t *testing.T) {
	within := surveyed(checks.Survey{Within: func(*logdir.Partition) offsets.Spans { return offsets.Between(0, 1) }})
	const log = "AA|+*|**|**"
	expect(t, "intact", log, noAlarm, within, recoveryPoint(6))
	expect(t, "damage between the windows", log, "!batch-crc-mismatch", within, recoveryPoint(6), corrupted(2))
	expect(t, "the end is known after a window", log, "checkpoint-offset-out-of-range", within, recoveryPoint(6), logStartAt(9))
}

func TestAFilterLeavesNoGapAndNoEnd(t *testing.T) {
	p := newCheckOf(t, "pp|pp|pp|pp", plainTopic)
	p.logs([]logdir.Segment{p.listing.Segments[0], p.listing.Segments[2]})
	if len(p.gaps) != 0 || p.endOffset != -1 {
		t.Errorf("segments 0 and 4 of four give the gaps %+v and the log end %d", p.gaps, p.endOffset)
	}
}
