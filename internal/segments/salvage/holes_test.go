package salvage

import (
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
)

// The topic is compacted, and the segment at offset 2 is gone, so its gap passes for the work of the cleaner.
func TestNoTransactionIsJoinedAcrossALostSegment(t *testing.T) {
	lostSegment := []string{"02.log", "02.index", "02.timeindex", "02.txnindex"}
	for _, c := range []struct {
		name, log, alsoGone string
		asks                bool
		want                string // if the operator chooses an abort
	}{
		{"a commit before an abort", "a=1 B=1 | + c=1 | D=1 - e=1", "", true, "0:a=1 6:e=1"},
		{"an abort before a commit", "a=1 B=1 | - c=1 | D=1 + e=1", "", true, "0:a=1 4:d=1 6:e=1"},
		{"the producer's last marker", "a=1 B=1 | + c=1 | e=1", "", true, "0:a=1 4:e=1"},
		{"only a later snapshot shows it", "a=1 B=1 | - c=1 | D=1 | + e=1", "04.snapshot", true, "0:a=1 4:d=1 6:e=1"},
		{"only a .txnindex shows it", "a=1 B=1 | + c=1 | D=1 - e=1", ".snapshot", true, "0:a=1 6:e=1"},
		{"a snapshot shows it as open", "a=1 B=1 | b=1 c=1 | . D=1 + e=1", "", false, "0:a=1 1:b=1 5:d=1 7:e=1"},
		{"a .txnindex shows it as open", "a=1 B=1 | b=1 c=1 | D=1 - e=1", ".snapshot", false, "0:a=1 6:e=1"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := replicaOf(t, c.log, append(strings.Fields(c.alsoGone), lostSegment...)...)
			r := salvage(t, call{Paths: []string{dir}, Store: store.Options{TopicFlags: store.TopicFlags{Policy: evidence.PolicyCompact}}})
			if got := consumed(t, r.dir); got != c.want || (r.asked != nil) != c.asks {
				t.Errorf("%q, want %q; asked: %v", got, c.want, r.asked)
			}
		})
	}
}
