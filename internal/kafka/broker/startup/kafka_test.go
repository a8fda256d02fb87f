//go:build kafka

package startup_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// kafka is a release that loads a copy of a partition directory.
type kafka struct {
	loads interface {
		Load(dir string, opts oracle.LoadOpts) *oracle.Loaded
	}
	version kafkaversion.Version
	// The release gets one in every questions; 0 and 1 mean all of them.
	every, turn, count int
}

// asks reports whether the next question is for this release.
func (k *kafka) asks() bool {
	k.count++
	return k.every < 2 || k.count%k.every == k.turn%k.every
}

// share returns how many of n questions the release gets at least.
func (k *kafka) share(n int) int { return n / max(1, k.every) }

// fit restricts a profile to batches that the release knows.
func (k *kafka) fit(p batchtest.Profile) batchtest.Profile {
	if k.version.Before(0, 11) {
		p = batchtest.Legacy()
	}
	if k.version.Before(0, 10) {
		p.Magics = []int8{0}
	}
	if k.version.Before(0, 8, 2) {
		p.Codecs = []batchtest.Codec{batchtest.None, batchtest.Gzip, batchtest.Snappy}
	}
	return p
}

func latest(t *testing.T) *kafka { return &kafka{loads: oracle.Open(t), version: kafkaversion.Latest} }

// judge compares the plan for a directory with what Kafka's loader does with a
// copy: whether it loads or which exception it throws, the offsets, the
// segments with their sizes, and the names of removed and added files.
func judge(t *testing.T, k *kafka, name, dir string, o startup.Options) *startup.Prediction {
	t.Helper()
	listed, err := logdir.Disk.Partition(dir)
	if err != nil {
		t.Fatal(err)
	}
	o.Version = k.version
	plan, err := startup.Partition(context.Background(), listed, o)
	if err != nil && !errors.Is(err, recordbatch.ErrDecompressLimit) {
		t.Fatalf("%s: %v", name, err)
	}
	want := k.loads.Load(dir, oracle.LoadOpts{
		IndexInterval: new(int(o.Interval)), MaxIndexSize: o.MaxIndexSize, NowMs: 1, // no producer expires
		Clean: o.Clean, RecoveryPoint: o.RecoveryPoint, LogStartOffset: o.LogStart,
	})
	if err != nil { // can't be predicted: a record too large to be held in memory
		if !want.Failure.IsA("OutOfMemoryError") {
			t.Errorf("%s: %v; Kafka %v", name, err, want.Failure)
		}
		return nil
	}
	if k.version.Before(0, 10, 2) && want.Failure.IsA("OutOfMemoryError") {
		return nil // it allocates any claimed length: the result depends on the heap
	}
	if plan.Loads != want.Loaded {
		t.Errorf("%s: loads %v (%v), Kafka %v (%v)", name, plan.Loads, plan.Failure, want.Loaded, want.Failure)
		return plan
	}
	changes := want.ChangesByLoad
	if !want.Loaded {
		if !k.sameClass(plan.Failure.KafkaError, want.Failure) {
			t.Errorf("%s: throws %v, Kafka %v", name, plan.Failure, want.Failure)
		}
		changes = want.Changes
		// Which leftovers were already deleted depends on the order in which
		// the file system lists them.
		leftover := func(name string) bool {
			return strings.HasSuffix(name, ".deleted") || strings.HasSuffix(name, ".cleaned")
		}
		plan.Removed, changes.Removed = slices.DeleteFunc(plan.Removed, leftover), slices.DeleteFunc(changes.Removed, leftover)
	} else {
		if plan.LogStart != want.LogStartOffset || plan.LogEnd != want.LogEndOffset {
			t.Errorf("%s: offsets %d to %d, Kafka %d to %d", name, plan.LogStart, plan.LogEnd, want.LogStartOffset, want.LogEndOffset)
		}
		var segments []startup.Segment
		for _, s := range want.Segments {
			segments = append(segments, startup.Segment{BaseOffset: s.Base, Size: s.Size})
		}
		if !slices.Equal(plan.Segments, segments) {
			t.Errorf("%s: segments %v, Kafka %v", name, plan.Segments, segments)
		}
		if !k.version.Before(4) {
			judgeProducers(t, name, plan, want)
		}
	}
	var added []string
	for _, f := range changes.Added {
		added = append(added, f.Name)
	}
	if d := k.difference(plan.Removed, changes.Removed); d != "" {
		t.Errorf("%s: removed, unlike Kafka: %s", name, d)
	}
	if d := k.difference(plan.Added, added); d != "" {
		t.Errorf("%s: added, unlike Kafka: %s", name, d)
	}
	return plan
}

// judgeProducers compares the producers that the broker then knows, and where
// read_committed consumers stop.
func judgeProducers(t *testing.T, name string, plan *startup.Prediction, want *oracle.Loaded) {
	t.Helper()
	if plan.LastStable != want.LastStableOffset {
		t.Errorf("%s: last stable offset %d, Kafka %d", name, plan.LastStable, want.LastStableOffset)
	}
	ours, theirs := []string{}, []string{}
	for _, p := range plan.Producers.Snapshot() {
		ours = append(ours, fmt.Sprint(p.ProducerID, p.ProducerEpoch, p.CoordinatorEpoch, p.LastTimestamp, p.CurrentTxnFirstOffset, p.LastSequence, p.LastOffset))
	}
	for _, p := range want.Producers {
		first, sequence, last := int64(-1), int32(-1), int64(-1)
		if p.CurrentTxnFirstOffset != nil {
			first = *p.CurrentTxnFirstOffset
		}
		if n := len(p.Batches); n > 0 {
			sequence, last = p.Batches[n-1].LastSeq, p.Batches[n-1].LastOffset
		}
		theirs = append(theirs, fmt.Sprint(p.ProducerID, p.ProducerEpoch, p.CoordinatorEpoch, p.LastTimestamp, first, sequence, last))
	}
	if !slices.Equal(ours, theirs) {
		t.Errorf("%s: producers %q, Kafka %q", name, ours, theirs)
	}
}

// sameClass compares exceptions by their classes. If an IOException causes a
// KafkaStorageException, the plan has the IOException, except for releases that
// treat the two differently.
func (k *kafka) sameClass(ours *indexfile.KafkaError, theirs *oracle.Error) bool {
	differ := !k.version.Before(1) && k.version.Before(3, 2)
	if cause := theirs.Cause; cause != nil && theirs.IsA("KafkaStorageException") && !differ {
		theirs = cause
	}
	return ours.Class == theirs.Class
}

// difference lists what is in only one of two lists: "+" in ours, "-" in
// theirs.
func (k *kafka) difference(ours, theirs []string) string {
	var out []string
	only := func(sign string, some, others []string) {
		for _, name := range some {
			if !slices.Contains(others, name) {
				out = append(out, sign+name)
			}
		}
	}
	only("+", ours, theirs)
	only("-", theirs, ours)
	return strings.Join(out, " ")
}

// write writes a partition with one damaged segment.
func write(t *testing.T, p *batchtest.Partition, nth int, d batchtest.Damage) string {
	t.Helper()
	files := p.Build()
	s := p.Segments[nth]
	name := batchtest.FileName(s.Layout.BaseOffset, d.File)
	data, there := files[name]
	if !there || strings.HasSuffix(d.File, "index") && len(data) < 8*34 {
		return "" // damages of indexes hit the fourth slot
	}
	out, _ := d.Apply(data, &s.Layout)
	p.Files = map[string][]byte{name: out}
	dir, err := p.Write(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	p.Files = nil
	return dir
}

// Every damage to a log, in every segment of a partition.
func TestKafkaLoadsDamagedLogs(t *testing.T) { loadsDamagedLogs(t, latest(t)) }

func loadsDamagedLogs(t *testing.T, k *kafka) {
	n := 0
	profiles := map[string]batchtest.Profile{"plain": batchtest.Plain(), "compressed": batchtest.Compressed()}
	for _, name := range slices.Sorted(maps.Keys(profiles)) {
		profile := profiles[name]
		profile.Batches = 24
		for seed, d := range append(batchtest.LogDamages(), batchtest.HostileDamages()...) {
			if name == "compressed" && d.File == ".log" && seed%4 > 0 {
				continue
			}
			p := batchtest.GeneratePartition(uint64(seed), profile, 3)
			for nth := range p.Segments {
				if !k.asks() {
					continue
				}
				dir := write(t, p, nth, d)
				if dir == "" {
					continue
				}
				o := defaults()
				o.Interval, o.MaxIndexSize = []int64{0, 500, 4096}[(seed+nth)%3], 1<<16
				judge(t, k, fmt.Sprintf("%s, %s in segment %d", name, d.Name, nth), dir, o)
				n++
			}
		}
	}
	if n < k.share(150) {
		t.Errorf("only %d cases", n)
	}
}

// Damaged indexes, snapshots and checkpoints, after a clean and an unclean
// stop.
func TestKafkaLoadsDamagedIndexes(t *testing.T) { loadsDamagedIndexes(t, latest(t)) }

func loadsDamagedIndexes(t *testing.T, k *kafka) {
	n := 0
	damages := slices.Concat(batchtest.IndexDamages(), batchtest.TimeIndexDamages(), batchtest.TxnIndexDamages(), batchtest.SnapshotDamages())
	for seed, d := range damages {
		if k.version.Before(0, 11) && (strings.Contains(d.File, "txn") || strings.Contains(d.File, "snapshot")) {
			continue
		}
		profile := batchtest.Plain()
		if strings.Contains(d.File, "txn") || strings.Contains(d.File, "snapshot") {
			profile = batchtest.Transactional()
		}
		profile = k.fit(profile)
		p := batchtest.GeneratePartition(uint64(seed), profile, 3)
		p.IndexInterval = -1
		for nth := range p.Segments {
			dir := write(t, p, nth, d)
			if dir == "" {
				continue
			}
			for _, clean := range []bool{true, false} {
				if !k.asks() {
					continue
				}
				o := defaults()
				o.Interval, o.Clean, o.MaxIndexSize = 0, clean, 1<<16
				o.RecoveryPoint = p.NextOffset()
				judge(t, k, fmt.Sprintf("%s of segment %d, clean %v", d.Name, nth, clean), dir, o)
				n++
			}
		}
	}
	if n < k.share(100) {
		t.Errorf("only %d cases", n)
	}
}

// Random changes of a partition and its checkpoints: the loader does what the
// model predicted.
func TestKafkaLoadsMess(t *testing.T) { loadsMess(t, latest(t)) }

func loadsMess(t *testing.T, k *kafka) {
	profiles := []batchtest.Profile{batchtest.Plain(), batchtest.Transactional(), batchtest.Compacted(), batchtest.Wild(), batchtest.Legacy()}
	n, loads, loses := 0, 0, 0
	const seeds = 400
	for seed := range uint64(seeds) {
		if !k.asks() {
			continue
		}
		n++
		rnd := rand.New(rand.NewPCG(seed, 99))
		profile := k.fit(profiles[rnd.IntN(len(profiles))])
		profile.Batches, profile.Huge, profile.BaseOffset = 4+rnd.IntN(20), 0, 0
		p := batchtest.GeneratePartition(seed, profile, 1+rnd.IntN(5))
		p.IndexInterval = []int64{-1, 500, 4096}[rnd.IntN(3)]
		dir, err := p.Write(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		m := &mess{t: t, rnd: rnd, dir: dir}
		for range rnd.IntN(5) {
			m.step()
		}
		o := defaults()
		o.Interval, o.MaxIndexSize = max(0, p.IndexInterval), 1<<16
		o.Clean = rnd.IntN(3) == 0
		switch rnd.IntN(3) {
		case 0:
			o.RecoveryPoint = rnd.Int64N(p.NextOffset() + 50)
		case 1:
			o.RecoveryPoint = p.NextOffset()
		}
		if rnd.IntN(4) == 0 {
			o.LogStart = rnd.Int64N(p.NextOffset() + 20)
		}
		plan := judge(t, k, fmt.Sprintf("seed %d: clean %v, recovery point %d, start %d: %s", seed, o.Clean, o.RecoveryPoint, o.LogStart, strings.Join(m.done, "; ")), dir, o)
		if plan != nil && plan.Loads {
			loads++
		}
		if plan != nil && plan.Lost.Any() {
			loses++
		}
	}
	if n < k.share(seeds) || loads < n/2 || loads == seeds || loses < n/12 {
		t.Errorf("%d of %d load, %d lose something", loads, n, loses)
	}
}

// unrecorded returns more cases, without a recorded result of Kafka.
func unrecorded() []zooCase {
	return []zooCase{
		{name: "epochs-negative", topic: "codec-none-0", ext: "leader-epoch-checkpoint", change: func([]byte, string) []byte { return []byte("0\n2\n0 0\n-3 5\n") }},
		{name: "epochs-negative-start", topic: "codec-none-0", ext: "leader-epoch-checkpoint", change: func([]byte, string) []byte { return []byte("0\n1\n0 -5\n") }},
		{name: "epochs-negative-and-garbage", topic: "codec-none-0", ext: "leader-epoch-checkpoint", change: func([]byte, string) []byte { return []byte("0\n2\n-1 0\nx 5\n") }},
		{name: "index-last-position-negative", topic: "many-0", ext: ".index", nth: 4, change: onEntries(8, entry(-1, 4, 4, set(-5)))},
		{name: "index-last-entry-of-noise", topic: "many-0", ext: ".index", nth: 4, change: onEntries(8, func(e [][]byte, _ string) { copy(e[len(e)-1], "\x6a\x00\x00\x01\xbe\x00\x00\x0a") })},
	}
}

// The captured damages again, compared with the loader itself.
func TestKafkaLoadsZoo(t *testing.T) { loadsZoo(t, latest(t)) }

func loadsZoo(t *testing.T, k *kafka) {
	cases := zoo(t)
	for _, c := range unrecorded() {
		cases[c.name] = c
	}
	for _, name := range slices.Sorted(maps.Keys(cases)) {
		c := cases[name]
		for _, clean := range []bool{false, true} {
			if !k.asks() {
				continue
			}
			o := defaults()
			o.MaxIndexSize, o.Clean = 1<<16, clean
			judge(t, k, fmt.Sprintf("%s, clean %v", name, clean), c.build(t), o)
		}
	}
}

// Real partitions of all releases, unchanged.
func TestKafkaLoadsCaptures(t *testing.T) { loadsCaptures(t, latest(t)) }

func loadsCaptures(t *testing.T, k *kafka) {
	for p := range fixture.Partitions(t) {
		if p.Topic() == "__cluster_metadata" || p.Kind != fixture.Closed && k.every > 0 || !k.asks() {
			continue
		}
		o := defaults()
		if o.Clean = p.Kind == fixture.Closed; o.Clean {
			o.MaxIndexSize = 1 << 16
		}
		judge(t, k, p.String(), p.Copy(t), o)
	}
}

// Small files with faults.
func TestKafkaLoadsStateFiles(t *testing.T) { loadsStateFiles(t, latest(t)) }

func loadsStateFiles(t *testing.T, k *kafka) {
	p := batchtest.GeneratePartition(1, batchtest.Plain(), 1)
	for name, contents := range map[string][]string{
		"leader-epoch-checkpoint": {"", "0", "0\n", "1\n0\n", "x\n", "0\nx\n", "0\n1\n", "0\n1\n0 x\n", "0\n1\n0 0 0\n", "0\n1\n0 0\n1 1\n", "0\n1\n0 0", "0\n-1\n", "0\n1\n99999999999 0\n", "0\n1\n\xff\xff 0\n", "0\n1\n\n", "0\n0\n\n"},
		"partition.metadata":      {"", "version: 0\n", "version: 1\ntopic_id: AAAAAAAAAAAAAAAAAAAAAQ\n", "version: 0\ntopic_id: AAAAAAAAAAAAAAAAAAAAAQ\n", "version: 0\ntopic_id: AAAAAAAAAAAAAAAAAAAAAA\n", "version: x\ntopic_id: AAAAAAAAAAAAAAAAAAAAAQ\n", "version: 0\ntopic_id: !\n", "version: 0\ntopic_id: AAAA\n", "nothing\n", "version: 0\nid: AAAAAAAAAAAAAAAAAAAAAQ\n"},
	} {
		for _, content := range contents {
			if k.version.Before(2, 8) && name == "partition.metadata" {
				continue
			}
			p.Files = map[string][]byte{name: []byte(content)}
			dir, err := p.Write(t.TempDir())
			if err != nil {
				t.Fatal(err)
			}
			o := defaults()
			o.MaxIndexSize, o.Clean = 1<<16, true
			judge(t, k, fmt.Sprintf("%s: %q", name, content), dir, o)
		}
	}
}

// Compressed messages of v0 and v1, with flipped bits: their offsets are inside
// the compressed data.
func TestKafkaLoadsWrappers(t *testing.T) {
	k := latest(t)
	for _, magic := range []int8{0, 1, -1, -128} {
		for codec := range byte(8) {
			message := batchtest.V1(0, 1000, nil, []byte("value"))
			w := batchtest.NewWrapper(max(0, magic), batchtest.Codec(min(codec, 3)), batchtest.Compression{}, message, message)
			for _, flip := range []int{0, 3, 34, 40, 50, 60} {
				data := w.Append(nil)
				data[16], data[17] = byte(magic), codec
				if flip > 0 {
					data[min(flip, len(data)-1)] ^= 4
				}
				b := border{files: map[string][]byte{batchtest.FileName(0, ".log"): data, batchtest.FileName(0, ".index"): nil}}
				o := defaults()
				o.MaxIndexSize, o.Clean = 1<<16, true
				judge(t, k, fmt.Sprintf("magic %d, codec %d, flip at %d", magic, codec, flip), b.write(t), o)
			}
		}
	}
}
