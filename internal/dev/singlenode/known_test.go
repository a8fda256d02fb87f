//go:build unix

package singlenode

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/outage/facts"
)

// These accidents have each shown a fault. The tests with the tag kafka start a broker on their results.

// loseMarkerAfterCompactedPart deletes the commit marker of the last transaction that the cleaner has seen, at the moment
// stopped. Compaction has removed the group's earlier commits.
func (n *node) loseMarkerAfterCompactedPart() { n.remove(n.newest(offsetsLog(48))) }

// forgetOpenTransaction takes the beginning of the transaction that tx-eos-0-6 has open at offset 58 of out-0.
func (n *node) forgetOpenTransaction() { n.zeroFrom(n.newest(statesLog(0)), 1072) }

// loseIndexedAbort cuts a log at the moment killed, inside a transaction whose abort is listed past the high watermark. The
// flipped bit is other damage than a crash leaves.
func (n *node) loseIndexedAbort() {
	n.cut(n.newest(offsetsLog(46)), 1536)
	n.flip(n.logs(offsetsLog(46))[0], 70)
}

// loseCommitBeforeNextTransaction takes the last commit marker of a log at the moment killed, and leaves no trace of that. It
// returns the log and the last batch that the marker had committed. That producer's next transaction is ongoing.
func (n *node) loseCommitBeforeNextTransaction() (partition string, last batch) {
	for number := range 50 {
		partition = outLog(number)
		batches := batchesOf(n.read(n.newest(partition)))
		last, marker, next := batches[len(batches)-3], batches[len(batches)-2], batches[len(batches)-1]
		if marker.marksCommit && !next.isMarker && last.producer == marker.producer && next.producer == marker.producer {
			n.loseEndWithoutTrace(partition, marker)
			return partition, last
		}
	}
	n.Fatal("no log ends in such transactions")
	return "", batch{}
}

func (n *node) loseEndOfMetadata() {
	batches := n.batches(metadataLog)
	n.cut(n.newest(metadataLog), batches[len(batches)-6].position)
}

// openIn returns the offsets of the batches whose transactions are open in a partition.
func (n *node) openIn(partition string) (offsets []int64) {
	for id, is := range n.outcomes(partition) {
		if is == open {
			offsets = append(offsets, id.offset)
		}
	}
	slices.Sort(offsets)
	return offsets
}

func (n *node) isCommitted(partition string, b batch) {
	n.Helper()
	if is := n.outcomes(partition)[batchID{b.offset, b.producer, b.epoch}]; is != committed {
		n.Errorf("the transaction is %s", is)
	}
}

func (n *node) keepsOutcomes(partition string, before map[batchID]outcome) {
	n.Helper()
	for id, is := range n.outcomes(partition) {
		if is != before[id] {
			n.Errorf("%s: the transaction of %+v was %s, and is %s", partition, id, before[id], is)
		}
	}
}

func TestZerosThatBeginAtAnyByteHideNoLostTopic(t *testing.T) {
	n := newNode(t, young)
	log := n.newest(metadataLog)
	whole := n.read(log)
	// The batch after this one creates the topic named dropped.
	b := slices.DeleteFunc(batchesOf(whole), func(b batch) bool { return b.position+b.size <= 1024 })[0]
	for _, intact := range []int{0, 9, 12, 17, 61, b.size - 8} {
		n.edit(log, func([]byte) []byte { return slices.Clone(whole) })
		n.zeroFrom(log, b.position+intact)
		if a := n.status(); !strings.HasPrefix(a.change(), "kafsck rebuild-metadata") {
			t.Errorf("with %d bytes of the batch: %+v", intact, a)
		}
	}
	n.followAdvice()
}

func TestAnyUnreadableEndOfACoordinatorShowsALockOut(t *testing.T) {
	for name, accident := range map[string]func(*node, string, int){"zeros": (*node).zeroFrom, "stale bytes": (*node).staleFrom} {
		t.Run(name, func(t *testing.T) {
			n := newNode(t, killed)
			accident(n, n.newest(statesLog(43)), 2264)
			if a := n.followAdvice(); !a.locksOut("tx-writer-43-2") || a.Hanging != nil {
				t.Errorf("%+v", a)
			}
		})
	}
}

func TestRecordsThatTheCleanerHasKeptStayCommitted(t *testing.T) {
	n := newNode(t, stopped)
	before := n.outcomes(offsetsLog(48))
	n.loseMarkerAfterCompactedPart()
	n.followAdvice()
	n.keepsOutcomes(offsetsLog(48), before)
}

func TestAnIndexedAbortHasRoomBesideOtherDamage(t *testing.T) {
	n := newNode(t, killed)
	before := n.outcomes(offsetsLog(46))
	n.loseIndexedAbort()
	n.followAdvice()
	n.keepsOutcomes(offsetsLog(46), before)
}

func TestAForgottenTransactionIsEndedWithoutALoss(t *testing.T) {
	n := newNode(t, stopped)
	n.forgetOpenTransaction()
	n.carryOut(n.status().change())
	type impact struct{ Records int64 }
	var table struct {
		Damage []struct {
			Partition, Code        string
			IfStarted, AfterRepair impact
		}
	}
	n.summary(&table, "status", n.dir)
	const want = "[{__consumer_offsets-0 transaction-abandoned {0} {0}} {out-0 transaction-abandoned {0} {0}}]"
	if got := fmt.Sprint(table.Damage); got != want {
		t.Errorf("the table has %s", got)
	}
	if a := n.followAdvice(); a.Hanging != nil || n.openIn(outLog(0)) != nil || n.openIn(offsetsLog(0)) != nil {
		t.Errorf("a transaction stays open: %+v", a)
	}
}

func TestACommitIsNotLeftToTheNextTransaction(t *testing.T) {
	n := newNode(t, killed)
	partition, last := n.loseCommitBeforeNextTransaction()
	if screen := n.run("transactions", filepath.Join(n.dir, partition)); !strings.Contains(screen, "next: kafsck repair --commit "+partition) {
		t.Error(screen)
	}
	if a := n.status(); !strings.Contains(a.Reason, "may have lost more records") {
		t.Errorf("%+v", a)
	}
	n.followAdvice()
	n.isCommitted(partition, last)
}

func TestAnAppendedMarkerIsNoSignOfAPowerCut(t *testing.T) {
	n := newNode(t, killed)
	partition, _ := n.loseCommitBeforeNextTransaction()
	n.carryOut(n.status().change())
	report, err := facts.Read(n.ctx, storetest.Open(t, n.dir), facts.Options{Depth: facts.Quick})
	n.must(err)
	if report.Dirs[0].PowerCut != facts.NoPowerCut {
		t.Error("the log dir seems to have lost power")
	}
	if screen := n.run("status", "--config", n.config); !strings.Contains(screen, "start?  yes") || strings.Contains(screen, "gave up") {
		t.Error(screen)
	}

	backup := newNode(t, killed)
	n.run("repair", "--apply", "--keep-in", filepath.Join(n.root, "restored"), "--from", filepath.Join(backup.dir, partition), n.dir)
	if got, want := n.outcomes(partition), backup.outcomes(partition); !maps.Equal(got, want) {
		t.Errorf("a backup doesn't replace the marker: the outcomes are %v, want %v", got, want)
	}
}

func TestTheOffsetInATornHeaderIsNotTheEndOfTheLog(t *testing.T) {
	n := newNode(t, killed)
	partition, last := n.loseCommitBeforeNextTransaction()
	n.edit(n.newest(partition), func(log []byte) []byte { return append(log, log[:40]...) })
	n.followAdvice()
	n.isCommitted(partition, last)
}

func TestAQuickCheckAsksAboutATransactionBeforeAStaleBatch(t *testing.T) {
	n := newNode(t, killed)
	partition, _ := n.loseCommitBeforeNextTransaction()
	n.edit(n.newest(partition), func(log []byte) []byte { return append(log, log[:batchesOf(log)[0].size]...) })
	n.remove(filepath.Join(n.dir, strings.Replace(partition, "out", "__transaction_state", 1)))
	screen := n.run("status", "--quick", "--topic", "out", n.dir)
	if !strings.Contains(screen, "decide how a transaction ended") {
		t.Error(screen)
	}
}

func TestAQuickCheckAsksAboutATransactionAtALoss(t *testing.T) {
	n := newNode(t, stopped)
	commits := slices.DeleteFunc(n.batches(outLog(3)), func(b batch) bool { return !b.marksCommit })
	n.cut(n.newest(outLog(3)), commits[len(commits)-1].position)
	n.remove(strings.TrimSuffix(n.newest(outLog(3)), "log") + "txnindex")
	n.remove(filepath.Join(n.dir, statesLog(3)))
	for _, depth := range []string{"--full", "--quick"} {
		if screen := n.run("status", depth, "--topic", "out", n.dir); !strings.Contains(screen, "decide how a transaction ended") {
			t.Errorf("with %s:\n%s", depth, screen)
		}
	}
}

func TestATransactionThatItsCoordinatorKnowsStaysOpen(t *testing.T) {
	n := newNode(t, stopped)
	// Two producers have a transaction open in out-5. Only the later one is forgotten.
	isOpen := n.openIn(outLog(5))
	log := n.newest(statesLog(5))
	batches := batchesOf(n.read(log))
	n.zeroFrom(log, batches[len(batches)-2].position)
	if a := n.followAdvice(); len(isOpen) != 2 || len(n.openIn(outLog(5))) != 1 || a.Hanging != nil {
		t.Errorf("of the transactions at %v, those at %v stay open: %+v", isOpen, n.openIn(outLog(5)), a)
	}
}

func TestStartupMayNotRebuildAnIndexIfThatForgetsATransaction(t *testing.T) {
	n := newNode(t, stopped)
	n.remove(strings.TrimSuffix(n.logs(offsetsLog(5))[0], "log") + "index")
	if a := n.status(); a.Start == "yes" {
		t.Errorf("%+v", a)
	}
	n.followAdvice()
}

func TestAdviceAboutTheMetadataLogEndsInYes(t *testing.T) {
	accidents := map[string]func(*node){
		"its end is lost":       (*node).loseEndOfMetadata,
		"its directory is gone": func(n *node) { n.remove(filepath.Join(n.dir, metadataLog)) },
		"a partition is damaged too": func(n *node) {
			n.cut(n.newest(metadataLog), 794)
			n.zeroFrom(n.newest(offsetsLog(16)), 100)
		},
	}
	for _, name := range slices.Sorted(maps.Keys(accidents)) {
		t.Run(name, func(t *testing.T) {
			n := newNode(t, stopped)
			accidents[name](n)
			n.followAdvice()
		})
	}
}

func TestATopicSurvivesAMetadataLogThatOnlyLooksIntact(t *testing.T) {
	for name, accident := range map[string]func(*node){
		"a segment is gone":           func(n *node) { n.removeSegment(n.newest(metadataLog)) },
		"its indexes remain":          func(n *node) { n.remove(n.newest(metadataLog)) },
		"it ends before its snapshot": func(n *node) { n.cut(n.newest(metadataLog), 251) },
		"a repair removes the torn end": func(n *node) {
			n.zeroFrom(n.newest(metadataLog), 255)
			n.flip(n.logs(metadataLog)[0], 4774)
		},
		"the checkpoint is older than the topic": func(n *node) {
			n.removeSegment(n.newest(metadataLog))
			n.must(os.WriteFile(filepath.Join(n.dir, "replication-offset-checkpoint"), []byte("0\n0\n"), 0o644))
		},
		"the broker has stopped cleanly": func(n *node) {
			n.removeSegment(n.newest(metadataLog))
			n.must(os.WriteFile(filepath.Join(n.dir, ".kafka_cleanshutdown"), nil, 0o644))
		},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNode(t, young)
			accident(n)
			n.followAdvice()
			if n.logs("dropped-0") == nil {
				t.Error("the advice has removed the topic")
			}
		})
	}
}

func TestAMetadataLogThatNeedsARebuildIsNotLeftToStartup(t *testing.T) {
	n := newNode(t, young)
	n.zeroFrom(n.newest(metadataLog), 1024)
	screen := n.run("status", "--config", n.config)
	if !strings.Contains(screen, "\n  "+metadataLog) || strings.Contains(screen, "by itself") || strings.Contains(screen, "nothing to do") {
		t.Error(screen)
	}
}

func TestATornMetadataLogThatDropsNothingIsLeftToStartup(t *testing.T) {
	n := newNode(t, young)
	n.zeroFrom(n.newest(metadataLog), 1900)
	if screen := n.run("status", "--config", n.config); !strings.Contains(screen, "start?  yes") || strings.Contains(screen, "rebuild") {
		t.Error(screen)
	}
}

func TestATopicWithoutRecordsIsNotDropped(t *testing.T) {
	for name, accident := range map[string]func(*node){
		"the metadata log is torn": func(n *node) { n.zeroFrom(n.newest(metadataLog), 1024) },
		"it only looks intact":     func(n *node) { n.removeSegment(n.newest(metadataLog)) },
	} {
		t.Run(name, func(t *testing.T) {
			n := newNode(t, young)
			n.loseEndWithoutTrace("dropped-0", batch{})
			accident(n)
			if a := n.status(); a.Start == "yes" || !strings.Contains(a.Reason, "empty partition dropped-0") {
				t.Errorf("%+v", a)
			}
			n.followAdvice()
			if !strings.Contains(n.run("cluster", n.dir), "dropped") {
				t.Error("the metadata lacks the topic")
			}
		})
	}
}

func TestAnIndexedAbortShowsALostEndByItself(t *testing.T) {
	n := newNode(t, killed)
	before := n.outcomes(offsetsLog(16))
	n.cut(n.newest(offsetsLog(16)), 3016)
	if screen := n.run("status", "--config", n.config); !strings.Contains(screen, `"eos-16-28"`) {
		t.Errorf("a group that goes back isn't named:\n%s", screen)
	}
	n.followAdvice()
	n.keepsOutcomes(offsetsLog(16), before)
}

func TestOtherLogsShowACommitAfterACleanShutdownToo(t *testing.T) {
	t.Run("the coordinator", func(t *testing.T) {
		n := newNode(t, stopped)
		before := n.outcomes(offsetsLog(10))
		n.zeroFrom(n.newest(offsetsLog(10)), 1092)
		if plan := n.run("repair", "--config", n.config); !strings.Contains(plan, "write 1 COMMIT marker (the files prove the outcome)") {
			t.Error(plan)
		}
		n.followAdvice()
		n.keepsOutcomes(offsetsLog(10), before)
	})
	t.Run("the only producer snapshot is past the end", func(t *testing.T) {
		n := newNode(t, stopped)
		before := n.outcomes(outLog(3))
		commits := slices.DeleteFunc(n.batches(outLog(3)), func(b batch) bool { return !b.marksCommit })
		n.cut(n.newest(outLog(3)), commits[len(commits)-1].position)
		n.remove(strings.TrimSuffix(n.newest(outLog(3)), "log") + "txnindex")
		n.remove(filepath.Join(n.dir, statesLog(3)))
		for _, checkpoint := range []string{"recovery-point-offset-checkpoint", "replication-offset-checkpoint"} {
			n.remove(filepath.Join(n.dir, checkpoint)) // so that no file shows where the log ended
		}
		n.followAdvice()
		n.keepsOutcomes(outLog(3), before)
	})
	t.Run("another partition", func(t *testing.T) {
		n := newNode(t, stopped)
		before := n.outcomes(offsetsLog(2))
		n.zeroFrom(n.newest(offsetsLog(2)), 3070)
		n.zeroFrom(n.newest(statesLog(2)), 2107)
		n.followAdvice()
		n.keepsOutcomes(offsetsLog(2), before)
	})
}

func TestNoGroupSkipsTheRecordsOfAnInternalTopic(t *testing.T) {
	n := newNode(t, stopped)
	n.remove(filepath.Join(n.dir, offsetsLog(49)))
	plan := n.run("repair", "--config", n.config, "--accept-loss", offsetsLog(49))
	if !strings.Contains(plan, "begins at offset 464") || strings.Contains(plan, "skip all") {
		t.Error(plan)
	}
}

func TestRepairingOtherDamageKeepsTheSignOfALostEnd(t *testing.T) {
	n := newNode(t, killed)
	n.flip(n.logs(statesLog(20))[1], 126)
	n.zeroFrom(n.newest(statesLog(20)), 4959)
	if a := n.followAdvice(); a.Hanging != nil || n.openIn(outLog(20)) != nil {
		t.Errorf("a transaction stays open: %+v", a)
	}
}

func TestAMarkerHasRoomIfOnlyATxnIndexShowsTheLostEnd(t *testing.T) {
	n := newNode(t, killed)
	before := n.outcomes(offsetsLog(37))
	n.cut(n.logs(offsetsLog(37))[2], 794)
	n.remove(n.newest(offsetsLog(37)))
	n.followAdvice()
	n.keepsOutcomes(offsetsLog(37), before)
}
