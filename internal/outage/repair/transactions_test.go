package repair

import (
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestALostMarkerShowsItsRecordsInACopyThatHasThem(t *testing.T) {
	s := zooKeeper(t, "AB+c|d", "AB+c|d").zero(0, 0, 2).zero(1, 2).acceptLoss()
	d := s.plans("transaction? 0/t-0").offers("repair --abort", "repair --commit").recommends("").decision()
	repairtest.Equal(t, "records", d.RecordsAtStake, 2)
	repairtest.Equal(t, "abort", d.Choices[0].Instruction, "if the transaction was aborted, hide its records from read_committed consumers")
	repairtest.Equal(t, "commit", d.Choices[1].Instruction, "if it was committed, make its records visible to read_committed consumers")
	repairtest.Mentions(t, d.Look.Line(), s.Replica(1), true)
	s.options.Commit = []decision.TransactionID{{Partition: "t-0", FirstOffset: 0}}
	repairtest.Mentions(t, firstOf(t, s.plan().Steps).Text, "1 COMMIT marker", true)
}

// lostMarker returns a single broker on which damage has destroyed the marker of a transaction.
func lostMarker(t *testing.T) *scene { return kraft(t, "AB+c|d").zero(0, 2) }

func TestTheSuggestedAnswersAreExplained(t *testing.T) {
	at := func(offset int64) decision.TransactionID {
		return decision.TransactionID{Partition: "t-0", FirstOffset: offset}
	}
	unknown := &decision.OpenTransaction{TransactionID: at(1)}
	committed := &decision.OpenTransaction{TransactionID: at(2), CommittedElsewhere: true}
	aborted := &decision.OpenTransaction{TransactionID: at(4), AbortedByCoordinator: true}
	waiting := &decision.OpenTransaction{TransactionID: at(3), MayStillCommit: true}
	for name, c := range map[string]struct {
		open  openTransactions
		flags string
		says  string
		omits string
	}{
		"an unknown outcome": {
			open:  openTransactions{unknown},
			flags: "--abort t-0:1",
			says:  "aborts 1 transaction whose outcome is unknown",
			omits: "timed out",
		},
		"a commit marker in another partition": {
			open:  openTransactions{committed},
			flags: "--commit t-0:2",
			says:  "commits 1 transaction",
			omits: "abort",
		},
		"the coordinator shows an abort": {
			open:  openTransactions{aborted},
			flags: "--abort t-0:4",
			says:  "aborts 1 transaction that the coordinator shows as aborted",
			omits: "unknown",
		},
		"only timestamps suggest the outcomes": {
			open:  openTransactions{{TransactionID: at(5), CommittedElsewhere: true, IsSuggestion: true}, {TransactionID: at(6), AbortedByCoordinator: true, IsSuggestion: true}},
			flags: "--commit t-0:5 --abort t-0:6",
			says:  "commits 1 transaction whose commit only timestamps suggest, and aborts 1 whose abort",
			omits: "show",
		},
		"one of each": {
			open:  openTransactions{unknown, committed},
			flags: "--abort t-0:1 --commit t-0:2",
			says:  "aborts 1 transaction whose outcome is unknown, and commits 1 that",
			omits: "coordinator",
		},
		"the application may still commit": {
			open:  openTransactions{waiting, unknown},
			flags: "--abort t-0:3 --abort t-0:1",
			says:  "t-0:3 hasn't timed out",
			omits: "t-0:1",
		},
	} {
		repairtest.Equal(t, name, c.open.answerFlags().Line(), c.flags)
		repairtest.Mentions(t, c.open.explainAnswers(), c.says, true)
		repairtest.Mentions(t, c.open.explainAnswers(), c.omits, false)
	}
}

func TestOneCommandAnswersAllQuestionsAboutTransactions(t *testing.T) {
	o := zooKeeper(t, "a").plan()
	inHole := &decision.Decision{Kind: decision.Transaction, Transaction: &decision.OpenTransaction{}}
	atLostEnd := &decision.Decision{Kind: decision.Transaction, Transaction: &decision.OpenTransaction{AtLostEnd: true, IsRecommended: true}}
	atLostEnd.Transaction.FirstOffset = 9
	loss := &decision.Decision{Kind: decision.Lost, AnswerFlags: advice.Run("--accept-loss", "t-0")}
	type decisions = []*decision.Decision
	repairtest.Rows[decisions, string]{
		"a single question has its own choices": {In: decisions{inHole}, Want: ""},
		"the next step covers all lost ends":    {In: decisions{atLostEnd, atLostEnd}, Want: ""},
		"a hole and a lost end":                 {In: decisions{inHole, atLostEnd}, Want: "repair --abort --abort; repair --abort --commit"},
		"a loss and a lost end":                 {In: decisions{loss, atLostEnd}, Want: "repair --accept-loss --abort"},
	}.Check(t, func(open decisions) string {
		o.Decisions = open
		steps := o.Together()
		if steps == nil {
			return ""
		}
		repairtest.Mentions(t, steps[0].Instruction, "accepts the loss", slices.Contains(open, loss))
		var gists []string
		for _, step := range steps {
			gists = append(gists, o.gist(step))
		}
		return strings.Join(gists, "; ")
	})
}

func TestStatusRecommendsAnAbortOnlyAtALostEnd(t *testing.T) {
	o := kraft(t, "aB").losesPower(0, 4).plan()
	o.runs(o.NextFor(o.remedy()), "repair --abort").runs(o.ApplyFor(o.remedy()), "repair --abort")
	o = lostMarker(t).plan()
	o.runs(o.NextFor(o.remedy()), byHand)
}

func TestStatusNamesBothALossAndTheQuestionThatFollows(t *testing.T) {
	o := kraft(t, "aB").losesPower(0, 4).write("0"+recoveryPoints, entry(3)).plans("lost-records? 0/t-0", "transaction? 0/t-0")
	for _, d := range o.Decisions {
		repairtest.Mentions(t, o.NextFor(o.remedy()).Instruction, d.ShortAdvice, true)
	}
}

func TestStatusAsksAboutNoTransactionWhileAnotherBrokerMayHaveItsMarker(t *testing.T) {
	o := zooKeeper(t, "aB").losesPower(0, 4).plan()
	repairtest.Mentions(t, o.NextFor(o.remedy()).Why, "transaction", false)
}

func TestEachTransactionAtALostEndGetsAnOffsetForItsMarker(t *testing.T) {
	s := kraft(t, "AB'").losesPower(0, 3)
	s.options.Abort = []decision.TransactionID{{Partition: "t-0", FirstOffset: 0}}
	s.options.Commit = []decision.TransactionID{{Partition: "t-0", FirstOffset: 1}}
	s.repair()
	after := s.plans().partitions[1].Seen.Local()[0]
	repairtest.Equal(t, "open transaction", after.CheckResult.HasOpenTransaction(), false)
}

func TestATxnIndexThatOutlastsItsLogLeavesRoomForTheMarkers(t *testing.T) {
	ofOpen := batchtest.AbortedTxn{ProducerID: 5, FirstOffset: 1, LastOffset: 6, LastStableOffset: 7}
	ofLost := batchtest.AbortedTxn{ProducerID: 9, FirstOffset: 2, LastOffset: 3, LastStableOffset: 0}
	for name, c := range map[string]struct {
		pictures []string // the last broker has the index
		abort    batchtest.AbortedTxn
	}{
		"it names the marker of the open transaction": {pictures: []string{"aB"}, abort: ofOpen},
		"only a shorter replica has it":               {pictures: []string{"aB", "a"}, abort: ofOpen},
		"it names a marker of another producer":       {pictures: []string{"AB'"}, abort: ofLost},
	} {
		t.Run(name, func(t *testing.T) {
			s := kraft(t, c.pictures...)
			for node := range s.Dirs {
				s.losesPower(node, 3)
			}
			s.write(segmentFile(len(s.Dirs)-1, 0, ".txnindex"), string(batchtest.AppendTxnIndex(nil, c.abort)))
			s.options.Abort = []decision.TransactionID{{Partition: "t-0", FirstOffset: 0}, {Partition: "t-0", FirstOffset: 1}}
			for _, d := range s.repair().Decisions {
				t.Errorf("the repair has left a decision: %s", d.Situation)
			}
			after := s.plans().partitions[1].Seen.Local()[0]
			repairtest.Equal(t, "open transaction", after.CheckResult.HasOpenTransaction(), false)
		})
	}
}

func TestTheNextCommandOnlyRepeatsAnAnswerThatIsStillNeeded(t *testing.T) {
	repairtest.Rows[string, bool]{
		"its marker was written":             {In: "aB", Want: false},
		"its partition has another question": {In: "AB'", Want: true},
	}.Check(t, func(picture string) bool {
		s := kraft(t, picture).losesPower(0, 4)
		s.options.Commit = []decision.TransactionID{{Partition: "t-0", FirstOffset: 1}}
		s.options.DecisionFlags = advice.Run("--commit", "t-0:1")
		return strings.Contains(s.repair().Commands().Apply("").Line(), "--commit")
	})
}

func TestTheOnlyBrokerWithZooKeeperGetsRoomForItsMarkersToo(t *testing.T) {
	for name, c := range map[string]struct {
		picture string
		aborts  []batchtest.AbortedTxn
	}{
		"two open transactions and one lost offset": {picture: "AB'"},
		"a .txnindex has outlasted its log": {
			picture: "aB",
			aborts:  []batchtest.AbortedTxn{{ProducerID: 5, FirstOffset: 1, LastOffset: 6, LastStableOffset: 7}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := zooKeeper(t, c.picture).losesPower(0, 3)
			s.write(segmentFile(0, 0, ".txnindex"), string(batchtest.AppendTxnIndex(nil, c.aborts...)))
			s.options.AcceptLoss = []string{"t-0"}
			s.options.Abort = []decision.TransactionID{{Partition: "t-0", FirstOffset: 0}, {Partition: "t-0", FirstOffset: 1}}
			for _, d := range s.repair().Decisions {
				t.Errorf("the repair has left a decision: %s", d.Situation)
			}
			after := s.plans().partitions[0].Seen.Local()[0]
			repairtest.Equal(t, "open transaction", after.CheckResult.HasOpenTransaction(), false)
		})
	}
}

func TestTheCheckAcceptsWhatRulesOutALostMarker(t *testing.T) {
	for name, c := range map[string]struct {
		picture string
		damage  func(batch []byte) // of offset 2
	}{
		"the header of a damaged last batch": {"aBC", func(batch []byte) { clear(batch[len(batch)-30:]) }},
		"the abort of another producer":      {"A'B-'c", func(batch []byte) { clear(batch) }},
	} {
		for brokers := 1; brokers <= 2; brokers++ {
			s := kraft(t, slices.Repeat([]string{c.picture}, brokers)...).remove("?/t-0/*.snapshot")
			for node := range brokers {
				s.losesPower(node, 3).Edit(node, 2, c.damage)
			}
			for _, d := range s.repair().Decisions {
				t.Errorf("%s, %d brokers: %s", name, brokers, d.Situation)
			}
			s.plans()
		}
	}
}

// purged returns a crashed broker that has deleted the segment with the offsets 0 and 1, and lost the offsets from one on.
func purged(t *testing.T, picture string, lostFrom int64) *scene {
	s := kraft(t, picture)
	end := int64(len(strings.ReplaceAll(picture, "|", "")))
	s.remove("0/t-0/*0.*", segmentFile(0, end, ".snapshot")).losesPower(0, end)
	for offset := end - 1; offset >= lostFrom; offset-- {
		s.Zero(0, offset)
	}
	return s.write("0"+leaderEpochs, "0\n1\n0 2\n")
}

func TestARepairEndsAPurgedTransaction(t *testing.T) {
	for _, c := range []struct {
		picture  string
		lostFrom int64
		want     string
	}{
		{"aB|+c", 2, "..-_"},
		{"aB|c+d", 3, "..c-_"},
		{"aB|c|d+e", 4, "..cd-_"},
		{"aB|+cd", 4, "..+c_"}, // its marker has survived
	} {
		s := purged(t, c.picture, c.lostFrom)
		s.repair()
		repairtest.Equal(t, c.picture, s.Picture(0), c.want)
		after := s.plans().partitions[1].Seen.Local()[0]
		repairtest.Equal(t, "open transaction", after.CheckResult.HasOpenTransaction(), false)
	}
}

func TestAPurgedTransactionNeedsNoMarkerIfItsProducerGoesOn(t *testing.T) {
	s := purged(t, "aB|+C+", 5).zero(0, 2).acceptLoss()
	s.repair()
	repairtest.Equal(t, "log", s.Picture(0), ".._C+")
}

func TestRecordsThatAnotherReplicaStillHasAreNotPurged(t *testing.T) {
	s := kraft(t, "aB|+c", "aB|+c").remove("0/t-0/*0.*", "?/t-0/*4.snapshot").write("0"+leaderEpochs, "0\n1\n0 2\n")
	o := s.zero(0, 3, 2).zero(1, 3, 2).losesPower(0, 4).losesPower(1, 4).plan()
	repairtest.Equal(t, "the first replica asks", o.decision().Path, s.Replica(0))
	repairtest.Equal(t, "decision", o.decision().Kind, decision.Transaction)
}

func TestARepairThatWritesACommitSuggestsNoOutcomeFromBefore(t *testing.T) {
	for _, commits := range []bool{true, false} {
		s := kraft(t, "aB").withSecondPartition().losesPower(0, 4)
		s.write("0"+watermarks, "0\n2\nt 0 4\nt 1 4\n").write("0"+recoveryPoints, "0\n2\nt 0 0\nt 1 0\n")
		s.plans("transaction? 0/t-0", "transaction? 0/t-1")
		answer := []decision.TransactionID{{Partition: "t-0", FirstOffset: 1}}
		if commits {
			s.options.Commit = answer
		} else {
			s.options.Abort = answer
		}
		repairtest.Mentions(t, s.repair().AnswerAtLostEnds().Line(), "--abort t-1:1", !commits)
	}
}

func TestTheCorrectionOfAnAnswerNamesItsFlag(t *testing.T) {
	repairtest.Rows[decision.OpenTransaction, bool]{
		"an unknown outcome": {Want: true},
		"a proven commit":    {In: decision.OpenTransaction{CommittedElsewhere: true}, Want: true},
		"a likely commit":    {In: decision.OpenTransaction{CommittedElsewhere: true, IsSuggestion: true}},
	}.Check(t, func(open decision.OpenTransaction) bool {
		return strings.HasPrefix(openTransactions{{}, &open}.howToCorrect(), "change --abort to --commit")
	})
}
