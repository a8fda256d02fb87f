//go:build kafka

package histories

import (
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/internal/finding"
)

// In this history, a follower has compacted its log, and has then fetched from a leader whose cleaner was further. So a
// gap above the cleaner's offset proves no damage, and must stay a note.
func TestAnUndamagedFollowerHasGapsAboveItsCleanersOffset(t *testing.T) {
	if oracle.KafkaVersion() != oracle.DefaultKafkaVersion {
		t.Skip("Kafka " + oracle.KafkaVersion() + " doesn't write histories")
	}
	const seed = 33
	all := findingsIn(t, oracle.Open(t).History(t.TempDir(), seed).Clean)
	i := slices.IndexFunc(all, func(r reported) bool { return r.Code == finding.OffsetGap })
	if i < 0 {
		t.Fatal("no replica has such a gap; if the generator has changed, choose another seed")
	}
	if all[i].Severity != finding.Info.String() {
		t.Errorf("the gap is more than a note: %v", all[i])
	}
}
