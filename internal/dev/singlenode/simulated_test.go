//go:build unix

package singlenode

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// simulatedNode has the logs of a simulation on disk.
type simulatedNode struct {
	*node
	logs map[string][]written // of the topic, by partition
}

func simulatedLogName(number int) string { return fmt.Sprint(simulatedTopic, "-", number) }

func newSimulatedNode(t *testing.T, states []written, logs [][]written, isClean bool) simulatedNode {
	root := t.TempDir()
	n := simulatedNode{&node{T: t, root: root, dir: filepath.Join(root, "data"), config: filepath.Join(root, "server.properties")}, map[string][]written{}}
	dir := batchtest.LogDir{NodeID: 1, ClusterID: "MkU3OEVBNTcwNTJENDM2Qk", DirectoryID: [16]byte{9}, Clean: isClean}
	dir.Partitions = []*batchtest.Partition{{Topic: "__transaction_state", TopicID: [16]byte{1}, Segments: segmentOf(states)}}
	for number, log := range logs {
		n.logs[simulatedLogName(number)] = log
		dir.Partitions = append(dir.Partitions, &batchtest.Partition{Topic: simulatedTopic, Number: number, TopicID: [16]byte{2}, Segments: segmentOf(log)})
	}
	metadata := []cluster.Record{cluster.FeatureRecord("metadata.version", 14)}
	for _, p := range dir.Partitions {
		if p.Number == 0 {
			metadata = append(metadata, cluster.TopicRecord(p.Topic, p.TopicID))
		}
		metadata = append(metadata, cluster.PartitionRecord(p.TopicID, int32(p.Number), &cluster.Partition{Replicas: []int32{1}, ISR: []int32{1}, Leader: 1}))
	}
	n.must(dir.Write(n.dir))
	n.must(os.Mkdir(filepath.Join(n.dir, metadataLog), 0o755))
	snapshot := filepath.Join(n.dir, metadataLog, batchtest.FileName(0, "-0000000000.checkpoint"))
	n.must(os.WriteFile(snapshot, cluster.AppendCheckpoint(nil, 0, 1, metadata), 0o644))
	n.must(os.WriteFile(n.config, []byte("process.roles=broker\nnode.id=1\nlog.dirs="+n.dir+"\n"), 0o644))
	n.ctx = fixture.AfterCapture(t, n.dir)
	return n
}

func segmentOf(log []written) []*batchtest.Segment {
	if len(log) == 0 {
		return []*batchtest.Segment{batchtest.NewSegment(0)}
	}
	segment := batchtest.NewSegment(log[0].BaseOffset)
	for _, w := range log {
		segment.Add(w.Batch)
	}
	return []*batchtest.Segment{segment}
}

func (n simulatedNode) transactionAt(partition string, offset int64) *transaction {
	log := n.logs[partition]
	return log[offset-log[0].BaseOffset].of
}

// openTransaction is an object of kafsck transactions.
type openTransaction struct {
	Partition      string
	FirstOffset    int64
	State, Decided outcome
	Suggested      outcome
	Abort          string
}

func (n *node) openTransactions() (all []openTransaction) {
	for line := range strings.Lines(n.run("transactions", "--format", "json", n.dir)) {
		var t openTransaction
		n.must(json.Unmarshal([]byte(line), &t))
		if t.State == open {
			all = append(all, t)
		}
	}
	return all
}

// checkProofs compares the proven outcomes, and the markers that the advice writes, with what the producers know. It returns
// the transactions that stay open.
func (n simulatedNode) checkProofs() (stayOpen []*transaction) {
	for _, t := range n.openTransactions() {
		truth := n.transactionAt(t.Partition, t.FirstOffset).outcome
		seemsCommitted := t.Decided == committed || t.Suggested == committed
		if t.Decided != "" && t.Decided != truth || seemsCommitted && t.Abort != "" {
			n.Errorf("its producer knows it as %s: %+v", truth, t)
		}
	}
	n.followAdvice()
	for partition := range n.logs {
		for id, is := range n.outcomes(partition) {
			switch truth := n.transactionAt(partition, id.offset); is {
			case open:
				stayOpen = append(stayOpen, truth)
			case truth.outcome:
			default:
				n.Errorf("%s: the transaction of %+v was %s, and is %s after %q", partition, id, truth.outcome, is, n.history)
			}
		}
	}
	return stayOpen
}

func forEachSimulation(t *testing.T, mayForgetSequences bool, check func(*testing.T, *simulation)) {
	for seed := range fixture.Seeds(t, 40) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { check(t, simulate(rand.New(rand.NewPCG(seed, 2)), mayForgetSequences)) })
	}
}

func TestTheAdviceWritesNoMarkerIfNothingIsLostOrSkipped(t *testing.T) {
	forEachSimulation(t, true, func(t *testing.T, s *simulation) {
		moment := s.drawMoment()
		var logs [][]written
		for _, log := range s.topicAt(moment) {
			logs = append(logs, afterRetention(s.random, log.until(moment)))
		}
		n := newSimulatedNode(t, s.states.until(moment), logs, s.random.IntN(2) == 0)
		if a := n.status(); a.Start != "yes" || a.Hanging != nil || a.IncompleteTransactions != nil {
			t.Errorf("%+v", a)
		}
		for _, open := range n.openTransactions() {
			if open.Decided != "" || open.Suggested != "" || open.Abort != "" {
				t.Errorf("its coordinator is going to end it: %+v", open)
			}
		}
	})
}

func TestNoProvenMarkerContradictsItsProducerInACopyOfARunningBroker(t *testing.T) {
	forEachSimulation(t, false, func(t *testing.T, s *simulation) {
		const duration = 600
		began := s.drawMoment()
		var logs [][]written
		for _, log := range s.topicAt(began) {
			logs = append(logs, afterRetention(s.random, log.until(began+s.random.Int64N(duration))))
		}
		newSimulatedNode(t, s.states.until(began-duration/3+s.random.Int64N(2*duration)), logs, false).checkProofs()
	})
}

func TestASkippedMarkerIsWrittenHoweverTheBrokerHasStopped(t *testing.T) {
	forEachSimulation(t, true, func(t *testing.T, s *simulation) {
		moment := s.drawMoment()
		skipped := map[*transaction]bool{}
		var logs [][]written
		for _, log := range s.topicAt(moment) {
			batches := log.until(moment)
			for _, last := range slices.Backward(batches) {
				if !last.isMarker || !last.of.isCompletedAt(moment) {
					break
				}
				skipped[last.of] = true
				batches = batches[:len(batches)-1]
			}
			logs = append(logs, afterRetention(s.random, batches))
		}
		n := newSimulatedNode(t, s.states.until(moment), logs, s.random.IntN(2) == 0)
		for partition, log := range n.logs {
			if len(log) > 0 { // the restart has begun a leader epoch
				epochs := batchtest.EpochCheckpoint(batchtest.EpochStart{Offset: log[0].BaseOffset}, batchtest.EpochStart{Epoch: 1, Offset: log[len(log)-1].BaseOffset + 1})
				n.must(os.WriteFile(filepath.Join(n.dir, partition, "leader-epoch-checkpoint"), epochs, 0o644))
			}
		}
		if a := n.status(); a.IncompleteTransactions != nil {
			t.Errorf("no record is lost: %+v", a)
		}
		needsMarker := func(open *transaction) bool { return skipped[open] && open.version == newerProtocol }
		if slices.ContainsFunc(n.checkProofs(), needsMarker) {
			t.Errorf("a finished transaction is left open: %+v", n.openTransactions())
		}
	})
}
