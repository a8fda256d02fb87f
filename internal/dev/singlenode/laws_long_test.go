//go:build long && unix

package singlenode

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/base/text/typed"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/kafka/topics/topiclog"
	"github.com/kafsck/kafsck/internal/kafka/topics/txnstate"
)

// day is a node with random accidents, and what was true before them.
type day struct {
	*node
	random *rand.Rand
	// partitions is how many each internal topic has. The transactional ids of one only write to the partitions with its number.
	partitions int
	crashed    bool

	truth     map[string]map[batchID]outcome // by partition
	cleanedTo map[string]int64
	endings   txnstate.Endings
	states    map[int64]txnstate.State // by producer

	harmed map[string]bool
	// showsLostEnd has the partitions whose end was taken by an accident that no undamaged log resembles.
	showsLostEnd map[string]bool
}

// newDay draws one of some moments.
func newDay(t *testing.T, seed uint64, moments ...string) *day {
	random := rand.New(rand.NewPCG(seed, 1))
	moment := moments[random.IntN(len(moments))]
	d := &day{node: newNode(t, moment), random: random, crashed: moment != stopped, partitions: 50}
	if moment == young {
		d.partitions = 2
	}
	d.truth, d.cleanedTo = map[string]map[batchID]outcome{}, map[string]int64{}
	d.harmed, d.showsLostEnd = map[string]bool{}, map[string]bool{}
	for number := range d.partitions {
		for _, partition := range []string{offsetsLog(number), outLog(number)} {
			d.truth[partition] = d.outcomes(partition)
			d.cleanedTo[partition] = d.cleanerOffset(partition)
		}
	}
	d.endings = txnstate.ReadEndings(d.ctx, d.targets())
	d.states = d.coordinatorStates()
	return d
}

func (d *day) targets() []*logdir.Target { return storetest.Open(d.T, d.dir).Targets() }

func (d *day) coordinatorStates() map[int64]txnstate.State {
	result, err := txnstate.Load(d.ctx, d.targets(), typed.Newest, topiclog.Findings{})
	d.must(err)
	states := map[int64]txnstate.State{}
	for _, state := range result.States {
		states[state.ProducerID] = state
	}
	return states
}

// drawAccidents harms few partitions on some days, because one proven loss changes the rules for the whole log dir.
func (d *day) drawAccidents() {
	numbers := d.random.Perm(d.partitions)[:min(d.partitions, []int{1, 3, 25}[d.random.IntN(3)])]
	for _, number := range numbers {
		for _, partition := range []string{offsetsLog(number), statesLog(number)} {
			for range []int{0, 1, 1, 2}[d.random.IntN(4)] {
				d.harm(partition)
			}
		}
	}
	if d.partitions == 2 || d.random.IntN(3) == 0 {
		d.harmMetadata()
	}
}

func (d *day) harm(partition string) {
	logs := slices.DeleteFunc(d.logs(partition), func(path string) bool { return len(batchesOf(d.read(path))) == 0 })
	if len(logs) == 0 {
		return
	}
	d.harmed[partition] = true
	newest, anyLog := logs[len(logs)-1], logs[d.random.IntN(len(logs))]
	switch d.random.IntN(20) {
	case 0, 1, 2:
		d.cut(newest, d.positionIn(newest))
	case 3, 4, 5, 6, 7, 8:
		d.zeroFrom(newest, d.positionIn(newest))
		d.showsLostEnd[partition] = true
	case 9, 10:
		d.staleFrom(newest, d.positionIn(newest))
	case 11, 12:
		d.flip(anyLog, d.positionIn(anyLog))
	case 13:
		d.zeroSector(anyLog, d.positionIn(anyLog))
	case 14:
		d.cut(anyLog, d.positionIn(anyLog))
	case 15:
		d.remove(newest)
	case 16:
		d.remove(anyLog)
	case 17:
		d.removeSegment(anyLog)
	case 18:
		d.remove(strings.TrimSuffix(anyLog, "log") + []string{"index", "timeindex", "txnindex", "snapshot"}[d.random.IntN(4)])
	case 19:
		d.remove(filepath.Dir(newest))
	}
}

// positionIn returns the beginning of a batch, or any byte of it. It prefers the last batches, whose loss is the hardest to see.
func (d *day) positionIn(log string) int {
	batches := batchesOf(d.read(log))
	if d.random.IntN(2) == 0 {
		batches = batches[max(0, len(batches)-6):]
	}
	b := batches[d.random.IntN(len(batches))]
	if d.random.IntN(3) == 0 {
		return b.position
	}
	return b.position + d.random.IntN(b.size)
}

func (d *day) harmMetadata() {
	files, err := filepath.Glob(filepath.Join(d.dir, metadataLog, "*.checkpoint"))
	d.must(err)
	files = append(files, filepath.Join(d.dir, metadataLog, "quorum-state"), filepath.Join(d.dir, metadataLog, "leader-epoch-checkpoint"))
	switch file := files[d.random.IntN(len(files))]; d.random.IntN(10) {
	case 0:
		d.remove(file)
	case 1:
		d.cut(file, d.random.IntN(len(d.read(file))))
	default:
		d.harm(metadataLog)
	}
}

// checkOutcomes compares the transactions of a partition with what they were.
func (d *day) checkOutcomes(partition, coordinator string) {
	for id, is := range d.outcomes(partition) {
		was := d.truth[partition][id]
		state := d.states[id.producer]
		if was == open && state.State == "PrepareCommit" && is == committed {
			continue
		}
		_, isRecorded := d.endings.Of(id.producer, id.epoch)
		isProved := id.offset < d.cleanedTo[partition] || isRecorded && !d.harmed[coordinator]
		getsSameOutcome := was == committed && state.State == "PrepareCommit" || was == aborted && state.State == "PrepareAbort"
		isUnharmed := !d.harmed[partition] && !d.harmed[coordinator]
		switch {
		case is == was:
		case is == open && isProved && !getsSameOutcome:
			d.Errorf("%s: the transaction of %+v was %s, and is left open", partition, id, was)
		case is == committed, was == committed && is == aborted && isProved, isUnharmed:
			d.Errorf("%s: the transaction of %+v was %s, and is %s", partition, id, was, is)
		}
	}
}

// checkProducers checks that no transaction stays open, and no producer is locked out, without a word.
func (d *day) checkProducers(a answer, states map[int64]txnstate.State, partition, coordinator string) {
	name, _ := logdir.ParsePartitionDir(partition)
	seen := map[int64]txnstate.Seen{}
	for _, b := range d.batches(partition) {
		if b.isTransactional && b.records > 0 {
			seen[b.producer] = txnstate.Seen{ProducerID: b.producer, Epoch: b.epoch, InTransaction: !b.isMarker}
		}
	}
	for _, producer := range slices.Sorted(maps.Keys(seen)) {
		state, isKnown := states[producer]
		hangs := seen[producer].InTransaction && !(isKnown && state.WillEnd(name.Topic, name.Partition, seen[producer]))
		isLockedOut := isKnown && state.LocksOut(name.Topic, name.Partition, seen[producer])
		// After a kill, a log that is merely short may be a copy of a running broker's.
		isEvident := !d.crashed || d.showsLostEnd[coordinator]
		switch {
		case hangs && d.showsLostEnd[coordinator]:
			d.Errorf("%s: the repair leaves the transaction of %+v open", partition, seen[producer])
		case hangs && !a.hangsIn(partition) && (isEvident || !isLockedOut):
			d.Errorf("%s: status doesn't say that the transaction of %+v hangs", partition, seen[producer])
		case isLockedOut && isEvident && !a.locksOut(state.ID):
			d.Errorf("%s: status doesn't say that %s is locked out", partition, state.ID)
		}
	}
}

func TestTheAdviceAfterAnyAccidentLeadsToYes(t *testing.T) {
	for seed := range fixture.Seeds(t, 20) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			d := newDay(t, seed, killed, killed, stopped, stopped, young)
			d.drawAccidents()
			d.check(d.followAdvice())
		})
	}
}

func TestAFinishedTransactionKeepsItsOutcomeIfNothingShowsThatItsMarkerIsLost(t *testing.T) {
	for seed := range fixture.Seeds(t, 8) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			d := newDay(t, seed, killed, killed, killed, young)
			d.drawLossesWithoutTrace()
			d.check(d.followAdvice())
		})
	}
}

// drawLossesWithoutTrace leaves the coordinators' logs alone, because nothing would show what they had lost.
func (d *day) drawLossesWithoutTrace() {
	for number := range d.partitions {
		for _, partition := range []string{offsetsLog(number), outLog(number)} {
			batches := batchesOf(d.read(d.newest(partition)))
			if len(batches) > 0 && d.random.IntN(2) == 0 {
				d.harmed[partition] = true
				d.loseEndWithoutTrace(partition, batches[len(batches)-1-d.random.IntN(min(len(batches), 8))])
			}
		}
	}
}

func (d *day) check(a answer) {
	states := d.coordinatorStates()
	for number := range d.partitions {
		for _, partition := range []string{offsetsLog(number), outLog(number)} {
			d.checkOutcomes(partition, statesLog(number))
			d.checkProducers(a, states, partition, statesLog(number))
		}
	}
	d.checkTopics()
}

// checkTopics checks that startup sets no partition aside.
func (d *day) checkTopics() {
	s := storetest.Open(d.T, d.dir)
	metadata, _ := s.OwnMetadata(s.Dirs()[0])
	entries, err := os.ReadDir(d.dir)
	d.must(err)
	for _, entry := range entries {
		name, isPartition := logdir.ParsePartitionDir(entry.Name())
		if !isPartition || name.IsMetadata() {
			continue
		}
		if topic := metadata.Topic(name.Topic, statefile.ZeroUUID); topic == nil || topic.Partitions[name.Partition] == nil {
			d.Errorf("the answer is yes, but the metadata lacks %s", name)
		}
	}
}
