package sanity

import (
	"fmt"
	"io/fs"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/zoo"
	"github.com/kafsck/kafsck/internal/diagnosis/check/checks"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// snapshotWith changes the first producer in the snapshot at an offset.
func snapshotWith(offset int64, change func(*batchtest.ProducerEntry)) step {
	return func(s *scene) {
		var state batchtest.Producers
		for o := range offset {
			if e := s.batches[o]; e != nil {
				content, _ := e.Content()
				state.Append(&content)
			}
		}
		entries := state.Entries()
		change(&entries[0])
		s.files[batchtest.FileName(offset, ".snapshot")] = batchtest.Snapshot(entries...)
	}
}

func openSince(first int64) func(*batchtest.ProducerEntry) {
	return func(e *batchtest.ProducerEntry) { e.CurrentTxnFirstOffset = first }
}

func wrongSequence(e *batchtest.ProducerEntry) { e.LastSequence++ }

func TestSnapshotAgainstTheLog(t *testing.T) {
	noBatch := func(e *batchtest.ProducerEntry) { e.LastOffset, e.LastSequence = -1, -1 }
	noMarker := func(e *batchtest.ProducerEntry) { e.CoordinatorEpoch = -1 }
	expect(t, "a wrong sequence", "*|*", "snapshot-mismatch 1.snapshot|last sequence", snapshotWith(1, wrongSequence))
	expect(t, "a wrong delta", "*", "offset delta", snapshotWith(1, func(e *batchtest.ProducerEntry) { e.OffsetDelta++ }))
	expect(t, "another producer", "A", "×2: producer 9 isn't in the log", snapshotWith(1, func(e *batchtest.ProducerEntry) { e.ProducerID = 9 }))
	expect(t, "a closed transaction", "A", "no open transaction in the snapshot, but a transaction open since offset 0", snapshotWith(1, openSince(-1)))
	expect(t, "expired before its marker", "A+", noAlarm, snapshotWith(2, noBatch))
	expect(t, "expired after its marker", "A+*", noAlarm, snapshotWith(3, noMarker))
	expect(t, "the last batch is missing", "A+*", "last offset", snapshotWith(3, noBatch))
	expect(t, "the last marker is missing", "A+", "coordinator epoch", snapshotWith(2, noMarker))
	expect(t, "an earlier marker is known", "A+*", noAlarm)
}

// After a crash or a truncation, a broker may replay the log only from the log start on.
func TestSnapshotOfATransactionThatBeganBelowTheLogStart(t *testing.T) {
	const wrong = "snapshot-mismatch"
	expect(t, "it begins at the log start", "AAA", noAlarm, logStartAt(1), snapshotWith(3, openSince(1)))
	expect(t, "it begins after the log start", "AAA", wrong, logStartAt(1), snapshotWith(3, openSince(2)))
	expect(t, "nothing was deleted", "AAA", wrong, snapshotWith(3, openSince(1)))
	forgotten := withFile("2.snapshot", batchtest.Snapshot())
	expect(t, "all of it was deleted", "Ap", noAlarm, logStartAt(1), forgotten)
	expect(t, "a batch remains", "AA", wrong, logStartAt(1), forgotten)
}

func TestSnapshotOfAnIncompleteLog(t *testing.T) {
	const code = "snapshot-mismatch"
	empty := withFile("2.snapshot", batchtest.Snapshot())
	expect(t, "damage", "**p", "!"+code, corrupted(1))
	expect(t, "a gap that may be compaction", "**|p", "!"+code, dropped(1))
	expect(t, "such a gap inside a segment", "**p", "!"+code, dropped(1))
	expect(t, "a gap before it that can't be a lost segment", "**p", code+" 2.snapshot", snapshotWith(2, func(*batchtest.ProducerEntry) {}), dropped(1), plainTopic, stray)
	expect(t, "a gap that can't be", "**pp", code, dropped(1), plainTopic, stray)
	expect(t, "a gap where no cleaner has been", "**pp", code, dropped(1), withFile("../cleaner-offset-checkpoint", batchtest.OffsetCheckpoint()))
	lacksSegment := lacking("1.log", "1.index", "1.timeindex", "1.snapshot", "3.snapshot")
	expect(t, "inside a lost segment", "*|**|p", "!"+code, lacksSegment, withFile("../cleaner-offset-checkpoint", batchtest.OffsetCheckpoint()),
		snapshotWith(2, func(*batchtest.ProducerEntry) {}))
	expect(t, "it shows that an abort is of a later transaction", "A|+|-", "!txnindex", lacking("1.log", "1.index", "1.timeindex"), plainTopic)
	expect(t, "without a lost segment it doesn't", "A|p.-", "txnindex-entry-missing", snapshotWith(1, openSince(-1)), lacking(".txnindex"), plainTopic)
	expect(t, "only headers are read", "pA", "!"+code, empty, atDepth(Headers))
	expect(t, "no gap", "*|p", code, snapshotWith(1, wrongSequence))
	expect(t, "inside a batch", "*", "!"+code, altered(0, func(b *batchtest.Batch) { *b = gBatch(0, 2, zoo.At) }))
	expect(t, "an expired head", "*|pp", "!"+code, expiredHead)
	expect(t, "an open transaction after an expired head", "p|A", "!"+code, expiredHead)
	expect(t, "a closed one", "p|A", "snapshot has none", expiredHead, snapshotWith(2, openSince(-1)))
	expect(t, "a missing producer", "pA", "doesn't have it", empty, atDepth(Checksums))
	expect(t, "an unreadable snapshot", "pA", "snapshot-size|!"+code, withFile("2.snapshot", nil))
	expect(t, "after the end", "", code, empty, stray)
	expect(t, "after a damaged end", "pp", "!"+code, corrupted(1), stray)
}

func TestWhatACompactedLogProvesAboutASnapshot(t *testing.T) {
	const code = "snapshot-mismatch"
	emptyAt := func(offset int) step { return withFile(fmt.Sprintf("%d.snapshot", offset), batchtest.Snapshot()) }
	expect(t, "a closed transaction", "p|A", code+"|doesn't have it", compactedTopic, snapshotWith(2, openSince(-1)))
	expect(t, "a missing producer", "pA", code+"|doesn't have it", compactedTopic, emptyAt(2))
	expect(t, "only headers are read", "pA", "!"+code, compactedTopic, emptyAt(2), atDepth(Headers))
	expect(t, "a gap may have had the marker", "Ap.p", "!"+code, compactedTopic, emptyAt(4))
	expect(t, "a gap directly before the snapshot", "A.|p", "!"+code, compactedTopic, emptyAt(2), emptyAt(3))
	expect(t, "an emptied marker", "A(+)", "!"+code, compactedTopic, emptyAt(2))
	expect(t, "only an emptied batch", "p(A)", "!"+code, compactedTopic, emptyAt(2))
	expect(t, "records after the gap", "A.Ap", code+"|open since offset 2", compactedTopic, emptyAt(4))
	expect(t, "it begins too late", "p.AA", code+"|has records at offset 2", compactedTopic, snapshotWith(4, openSince(3)))
	expect(t, "it begins in the gap", "p.AA", "!"+code, compactedTopic, snapshotWith(4, openSince(1)))
	expect(t, "a marker has ended it", "A.+p", code+"|has a marker at offset 2", compactedTopic, snapshotWith(4, openSince(0)))
	expect(t, "the log has no such transaction", "p.*p", code+"|no open transaction in the log", compactedTopic, snapshotWith(4, openSince(3)))
	expect(t, "its batches may have been in the gap", "*.pp", "!"+code, compactedTopic, snapshotWith(4, openSince(1)))
	expect(t, "or in the gap before the snapshot", "*.|p", "!"+code, compactedTopic, snapshotWith(2, openSince(1)))
	expect(t, "it begins at a plain batch after the gap", "p.*p", code, compactedTopic, snapshotWith(4, openSince(2)))
	expect(t, "it begins at a marker", "A.+p", code+"|no open transaction in the log", compactedTopic, snapshotWith(4, openSince(2)))
	expect(t, "it begins too early", "p.pA", code+"|open since offset 3 in the log", compactedTopic, snapshotWith(4, openSince(2)))
	expect(t, "the first of two is named", "AA'", code+" 2.snapshot [0-0]", compactedTopic, emptyAt(2))
}

func TestSnapshotThatStartupTrusts(t *testing.T) {
	forgets := snapshotWith(2, openSince(-1))
	ghost := snapshotWith(2, openSince(0))
	expect(t, "forgets a transaction", "Ap", "error snapshot-mismatch", forgets, cleanShutdown)
	expect(t, "one of a compacted log", "Ap", "error snapshot-mismatch", forgets, cleanShutdown, compactedTopic)
	expect(t, "one whose headers were read", "Ap", "error snapshot-mismatch", forgets, cleanShutdown, atDepth(Headers))
	expect(t, "the first records of one", "AA", "error snapshot-mismatch", snapshotWith(2, openSince(1)), cleanShutdown)
	expect(t, "one below the log start", "Ap", "warning snapshot-mismatch", forgets, cleanShutdown, logStartAt(1))
	expect(t, "an older snapshot forgets it", "Ap|p", "warning snapshot-mismatch", forgets, cleanShutdown)
	expect(t, "has another fault", "Ap", "warning snapshot-mismatch", snapshotWith(2, wrongSequence), cleanShutdown)
	expect(t, "has a ghost", "A+", "transaction-ghost", ghost, cleanShutdown)
	expect(t, "in a partition that becomes a stray", "A+", "!transaction-ghost", ghost, cleanShutdown, withMetadata(21, [16]byte{7}))
	expect(t, "beside a running broker", "A+|p", "!transaction-ghost", ghost, recoveryPoint(2), running, fully)
	expect(t, "in a stray", "A+", "!transaction-ghost", ghost, cleanShutdown, stray, fully)
	expect(t, "in a damaged log", "A+|pp", "!transaction-ghost", corrupted(2), ghost, recoveryPoint(2))
	expect(t, "beside a wrong index", "A+|p", "transaction-ghost", ghost, recoveryPoint(2), extended("0.index", []byte{1}))
	expect(t, "beside a torn end", "A+", "transaction-ghost", ghost, cleanShutdown, extended("0.log", []byte{1}))
	crash := surveyed(checks.Survey{CrashAlone: true})
	expect(t, "a forecast still uses the marker", "A+", "transaction-ghost", ghost, cleanShutdown, naming("."), crash)
	expect(t, "and the recovery point", "A+|p", "transaction-ghost", ghost, recoveryPoint(2), naming("."), crash)
	expect(t, "unless told not to", "A+|p", "!transaction-ghost", ghost, recoveryPoint(2), naming("."), surveyed(checks.Survey{CrashAlone: true, NoRecoveryPoint: true}))
	expect(t, "an assumed crash loads none", "A+", "!transaction-ghost", ghost, cleanShutdown, surveyed(checks.Survey{Unclean: true}))
}

// The snapshot after a gap shows whether a transaction's marker was in the gap.
func TestTransactionBeforeAGap(t *testing.T) {
	const open = "transaction-open 0.log [0-0]"
	expect(t, "ended", "A+|p", "!"+open, dropped(1), compactedTopic)
	expect(t, "another one began", "A+A|p", "!"+open, dropped(1), dropped(2), compactedTopic)
	expect(t, "still open", "Ap|p", open, dropped(1), compactedTopic)
	expect(t, "without a gap", "Ap|p", open, snapshotWith(2, openSince(-1)), compactedTopic)
	expect(t, "without compaction", "A+|p", open, dropped(1), plainTopic, stray)
	expect(t, "it had ended before", "A+p|p", noAlarm, dropped(2), compactedTopic)
	expect(t, "its producer is gone", "p*|p", noAlarm, dropped(1), compactedTopic)
	expect(t, "it was emptied", "A+|p", noAlarm+"|!"+open, emptied(0), dropped(1), compactedTopic)
	expect(t, "it is below the log start", "A+|p", noAlarm, dropped(1), compactedTopic, logStartAt(1))
}

func TestEmptySnapshot(t *testing.T) {
	empty := withFile("1.snapshot", nil)
	expect(t, "not flushed before a crash", "p|p", "info snapshot-size", empty, recoveryPoint(1))
	expect(t, "flushed", "p|p", "error snapshot-size", empty, recoveryPoint(2))
	expect(t, "after a clean shutdown", "p|p", "error snapshot-size", empty, recoveryPoint(1), cleanShutdown)
	expect(t, "no recovery points", "p|p", "error snapshot-size|!line 0", empty)
	expect(t, "not empty", "p|p", "error snapshot-size", withFile("1.snapshot", []byte{0}), recoveryPoint(1))
}

func TestFilesThatCannotBeOpened(t *testing.T) {
	expect(t, "gone", "p", "io-error 1.snapshot", unopenable("1.snapshot", fs.ErrNotExist))
	expect(t, "deleted by a running broker", "p", noAlarm, unopenable("1.snapshot", fs.ErrNotExist), running)
	expect(t, "no permission", "p", "io-error 1.snapshot|: open: permission", unopenable("1.snapshot", fs.ErrPermission), running)
	expect(t, "a text file", "p", "io-error leader-epoch", unopenable("leader-epoch-checkpoint", fs.ErrPermission))
	expect(t, "a .txnindex", "A-", "io-error|!entry-missing", unopenable("0.txnindex", fs.ErrPermission))
	expect(t, "a log in a quick check", "p", "!index-", unopenable("0.log", fs.ErrPermission), quickly)
}

func TestNoSnapshotAfterACleanShutdown(t *testing.T) {
	const code = "snapshot-missing"
	none := lacking(".snapshot")
	expect(t, "without producers", "p", "!"+code, none, cleanShutdown)
	expect(t, "with a producer", "A", code, none, cleanShutdown)
	expect(t, "in a quick check", "A", code, none, cleanShutdown, quickly)
}

func TestAWrongBaseOffsetIsNotBlamedOnASnapshot(t *testing.T) {
	for offset := range int64(8) {
		for _, bit := range []int{1, 4, 12, 32, 50} {
			wrong := offset ^ 1<<bit
			expect(t, fmt.Sprint(offset, " as ", wrong), "***|***|***", "error|!snapshot-mismatch", movedTo(offset, wrong))
		}
	}
}

func TestSnapshotIsNotBlamedForAnUnverifiedHeader(t *testing.T) {
	const attributesLowByte, transactional = 22, 0x10
	flipped := func(s *scene) { s.files[fullName("0.log")][attributesLowByte] ^= transactional }
	producerExpired := withFile("3.snapshot", batchtest.Snapshot())
	expect(t, "a flipped bit", "*pp", "transaction-open|!snapshot-mismatch", flipped, producerExpired, atDepth(Headers))
}

func TestALossExplainsADifferenceButNoProof(t *testing.T) {
	difference, proof := &finding.Finding{Message: "difference"}, &finding.Finding{Message: "proof"}
	before, after := logdir.Name{BaseOffset: 10}, logdir.Name{BaseOffset: 11}
	for _, c := range []struct {
		name     string
		snapshot wrongSnapshot
		want     string
	}{
		{"before the loss", wrongSnapshot{name: before, difference: difference, proof: proof}, "difference|!proof"},
		{"after it", wrongSnapshot{name: after, difference: difference, proof: proof}, "proof|!difference"},
		{"after it, without a proof", wrongSnapshot{name: after, difference: difference}, "!difference"},
	} {
		t.Run(c.name, func(t *testing.T) {
			p := checkSetup{}.newCheck()
			p.partitionState.Missing = lossAt(10)
			p.wrongSnapshots = []wrongSnapshot{c.snapshot}
			p.reportWrongSnapshots()
			requireParts(t, described(p), c.want)
		})
	}
}
