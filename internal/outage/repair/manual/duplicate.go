package manual

// A broker can only use one directory for a partition. This file chooses the one to move away.

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/order"
	"github.com/kafsck/kafsck/internal/diagnosis/check/loose"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
)

// forDuplicate returns the only decision about a directory of which it is still open whether it stays. Of two
// duplicates, one has no decision.
func (a Adviser) forDuplicate(r *survey.Replica) []*decision.Decision {
	isReason := func(f *finding.Finding) bool {
		return f.Code == finding.PartitionDuplicate || f.Code == finding.PartitionStray && !r.IsDuplicate()
	}
	i := slices.IndexFunc(r.Findings, isReason)
	if i < 0 {
		return nil
	}
	d := a.Decision(r.Findings[i], r.LogDir, r.Path)
	if d.Kind == decision.Manual {
		d.Choices = nil
		d.Advice = ""
		d.Recommend(advice.ToRestore, a.moveDuplicate(r))
	}
	return []*decision.Decision{d}
}

// moveDuplicate returns the step that takes the worst of a partition's directories out of use. It only advises a plain move if
// the best one needs nothing from it.
func (a Adviser) moveDuplicate(r *survey.Replica) advice.Step {
	copies := r.Duplicates()
	if len(copies) < 2 { // the other directory isn't among the selected paths
		return a.Commands.WithAllLogDirs()
	}
	for _, d := range copies {
		if d.Misnamed != nil {
			return renameToSegment(d.Misnamed, "so that its records count when the two directories are compared").WithRecheck()
		}
	}
	kept, moved := chooseAmong(copies)
	if conflict := kept.ConflictWith(moved); conflict != "" {
		return askWhichToKeep(kept, moved, conflict)
	}
	need := kept.NeedsFrom(moved)
	areFutures := kept.Future() && moved.Future() // both only follow the partition's own directory
	continuesLog := max(moved.HighWatermark, need.Offsets.End()) > kept.IntactEnd()
	repairRestores := need.Verdict() == loose.MustReturn && (moved.Future() || hasDamagedLog(kept) || continuesLog)

	var step advice.Step
	switch empty := kept.EmptyLogsIn(moved.Listing); {
	case need.Verdict() == loose.MayGo && empty != nil:
		return MoveBack(empty, kept.Path)
	case areFutures, need.Verdict() == loose.MayGo && kept.Healed() == nil:
		step = moveOut(moved)
	case repairRestores, need.Doubt == loose.Unreadable, need.Verdict() == loose.MayGo: // a repair has yet to correct a batch
		step = turnIntoSpare(moved)
	default:
		step = askWhetherToMerge(kept, moved)
	}
	step.Why = describeDuplicates(kept, moved)
	return step
}

// chooseAmong returns the best and the worst of several duplicates.
func chooseAmong(copies []survey.Duplicate) (kept, moved survey.Duplicate) {
	slices.SortFunc(copies, betterFirst)
	kept = copies[0]
	moved = copies[len(copies)-1]
	// A repair can extend a log at its end, but not at its beginning. So of the offsets 0-9 and 10-99, it needs the first as the log.
	need := kept.NeedsFrom(moved)
	hasEarlierRecords := need.Verdict() == loose.MustReturn && need.Offsets.Intersect(offsets.Between(0, kept.Start())) != nil
	isContinued := moved.IntactEnd() >= kept.Start() && !moved.IsOutdated() && !moved.Future()
	if hasEarlierRecords && isContinued && !need.SuspectsDeletion {
		return moved, kept
	}
	return kept, moved
}

func moveOut(d survey.Duplicate) advice.Step {
	return advice.MoveAway(d.Path).WithInstruction("move " + d.Path + " out of its log dir")
}

// MoveBack returns the step that gives a replica's directory its empty logs again.
func MoveBack(emptyLogs []string, dir string) advice.Step {
	instruction := dir + " only seems to have lost records, because it lacks logs that the cleaner has emptied. Move those back"
	return advice.MoveFilesInto(dir, emptyLogs...).WithInstruction(instruction).WithRecheck()
}

// askWhichToKeep has no command of its own, because either choice gives up records.
func askWhichToKeep(kept, moved survey.Duplicate, conflict string) advice.Step {
	toKeep := func(one, other survey.Duplicate) advice.Step {
		return moveOut(other).WithInstruction(fmt.Sprintf("to keep %s, which has %s, move %s out of its log dir", one.Path, describeLive(one), other.Path))
	}
	step := advice.Change("decide which of the two you need more, because they can't be merged")
	step.Why = conflict
	if moved.IsOutdated() {
		step.Why += ". " + describeDivergence(kept, moved)
	}
	step.More = []advice.Step{toKeep(kept, moved), toKeep(moved, kept)}
	return step
}

// askWhetherToMerge is for records that only one directory has, although no file shows that the other one has lost them.
func askWhetherToMerge(kept, moved survey.Duplicate) advice.Step {
	flags := advice.Run("--from").Paths(moved.Path).Args("--for").Paths(filepath.Dir(kept.Path))
	need := kept.NeedsFrom(moved)
	step := advice.Change(fmt.Sprintf("decide whether you need %s, which only %s has%s", need.Offsets, moved.Path, need.Caution()))
	if hasEverything := moved.NeedsFrom(kept).Verdict() == loose.MayGo; hasEverything {
		step.More = []advice.Step{
			moveOut(kept).WithInstruction("if you do, move " + kept.Path + " out of its log dir"),
			moveOut(moved).WithInstruction("if you don't, move " + moved.Path + " out of its log dir"),
		}
		return step
	}
	step.More = []advice.Step{
		advice.Salvage([]string{kept.Path}, flags...).WithInstruction("if you do, merge both copies before the move"),
		moveOut(moved).WithInstruction("then move " + moved.Path + " out of its log dir"),
	}
	return step
}

// turnIntoSpare renames a duplicate, so that the repair restores records from it, and only then moves it away. Outside the
// log dir, no command would see it any more, and the next advice would give those records up.
func turnIntoSpare(moved survey.Duplicate) advice.Step {
	spare := filepath.Clean(moved.Path) + survey.DuplicateSuffix
	return advice.RenameDir(moved.Path, spare).WithInstruction("rename " + moved.Path + ", so that a repair can use its records").WithRecheck()
}

func describeDuplicates(kept, moved survey.Duplicate) string {
	switch name := kept.Listing.ParsedName; {
	case moved.IsOutdated():
		return describeDivergence(kept, moved)
	case kept.NeedsFrom(moved).Verdict() == loose.MayGo && moved.Live.Minus(kept.Live) != nil:
		return fmt.Sprintf("%s has %s, and Kafka has deleted the other records of %s", kept.Path, describeLive(kept), moved.Path)
	case !slices.Equal(kept.Live, moved.Live):
		return fmt.Sprintf("%s has %s, and %s has %s", kept.Path, describeLive(kept), moved.Path, describeLive(moved))
	case moved.NeedsFrom(kept).Records > 0:
		return fmt.Sprintf("both copies of %s have %s, but %s lacks some of those records", name, describeLive(kept), moved.Path)
	case hasDamagedLog(kept) != hasDamagedLog(moved):
		return fmt.Sprintf("both copies of %s have %s, but only one is intact", name, describeLive(kept))
	default:
		return fmt.Sprintf("both copies of %s have %s", name, describeLive(kept))
	}
}

func describeDivergence(current, outdated survey.Duplicate) string {
	return fmt.Sprintf("the broker has used %s last, because it has a later leader epoch. That epoch has replaced %s of %s",
		current.Path, outdated.Diverged(), outdated.Path)
}

// betterFirst puts an outdated directory last, however long it is, and a -future one after the partition's own. Next comes one
// that would bring back records which the other may have deleted. Then the one that lacks less of the other wins. Between equal
// ones, it prefers the directory that the broker has used, whose log start offset is checkpointed beside it.
func betterFirst(a, b survey.Duplicate) int {
	wasUsed := func(d survey.Duplicate) bool {
		return d.Listing.LogDir().Lists(logdir.KindRecoveryPoints, d.Listing.ParsedName)
	}
	onlyInA, onlyInB := b.NeedsFrom(a), a.NeedsFrom(b)
	return cmp.Or(
		order.TrueFirst(!a.IsOutdated(), !b.IsOutdated()),
		order.TrueFirst(!a.Future(), !b.Future()),
		order.TrueFirst(!onlyInA.SuspectsDeletion, !onlyInB.SuspectsDeletion),
		cmp.Compare(onlyInB.Records, onlyInA.Records),
		order.TrueFirst(!a.IsPartOf(b.Replica), !b.IsPartOf(a.Replica)),
		cmp.Compare(b.IntactEnd(), a.IntactEnd()),
		order.TrueFirst(!hasDamagedLog(a), !hasDamagedLog(b)),
		order.TrueFirst(wasUsed(a), wasUsed(b)),
		cmp.Compare(a.Path, b.Path))
}

func describeLive(d survey.Duplicate) string {
	if d.Live == nil {
		return "no live records"
	}
	return d.Live.String()
}

func hasDamagedLog(d survey.Duplicate) bool {
	return d.Found(harmsLog) || d.Missing != nil || d.Healed() != nil
}
