package repair

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/dev/drawn"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/check/window"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair/draft"
	"github.com/kafsck/kafsck/internal/outage/repair/journal"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
	"github.com/kafsck/kafsck/internal/outage/repair/rewrite"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// flipInPlace damages a log as a stray write would, without changing its size.
func (s *scene) flipInPlace(base, offset int64) {
	s.Edit(0, offset, func(b []byte) { b[len(b)-5] ^= 1 })
	path := s.at(segmentFile(0, base, ".log"))
	info, err := os.Stat(path)
	s.Must(err)
	s.Must(os.Chtimes(path, time.Time{}, info.ModTime().Add(time.Second))) // the test is faster than a coarse clock
}

func TestFaultsOfTheWriterAreRefusedAnywhere(t *testing.T) {
	const right = "aB-|def|gHI|+kl|mno|pq"
	// writes makes the draft write a file of another log, which is no part of the target.
	writes := func(picture string, base int64, extension string) func(*scene, *planned.Replica) {
		name := batchtest.FileName(base, extension)
		return func(_ *scene, r *planned.Replica) { r.SetContent(name, drawn.Partition(picture).Build()[name]) }
	}
	for name, fault := range map[string]func(*scene, *planned.Replica){
		"inside: nothing is written": func(_ *scene, r *planned.Replica) { r.Log.Target.Writes = nil },
		"inside: the first batch is left out": func(_ *scene, r *planned.Replica) {
			r.Log.Target.Writes[0].Pieces = r.Log.Target.Between(7, 9)
		},
		"inside: the last batch is left out": func(_ *scene, r *planned.Replica) {
			r.Log.Target.Writes[0].Pieces = r.Log.Target.Between(6, 8)
		},
		"inside: a batch of the next segment is added": func(_ *scene, r *planned.Replica) {
			r.Log.Target.Writes[0].Pieces = r.Log.Target.Between(6, 10)
		},
		"before: another record":   writes("aB-|dxf", 3, ".log"),
		"before: a missing record": writes("aB-|d.f", 3, ".log"),
		"before: a missing log":    writes("a", 3, ".log"),
		"before: another outcome":  writes("aB+", 0, ".log"),
		"before: no .txnindex":     writes("a", 0, ".txnindex"),
		"before: an extra segment": writes("aB-d|ef", 4, ".log"),
		"before: a write in place": func(s *scene, _ *planned.Replica) { s.flipInPlace(3, 3) },
		"after: another outcome":   writes("aB-|def|gHI|-kl", 9, ".log"),
		"after: another record":    writes("aB-|def|gHI|+kl|mxo", 12, ".log"),
		"after: a shorter end":     writes("aB-|def|gHI|+kl|mno|p", 15, ".log"),
		"none":                     func(*scene, *planned.Replica) {},
	} {
		t.Run(name, func(t *testing.T) {
			s := zooKeeper(t, right, right).cleanShutdown(0).cleanShutdown(1).zero(0, 7)
			o := s.plan()
			repairtest.Equal(t, "in question", o.replica(0).InQuestion().String(), "offsets 6-8")
			fault(s, o.replica(0))
			_, err := draft.Build(t.Context(), o.cluster.Store, o.replica(0), s.at("stage"))
			if _, refused := errors.AsType[*rewrite.Refusal](err); refused != (name != "none") {
				t.Errorf("got %v", err)
			}
		})
	}
}

func TestTheFollowUpReadsFilesThatChangedUnplanned(t *testing.T) {
	const right = "abcdefghijklmnopqrstuvwxyz|ab|cd|e"
	s := zooKeeper(t, right, right).zero(0, 28)
	applied, err := Apply(t.Context(), s.open(), s.options, t.TempDir(), journal.Options{})
	s.Must(err)
	after, err := applied.planAgain(t.Context(), s.open())
	s.Must(err)
	repairtest.Equal(t, "read in full", after.partitions[0].Seen.InFull(), false)
	s.flipInPlace(0, 2)
	after, err = applied.planAgain(t.Context(), s.open())
	s.Must(err)
	repairtest.Equal(t, "steps", len(after.Steps), 1)
	repairtest.Equal(t, "read in full", after.partitions[0].Seen.InFull(), true)
}

// cutAfterOldSegments returns brokers that have rolled their segments at different offsets, and have all lost power.
func cutAfterOldSegments(t *testing.T, seed uint64) *scene {
	dice := rand.New(rand.NewPCG(seed, 0))
	isCompacted := seed%3 == 0
	beginning, rest := "1234|", ""
	if isCompacted {
		beginning = "1.34|"
	}
	for len(rest) < 24 {
		rest += []string{"c", "DE+", "FG-", "HiiiiiiiJ+"}[dice.IntN(4)]
	}
	var pictures []string
	for range 1 + dice.IntN(3) {
		var segments []string
		for segment := range slices.Chunk([]byte(rest[:len(rest)-1-dice.IntN(5)]), 4+dice.IntN(4)) {
			segments = append(segments, string(segment))
		}
		pictures = append(pictures, beginning+strings.Join(segments, "|"))
	}
	s := kraft(t, pictures...).acceptLoss()
	if isCompacted {
		s.setting("cleanup.policy", "compact")
	}
	for node := range pictures {
		active := logdir.ParseName(filepath.Base(slices.Max(s.Files(node, "*.log")))).BaseOffset
		s.Must(os.Remove(slices.Max(s.Files(node, "*.snapshot"))))
		s.losesPower(node, int64(4+len(rest))).write(fmt.Sprint(node, recoveryPoints), entry(active))
		if dice.IntN(2) == 0 {
			s.tear(segmentFile(node, active, ".log"))
		}
	}
	return s
}

func TestAQuickRepairOfAPowerCutWritesWhatAFullOneDoes(t *testing.T) {
	readAtEnds := 0
	for seed := range fixture.Seeds(t, 9) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			full, quick := cutAfterOldSegments(t, seed), cutAfterOldSegments(t, seed)
			for _, open := range transactionsIn(full.plan().Decisions) {
				full.options.Abort = append(full.options.Abort, open.TransactionID)
			}
			quick.options = full.options
			quick.options.Quick = true
			full.repair()
			readAtEnds += quick.repair().ReadAtEnds()
			quick.options = Options{}
			quick.plans()
			for node := range full.Dirs {
				repairtest.Equal(t, "same log", quick.Log(node) == full.Log(node), true)
				checkpoint := fmt.Sprint(node, cleanerOffsets)
				repairtest.Equal(t, checkpoint, quick.content(checkpoint), full.content(checkpoint))
			}
		})
	}
	if readAtEnds == 0 {
		t.Error("every log was read in full")
	}
}

func TestAQuickRepairReadsInFullWhatACrashDoesNotExplain(t *testing.T) {
	cutInLastSegment(t).readsInFull(false)
	cutInLastSegment(t).badIndex(0, 0).readsInFull(true)
	cutInLastSegment(t).cleanShutdown(0).readsInFull(true)
	cutInLastSegment(t).remove("0" + leaderEpochs).readsInFull(true)
	cutInLastSegment(t).remove("0/t-0/*.snapshot").readsInFull(true)
}

// cutInLastSegment returns a broker that has flushed offsets 0-3, still has 4 and 5, and has lost 6 and 7.
func cutInLastSegment(t *testing.T) *scene {
	return zooKeeper(t, "ab|cd|ef").losesPower(0, 8).write("0"+recoveryPoints, entry(4))
}

func TestTheWindowOfAPlanBeginsWhereACrashedReplicaIsInQuestion(t *testing.T) {
	s := cutInLastSegment(t)
	whole := window.Whole().String()
	repairtest.Rows[func(*planned.Replica), string]{
		"only the end is lost": {
			In:   func(*planned.Replica) {},
			Want: window.From(6).String(),
		},
		"it diverges before its end": {
			In:   func(r *planned.Replica) { r.Seen.DivergesAt = 5 },
			Want: window.From(5).String(),
		},
		"it lacks an offset before its end": {
			In:   func(r *planned.Replica) { r.Seen.Missing = offsets.Between(5, 8) },
			Want: window.From(5).String(),
		},
		"it is compacted up to the window": {
			In:   func(r *planned.Replica) { r.Seen.CleanedTo = 6 },
			Want: window.From(6).String(),
		},
		"it is compacted into the window": {
			In:   func(r *planned.Replica) { r.Seen.CleanedTo = 7 },
			Want: whole,
		},
		"its epochs are inferred": {
			In:   func(r *planned.Replica) { r.Seen.EpochsInferred = true },
			Want: whole,
		},
		"it wasn't compared": {
			In:   func(r *planned.Replica) { r.Partition.Seen.Verdict = nil },
			Want: whole,
		},
		"the operator names it": {
			In:   func(r *planned.Replica) { r.Partition.Seen.Preferred = r.Seen },
			Want: whole,
		},
	}.Check(t, func(change func(*planned.Replica)) string {
		r := s.preview(facts.Options{Depth: facts.Quick}).replica(0)
		change(r)
		return offsetsToPlanFrom(r.Partition).String()
	})
}

func TestWithoutAReplicaInQuestionThereIsNoWindowToPlanFrom(t *testing.T) {
	p := zooKeeper(t, "ab|c").plan().partitions[0]
	repairtest.Equal(t, "the offsets", offsetsToPlanFrom(p).String(), window.Whole().String())
}

func TestAPlanMustHaveReadItsWindowAndAllThatItCopies(t *testing.T) {
	// The window begins at offset 5, but broker 0 gets its torn segment anew from offset 4.
	s := kraft(t, "ab|cd|e", "ab|cd|efgh").losesPower(0, 8).write("0"+recoveryPoints, entry(4)).cleanShutdown(1)
	s.tear(segmentFile(0, 4, ".log"))
	skip := func(skipped offsets.Spans) func(outline) {
		return func(o outline) {
			o.replica(0).Seen.CheckResult.Skipped = skipped
			o.replica(1).Seen.CheckResult.Skipped = skipped
		}
	}
	repairtest.Rows[func(outline), bool]{
		"only older segments were skipped":       {In: skip(offsets.Between(0, 4)), Want: true},
		"a copied offset was skipped":            {In: skip(offsets.Between(0, 5)), Want: false},
		"the window's end was skipped":           {In: skip(window.From(8)), Want: false},
		"an intact replica has no log to change": {In: func(o outline) { o.replica(1).Log = nil }, Want: true},
	}.Check(t, func(change func(outline)) bool {
		o := s.plans("write-log 0/t-0")
		change(o)
		return restsOnWhatWasRead(o.replica(0).Partition)
	})
}

func TestARepairedReplicaIsReadInFullIfAnotherOneWillFetchFromIt(t *testing.T) {
	s := zooKeeper(t, "ab|cd|e", "ab|cd|e").zero(0, 2)
	repairtest.Rows[planned.Changes, bool]{
		"the other one stays as it is": {In: planned.Changes{}, Want: false},
		"it fetches some records":      {In: planned.Changes{Refetched: true}, Want: true},
		"it fetches the whole log":     {In: planned.Changes{DirReplaced: true}, Want: true},
	}.Check(t, func(other planned.Changes) bool {
		o := s.plans("write-log 0/t-0")
		o.replica(1).Changes = other
		return changedSince(o.Plan)(o.replica(0).Seen.Listing).Covers(offsets.All)
	})
}

func TestOnlyAPartitionThatWasReadInWindowsCountsAsReadAtItsEnd(t *testing.T) {
	s := cutInLastSegment(t)
	repairtest.Equal(t, "a full read", s.plan().ReadAtEnds(), 0)
	repairtest.Equal(t, "a quick check", s.preview(facts.Options{Depth: facts.Quick}).ReadAtEnds(), 0)
	plan, err := Read(t.Context(), s.open(), Options{Quick: true})
	s.Must(err)
	repairtest.Equal(t, "a quick repair", plan.ReadAtEnds(), 1)
}
