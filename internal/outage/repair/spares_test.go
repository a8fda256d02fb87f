package repair

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// copyNames are paths for a copy of a log. NAME stands for its base offset, and # for the number of the rotation.
var copyNames = []string{
	"0/t-0/NAME.log.#", "0/t-0/NAME.log-2024010#", "0/t-0/NAME.log.~#~", "0/t-0/copy#-of-NAME.log.orig", "0/t-0/NAME.log.#.tmp",
	"0/t-0/NAME-2024010#.log",
	"0/t-0/old/NAME.log.#", "0/t-0/saved/#/NAME.log", "0/old/NAME.log.#", "0/NAME.log.#", "0/backup#/t-0/NAME.log",
}

// rotatedScene is a broker whose logs were copied and emptied while it wrote them.
type rotatedScene struct {
	*scene
	// picture is the log before the rotations.
	picture string
	// plain has the content of each copy before compression, by path.
	plain map[string]string
}

// copyTruncate rotates a log after some of its batches. The broker goes on writing at its old position.
func (s rotatedScene) copyTruncate(random *rand.Rand, log, pattern string) {
	whole := s.content(log)
	var copied int64
	rotation := 0
	for b, err := range recordbatch.NewScanner(strings.NewReader(whole), int64(len(whole)), recordbatch.Options{}).Batches() {
		s.Must(err)
		// Nothing could show that a gap between two rotations has had no records.
		precedesGap := strings.HasPrefix(s.picture[b.LastOffset()+1:], ".")
		if random.IntN(4) > 0 || precedesGap {
			continue
		}
		rotation++
		path := strings.NewReplacer("NAME", strings.TrimSuffix(filepath.Base(log), ".log"), "#", fmt.Sprint(rotation)).Replace(pattern)
		plain := string(make([]byte, copied)) + whole[copied:b.EndPosition()]
		content := plain
		if random.IntN(4) == 0 {
			path += ".gz"
			content = compress(s.scene, "gzip", plain)
		}
		s.Logf("%s has the batches up to offset %d", path, b.LastOffset())
		s.write(path, content)
		s.plain[s.at(path)] = plain
		copied = b.EndPosition()
	}
	s.write(log, string(make([]byte, copied))+whole[copied:])
	if copied == int64(len(whole)) {
		s.write(log, "")
	}
}

// follow does what a decision recommends.
func (s rotatedScene) follow(o outline, d *decision.Decision) {
	seen := o.partitions[len(o.partitions)-1].Seen
	for _, r := range seen.Replicas {
		if slices.Equal(d.AnswerFlags, advice.Run("--prefer").Paths(r.Path)) {
			s.options.Prefer = []string{r.Path}
			return
		}
	}
	i := slices.IndexFunc(seen.PossibleCopies, func(c survey.PossibleCopy) bool { return strings.Contains(d.Recommended.Instruction, c.Path) })
	if i < 0 {
		s.Fatalf("the advice leads to no copy: %s: %s", d.Situation, d.Advice)
	}
	c := seen.PossibleCopies[i]
	path := o.relative(c.Path)
	switch c.Kind {
	case survey.RenamedSegment:
		s.write(segmentFile(0, c.ParsedName.BaseOffset, ".log"), s.plain[c.Path])
	case survey.CompressedSpare:
		s.write(path+".copy", s.plain[c.Path])
		s.plain[c.Path+".copy"] = s.plain[c.Path]
	default:
		moved := segmentFile(0, c.ParsedName.BaseOffset, fmt.Sprint(".log.copy", len(s.plain)))
		s.write(moved, s.content(path))
		s.plain[s.at(moved)] = s.plain[c.Path]
	}
	s.remove(path)
}

func TestTheAdviceRestoresEveryRecordThatALogDirStillHolds(t *testing.T) {
	pictures := []string{"abcdefgh", "abc|def|ghi", "ab/cd|e/fgh", "AB+c|DE|F-gH+", "12.34|5.67|89|a"}
	for seed := range len(pictures) * len(copyNames) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(uint64(seed), 0))
			picture := pictures[seed%len(pictures)]
			s := rotatedScene{scene: kraft(t, picture), plain: make(map[string]string)}
			if random.IntN(3) == 0 {
				s.scene = zooKeeper(t, picture)
			}
			if random.IntN(2) == 0 {
				s.cleanShutdown(0)
			}
			if strings.Contains(picture, ".") && s.voters != nil {
				s.setting("cleanup.policy", "compact")
			}
			s.picture = s.Picture(0)
			pattern := copyNames[seed/len(pictures)%len(copyNames)]
			for _, log := range s.Files(0, "*.log") {
				s.copyTruncate(random, "0/t-0/"+filepath.Base(log), pattern)
			}
			for range 2*len(s.plain) + 2 {
				o := s.repair()
				for _, loss := range o.Losses {
					// A join of compacted logs reports the gaps that may have had a tombstone.
					repairtest.Equal(t, "the records given up", strings.Trim(s.picture[loss.First:loss.Last+1], "."), "")
				}
				if len(o.Decisions) == 0 {
					break
				}
				s.follow(s.plan(), o.Decisions[0])
			}
			if strings.ReplaceAll(s.Picture(0), "_", ".") != s.picture {
				t.Errorf("%s has become %s", picture, s.Picture(0))
			}
		})
	}
}

func TestWhatKafkaHasDeletedAndOtherPartitionsAreNoCopies(t *testing.T) {
	const deleted = "t-0.0123456789abcdef0123456789abcdef-delete"
	for _, pattern := range []string{
		"t-0/NAME.deleted", "t-0/NAME.deleted.1", "t-0/NAME.cleaned", "t-0/.NAME.Ab3xYz", deleted + "/NAME", deleted + "/NAME.1",
		"old/" + deleted + "/NAME", "t-0/t-1/NAME", "t-1.bak/NAME", "t-1-NAME.1",
	} {
		s := kraft(t, "abc|d")
		path := "0/" + strings.Replace(pattern, "NAME", batchtest.FileName(0, ".log"), 1)
		o := s.write(path, s.content(segmentFile(0, 0, ".log"))).zero(0, 1).plan()
		repairtest.Equal(t, "losses beside "+pattern, len(o.Losses), 1)
	}
}

func TestARotatedLogBringsBackNothingThatKafkaHasRemoved(t *testing.T) {
	t.Run("truncated by a later leader", func(t *testing.T) {
		s := kraft(t, "ab/xyz").write(segmentFile(0, 0, ".log.1"), kraft(t, "abcd").Log(0))
		s.zero(0, 1, 2).repair().logs("ab_yz")
	})
	t.Run("deleted by retention", func(t *testing.T) {
		s := kraft(t, "~~cde")
		s.write(segmentFile(0, 0, ".log.1"), kraft(t, "ab").Log(0)).write(segmentFile(0, 2, ".log.1"), s.Log(0))
		s.zero(0, 3).repair().logs("..cde")
	})
}

func TestACopiedDirectoryIsUsedWhereverItIs(t *testing.T) {
	for _, path := range []string{"0/backup/t-0", "0/old.t-0.bak", "0/t-0/t-0", "0/t-0." + advice.InstallationID + "-delete"} {
		t.Run(path, func(t *testing.T) {
			kraft(t, "abc|d").copyDir("0/t-0", "saved").copyDir("saved", path).zero(0, 1).repair().logs("abcd")
		})
	}
}

func TestAFileWithoutAnOffsetInItsNameIsAskedAbout(t *testing.T) {
	for _, path := range []string{"0/t-0/saved.bin", "0/t-0.zip"} {
		s := kraft(t, "abc")
		content := s.Log(0)
		if filepath.Ext(path) == ".zip" {
			content = compress(s, "zip", content)
		}
		o := s.write(path, content).zero(0, 1).plans("lost-records? 0/t-0")
		repairtest.Equal(t, "the file", o.decision().MisnamedLog, filepath.Base(path))
		s.options.AcceptLoss = []string{"*"}
		s.plans("lost-records? 0/t-0")
		s.acceptLoss().repair().logs("a_c")
	}
}

func TestALogThatAShareHasKeptComesBeforeAcceptingItsLoss(t *testing.T) {
	for _, name := range []string{".nfs00000000000203a80000001a", ".nfs000000000123456700000001", ".fuse_hidden0000002a00000001"} {
		t.Run(name, func(t *testing.T) {
			log := segmentFile(0, 2, ".log")
			s := rotatedScene{scene: kraft(t, "ab|cd|ef"), plain: make(map[string]string)}
			s.write("0/t-0/"+name, s.content(log))
			s.plain[s.at("0/t-0/"+name)] = s.content(log)
			repairtest.Equal(t, "decisions beside the intact log", len(s.plan().Decisions), 0)

			o := s.remove(log).plan()
			repairtest.Equal(t, "the file", o.decision().MisnamedLog, name)
			s.follow(o, o.decision()) // the operator says where the file belongs
			if o = s.plan(); len(o.Decisions) > 0 {
				s.follow(o, o.decision())
			}
			s.repair().logs("abcdef")
		})
	}
}

func TestARotatedMetadataLogIsRestored(t *testing.T) {
	s := kraft(t, "abc").controllers(0)
	whole := s.content(metadataSegment(0))
	s.write(metadataSegment(0)+".1", whole).zeroMetadata(0).repair()
	repairtest.Equal(t, "the log", s.content(metadataSegment(0)), whole)
}

func TestAGapAfterACompletelyRotatedSegmentIsNoLoss(t *testing.T) {
	s := kraft(t, "1.2.|3.4|56").setting("cleanup.policy", "compact")
	for _, base := range []int64{0, 4, 7} {
		s.write(segmentFile(0, base, ".log.1"), s.content(segmentFile(0, base, ".log")))
	}
	s.write(segmentFile(0, 0, ".log"), "").write(segmentFile(0, 4, ".log"), "").zero(0, 7).repair().logs("1.2.3.456")
}

func TestARenamedMetadataLogComesBeforeARebuild(t *testing.T) {
	s := kraft(t, "abc").controllers(0).rename(metadataSegment(0), metadataSegment(0)+".1")
	o := s.plan()
	for _, d := range append(o.Decisions, o.decision()) {
		repairtest.Mentions(t, d.Recommended.Instruction, "rename "+s.at(metadataSegment(0)), true)
	}
}

func TestASegmentThatABackupLacksIsNotTakenForCompaction(t *testing.T) {
	const picture = "1.2|3.4|5.6|7.8|9"
	for _, lacked := range []int64{3, 6} {
		for _, partial := range []string{"backup/t-0", "0/t-0.bak"} {
			t.Run(fmt.Sprint(partial, " without ", lacked), func(t *testing.T) {
				s := kraft(t, picture).setting("cleanup.policy", "compact")
				log := segmentFile(0, lacked, ".log")
				whole := s.content(log)
				s.copyDir("0/t-0", partial).copyDir("0/t-0", "complete").remove(partial + "/" + batchtest.FileName(lacked, ".*"))
				s.leaveOut(s.at("complete"))
				if strings.HasPrefix(partial, "backup") {
					s.from("backup")
				}
				s.write(log, string(make([]byte, len(whole)))).zero(0, 9)
				repairtest.Equal(t, "the first lost offset", firstOf(t, s.plan().replica(0).Partition.Seen.Verdict.Lost).First, lacked)
				s.rename("complete", "0/t-0.old").repair().logs(strings.ReplaceAll(picture, "|", ""))
			})
		}
	}
}

func TestOnlyALogThatKafkaCannotHaveDeletedIsAskedAbout(t *testing.T) {
	for name, c := range map[string]struct {
		base       int64
		extensions []string
		isNamed    bool
	}{
		"only a log in the middle":  {2, []string{".log"}, true},
		"together with its indexes": {2, []string{".log", ".index", ".timeindex"}, false},
		"the oldest log":            {0, []string{".log"}, false},
		"the newest log":            {4, []string{".log"}, false},
	} {
		s := kraft(t, "ab|cd|ef")
		for _, extension := range c.extensions {
			s.rename(segmentFile(0, c.base, extension), segmentFile(0, c.base, extension+".deleted"))
		}
		namesLog := func(d *decision.Decision) bool { return d.MisnamedLog == batchtest.FileName(c.base, ".log.deleted") }
		repairtest.Equal(t, name, slices.ContainsFunc(s.plan().Decisions, namesLog), c.isNamed)
	}
}

func TestTheCleanersOldLogsAreAskedAboutIfItsResultIsEmpty(t *testing.T) {
	earlier := kraft(t, "ab|cd|ef|g")
	s := kraft(t, "abcd|ef|g").write(segmentFile(0, 0, ".log"), "")
	for _, base := range []int64{0, 2, 4} {
		s.write(segmentFile(0, base, ".log.deleted"), earlier.content(segmentFile(0, base, ".log")))
	}
	d := s.plan().decision()
	for base, isNamed := range map[int64]bool{0: true, 2: true, 4: false} {
		repairtest.Mentions(t, d.Recommended.Instruction, batchtest.FileName(base, ".log.deleted"), isNamed)
	}
	repairtest.Mentions(t, d.Recommended.Instruction, "deleted keys may come back", true)
}

func TestAnotherBrokerComesBeforeTheCleanersOldLogs(t *testing.T) {
	s := kraft(t, "ab|c", "ab|c").only("0")
	s.rename(segmentFile(0, 0, ".log"), segmentFile(0, 0, ".log.deleted")).write(segmentFile(0, 0, ".log"), "")
	repairtest.Equal(t, "the file to restore", s.plans(unseenReplica).decision().MisnamedLog, "")
}

func TestTheCleanersOldFilesDoNotExcuseAMissingLog(t *testing.T) {
	for _, base := range []int64{0, 2} {
		s := kraftWithCompaction(t, "ab|cd|ef").write("0"+cleanerOffsets, entry(4))
		for _, extension := range []string{".log", ".index", ".timeindex"} {
			s.write(segmentFile(0, base, extension+".deleted"), s.content(segmentFile(0, base, extension)))
		}
		s.rename(segmentFile(0, base, ".log"), segmentFile(0, base, ".log.1"))
		repairtest.Equal(t, "the file to restore", s.plan().decision().MisnamedLog, batchtest.FileName(base, ".log.1"))
		s.remove(segmentFile(0, base, ".log.1"))
		repairtest.Equal(t, "the last resort", s.plan().decision().MisnamedLog, batchtest.FileName(base, ".log.deleted"))
	}
}

func TestAPartialBackupDoesNotReplaceSegmentsThatWereMergedSince(t *testing.T) {
	s := kraft(t, "1.23.4|5.6|7.8|9").setting("cleanup.policy", "compact").write("0/cleaner-offset-checkpoint", entry(12))
	earlier := kraft(t, "1.2|3.4|5.6|7.8|9")
	for _, base := range []int64{0, 6, 9, 12} {
		s.write("backup/t-0/"+batchtest.FileName(base, ".log"), earlier.content(segmentFile(0, base, ".log")))
	}
	o := s.from("backup").zero(0, 8, 9).plan()
	repairtest.Mentions(t, o.decision().Recommended.Line(), "--prefer", true)
	s.prefer(0).repair()
	repairtest.Equal(t, "the log", strings.ReplaceAll(s.Picture(0), "_", "."), "1.23.45.67.89")
}

func TestNoEmptyLogTakesThePlaceOfAnUnfinishedInstallation(t *testing.T) {
	s := kraft(t, "abc").write("0/log-start-offset-checkpoint", entry(1))
	s.rename("0/t-0", "0/t-0."+advice.InstallationID+"-delete").repair()
	repairtest.Equal(t, "t-0 exists", s.exists("0/t-0"), false)
}

func TestARenamedLogComesBeforeTheChoiceOfACompactedCopy(t *testing.T) {
	s := kraft(t, "1.2|3.4|5.6|7.8|9").setting("cleanup.policy", "compact").write("0/cleaner-offset-checkpoint", entry(12))
	s.copyDir("0/t-0", "backup/t-0").remove("backup/t-0/"+batchtest.FileName(3, ".*"), "backup/t-0/"+batchtest.FileName(6, ".*"))
	s.from("backup").zero(0, 9).rename(segmentFile(0, 3, ".log"), segmentFile(0, 3, ".log.1"))
	repairtest.Equal(t, "the file", s.plan().decision().MisnamedLog, batchtest.FileName(3, ".log.1"))
}
