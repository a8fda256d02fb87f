package repair

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/internal/kafka/broker/leaderepoch"
	"github.com/kafsck/kafsck/internal/kafka/broker/logsegment"
	"github.com/kafsck/kafsck/internal/outage/repair/decision"
	"github.com/kafsck/kafsck/internal/outage/repair/journal"
	"github.com/kafsck/kafsck/internal/outage/repair/repairtest"
	"github.com/kafsck/kafsck/recordbatch"
)

// tieredBroker is broker 2 of a real tiered cluster, which has the only replica of solo-0. Remote storage has its offsets
// 0 to 1439, and the local log has 1080 to 1499.
type tieredBroker struct {
	*testing.T
	root string
}

const soloUploadsEnd = 1440

// soloEpochs is the history with which the segments were uploaded.
var soloEpochs = leaderepoch.History{{Epoch: 0, StartOffset: 0}, {Epoch: 2, StartOffset: 500}, {Epoch: 4, StartOffset: 1000}}

func (b tieredBroker) at(path string) string { return filepath.Join(b.root, path) }

func (b tieredBroker) must(err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}

func (b tieredBroker) glob(pattern string) []string {
	paths, err := filepath.Glob(b.at(pattern))
	b.must(err)
	return paths
}

func (b tieredBroker) remove(patterns ...string) {
	for _, pattern := range patterns {
		for _, path := range b.glob(pattern) {
			b.must(os.RemoveAll(path))
		}
	}
}

func (b tieredBroker) read(path string) []byte {
	content, err := os.ReadFile(path)
	b.must(err)
	return content
}

func (b tieredBroker) zero(pattern string, from, to int) {
	for _, path := range b.glob(pattern) {
		content := b.read(path)
		clear(content[from:min(to, len(content))])
		b.must(os.WriteFile(path, content, 0o644))
	}
}

// download copies a file of the newest remote segment into a backup.
func (b tieredBroker) download(extension, name string) {
	b.must(os.MkdirAll(b.at("backup/solo-0"), 0o755))
	b.must(os.WriteFile(b.at("backup/solo-0/"+name), b.read(b.glob("store/solo-0*/*1260-*" + extension)[0]), 0o644))
}

func (b tieredBroker) repair(o Options) *Applied {
	if b.glob("backup") != nil {
		o.From = []string{b.at("backup")}
	}
	applied, err := Apply(b.Context(), storetest.Open(b, b.at("b2")), o, b.TempDir(), journal.Options{})
	b.must(err)
	b.must(errors.Join(applied.Unread...))
	return applied
}

// unreachable counts the uploaded offsets that a consumer wouldn't get. A broker serves the local log from its first
// segment on, and finds each offset before that by its leader epoch.
func (b tieredBroker) unreachable() (count int64) {
	logs := b.glob("b2/solo-0/*.log")
	content, _ := os.ReadFile(b.at("b2/solo-0/leader-epoch-checkpoint"))
	entries, err := statefile.ReadLeaderEpochs(bytes.NewReader(content), int64(len(content)))
	if logs == nil || err != nil {
		return soloUploadsEnd
	}
	var local offsets.Spans
	for _, log := range logs {
		data := b.read(log)
		for batch, err := range recordbatch.NewScanner(bytes.NewReader(data), int64(len(data)), recordbatch.Options{}).Batches() {
			if err == nil && batch.Count > 0 {
				local = local.Plus(offsets.Between(batch.BaseOffset(), batch.LastOffset()+1))
			}
		}
	}
	localStart := logdir.ParseName(filepath.Base(logs[0])).BaseOffset
	for offset := range int64(soloUploadsEnd) {
		epoch, known := leaderepoch.History(entries.Entries).At(offset)
		uploadedIn, _ := soloEpochs.At(offset)
		isRemote := offset < localStart && known && epoch == uploadedIn
		if !isRemote && !local.Touches(offsets.Span{First: offset, Last: offset}) {
			count++
		}
	}
	return count
}

// A snapshot of a disk is consistent in itself, so only the uploads show that the log went further.
func TestALogThatEndsBeforeItsUploadsNeedsADecision(t *testing.T) {
	b := tieredBroker{t, fixture.Incident(t, "tiered")}
	b.remove("b2/solo-0/*1260.*", "b2/solo-0/*1440.*", "b2/solo-0/*1500.*", "b2/re*-offset-checkpoint")
	asksAboutSolo := func(d *decision.Decision) bool { return filepath.Base(d.Path) == "solo-0" && d.RecordsAtStake > 0 }
	if first := b.repair(Options{}); !slices.ContainsFunc(first.Decisions, asksAboutSolo) {
		t.Fatalf("the plan has %s", describe(first.Plan))
	}
	b.download(".log", logdir.FileName(1260, logdir.KindLog))
	if second := b.repair(Options{}); slices.ContainsFunc(second.Decisions, asksAboutSolo) {
		t.Fatalf("with the download, the plan has %s", describe(second.Plan))
	}
	repairtest.Equal(t, "unreachable offsets", b.unreachable(), 0)
}

func TestAnOutdatedInSyncLogIsNotCompletedWithoutAskingAboutUploads(t *testing.T) {
	s := kraft(t, "ab|c", "ab|cd|ef").inSync(0).tiered().copyDir("1/t-0", "backup/t-0").only("0").from("backup").leaders(offline)
	o := s.plan()
	repairtest.Equal(t, "steps", len(o.Steps), 0)
	repairtest.Mentions(t, o.decision().Situation, "uploads may go further", true)
}

// repairsSafely repairs with a pattern, and then by name. keepsAll means that the pattern must be enough.
func (b tieredBroker) repairsSafely(keepsAll bool) {
	open := func(a *Applied) []*decision.Decision {
		return slices.DeleteFunc(a.OpenDecisions(), func(d *decision.Decision) bool { return filepath.Base(d.Path) != "solo-0" })
	}
	first := b.repair(Options{AcceptLoss: []string{"solo-*"}})
	if len(open(first)) == 0 {
		repairtest.Equal(b.T, "offsets that are lost without a question", b.unreachable(), 0)
		return
	}
	d := open(first)[0]
	if keepsAll {
		b.Errorf("it asks although the remote records can stay: %s", d.Situation)
	}
	repairtest.Equal(b.T, "a loss is recommended", d.AnswerFlags != nil, false)
	repairtest.Mentions(b.T, d.Choices[len(d.Choices)-1].Instruction, "Caution", true)

	second := b.repair(Options{AcceptLoss: []string{"solo-0"}})
	var reported int64
	for _, loss := range second.Losses {
		if loss.Last < 0 {
			loss.Last = soloUploadsEnd
		}
		reported += offsets.Spans{loss.Span}.Intersect(offsets.Between(0, soloUploadsEnd)).Count()
	}
	if lost := b.unreachable(); lost > reported {
		b.Errorf("%d offsets are lost, but only %d reported: %s", lost, reported, describe(second.Plan))
	}
	if again := b.repair(Options{}); len(open(second))+len(open(again)) > 0 {
		b.Errorf("the advice doesn't end: %s, then %s", describe(second.Plan), describe(again.Plan))
	}
}

func TestAnUnknownSettingCountsAsTieredOnATieredBroker(t *testing.T) {
	withCache := func() *scene {
		return zooKeeper(t, "ab/c|d").remove("0/t-0/*00.*").write("0/remote-log-index-cache/x", "")
	}
	o := withCache().plans("unseen-replica? 0/t-0")
	choices := o.decision().Choices
	repairtest.Mentions(t, choices[len(choices)-1].Instruction, "tiered storage", true)

	withCache().write("0"+leaderEpochs, garbage).repair().leaves("0"+leaderEpochs, garbage)
}

func TestTieringOfAnotherTopicExcusesNoLateBeginning(t *testing.T) {
	const tieredTopic = "Topic: t PartitionCount: 1 ReplicationFactor: 2 Configs: remote.storage.enable=true\n"
	const asks = "unseen-replica? 0/t-0"
	for name, sign := range map[string]string{
		"an index cache":        "0/remote-log-index-cache/x",
		"__remote_log_metadata": "0/__remote_log_metadata-7/" + logdir.FileName(0, logdir.KindLog),
	} {
		t.Run(name, func(t *testing.T) {
			beginsLate := func(logStart int64) *scene {
				s := zooKeeper(t, "abc|def|ghi", "abc|def|ghi").write(sign, "").write("0"+logStarts, entry(logStart))
				return s.remove(segmentFile(0, 0, ".*")).only("0")
			}
			o := beginsLate(1).plans(asks)
			repairtest.Equal(t, "objections", len(o.Facts().Objections), 1)
			o.runs(o.NextStep(o.decision()), "topics, status --leaders")

			beginsLate(0).plans() // only a tiered partition has a line with this log start
			beginsLate(1).leaders(tieredTopic + ledByOther).plans()
			repairtest.Equal(t, "damage in a plain topic", len(beginsLate(1).leaders(ledByOther).plan().Steps) > 0, true)

			s := beginsLate(1)
			s.options.AssumeComplete = []string{"t-0"}
			s.plans()

			s = beginsLate(1).only("0", "1")
			s.plans("write-log 0/t-0")
			s.repair()
			s.plans()
		})
	}
}

// With ZooKeeper and without --leaders, no file has the topic's settings.
func TestAPatternGivesUpNothingThatMayBeRemote(t *testing.T) {
	const config = "remote.log.storage.system.enable=true"
	brokers := map[string]struct {
		prepare     func(*scene) *scene
		usesTiering bool
	}{
		"no sign of tiering": {func(s *scene) *scene { return s }, false},
		"an index cache":     {func(s *scene) *scene { return s.write("0/remote-log-index-cache/x", "") }, true},
		"__remote_log_metadata": {func(s *scene) *scene {
			return s.write("0/__remote_log_metadata-0/"+logdir.FileName(0, logdir.KindLog), "")
		}, true},
		"its configuration": {func(s *scene) *scene { return s.config("zookeeper.connect=a:1", "broker.id=0", config) }, true},
		"a cache on its other disk": {func(s *scene) *scene {
			s.write("other/meta.properties", s.content("0/meta.properties")).write("other/remote-log-index-cache/x", "")
			s.write("other"+recoveryPoints, "0\n0\n")
			s.paths = append(s.paths, s.at("other"))
			return s
		}, true},
	}
	faults := map[string]struct {
		damage      func(*scene) *scene
		mayBeRemote bool
	}{
		"a closed segment is damaged":   {func(s *scene) *scene { return s.zero(0, 3) }, true},
		"the first segment is gone":     {func(s *scene) *scene { return s.remove("0/t-0/*00.*") }, true},
		"the directory is gone":         {func(s *scene) *scene { return s.remove("0/t-0") }, true},
		"the active segment is damaged": {func(s *scene) *scene { return s.zero(0, 7) }, false},
	}
	for brokerName, broker := range brokers {
		for faultName, fault := range faults {
			t.Run(brokerName+" and "+faultName, func(t *testing.T) {
				s := fault.damage(broker.prepare(zooKeeper(t, "abc|def|ghi")))
				s.opening.Version = kafkaversion.LastWithZooKeeper
				givesUp := func(pattern string) bool {
					s.options.AcceptLoss = []string{pattern}
					return len(s.plan().Losses) > 0
				}
				needsName := broker.usesTiering && fault.mayBeRemote
				choices := s.plan().decision().Choices
				repairtest.Mentions(t, choices[len(choices)-1].Instruction, "tiered storage", needsName)
				repairtest.Equal(t, "a pattern gives it up", givesUp("*"), !needsName)
				repairtest.Equal(t, "its name gives it up", givesUp("t-0"), true)
			})
		}
	}
}

func TestTheDownloadForANewDiskNeedsNoFurtherQuestion(t *testing.T) {
	s := kraft(t, "abc|de").tiered().newDisk(0)
	s.leaders("Topic: t PartitionCount: 1 ReplicationFactor: 1 Configs: remote.storage.enable=true\n" +
		"Topic: t Partition: 0 Leader: none Replicas: 0 Isr: 0 Elr: LastKnownElr:\n")
	s.plan().offers(byHand, fromBackup+" --fill", giveUp)
}

// Each log has a transaction that begins in remote storage. If the repaired .txnindex lacked its first offset, consumers
// would get the remote records of an aborted transaction.
func TestATransactionThatBeganInRemoteStorageKeepsItsOutcome(t *testing.T) {
	const localStart = 2
	for _, picture := range []string{"aA|-b", "aA|+b", "aA|B-b", "aA|bB-", "aA|b-B+", "AB'|+'-b", "aA|b|B-c"} {
		marker := int64(strings.IndexAny(strings.NewReplacer("|", "", "'", "").Replace(picture), "+-"))
		uploaded := func(t *testing.T, replicas int) (s *scene, aborts string) {
			s = kraft(t, slices.Repeat([]string{picture}, replicas)...).tiered()
			for node := range replicas {
				s.snapshots(node)
			}
			return s.remove("*/t-0/*00.*"), s.abortedTransactions(0)
		}
		t.Run(picture+" from another replica", func(t *testing.T) {
			s, want := uploaded(t, 2)
			s.remove("0/t-0").repair().is("write-log 0/t-0")
			repairtest.Equal(t, "aborted", s.abortedTransactions(0), want)
		})
		t.Run(picture+" without its marker", func(t *testing.T) {
			s, want := uploaded(t, 1)
			for offset := int64(localStart); offset <= marker; offset++ {
				s.zero(0, offset)
			}
			s.remove("0/t-0/*.txnindex").acceptLoss()
			questions := s.plan().Decisions
			repairtest.Equal(t, "the question", firstOf(t, questions).Kind, decision.Transaction)
			for _, d := range questions {
				words := strings.Fields(d.Choices[0].Line())
				id, err := decision.ParseTransactionID(words[slices.Index(words, "--abort")+1])
				s.Must(err)
				if strings.Contains(want, fmt.Sprint(" from ", id.FirstOffset, ";")) {
					s.options.Abort = append(s.options.Abort, id)
				} else {
					s.options.Commit = append(s.options.Commit, id)
				}
			}
			repairtest.Equal(t, "open decisions", len(s.repair().Decisions), 0)
			repairtest.Equal(t, "aborted", s.abortedTransactions(0), want)
		})
	}
}

// snapshots gives a replica the producer snapshots that a broker writes.
func (s *scene) snapshots(node int) {
	listing := storetest.Open(s.T, s.Replica(node)).Targets()[0].Partition
	for _, segment := range listing.Segments[1:] {
		before, err := logsegment.StateBefore(listing, segment.BaseOffset, 0, kafkaversion.Latest)
		s.Must(err)
		s.write(segmentFile(node, segment.BaseOffset, ".snapshot"), string(before.State.File()))
	}
}

// abortedTransactions lists the entries of a replica's .txnindex files, without the offsets of their markers.
func (s *scene) abortedTransactions(node int) (list string) {
	files, err := filepath.Glob(filepath.Join(s.Replica(node), "*.txnindex"))
	s.Must(err)
	for _, file := range files {
		for entry := range slices.Chunk(s.Read(file), indexfile.Txn.EntrySize()) {
			e, _ := indexfile.ParseTxnEntry(entry)
			list += fmt.Sprint("producer ", e.ProducerID, " from ", e.FirstOffset, ";")
		}
	}
	return list
}

func TestWithoutASnapshotTheLossOfTheLocalLogWarnsOfOpenTransactions(t *testing.T) {
	b := tieredBroker{t, fixture.Incident(t, "tiered")}
	b.remove("b2/solo-0")
	choices := b.repair(Options{}).OpenDecisions()[0].Choices
	repairtest.Mentions(t, choices[0].Instruction, "download the partition's newest segment", true)
	repairtest.Mentions(t, choices[1].Instruction, "if a transaction was open at offset 1440", true)
}

func TestARestoreFromADownloadReportsTheLostEnd(t *testing.T) {
	b := tieredBroker{t, fixture.Incident(t, "tiered")}
	b.remove("b2/solo-0", "b2/*-checkpoint")
	b.download(".log", logdir.FileName(1260, logdir.KindLog))
	applied := b.repair(Options{})
	repairtest.Equal(t, "the loss", firstOf(t, applied.Losses).Span, offsets.Span{First: soloUploadsEnd, Last: -1})
	listOpen := advice.Kafsck("transactions").Paths(b.at("b2/solo-0"))
	repairtest.Equal(t, "the next command", applied.EndOpenTransactions().Line(), listOpen.Line())
}

func TestOtherRepairsLeaveNoTransactionsToEnd(t *testing.T) {
	filledHole := kraft(t, "ab|c").tiered().copyDir("0/t-0", "backup/t-0").remove("backup/t-0/partition.metadata").from("backup").zero(0, 0)
	repairtest.Rows[*scene, string]{
		"a download fills a hole":  {In: filledHole, Want: ""},
		"a power cut took the end": {In: kraft(t, "ab").losesPower(0, 4), Want: ""},
	}.Check(t, func(s *scene) string { return s.plan().EndOpenTransactions().Instruction })
}

// Otherwise the broker would append to the downloaded segment, and upload it again with a rebuilt .txnindex.
func TestADownloadedSegmentStaysClosed(t *testing.T) {
	for _, gone := range [][]string{{"b2/solo-0"}, {"b2/solo-0", "b2/*-checkpoint"}, {"b2/solo-0/0*"}} {
		b := tieredBroker{t, fixture.Incident(t, "tiered")}
		b.remove(gone...)
		b.download(".log", logdir.FileName(1260, logdir.KindLog))
		b.repair(Options{AcceptLoss: []string{"solo-0"}})
		logs := b.glob("b2/solo-0/*.log")
		repairtest.Equal(t, "the active segment", filepath.Base(logs[len(logs)-1]), logdir.FileName(soloUploadsEnd, logdir.KindLog))
	}
}
