package repair

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
)

// withoutEnd returns a crashed broker, whose files don't show that the segment with a base offset has existed.
func withoutEnd(t *testing.T, picture string, base int64) (s *scene, log string) {
	s = kraft(t, picture)
	log = s.content(segmentFile(0, base, ".log"))
	s.remove(segmentFile(0, base, ".*"), "0/t-0/*.snapshot")
	return s.write("0"+watermarks, entry(base)).write("0"+recoveryPoints, entry(0)), log
}

func TestTheContentOfAFileWithAnUnusableNameDecides(t *testing.T) {
	const rename, examine, copyOut = "test, mv", "dump --print-data-log", "salvage"
	renamed := segmentFile(0, 2, "-old.log")

	t.Run("records that nothing misses", func(t *testing.T) {
		s, log := withoutEnd(t, "ab|cd", 2)
		o := s.write(renamed, log).plans("file-name? 0/t-0").offers(rename, moveOut).recommends(rename)
		repairtest.Equal(t, "the records at stake", o.decision().RecordsAtStake, 2)
		s.acceptLoss().plans("file-name? 0/t-0") // the operator hasn't been told of any loss
	})
	t.Run("an empty log has its name", func(t *testing.T) {
		s, log := withoutEnd(t, "ab|cd", 2)
		s.write(renamed, log).write(segmentFile(0, 2, ".log"), "").plan().offers(byHand, moveOut).recommends(byHand)
	})
	t.Run("it may come from another partition", func(t *testing.T) {
		s, log := withoutEnd(t, "ab|cd", 2)
		s.write("0/t-0/old.log", log).plans("file-name? 0/t-0").offers(rename, moveOut).recommends(examine)
	})
	t.Run("it is compressed", func(t *testing.T) {
		s, log := withoutEnd(t, "ab|cd", 2)
		s.write(renamed, compress(s, "gzip", log)).plans("file-name? 0/t-0").offers(moveOut).recommends(examine)
	})
	t.Run("it is from before a compaction, and may have deleted keys", func(t *testing.T) {
		s := keyedLog{"1..", "4", "5"}.scene(t).write(segmentFile(0, 1, "-old.log"), kraft(t, "~23").Log(0))
		s.plans("file-name? 0/t-0", "segment-renamed? 0/t-0").offers(rename, moveOut).recommends(examine)
	})
	t.Run("other records at the same offsets", func(t *testing.T) {
		other := kraft(t, "ab|cx").content(segmentFile(0, 2, ".log"))
		o := kraft(t, "ab|cd").write(renamed, other).plans("file-name? 0/t-0").offers(copyOut, moveOut).recommends(examine)
		repairtest.Equal(t, "the records at stake", o.decision().RecordsAtStake, 1)
	})
	t.Run("retention has probably deleted them", func(t *testing.T) {
		s := kraft(t, "~~cd").write("0"+logStarts, "0\n0\n").write("0"+leaderEpochs, "0\n1\n0 2\n")
		s.write(segmentFile(0, 0, "-old.log"), kraft(t, "ab").Log(0)).plans("file-name? 0/t-0")
	})
	t.Run("they are below the log start", func(t *testing.T) {
		s := kraft(t, "~~cd").write("0"+logStarts, entry(2))
		s.write(segmentFile(0, 0, "-old.log"), kraft(t, "ab").Log(0)).plans("move-away 0/t-0")
	})
	t.Run("the log has the same batches", func(t *testing.T) {
		s := kraft(t, "ab|cd|e")
		s.write(renamed, s.content(segmentFile(0, 2, ".log"))).plans("move-away 0/t-0")
	})
	t.Run("one plan moves all such copies", func(t *testing.T) {
		s := kraft(t, "ab|cd|e")
		s.write(renamed, s.content(segmentFile(0, 2, ".log"))).write("0/t-0/old.index", "").write("0/t-0/old.snapshot", "")
		s.plans("move-away 0/t-0", "move-away 0/t-0", "move-away 0/t-0")
	})
	t.Run("it stays while other damage is repaired", func(t *testing.T) {
		s, log := withoutEnd(t, "ab|cd|ef", 4)
		s.write("0/t-0/old.log", log).badIndex(0, 0).cleanShutdown(0).write("0"+recoveryPoints, entry(4)).repair()
		s.plans("file-name? 0/t-0").leaves("0/t-0/old.log", log)
	})
	t.Run("another replica has them", func(t *testing.T) {
		s := kraft(t, "ab|cd|e", "ab|cd|e").rename(segmentFile(0, 2, ".log"), renamed)
		s.repair().logs("abcde", "abcde")
		repairtest.Equal(t, "the file is still there", s.exists(renamed), false)
	})
	t.Run("their loss is accepted", func(t *testing.T) {
		s := kraft(t, "ab|cd|e").rename(segmentFile(0, 2, ".log"), renamed)
		s.plans("lost-records? 0/t-0")
		s.acceptLoss().repair().logs("ab._e")
		repairtest.Equal(t, "the file is still there", s.exists(renamed), false)
	})
	t.Run("a metadata snapshot, while the metadata is lost", func(t *testing.T) {
		const snapshot = "0" + metadataLog + "/old.checkpoint"
		s := kraft(t, "ab").controllers(0)
		s.write(snapshot, s.content(metadataSegment(0))).zeroMetadata(0).repair()
		repairtest.Equal(t, "the file is still there", s.exists(snapshot), true)
	})
}

func TestNoRepairMovesTheOnlyCopyOfASegmentAway(t *testing.T) {
	pictures := []string{"abc|def|ghi", "ab/cd|e/fgh", "AB+c|DE|F-gH+", "12.34|5.67|89|a"}
	names := []string{"NAME-old.log", "NAME-20240101.log", "NAME (1).log", "old-NAME.log", "old.log"}
	for seed := range fixture.Seeds(t, 40) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			s := []func(*testing.T, ...string) *scene{kraft, zooKeeper}[random.IntN(2)](t, pictures[random.IntN(len(pictures))])
			logs := s.Files(0, "*.log")
			stem := strings.TrimSuffix(filepath.Base(logs[random.IntN(len(logs))]), ".log")
			renamed := "0/t-0/" + strings.Replace(names[random.IntN(len(names))], "NAME", stem, 1)
			s.rename("0/t-0/"+stem+".log", renamed)
			if random.IntN(2) == 0 { // leave no other sign of the segment
				s.remove("0/t-0/"+stem+".*", "0/t-0/*.snapshot", "0"+watermarks, "0"+recoveryPoints)
			}
			s.repair()
			repairtest.Equal(t, "the file is still there", s.exists(renamed), true)
			repairtest.Mentions(t, describe(s.plan().Plan), filepath.Base(renamed), true)
		})
	}
}
