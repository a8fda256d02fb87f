package dump

import (
	"io"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

func TestWhenTheCheckOfAnIndexWaitsForItsLog(t *testing.T) {
	s := storetest.Open(t, sample(t, nil))
	p := s.Targets()[0].Partition
	earlier, index := p.Segments[0].Index, p.Segments[1].Index
	for _, c := range []struct {
		name          string
		lockHeld      bool
		waiting, want *logdir.Entry
	}{
		{"a stopped broker", false, nil, index},
		{"a running broker may change the log", true, nil, nil},
		{"another index is waiting", false, earlier, earlier},
	} {
		r := run{Options: optionsOf(t, "json"), ctx: t.Context(), store: s}
		r.sink = sink{out: &recorder{Writer: io.Discard}, summary: new(Summary)}
		r.indexChecks = indexChecks{view: &logdir.View{Partition: p, LockHeld: c.lockHeld}, waiting: c.waiting}
		must(t, r.checkIndexSoon(index))
		if got := r.indexChecks.waiting; got != c.want {
			t.Errorf("%s: %+v is waiting", c.name, got)
		}
	}
}
