package sanity

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
)

const noLoss = "!records-missing|!records-uncertain"

var emptiedCleanerCheckpoint = withFile("../cleaner-offset-checkpoint", []byte{})

func cleanedTo(offset int64) step { return checkpointed("cleaner", offset) }

// truncatedByRecovery leaves a segment as a recovery does if its first batch is damaged.
func truncatedByRecovery(base int64) step {
	return func(s *scene) {
		for _, suffix := range []string{"log", "index", "timeindex"} {
			s.files[fmt.Sprintf("%020d.%s", base, suffix)] = []byte{}
		}
	}
}

// keptAsDeleted adds the file that the cleaner leaves when it replaces a log.
func keptAsDeleted(base int64) step {
	name := fmt.Sprintf("%020d.log", base)
	return func(s *scene) { s.files[name+".deleted"] = s.files[name] }
}

func withoutSegment(base int64) step {
	name := fmt.Sprintf("%020d.", base)
	return lacking(name+"log", name+"index", name+"timeindex")
}

func TestWhatExplainsAnEmptyLog(t *testing.T) {
	const lost = "error records-missing 2.log [2-3]"
	empty := truncatedByRecovery(2)
	expect(t, "nothing", "**|**|**|*", lost, empty, cleanedTo(2))
	expect(t, "the cleaner's offset", "**|**|**|*", noLoss, empty, cleanedTo(4))
	expect(t, "an unfinished pass", "**|**|**|*", noLoss, keptAsDeleted(2), empty, cleanedTo(2))
	expect(t, "an unfinished pass that has gone further", "**|**|**|*", noLoss, keptAsDeleted(4), empty, cleanedTo(0))
	expect(t, "an unfinished pass that ends before it", "**|**|**|*", lost, keptAsDeleted(0), empty, cleanedTo(0))
	expect(t, "a pass that is writing a later segment", "**|**|**|*", noLoss, empty, cleanedTo(2), withFile("4.log.cleaned", nil))
	expect(t, "a pass that is writing an earlier segment", "**|**|**|*", lost, empty, cleanedTo(0), withFile("0.log.cleaned", nil))
	expect(t, "a truncation of the active segment", "**|**|**|*", lost, keptAsDeleted(6), empty, cleanedTo(2))
	expect(t, "a compacted log before it", "*.*|**|**|*", noLoss, truncatedByRecovery(3), emptiedCleanerCheckpoint)
	expect(t, "a compacted log after further empty ones", "**|**|..|..|.*|*", noLoss, empty, cleanedTo(2))
	expect(t, "a later compacted log, without a cleaner offset", "**|**|**|.*|*", noLoss, empty, emptiedCleanerCheckpoint)
	expect(t, "a later compacted log, with a cleaner offset", "**|**|**|.*|*", lost, empty, cleanedTo(2))
	expect(t, "a later compacted log explains no missing one", "**|**|**|.*|*", lost, withoutSegment(2), emptiedCleanerCheckpoint)
	tooFar := "**|**|" + strings.Repeat("*|", mostSearchedLogs) + ".*|*"
	expect(t, "a compacted log that is too far away", tooFar, lost, empty, emptiedCleanerCheckpoint)
	expect(t, "the first log", "**|**|*", "error records-missing 0.log [0-1]", truncatedByRecovery(0), emptiedCleanerCheckpoint)
}

// mostSearchedLogs is the limit in docs/dev/lost-records.md.
const mostSearchedLogs = 8

// compactedLog is a random log of closed segments with three offsets each, and an active one.
type compactedLog struct {
	segments []string // their drawings
	cleaned  int      // how many of them the cleaner has reached
}

func newCompactedLog(random *rand.Rand) compactedLog {
	log := compactedLog{segments: slices.Repeat([]string{"***"}, 3+random.IntN(6))}
	log.cleaned = random.IntN(len(log.segments) - 1)
	for i := range log.cleaned {
		log.segments[i] = []string{"...", "...", "***", "..*", "*.*", "(*)**"}[random.IntN(6)]
	}
	return log
}

func (l compactedLog) drawing() string { return strings.Join(l.segments, "|") + "|*" }

// checkpoint returns the cleaner's checkpoint, which a broker creates empty.
func (l compactedLog) checkpoint() step {
	if l.cleaned == 0 {
		return emptiedCleanerCheckpoint
	}
	return cleanedTo(baseOfSegment(l.cleaned))
}

func baseOfSegment(i int) int64 { return 3 * int64(i) }

// everyCheck runs a test for sanity-check and both surveys, of a topic that is compacted and of one with an unknown policy.
func everyCheck(t *testing.T, name string, test func(t *testing.T, how []step)) {
	unchanged := func(*scene) {}
	hasWatermark := checkpointed("replication", 1) // so the partition hasn't come from another disk
	for check, depth := range map[string]step{"sanity-check": unchanged, "full": fully, "quick": quickly} {
		for topic, policy := range map[string]step{"compacted": compactedTopic, "unknown": unchanged} {
			t.Run(name+"/"+check+"/"+topic, func(t *testing.T) { test(t, []step{depth, policy, cleanShutdown, hasWatermark}) })
		}
	}
}

// Above the cleaner's offset, the same offsets are lost whether their segments are empty or gone.
func TestAnEmptyLogIsNoBetterThanAMissingOne(t *testing.T) {
	for seed := range fixture.Seeds(t, 20) {
		random := rand.New(rand.NewPCG(seed, 5))
		log := newCompactedLog(random)
		first := max(log.cleaned, 1) + random.IntN(len(log.segments)-max(log.cleaned, 1))
		end := min(first+1+random.IntN(3), len(log.segments))
		everyCheck(t, fmt.Sprintf("%s without %d to %d", log.drawing(), first, end-1), func(t *testing.T, how []step) {
			emptied := newScene(t, log.drawing(), append(how, log.checkpoint())...)
			removed := newScene(t, log.drawing(), append(how, log.checkpoint())...)
			var each []string
			for i := first; i < end; i++ {
				truncatedByRecovery(baseOfSegment(i))(emptied)
				withoutSegment(baseOfSegment(i))(removed)
				each = append(each, fmt.Sprintf("[%d-%d] ×1: 3 offsets are lost", baseOfSegment(i), baseOfSegment(i+1)-1))
			}
			requireParts(t, removed.check(), fmt.Sprintf("error records-missing|[%d-%d]", baseOfSegment(first), baseOfSegment(end)-1))
			requireParts(t, emptied.check(), strings.Join(each, "|"))
		})
	}
}

// The cleaner's empty logs raise no alarm. Neither do they without its checkpoint, if its last log shows its work.
func TestLogsThatTheCleanerHasEmptiedAreNoLoss(t *testing.T) {
	for seed := range fixture.Seeds(t, 20) {
		log := newCompactedLog(rand.New(rand.NewPCG(seed, 6)))
		everyCheck(t, log.drawing(), func(t *testing.T, how []step) {
			requireParts(t, newScene(t, log.drawing(), append(how, log.checkpoint())...).check(), "!error |"+noLoss)
		})
		log.segments[log.cleaned] = "..*"
		everyCheck(t, log.drawing()+" without a checkpoint", func(t *testing.T, how []step) {
			requireParts(t, newScene(t, log.drawing(), append(how, emptiedCleanerCheckpoint)...).check(), "!error |"+noLoss)
		})
	}
}
