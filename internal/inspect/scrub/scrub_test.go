package scrub

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/diagnosis/replicas/digest"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// broker writes a partition like a broker.
type broker struct {
	t      *testing.T
	dir    string
	bases  []int64 // base offsets of the segments
	offset int64
	clock  time.Time // modification time of the files
	random *rand.Rand
}

func newBroker(t *testing.T, seed uint64) *broker {
	b := &broker{t: t, dir: filepath.Join(t.TempDir(), "data"), clock: time.Now().Add(-time.Hour), random: rand.New(rand.NewPCG(seed, 0)), bases: []int64{0}}
	b.write("meta.properties", batchtest.MetaProperties(1, "c", [16]byte{1}))
	b.append(1)
	return b
}

func (b *broker) write(name string, data []byte) {
	b.t.Helper()
	path := filepath.Join(b.dir, name)
	b.clock = b.clock.Add(time.Second)
	for _, err := range []error{os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, data, 0o644), os.Chtimes(path, b.clock, b.clock)} {
		if err != nil {
			b.t.Fatal(err)
		}
	}
}

// writeLog replaces a log, whose batches all have one timestamp, and writes its indexes.
func (b *broker) writeLog(i int, data []byte) {
	var times []batchtest.TimeEntry
	if first := logdir.HeaderIn(bytes.NewReader(data), int64(len(data)), 0); first != nil {
		times = append(times, batchtest.TimeEntry{Timestamp: first.MaxTimestamp, Offset: first.LastOffset()})
	}
	stem := strings.TrimSuffix(b.log(i), ".log")
	b.write(stem+".index", nil)
	b.write(stem+".timeindex", batchtest.AppendTimeIndex(nil, b.bases[i], times...))
	b.write(b.log(i), data)
}

// deleteOldest does what retention does.
func (b *broker) deleteOldest() {
	for _, suffix := range []string{".log", ".index", ".timeindex"} {
		if err := os.Remove(filepath.Join(b.dir, "t-0", batchtest.FileName(b.bases[0], suffix))); err != nil {
			b.t.Fatal(err)
		}
	}
	b.bases = b.bases[1:]
}

func (b *broker) log(i int) string {
	return filepath.Join("t-0", batchtest.FileName(b.bases[i], ".log"))
}

func (b *broker) read(name string) []byte {
	if !filepath.IsAbs(name) {
		name = filepath.Join(b.dir, name)
	}
	data, err := os.ReadFile(name)
	if err != nil && !os.IsNotExist(err) {
		b.t.Fatal(err)
	}
	return data
}

// append writes batches to the active segment.
func (b *broker) append(n int) {
	active := len(b.bases) - 1
	data := b.read(b.log(active))
	for range n {
		batch := batchtest.NewBatch(b.offset, 1000, batchtest.KV("k", fmt.Sprint(b.random.Uint64())), batchtest.KV("l", "v"))
		data = batch.Append(data)
		b.offset = batch.LastOffset() + 1
	}
	b.writeLog(active, data)
}

// step performs a random operation of a broker.
func (b *broker) step() {
	switch b.random.IntN(6) {
	case 0: // roll
		if b.offset > b.bases[len(b.bases)-1] {
			b.bases = append(b.bases, b.offset)
			b.append(0)
		}
	case 1: // retention
		if len(b.bases) > 2 {
			b.deleteOldest()
		}
	case 2: // truncated by a leader, and written again
		name := b.log(len(b.bases) - 1)
		b.write(name, nil)
		b.offset = b.bases[len(b.bases)-1]
		b.append(2)
	case 3: // the cleaner
		if len(b.bases) > 1 {
			i := b.random.IntN(len(b.bases) - 1)
			b.writeLog(i, batchtest.NewBatch(b.bases[i], 2000, batchtest.KV("k", "newest")).Encode())
			b.write("cleaner-offset-checkpoint", batchtest.OffsetCheckpoint(batchtest.TopicPartitionOffset{Topic: "t", Offset: b.bases[len(b.bases)-1]}))
		}
	default:
		b.append(b.random.IntN(20))
	}
}

func run(t *testing.T, dir, state string, o Options) (*Summary, []string) {
	t.Helper()
	var files []string
	o.State = state
	o.Verified = func(v *Verified) error { files = append(files, filepath.Base(v.File)); return nil }
	o.Findings = func(found []finding.Finding) error {
		if len(found) > 0 {
			t.Errorf("%+v", found)
		}
		return nil
	}
	o.ReportIfError = func(err error) { t.Error(err) }
	s, err := Run(t.Context(), storetest.Open(t, dir), o)
	if err != nil {
		t.Fatal(err)
	}
	return s, files
}

// Whatever a broker did between runs that read one part each, the final digest
// equals that of the files.
func TestDigestIsThatOfTheFiles(t *testing.T) {
	for seed := range uint64(4) {
		b := newBroker(t, seed)
		state := t.TempDir()
		for range 12 {
			for range b.random.IntN(4) {
				b.step()
			}
			run(t, b.dir, state, Options{Every: time.Hour, Bytes: 1 + b.random.Int64N(4000)})
		}
		s, _ := run(t, b.dir, state, Options{Every: time.Hour, Bytes: 1 << 30})
		if s.BytesNever != 0 || s.OpenErrors != 0 {
			t.Errorf("%+v", s)
		}
		f, err := digest.Open(nil, DigestPath(state))
		if err != nil {
			t.Fatal(err)
		}
		got, err := f.Load(f.Refs[0])
		if err != nil || f.Close() != nil {
			t.Fatal(err)
		}
		from := storetest.Open(t, filepath.Join(b.dir, "t-0"))
		want, _, err := digest.Of(t.Context(), from, from.Targets()[0].Partition)
		if err != nil {
			t.Fatal(err)
		}
		got.ReadAt, want.ReadAt = 0, 0
		want.Epochs, got.Epochs = nil, nil
		if !reflect.DeepEqual(got, want) {
			t.Errorf("seed %d:\n%+v\n%+v", seed, got, want)
		}
	}
}

// The newest log comes first, and a log isn't read again before it is due.
func TestOrder(t *testing.T) {
	b := newBroker(t, 1)
	for range 5 {
		b.bases = append(b.bases, b.offset)
		b.append(3)
	}
	state := t.TempDir()
	var order []string
	for range 6 {
		_, files := run(t, b.dir, state, Options{Every: time.Hour, Bytes: 1})
		order = append(order, files...)
	}
	slices.Reverse(order)
	if !slices.IsSorted(order) || len(order) != 6 {
		t.Error(order)
	}
	if _, files := run(t, b.dir, state, Options{Every: time.Hour, Bytes: 1 << 30}); len(files) != 0 {
		t.Error("read again:", files)
	}
	b.append(2)
	if _, files := run(t, b.dir, state, Options{Every: time.Hour, Bytes: 1 << 30}); len(files) != 1 || files[0] != filepath.Base(b.log(5)) {
		t.Error("of what was appended:", files)
	}
	if s, files := run(t, b.dir, state, Options{Every: time.Nanosecond}); len(files) != 6 {
		t.Error("all is old:", files, s)
	}
}

// A journal that a crash has truncated anywhere keeps all earlier records, and one
// with a wrong byte all others.
func TestDamagedState(t *testing.T) {
	b := newBroker(t, 2)
	for range 4 {
		b.bases = append(b.bases, b.offset)
		b.append(2)
	}
	dir := t.TempDir()
	run(t, b.dir, dir, Options{Every: time.Hour, Bytes: 1 << 30})
	data, err := os.ReadFile(filepath.Join(dir, stateFile))
	if err != nil {
		t.Fatal(err)
	}
	whole, damaged := load(t, data)
	if len(whole) != 6 || damaged != 0 { // with the record of all runs
		t.Fatalf("%d records, %d damaged", len(whole), damaged)
	}
	for n := range data {
		records, damaged := load(t, data[:n])
		if want := max(1, bytes.Count(data[:n], []byte("\n"))); len(records) != want || damaged != 0 {
			t.Fatalf("the first %d bytes: %d records, %d damaged", n, len(records), damaged)
		}
		changed := bytes.Clone(data)
		changed[n] ^= 0x20
		records, damaged = load(t, changed)
		if damaged == 0 && n < len(data)-1 {
			t.Fatalf("byte %d is wrong, and nobody notices", n)
		}
		for path, r := range records {
			if path != "" && !reflect.DeepEqual(r, whole[path]) {
				t.Fatalf("byte %d is wrong: %+v", n, r)
			}
		}
	}
}

func load(t *testing.T, data []byte) (records map[string]*record, damaged int) {
	t.Helper()
	s := newState(nil)
	damaged, err := s.load(data, time.Now().UnixMilli())
	if err != nil {
		t.Fatal(err)
	}
	return s.records, damaged
}

// The state of one broker is never replaced by that of another: its digest would be
// missing in a comparison. A log dir without an id belongs to any broker.
func TestStateOfAnotherBroker(t *testing.T) {
	b, state := newBroker(t, 1), t.TempDir()
	run(t, b.dir, state, Options{Every: time.Hour})
	if err := os.Remove(filepath.Join(b.dir, "meta.properties")); err != nil {
		t.Fatal(err)
	}
	run(t, b.dir, state, Options{Every: time.Hour})
	other := newBroker(t, 1)
	for _, meta := range [][]byte{batchtest.MetaProperties(2, "c", [16]byte{1}), batchtest.MetaProperties(1, "d", [16]byte{1})} {
		other.write("meta.properties", meta)
		before, err := os.ReadFile(filepath.Join(state, digestFile))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := Run(t.Context(), storetest.Open(t, other.dir), Options{State: state, Every: time.Hour}); err == nil {
			t.Error("the state of another broker was taken")
		}
		if after, err := os.ReadFile(filepath.Join(state, digestFile)); err != nil || !bytes.Equal(before, after) {
			t.Error("its digest was replaced", err)
		}
	}
}

// What a run knows of a log doesn't get into the digest if the log was truncated and
// written again, and the run has not read it yet.
func TestTruncatedSince(t *testing.T) {
	b, other, state := newBroker(t, 1), newBroker(t, 2), t.TempDir()
	name := filepath.Join("u-0", batchtest.FileName(0, ".log"))
	b.write(name, b.read(b.log(0)))
	b.append(1) // t-0 is now newer, so it has the first turn in both runs
	run(t, b.dir, state, Options{Every: time.Hour, Bytes: 1 << 30})
	b.append(1)
	other.append(2)
	b.write(name, other.read(other.log(0)))
	run(t, b.dir, state, Options{Every: time.Hour, Bytes: 1})
	f, err := digest.Open(nil, DigestPath(state))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	for i, want := range []int{0, 1} { // t-0 was read
		if p, err := f.Load(f.Refs[i]); err != nil || len(p.Unread) != want || (len(p.Cells.Sums) == 0) != (want == 1) {
			t.Errorf("%+v, %v", p, err)
		}
	}
}

// A scrub finds a flipped bit in any byte of the last header in a closed segment. The
// checksum doesn't cover the leader epoch, but the digest does.
func TestFindsFlippedBits(t *testing.T) {
	b := newBroker(t, 1)
	last := len(b.read(b.log(0)))
	b.append(1)
	data, next := b.read(b.log(0)), b.offset
	want := map[string]bool{}
	for i := range 61 {
		if i >= 12 && i < 16 {
			continue
		}
		partition := fmt.Sprintf("p-%d", i)
		changed := bytes.Clone(data)
		changed[last+i] ^= 1 << (i % 8)
		b.write(filepath.Join(partition, batchtest.FileName(0, ".log")), changed)
		b.write(filepath.Join(partition, batchtest.FileName(next, ".log")), nil)
		want[partition] = true
	}
	o := Options{State: t.TempDir(), Every: time.Hour, Bytes: 1 << 30, Verified: func(*Verified) error { return nil }, ReportIfError: func(err error) { t.Error(err) }}
	o.Findings = func(found []finding.Finding) error {
		for _, f := range found {
			if f.Code.Area() != finding.AreaIndex { // these segments have none
				delete(want, filepath.Base(filepath.Dir(f.File)))
			}
		}
		return nil
	}
	if s, err := Run(t.Context(), storetest.Open(t, b.dir), o); err != nil || s.OpenErrors < 57 || len(want) > 0 {
		t.Errorf("%+v, %v, not found: %v", s, err, want)
	}
}

func TestStateVersion(t *testing.T) {
	b, dir := newBroker(t, 1), t.TempDir()
	run(t, b.dir, dir, Options{Every: time.Hour})
	path := filepath.Join(dir, stateFile)
	if !bytes.Contains(b.read(path), []byte(`"Version":1}`)) {
		t.Errorf("no version in %s", b.read(path))
	}
	entry := `{"Path":["of another type"],"Version":2}`
	newer := sum([]byte(entry)) + entry + "\n"
	if err := os.WriteFile(path, []byte(newer), 0o600); err != nil {
		t.Fatal(err)
	}
	_, err := Run(t.Context(), storetest.Open(t, b.dir), Options{State: dir, Every: time.Hour})
	if err == nil || !strings.Contains(err.Error(), "version 2") || string(b.read(path)) != newer {
		t.Errorf("a newer state: %v, and it is now %s", err, b.read(path))
	}
}

// A run may end before it gets to a log that has grown and was closed since. The new
// offsets are unread then, and must not look missing.
func TestGrownLogThatARunDoesNotReach(t *testing.T) {
	b, state := newBroker(t, 1), t.TempDir()
	first := filepath.Join("a-0", batchtest.FileName(0, ".log")) // takes the second run's share
	b.write(first, b.read(b.log(0)))
	b.append(1)
	run(t, b.dir, state, Options{Every: time.Hour, Bytes: 1 << 30})
	read := b.offset
	b.append(5)
	b.write(first, b.read(b.log(0)))
	b.bases = append(b.bases, b.offset)
	b.append(1)
	run(t, b.dir, state, Options{Every: time.Hour, Bytes: 1})
	f, err := digest.Open(nil, DigestPath(state))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	got, err := f.Load(f.Refs[1])
	if err != nil || !slices.ContainsFunc(got.Unread, func(r digest.Range) bool { return r.First <= read && r.Last >= b.bases[1]-1 }) {
		t.Errorf("offsets %d to %d aren't unread: %+v, %v", read, b.bases[1]-1, got, err)
	}
}
