package repair

import (
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/repair/repairtest"
)

func TestIgnoringALogStartRestoresADirectoryFromABackup(t *testing.T) {
	s := kraft(t, "ab|cd").remove("0/t-0/*00.*").write("0"+leaderEpochs, "0\n1\n0 2\n")
	s.copyDir("0/t-0", "backup/t-0").purged(0, 4).remove("0/t-0").from("backup/t-0")
	s.options.IgnoreLogStart = []string{"t-0"}
	o := s.repair().leaves("0"+logStarts, entry(2))
	const log = "/t-0/00000000000000000002.log"
	o.leaves("0"+log, s.content("backup"+log))
	repairtest.Equal(t, "partitions without an effect", len(o.NothingToUndelete), 0)
}

func TestIgnoringALogStartInVainIsReported(t *testing.T) {
	for start, want := range map[int64][]string{0: {"t-0"}, 2: nil, 9: nil} {
		s := kraft(t, "abc").write("0"+logStarts, entry(0))
		if start > 0 {
			s.purged(0, start)
		}
		s.options.IgnoreLogStart = []string{"t-0"}
		if got := s.plan().NothingToUndelete; !slices.Equal(got, want) {
			t.Errorf("log start %d: %v, want %v", start, got, want)
		}
	}
}

func TestALostLogStartIsOnlySuggestedByTheEpochs(t *testing.T) {
	o := kraft(t, "abc").purged(0, 2).write("0"+logStarts, garbage).repair().leaves("0"+logStarts, "0\n0\n")
	repairtest.Mentions(t, firstOf(t, o.Steps).Text, "t-0 at 2", true)
}
