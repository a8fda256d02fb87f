package facts_test

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestLockedOutProducersAfterRealPowerCuts(t *testing.T) {
	unchanged := func(*testing.T, string) {}
	// The high watermarks are the only proof that these logs have lost their ends.
	withoutProofOfLoss := func(t *testing.T, dir string) { remove(t, filepath.Join(dir, "replication-offset-checkpoint")) }
	for _, c := range []struct {
		name, image string
		change      func(t *testing.T, logDir string)
		want        int
	}{
		{"the next epoch is refused", "xfs-load3", unchanged, 1},
		{"the marker is refused", "xfs-load5", unchanged, 1},
		{"the logs end in zeros", "ext4-load3", unchanged, 1},
		{"the epochs are equal", "ext4-load4", unchanged, 0},
		{"the coordinator has other replicas", "follower", unchanged, 0},
		{"it may be a copy of a running broker", "xfs-load5", withoutProofOfLoss, 0},
		{"the broker was shut down since", "xfs-load5", func(t *testing.T, dir string) {
			withoutProofOfLoss(t, dir)
			writeFile(t, filepath.Join(dir, ".kafka_cleanshutdown"), "")
		}, 1},
		{"damage may hide a state", "xfs-load5", func(t *testing.T, dir string) { spoil(t, filepath.Join(dir, "__transaction_state-0")) }, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := filepath.Join(fixture.Incident(t, "power/"+c.image), "data")
			c.change(t, dir)
			for _, depth := range []facts.Depth{facts.Quick, facts.Full} {
				report, err := facts.Read(t.Context(), storetest.Open(t, dir), facts.Options{Depth: depth})
				if err != nil {
					t.Fatal(err)
				}
				if len(report.LockedOut) != c.want {
					t.Errorf("depth %v: locked out are %+v", depth, report.LockedOut)
				}
			}
		})
	}
}

const (
	producerID = 7
	writtenAt  = 1 << 42
)

// producerScene is a cluster in which the coordinator has epoch 1 for a producer, and topic t has epoch 5.
type producerScene struct {
	brokers  int
	crashed  bool
	running  bool
	archived bool
	// onlyFirst gives only the log dir of the first broker.
	onlyFirst bool
	// lostEnd puts the high watermark of t-0 past its end, which proves a power cut.
	lostEnd bool
	// logs are the partitions of t.
	logs [][]byte
	// laterStates follow the producer's record in __transaction_state.
	laterStates []batchtest.Record
	// files replace files in that partition.
	files map[string][]byte
	// epochs replaces the leader-epoch-checkpoint of t-0.
	epochs string
	// chosen names the only partition that is given.
	chosen          string
	withoutMetadata bool
	hasPeers        bool
}

// inTransaction returns a transactional batch of epoch 5.
func inTransaction(offset, producer int64) []byte {
	batch := batchtest.NewBatch(offset, writtenAt, batchtest.KV("k", "v"))
	return batch.WithProducer(producer, 5, 0).WithAttributes(batchtest.AttrTransactional).Encode()
}

// committedState returns the TransactionLogValue of a producer that has committed in epoch 1.
func committedState(producer uint64) batchtest.Record {
	const completeCommit = 4
	value := binary.BigEndian.AppendUint64([]byte{0, 0}, producer)
	value = binary.BigEndian.AppendUint16(value, 1)
	value = binary.BigEndian.AppendUint32(value, 60_000) // the timeout
	value = append(value, completeCommit)
	value = binary.BigEndian.AppendUint32(value, 0) // no partitions
	value = binary.BigEndian.AppendUint64(value, writtenAt)
	value = binary.BigEndian.AppendUint64(value, writtenAt)
	return batchtest.KV("\x00\x00\x00\x02tx", string(value))
}

func (s producerScene) partitions() []*batchtest.Partition {
	states := batchtest.NewBatch(0, writtenAt, append([]batchtest.Record{committedState(producerID)}, s.laterStates...)...)
	all := []*batchtest.Partition{{
		Topic:    "__transaction_state",
		TopicID:  [16]byte{1},
		Segments: []*batchtest.Segment{batchtest.NewSegment(0, states)},
		Files:    s.files,
	}}
	for number, log := range s.logs {
		all = append(all, &batchtest.Partition{
			Topic:    "t",
			Number:   number,
			TopicID:  [16]byte{2},
			Segments: []*batchtest.Segment{batchtest.NewSegment(0)},
			Files:    map[string][]byte{batchtest.FileName(0, ".log"): log},
		})
	}
	return all
}

func (s producerScene) read(t *testing.T, depth facts.Depth) *facts.Report {
	t.Helper()
	return readWith(t, facts.Options{Depth: depth, HasPeers: s.hasPeers}, s.write(t)...)
}

// write returns the paths that the user gives.
func (s producerScene) write(t *testing.T) []string {
	t.Helper()
	paths := writeCluster(t, max(s.brokers, 1), !s.crashed && !s.running, s.partitions()...)
	if s.lostEnd {
		writeFile(t, filepath.Join(paths[0], "replication-offset-checkpoint"), "0\n1\nt 0 9\n")
	}
	if s.epochs != "" {
		writeFile(t, filepath.Join(paths[0], "t-0", "leader-epoch-checkpoint"), s.epochs)
	}
	if s.withoutMetadata {
		removeMetadata(t, paths)
	}
	if s.running {
		locktest.Hold(t, paths[0])
	}
	if s.onlyFirst {
		paths = paths[:1]
	}
	if s.archived {
		paths[0] = archive(t, paths[0])
	}
	for i := range paths {
		paths[i] = filepath.Join(paths[i], s.chosen)
	}
	return paths
}

func TestAProducerIsOnlyLockedOutIfItsCoordinatorCannotBeFurther(t *testing.T) {
	open := inTransaction(0, producerID)
	one := [][]byte{open}
	repaired := slices.Concat(open, logcheck.EmptyPlaceholder(8, 0, writtenAt))
	mirrored := batchtest.NewBatch(0, writtenAt, committedState(producerID+1)).Encode()
	newerFormat := batchtest.KV("\x00\x00\x00\x02tx", "\x00\x63")
	for name, c := range map[string]struct {
		scene producerScene
		want  int
	}{
		"a stopped broker":                     {scene: producerScene{logs: one}, want: 1},
		"the coordinator isn't chosen":         {scene: producerScene{logs: [][]byte{slices.Concat(open, markerAt(1, writtenAt, true))}, chosen: "t-0"}, want: 1},
		"two partitions refuse it":             {scene: producerScene{logs: [][]byte{open, open}}, want: 1},
		"the coordinator doesn't know it":      {scene: producerScene{logs: [][]byte{inTransaction(0, producerID+1)}}},
		"a single running broker":              {scene: producerScene{logs: one, running: true}, want: 1},
		"several stopped replicas":             {scene: producerScene{logs: one, brokers: 2}, want: 1},
		"several replicas, and one is running": {scene: producerScene{logs: one, brokers: 2, running: true}},
		"a replica isn't given":                {scene: producerScene{logs: one, brokers: 2, onlyFirst: true}},
		"only another topic has a state":       {scene: producerScene{logs: [][]byte{inTransaction(0, producerID+1), mirrored}}},
		"a power cut":                          {scene: producerScene{logs: one, crashed: true, lostEnd: true}, want: 1},
		"a repaired power cut":                 {scene: producerScene{logs: [][]byte{repaired}, crashed: true}, want: 1},
		"a crash without a loss":               {scene: producerScene{logs: one, crashed: true}},
		"an archive of a power cut":            {scene: producerScene{logs: one, crashed: true, lostEnd: true, archived: true}, want: 1},
		"an archive of a stopped broker":       {scene: producerScene{logs: one, archived: true}, want: 1},
		"a later state has an unknown format":  {scene: producerScene{logs: one, laterStates: []batchtest.Record{newerFormat}}},
	} {
		t.Run(name, func(t *testing.T) {
			if got := c.scene.read(t, facts.Full).LockedOut; len(got) != c.want {
				t.Errorf("locked out are %+v", got)
			}
		})
	}
}

func TestOnlyFaultsThatMayHideAStateLeaveALockOutUnproved(t *testing.T) {
	type files = map[string][]byte
	state := func(offset int64) []byte {
		return batchtest.NewBatch(offset, writtenAt, committedState(producerID)).Encode()
	}
	log := batchtest.FileName(0, ".log")
	damaged := state(1)
	damaged[len(damaged)-1] ^= 0xff
	for name, c := range map[string]struct {
		files files
		want  int
	}{
		"a damaged index":           {files: files{batchtest.FileName(0, ".index"): []byte("garbage!")}, want: 1},
		"a leftover of the cleaner": {files: files{log + ".cleaned": state(0)}, want: 1},
		"a damaged batch":           {files: files{log: slices.Concat(state(0), damaged, state(2))}},
		"a deleted log":             {files: files{batchtest.FileName(1, ".index"): {}, batchtest.FileName(5, ".snapshot"): batchtest.Snapshot()}},
	} {
		s := producerScene{logs: [][]byte{inTransaction(0, producerID)}, files: c.files}
		if got := s.read(t, facts.Quick).LockedOut; len(got) != c.want {
			t.Errorf("%s: locked out are %+v", name, got)
		}
	}
}

func TestDamageThatOnlyTheReplayFindsLeavesALockOutUnproved(t *testing.T) {
	partitions := producerScene{logs: [][]byte{inTransaction(0, producerID)}}.partitions()
	states := partitions[0].Segments[0]
	states.Add(batchtest.NewBatch(1, writtenAt, committedState(producerID)))
	dir := writeCluster(t, 1, true, partitions...)[0]
	// The check reports the open transaction in t-0 after it has read __transaction_state.
	damageStates := func(f *finding.Finding) error {
		if f.Code != finding.TransactionOpen {
			return nil
		}
		states.Data[len(states.Data)-2] = 0xff
		return os.WriteFile(filepath.Join(dir, "__transaction_state-0", batchtest.FileName(0, ".log")), states.Data, 0o644)
	}
	report, err := facts.Read(t.Context(), storetest.Open(t, dir), facts.Options{Depth: facts.Full, Each: damageStates})
	if err != nil {
		t.Fatal(err)
	}
	if len(report.LockedOut) > 0 {
		t.Errorf("locked out are %+v", report.LockedOut)
	}
}

func TestOnlyTheOpenTransactionOfALockedOutProducerHangs(t *testing.T) {
	open := inTransaction(0, producerID)
	ended := slices.Concat(open, batchtest.Marker(1, writtenAt, producerID, 5, true, 0).Encode())
	afterAnother := slices.Concat(inTransaction(0, producerID+1), inTransaction(1, producerID))
	for name, c := range map[string]struct {
		scene producerScene
		want  bool
	}{
		"it is open":                  {scene: producerScene{logs: [][]byte{open}, running: true}, want: true},
		"it has ended":                {scene: producerScene{logs: [][]byte{ended}, running: true}},
		"another producer's is older": {scene: producerScene{logs: [][]byte{afterAnother}, running: true}},
		"a repair may still end it":   {scene: producerScene{logs: [][]byte{open}, crashed: true, lostEnd: true}},
	} {
		t.Run(name, func(t *testing.T) {
			lockedOut := c.scene.read(t, facts.Full).LockedOut
			if len(lockedOut) != 1 {
				t.Fatalf("locked out are %+v", lockedOut)
			}
			if hangs := lockedOut[0].Replica.Hanging != nil; hangs != c.want {
				t.Errorf("it hangs: %t", hangs)
			}
		})
	}
}
