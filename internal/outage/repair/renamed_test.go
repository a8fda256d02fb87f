package repair

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// keyedLog is the picture of each segment of a log, with only digits and dots.
type keyedLog []string

func randomKeyedLog(random *rand.Rand) (log keyedLog) {
	keys := 2 + random.IntN(8)
	for range 3 + random.IntN(7) {
		var segment strings.Builder
		for range 1 + random.IntN(3) {
			fmt.Fprint(&segment, random.IntN(keys))
		}
		log = append(log, segment.String())
	}
	return log
}

func (l keyedLog) base(segment int) int64 { return int64(len(strings.Join(l[:segment], ""))) }

// scene returns a broker whose cleaner has reached the newest segment.
func (l keyedLog) scene(t *testing.T) *scene {
	return kraftWithCompaction(t, strings.Join(l, "|")).write("0"+cleanerOffsets, entry(l.base(len(l)-1)))
}

// onlyLatest returns the picture of a log without the records whose key occurs again.
func onlyLatest(picture string) string {
	latest := []byte(picture)
	for i, key := range latest {
		if key != '|' && strings.IndexByte(picture[i+1:], key) >= 0 {
			latest[i] = '.'
		}
	}
	return string(latest)
}

// renamings are the ways in which a log gets another name. base is its path without the extension.
var renamings = []func(s *scene, base string){
	func(s *scene, base string) { s.rename(base+".log", base+".log.1") },
	func(s *scene, base string) { s.rename(base+".log", base+".log.1").remove(base + ".*index") }, // startup has followed
	func(s *scene, base string) {
		s.rename(base+".log", base+".log.old").remove(base+".*index", base+".snapshot")
	},
	func(s *scene, base string) { s.rename(base+".log", base+".bak").remove(base + ".*index") },
	func(s *scene, base string) { // logrotate has created a new log, and a recovery has emptied the indexes
		s.rename(base+".log", base+".log.1").write(base+".log", "").write(base+".index", "").write(base+".timeindex", "")
	},
}

// restoreAllThatIsAdvised repairs the log and renames one file at a time, until no decision is left.
func (s *scene) restoreAllThatIsAdvised() {
	s.Helper()
	for range len(s.Files(0, "*")) {
		o := s.repair()
		repairtest.Equal(s.T, "losses", len(o.Losses), 0)
		if len(o.Decisions) == 0 {
			return
		}
		name := o.decision().MisnamedLog
		if name == "" {
			s.Fatalf("the advice names no file: %s", o.decision().Situation)
		}
		base, _, _ := strings.Cut(name, ".")
		s.rename("0/t-0/"+name, "0/t-0/"+base+".log")
	}
	s.Fatal("the advice doesn't end")
}

func TestTheAdviceRestoresTheLatestValuesOfRenamedSegments(t *testing.T) {
	for seed := range fixture.Seeds(t, 30) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			log := randomKeyedLog(random)
			s := log.scene(t)
			if random.IntN(2) == 0 {
				s.cleanShutdown(0)
			}
			for segment := range len(log) - 1 {
				base := segmentFile(0, log.base(segment), "")
				switch random.IntN(4) {
				case 0:
				case 1: // another fault, which the repair deals with
					s.remove(base + ".index")
				default:
					renamings[random.IntN(len(renamings))](s, base)
				}
			}
			s.restoreAllThatIsAdvised()
			repairtest.Equal(t, "the latest values", onlyLatest(s.Picture(0)), onlyLatest(strings.Join(log, "")))
		})
	}
}

func TestOldCopiesOfCompactedSegmentsAreNoFault(t *testing.T) {
	for seed := range fixture.Seeds(t, 20) {
		log := randomKeyedLog(rand.New(rand.NewPCG(seed, 0)))
		earlier := log.scene(t)
		compacted := keyedLog(strings.Split(onlyLatest(strings.Join(log, "|")), "|"))
		compacted[len(log)-1] = log[len(log)-1]
		s := compacted.scene(t)
		for segment := range len(log) - 1 {
			base := log.base(segment)
			if wasMerged := segment > 0 && strings.Trim(compacted[segment], ".") == ""; wasMerged {
				s.remove(segmentFile(0, base, ".*"))
			}
			s.write(segmentFile(0, base, ".log.bak"), earlier.content(segmentFile(0, base, ".log")))
		}
		s.plans()
	}
}

// justCompacted returns a broker whose cleaner has merged all closed segments, and has left the old files.
func (l keyedLog) justCompacted(t *testing.T) *scene {
	earlier := l.scene(t)
	newest := l[len(l)-1]
	picture := onlyLatest(strings.Join(l[:len(l)-1], ""))
	s := keyedLog{picture, newest}.scene(t)
	for _, path := range earlier.Files(0, "*") {
		name := logdir.ParseName(filepath.Base(path))
		if name.Kind.IsSegment() && name.BaseOffset < int64(len(picture)) {
			s.write("0/t-0/"+filepath.Base(path)+".deleted", string(earlier.Read(path)))
		}
	}
	return s
}

func TestEachOfTheCleanersOldLogsIsRestored(t *testing.T) {
	first := segmentFile(0, 0, "")
	for name, begin := range map[string]func(*scene){
		"as advised": func(*scene) {},
		"by a copy":  func(s *scene) { s.write(first+".log", s.content(first+".log.deleted")) },
		"with its indexes": func(s *scene) {
			for _, extension := range []string{".log", ".index", ".timeindex"} {
				s.rename(first+extension+".deleted", first+extension)
			}
		},
	} {
		for seed := range fixture.Seeds(t, 4) {
			t.Run(fmt.Sprint(name, "/", seed), func(t *testing.T) {
				log := randomKeyedLog(rand.New(rand.NewPCG(seed, 0)))
				s := log.justCompacted(t)
				s.plans()
				begin(s.write(first+".log", ""))
				s.restoreAllThatIsAdvised()
				repairtest.Equal(t, "the latest values", onlyLatest(s.Picture(0)), onlyLatest(strings.Join(log, "")))
			})
		}
	}
}

// withRenamedSegment returns a broker whose second segment is named .log.1, and has no indexes.
func withRenamedSegment(t *testing.T) (s *scene, file string) {
	file = segmentFile(0, 1, ".log.1")
	s = keyedLog{"1", "23", "4", "5"}.scene(t).rename(segmentFile(0, 1, ".log"), file).remove(segmentFile(0, 1, ".*index"))
	return s, file
}

func TestOnlyOneVersionOfASegmentGetsItsName(t *testing.T) {
	for _, extension := range []string{".log.0", ".log.bak"} { // listed before and after the complete one
		s, file := withRenamedSegment(t)
		s.write(segmentFile(0, 1, extension), s.content(file)[:len(s.content(file))/2])
		d := s.plan().decision()
		repairtest.Equal(t, "the file to restore", d.MisnamedLog, filepath.Base(file))
		repairtest.Mentions(t, d.Recommended.Instruction, extension, false)
	}
	s, file := withRenamedSegment(t)
	d := s.write(file+".gz", compress(s, "gzip", s.content(file))).plan().decision()
	repairtest.Mentions(t, d.Recommended.Instruction, "are versions of one segment", true)

	s.rename(segmentFile(0, 0, ".log"), segmentFile(0, 0, ".log.1")).write(segmentFile(0, 0, ".log"), "")
	d = s.write(segmentFile(0, 0, ".index"), "").write(segmentFile(0, 0, ".timeindex"), "").plan().decision()
	repairtest.Mentions(t, d.Recommended.Instruction, filepath.Base(file), false)
}

func TestARenamedSegmentThatIsDamagedMayBeNeeded(t *testing.T) {
	s, file := withRenamedSegment(t)
	s.write(file, garbage).plans("segment-renamed? 0/t-0")
}

func TestAnInterruptedCleanerDoesNotHideARenamedSegment(t *testing.T) {
	s, _ := withRenamedSegment(t)
	s.write(segmentFile(0, 3, ".log.swap"), s.content(segmentFile(0, 3, ".log")))
	repairtest.Mentions(t, problemCodes(s), "segment-renamed", true)
}

func TestRenamedSegmentsComeBeforeTheChoiceOfACompactedCopy(t *testing.T) {
	// With a gap in both replicas, an expired tombstone may explain the missing keys, so their loss is unproved.
	for _, picture := range []string{"1|2|3|4|5", "1|2|3|..4|5"} {
		s := kraftWithCompaction(t, picture, picture)
		for node := range 2 {
			base := segmentFile(node, int64(1+node), "")
			s.write(fmt.Sprint(node, cleanerOffsets), entry(int64(len(picture)-5))).rename(base+".log", base+".log.1").remove(base + ".*index")
		}
		for _, d := range s.plans("compaction? 0/t-0", "segment-renamed? 0/t-0", "segment-renamed? 1/t-0").Decisions {
			repairtest.Mentions(t, d.Recommended.Instruction, "rename ", true)
			repairtest.Equal(t, "the flags that answer it", len(d.AnswerFlags), 0)
		}
	}
}

func TestARenamedSegmentIsOnlyAskedAbout(t *testing.T) {
	s := keyedLog{"1", "23", "45", "3"}.scene(t).remove(segmentFile(0, 1, ".*index"), segmentFile(0, 3, ".*index"))
	s.rename(segmentFile(0, 1, ".log"), segmentFile(0, 1, ".log.1")).rename(segmentFile(0, 3, ".log"), segmentFile(0, 3, ".log.1"))
	d := s.plans("segment-renamed? 0/t-0").decision()
	repairtest.Equal(t, "the records at stake", d.RecordsAtStake, 3)
	repairtest.Equal(t, "commands", len(d.Recommended.Commands), 0)
	repairtest.Mentions(t, d.Recommended.Instruction, "the same for "+batchtest.FileName(3, ".log.1"), true)

	s.write(segmentFile(0, 1, ".log.1"), compress(s, "gzip", s.content(segmentFile(0, 1, ".log.1"))))
	repairtest.Mentions(t, s.plans("segment-renamed? 0/t-0").decision().Recommended.Instruction, "decompress the gzip file", true)
	s.remove("0/t-0/*.log.1").plans()
}

func TestARenamedSegmentCountsWhateverItsKeysUnlessTheTopicIsCompacted(t *testing.T) {
	s := zooKeeper(t, "a|b|c").rename(segmentFile(0, 1, ".log"), segmentFile(0, 1, ".log.1")).remove(segmentFile(0, 1, ".*index"))
	s.remove("0/t-0/*.snapshot")
	repairtest.Equal(t, "the file", s.plan().decision().MisnamedLog, batchtest.FileName(1, ".log.1"))
}

func TestAnotherReplicaSuppliesARenamedSegment(t *testing.T) {
	s := kraftWithCompaction(t, "1|2|3", "1|2|3").write("0"+cleanerOffsets, entry(2)).write("1"+cleanerOffsets, entry(2))
	s.rename(segmentFile(0, 1, ".log"), segmentFile(0, 1, ".log.1")).remove(segmentFile(0, 1, ".*index"))
	isAboutRenaming := func(d *decision.Decision) bool { return d.Code == finding.SegmentRenamed }
	repairtest.Equal(t, "asks about the file", slices.ContainsFunc(s.plan().Decisions, isAboutRenaming), false)
	repairtest.Equal(t, "the problems", problemCodes(s), "replica-incomplete")
}

func TestARenamedSegmentStaysInQuestionUnlessACompleteCopyHasItsRecords(t *testing.T) {
	const picture = "1|2|3|45|6"
	rename := func(s *scene, node int, base int64) *scene {
		return s.rename(segmentFile(node, base, ".log"), segmentFile(node, base, ".log.1")).remove(segmentFile(node, base, ".*index"))
	}
	for name, s := range map[string]*scene{
		"the other copy is damaged":             kraftWithCompaction(t, picture, picture).zero(1, 4),
		"the only undamaged copy is empty":      kraftWithCompaction(t, picture, picture, "").zero(1, 4),
		"the other copy has the same gap":       kraftWithCompaction(t, picture, picture).remove(segmentFile(1, 1, ".*")),
		"the other copy has a renamed file too": rename(kraftWithCompaction(t, picture, picture).remove(segmentFile(0, 2, ".*")), 1, 2),
	} {
		s.write("0"+cleanerOffsets, entry(5)).write("1"+cleanerOffsets, entry(5))
		if rename(s, 0, 1).plan().ask().Seen.OnBroker(0).Renaming() == nil {
			t.Errorf("%s: the finding was withdrawn", name)
		}
	}
}

func TestTheAdviceTellsADeletedLogFromABackup(t *testing.T) {
	s, file := withRenamedSegment(t)
	d := s.plan().decision()
	repairtest.Mentions(t, d.Recommended.Instruction, "unless the file is a backup", true)
	repairtest.Mentions(t, d.Choices[1].Instruction, "if a file is such a backup", true)

	d = s.rename(file, segmentFile(0, 1, ".log.deleted")).plans("segment-renamed? 0/t-0").decision()
	repairtest.Mentions(t, d.Recommended.Instruction, "remove .deleted from the name", true)
	repairtest.Mentions(t, d.Choices[1].Instruction, "to do without these records", true)
}

func TestAnAcceptedLossEndsTheQuestionAboutARenamedSegment(t *testing.T) {
	s := keyedLog{"1", "23", "4"}.scene(t).rename(segmentFile(0, 1, ".log"), segmentFile(0, 1, ".log.1"))
	s.acceptLoss().repair()
	s.plans()
}

func TestAWorseFaultDoesNotHideARenamedSegment(t *testing.T) {
	s := keyedLog{"12", "3", "4"}.scene(t).cleanShutdown(0).badIndex(0, 0)
	s.rename(segmentFile(0, 2, ".log"), segmentFile(0, 2, ".log.1")).remove(segmentFile(0, 2, ".*index"))
	repairtest.Mentions(t, problemCodes(s), " segment-renamed", true)
}

func problemCodes(s *scene) string {
	remedies, _ := s.plan().Remedies()
	var codes []string
	for _, remedy := range remedies {
		codes = append(codes, string(remedy.Code))
	}
	return strings.Join(codes, " ")
}
