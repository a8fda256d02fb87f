package scrub

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/base/stream/readonly"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/digest"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
	"github.com/kafsck/kafsck/sanity"
)

const closedSegments = 3

var profiles = []func() batchtest.Profile{batchtest.Plain, batchtest.Transactional, batchtest.Compacted, batchtest.Compressed, batchtest.Legacy}

// generated is the log dir of a stopped broker with one partition, and a state directory for it.
type generated struct {
	t          *testing.T
	dir, state string
	partition  *batchtest.Partition
}

func generate(t *testing.T, seed uint64, profile batchtest.Profile) *generated {
	g := &generated{t: t, dir: filepath.Join(t.TempDir(), "data"), state: t.TempDir()}
	g.partition = batchtest.GeneratePartition(seed, profile, closedSegments+1)
	g.partition.IndexInterval = -1
	logDir := batchtest.LogDir{Partitions: []*batchtest.Partition{g.partition}, NodeID: 1, ClusterID: "MkU3OEVBNTcwNTJENDM2Qk", DirectoryID: [16]byte{7}, Clean: true}
	if profile.Compacted {
		cleaned := batchtest.TopicPartitionOffset{Topic: g.partition.Topic, Offset: g.partition.NextOffset()}
		logDir.Files = map[string][]byte{"cleaner-offset-checkpoint": batchtest.OffsetCheckpoint(cleaned)}
	}
	g.must(logDir.Write(g.dir))
	return g
}

func (g *generated) must(errs ...error) {
	g.t.Helper()
	if err := errors.Join(errs...); err != nil {
		g.t.Fatal(err)
	}
}

func (g *generated) file(segment int, suffix string) string {
	return filepath.Join(g.dir, g.partition.Dir(), batchtest.FileName(g.partition.Segments[segment].Layout.BaseOffset, suffix))
}

func (g *generated) read(path string) []byte {
	content, err := os.ReadFile(path)
	g.must(err)
	return content
}

// edit changes a file, and leaves its modification time as it is, as a failing disk does.
func (g *generated) edit(path string, change func([]byte) []byte) {
	info, err := os.Stat(path)
	g.must(err)
	g.must(os.WriteFile(path, change(g.read(path)), 0o644), os.Chtimes(path, time.Time{}, info.ModTime()))
}

// breakIndex makes one entry of an .index wrong, and returns a function that rebuilds the file.
func (g *generated) breakIndex(segment int) (rebuild func()) {
	path := g.file(segment, ".index")
	right := g.read(path)
	g.edit(path, func(index []byte) []byte {
		index[len(index)-1] ^= 1
		return index
	})
	return func() {
		g.must(os.WriteFile(path, right, 0o644), os.Chtimes(path, time.Time{}, time.Now().Add(time.Minute)))
	}
}

// result is what a run has reported.
type result struct {
	*Summary
	errors   []string
	verified []string // the paths of the logs
}

func describe(f *finding.Finding) string {
	return fmt.Sprint(filepath.Base(f.File), " ", f.Code, " in slot ", f.Slot)
}

func (g *generated) scrub(o Options, disk logdir.FSOptions) (r result) {
	g.t.Helper()
	o.State = g.state
	o.ReportIfError = func(err error) { g.t.Error(err) }
	o.Verified = func(v *Verified) error {
		r.verified = append(r.verified, v.File)
		return nil
	}
	o.Findings = func(found []finding.Finding) error {
		for i := range found {
			if found[i].Severity == finding.Error {
				r.errors = append(r.errors, describe(&found[i]))
			}
		}
		return nil
	}
	var err error
	r.Summary, err = Run(g.t.Context(), storetest.With(g.t, store.Options{FSOptions: disk}, g.dir), o)
	g.must(err)
	slices.Sort(r.errors)
	return r
}

// scrubAll verifies all segments, and scrubDue those that are due.
func (g *generated) scrubAll() result {
	return g.scrub(Options{Every: time.Nanosecond, Bytes: 1 << 30}, logdir.FSOptions{})
}

func (g *generated) scrubDue() result {
	return g.scrub(Options{Every: week, Bytes: 1 << 30}, logdir.FSOptions{})
}

func (g *generated) errorsOfSanityCheck() (all []string) {
	_, err := sanity.CheckPaths(g.t.Context(), []string{g.dir}, sanity.Options{}, func(f *finding.Finding) error {
		if f.Severity == finding.Error {
			all = append(all, describe(f))
		}
		return nil
	})
	g.must(err)
	slices.Sort(all)
	return all
}

// damageIndex does something random to one index of a closed segment.
func (g *generated) damageIndex(random *rand.Rand, segment int) (name string) {
	kind := []indexfile.Kind{indexfile.Offset, indexfile.Time, indexfile.Txn}[random.IntN(3)]
	path := g.file(segment, kind.Suffix())
	info, err := os.Stat(path)
	if err != nil || info.Size() == 0 {
		return "nothing"
	}
	damages := []batchtest.Damage{
		batchtest.FlipBit(kind.Suffix(), random.Int64N(info.Size()), random.IntN(8)),
		batchtest.Truncate(kind.Suffix(), random.Int64N(info.Size())),
		batchtest.ZeroRange(kind.Suffix(), random.Int64N(info.Size()), info.Size()),
	}
	const leastEntries = 8 // that the named damages need
	if info.Size() >= int64(leastEntries*kind.EntrySize()) && random.IntN(2) == 0 {
		damages = map[indexfile.Kind][]batchtest.Damage{
			indexfile.Offset: batchtest.IndexDamages(), indexfile.Time: batchtest.TimeIndexDamages(), indexfile.Txn: batchtest.TxnIndexDamages(),
		}[kind]
	}
	if random.IntN(10) == 0 {
		g.must(os.Remove(path))
		return filepath.Base(path) + " removed"
	}
	damage := damages[random.IntN(len(damages))]
	g.edit(path, func(index []byte) []byte {
		damaged, _ := damage.Apply(index, &g.partition.Segments[segment].Layout)
		return damaged
	})
	return filepath.Base(path) + " " + damage.Name
}

func TestACompleteScrubReportsTheIndexErrorsOfSanityCheck(t *testing.T) {
	seeds := fixture.Seeds(t, 150)
	var withErrors uint64
	for seed := range seeds {
		random := rand.New(rand.NewPCG(seed, 1))
		g := generate(t, seed, profiles[int(seed)%len(profiles)]())
		if r := g.scrubAll(); len(r.errors) > 0 || r.Outcome != outcome.Fine {
			t.Errorf("seed %d, without damage: %+v, %q", seed, r.Summary, r.errors)
		}
		checksums := g.checksums()
		var damages []string
		for _, segment := range random.Perm(closedSegments)[:1+random.IntN(closedSegments)] {
			damages = append(damages, g.damageIndex(random, segment))
		}
		got, want := g.scrubAll(), g.errorsOfSanityCheck()
		if !slices.Equal(got.errors, want) || got.OpenErrors != int64(len(want)) || (got.Outcome == outcome.Damage) != (len(want) > 0) {
			t.Errorf("seed %d, %q: %+v\n%q, but sanity-check reports\n%q", seed, damages, got.Summary, got.errors, want)
		}
		if now := g.checksums(); !reflect.DeepEqual(now, checksums) {
			t.Errorf("seed %d, %q: the digest has changed from\n%+v to\n%+v", seed, damages, checksums, now)
		}
		if len(want) > 0 {
			withErrors++
		}
	}
	if withErrors < seeds/3 {
		t.Errorf("only %d of %d draws have an error", withErrors, seeds)
	}
}

func TestAnIndexErrorStaysOpenUntilItIsFixed(t *testing.T) {
	for name, fix := range map[string]func(g *generated, rebuild func()){
		"a rebuild": func(_ *generated, rebuild func()) { rebuild() },
		"retention": func(g *generated, _ func()) {
			g.must(os.Remove(g.file(0, ".log")), os.Remove(g.file(0, ".index")), os.Remove(g.file(0, ".timeindex")),
				os.Remove(filepath.Join(g.dir, g.partition.Dir(), "leader-epoch-checkpoint")))
		},
	} {
		g := generate(t, 1, batchtest.Plain())
		rebuild := g.breakIndex(0)
		for run := range 2 {
			r := g.scrubDue()
			metrics := string(g.read(filepath.Join(g.state, metricsFile)))
			if r.Outcome != outcome.Damage || r.OpenIndexErrors != 1 || !strings.Contains(metrics, "kafsck_findings{severity=\"error\"} 1\n") {
				t.Errorf("%s, run %d: %+v\n%s", name, run, r.Summary, metrics)
			}
		}
		fix(g, rebuild)
		if r := g.scrubDue(); r.Outcome != outcome.Fine || r.OpenErrors != 0 {
			t.Errorf("after %s: %+v, %q", name, r.Summary, r.errors)
		}
	}
}

// A run that may only read one damaged segment takes the one whose index was rebuilt.
func TestARebuildShowsInTheNextRun(t *testing.T) {
	g := generate(t, 1, batchtest.Plain())
	g.breakIndex(0)
	g.breakIndex(1)
	rebuild := g.breakIndex(2)
	g.scrubDue()
	rebuild()
	if r := g.scrub(Options{Every: week, Bytes: 1}, logdir.FSOptions{}); r.OpenErrors != 2 || r.Outcome != outcome.Damage {
		t.Errorf("%+v", r.Summary)
	}
}

func TestASegmentThatWasActiveGetsItsIndexCheckWhenItCloses(t *testing.T) {
	g := generate(t, 1, batchtest.Plain())
	g.breakIndex(closedSegments)
	if r := g.scrubDue(); r.Outcome != outcome.Fine {
		t.Errorf("while it is active: %q", r.errors)
	}
	g.must(os.WriteFile(filepath.Join(g.dir, g.partition.Dir(), batchtest.FileName(g.partition.NextOffset(), ".log")), nil, 0o644))
	// The only log that fits is the new, empty one.
	if r := g.scrub(Options{Every: week, Bytes: 1}, logdir.FSOptions{}); r.BytesNever != int64(len(g.read(g.file(closedSegments, ".log")))) {
		t.Errorf("it counts as verified without its indexes: %+v", r.Summary)
	}
	if r := g.scrub(Options{Every: week}, logdir.FSOptions{}); r.OpenIndexErrors != 1 || r.BytesNever != 0 {
		t.Errorf("when it has closed: %+v, %q", r.Summary, r.errors)
	}
}

// Earlier releases wrote records without Indexes and Next. Package compat opens their real files.
func TestRecordsWithoutAnIndexCheckKeepTheirTurn(t *testing.T) {
	g := generate(t, 1, batchtest.Plain())
	g.scrubAll()
	s, _, err := openState(g.state, nil, time.Now())
	g.must(err)
	for _, r := range s.records {
		r.Indexes, r.Next = 0, 0
	}
	g.must(s.save(), s.dir.Close())
	g.breakIndex(1)
	if r := g.scrubDue(); r.Segments != 0 || r.BytesNever != 0 {
		t.Errorf("before they are due: %+v", r.Summary)
	}
	if r := g.scrubAll(); r.OpenIndexErrors != 1 {
		t.Errorf("when they are due: %+v", r.Summary)
	}
}

// One release only read the appended part of a segment that had grown and closed, and recorded Next without Indexes.
func TestRecordsThatMissedTheirIndexCheckAreDue(t *testing.T) {
	g := generate(t, 1, batchtest.Plain())
	g.scrubAll()
	s, _, err := openState(g.state, nil, time.Now())
	g.must(err)
	s.records[g.file(1, ".log")].Indexes = 0
	s.runs.Listed = nil
	g.must(s.save(), s.dir.Close())
	g.breakIndex(1)
	if r := g.scrubDue(); r.Segments != 1 || r.OpenIndexErrors != 1 {
		t.Errorf("%+v", r.Summary)
	}
}

// countedFile adds what is read from a file to a total.
type countedFile struct {
	logdir.Opened
	total *atomic.Int64
}

func (f countedFile) ReadAt(p []byte, position int64) (int, error) {
	n, err := f.Opened.ReadAt(p, position)
	f.total.Add(int64(n))
	return n, err
}

func TestAHealthyLogIsReadOnce(t *testing.T) {
	for seed, profile := range []batchtest.Profile{batchtest.Plain(), batchtest.Transactional(), batchtest.Compressed(), batchtest.Legacy()} {
		for _, isRunning := range []bool{false, true} {
			profile.Batches = 400
			g := generate(t, uint64(seed), profile)
			if isRunning {
				locktest.Hold(t, g.dir)
			}
			var read atomic.Int64
			r := g.scrub(Options{Every: week, Bytes: 1 << 30}, logdir.FSOptions{Open: func(path string) (logdir.Opened, int64, error) {
				f, size, err := readonly.Open(path)
				if err != nil || filepath.Ext(path) != ".log" {
					return f, size, err
				}
				return countedFile{f, &read}, size, nil
			}})
			// Single headers are read besides, but no segment a second time.
			if r.Outcome != outcome.Fine || read.Load() < r.BytesTotal || read.Load() > r.BytesTotal*11/10 {
				t.Errorf("profile %d, running: %v: it has read %d bytes: %+v", seed, isRunning, read.Load(), r.Summary)
			}
		}
	}
}

// checksums returns the partition as the digest has it, without the time.
func (g *generated) checksums() *digest.Partition {
	f, err := digest.Open(nil, DigestPath(g.state))
	g.must(err)
	p, err := f.Load(f.Refs[0])
	g.must(err, f.Close())
	p.ReadAt = 0
	return p
}

func TestAVerifiedSegmentThatVanishesFailsTheNextRun(t *testing.T) {
	for segment := 1; segment <= closedSegments; segment++ {
		g := generate(t, uint64(segment), batchtest.Plain())
		if r := g.scrubAll(); r.Outcome != outcome.Fine {
			t.Fatalf("%+v, %q", r.Summary, r.errors)
		}
		g.must(os.Remove(g.file(segment, ".log")), os.Remove(g.file(segment, ".index")), os.Remove(g.file(segment, ".timeindex")))
		if r := g.scrubDue(); r.Outcome == outcome.Fine || len(r.verified) != 1 {
			t.Errorf("without segment %d: %+v, after reading %q", segment, r.Summary, r.verified)
		}
	}
}

func TestALogThatGrowsAfterItsListingIsVerified(t *testing.T) {
	g := generate(t, 1, batchtest.Plain())
	locktest.Hold(t, g.dir)
	active := g.file(closedSegments, ".log")
	var once sync.Once
	r := g.scrub(Options{Every: week, Bytes: 1 << 30}, logdir.FSOptions{Open: func(path string) (logdir.Opened, int64, error) {
		if filepath.Ext(path) == ".log" {
			once.Do(func() {
				next := batchtest.NewBatch(g.partition.NextOffset(), 1_800_000_000_000, batchtest.KV("k", "v"))
				g.must(os.WriteFile(active, next.Append(g.read(active)), 0o644))
			})
		}
		return readonly.Open(path)
	}})
	if !slices.Contains(r.verified, active) {
		t.Errorf("it has only verified %q", r.verified)
	}
}

func TestAClosedLogThatChangesAfterItsListingStaysDue(t *testing.T) {
	g := generate(t, 1, batchtest.Plain())
	locktest.Hold(t, g.dir)
	closed := g.file(closedSegments-1, ".log")
	var once sync.Once
	r := g.scrub(Options{Every: week, Bytes: 1 << 30}, logdir.FSOptions{Open: func(path string) (logdir.Opened, int64, error) {
		if filepath.Ext(path) == ".log" { // as when a follower truncates its log
			once.Do(func() { g.must(os.Truncate(closed, 0)) })
		}
		return readonly.Open(path)
	}})
	if slices.Contains(r.verified, closed) || !slices.Contains(r.verified, g.file(0, ".log")) {
		t.Errorf("it has verified %q", r.verified)
	}
}
