package repair

import (
	"testing"

	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// rolledBack returns a broker whose files end before the offset 4, and that has a copy of the whole log at a path.
func rolledBack(s *scene, path string) *scene {
	s.copyDir("0/t-0", path).remove(segmentFile(0, 4, ".*"), "0/t-0/*.snapshot")
	return s.write("0"+watermarks, entry(4)).write("0"+recoveryPoints, entry(0))
}

func TestAForeignDirectoryThatContinuesTheLogIsAskedAbout(t *testing.T) {
	for name, c := range map[string]struct {
		broker    func(*testing.T, ...string) *scene
		top, path string
	}{
		"by its topic id":  {kraft, "0/backup", "0/backup"},
		"by its name":      {zooKeeper, "0/t-0.bak", "0/t-0.bak"},
		"below another":    {kraft, "0/backup", "0/backup/t-0"},
		"below, and no id": {zooKeeper, "0/backup", "0/backup/t-0"},
	} {
		t.Run(name, func(t *testing.T) {
			s := rolledBack(c.broker(t, "ab|cd|ef"), c.path)
			d := s.plans("file-name? " + c.top).recommends("dump --print-data-log").decision()
			repairtest.Equal(t, "the records at stake", d.RecordsAtStake, 2)
			repairtest.Mentions(t, d.Choices[0].Line(), "t-0.duplicate", true)
			s.rename(c.path, "0/t-0.duplicate").repair().logs("abcdef")
			s.plans()
		})
	}
}

func TestTheBatchesOfAForeignDirectoryShowItsPartition(t *testing.T) {
	// The other partition has the same topic id.
	withOther := func(picture string) *scene {
		s := kraft(t, "ab|cd|ef").withSecondPartition().remove("0/t-1/0*")
		return s.write("0/t-1/00000000000000000000.log", kraft(t, picture).Log(0))
	}
	asks := func(s *scene) bool { return s.plan().StepAt(s.at("0/backup")) == nil }
	repairtest.Equal(t, "asks beside a longer partition", asks(rolledBack(withOther("stuvwxyz"), "0/backup")), true)
	repairtest.Equal(t, "asks beside a shorter partition", asks(withOther("x").copyDir("0/t-0", "0/backup")), false)
}

func TestAStaleForeignDirectoryIsJustMovedAway(t *testing.T) {
	withBackup := func(t *testing.T, now, then string) *scene {
		s := kraft(t, now).copyDir("0/t-0", "0/backup").remove("0/backup/0*")
		return s.write("0/backup/00000000000000000000.log", kraft(t, then).Log(0))
	}
	for name, c := range map[string]struct{ now, then string }{
		"the same records":            {"ab|cd", "abcd"},
		"the log has grown":           {"ab|cd|ef", "abc"},
		"a later leader has cut them": {"ab/x", "abcd"},
	} {
		t.Run(name, func(t *testing.T) {
			repairtest.Equal(t, "the costs", withBackup(t, c.now, c.then).plans("move-away 0/backup").costs(), "")
		})
	}
	t.Run("compacted since", func(t *testing.T) {
		s := withBackup(t, "1..|..6|78", "1661").setting("cleanup.policy", "compact").write("0/cleaner-offset-checkpoint", entry(6))
		s.plans("file-name? 0/backup")
		s.write("0/backup/00000000000000000000.log", kraft(t, "1666").Log(0))
		repairtest.Equal(t, "the costs", s.plans("move-away 0/backup").costs(), "")
	})
	t.Run("below the log start", func(t *testing.T) {
		s := withBackup(t, "~~cd", "abc").write("0"+logStarts, entry(2))
		repairtest.Equal(t, "the costs", s.plans("move-away 0/backup").costs(), "")
	})
	t.Run("before the first segment, only if retention is due", func(t *testing.T) {
		s := withBackup(t, "~~cd", "abc").write("0"+logStarts, "0\n0\n").write("0"+leaderEpochs, "0\n1\n0 2\n")
		repairtest.Mentions(t, s.plans("file-name? 0/backup").decision().Situation, "may have been deleted on purpose", true)
		s.setting("retention.bytes", "1").plans("move-away 0/backup")
	})
}

func TestAForeignDirectoryWithALogThatCannotBeReadIsAskedAbout(t *testing.T) {
	s := kraft(t, "ab").copyDir("0/t-0", "0/backup")
	s.write("0/backup/00000000000000000002.log.gz", compress(s, "gzip", kraft(t, "~~cd").Log(0)))
	repairtest.Mentions(t, s.plans("file-name? 0/backup").decision().Situation, "compressed or unreadable", true)
}

func TestASpareStaysIfItHasMoreThanTheRepairRestores(t *testing.T) {
	s := keyedLog{"1", "2", "3", "4", "2"}.scene(t).copyDir("0/t-0", "0/t-0.duplicate")
	s.remove(segmentFile(0, 1, ".*"), segmentFile(0, 4, ".*"), "0/t-0/*.snapshot", "0/t-0.duplicate/"+batchtest.FileName(0, ".*")).repair()
	hasRecord := s.Picture(0)[1] == '2'
	repairtest.Equal(t, "the record is in the log, or the spare is still there", hasRecord || s.exists("0/t-0.duplicate"), true)
}
