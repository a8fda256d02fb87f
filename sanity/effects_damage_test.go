package sanity_test

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
	"github.com/kafsck/kafsck/sanity"
)

// stopped is a healthy partition in the log dir of a broker that was shut down cleanly.
type stopped struct {
	*logdir.Partition
	logStart int64
}

// stoppedPartitions returns real and generated partitions. In every third generated one, the log starts inside a segment.
func stoppedPartitions(t *testing.T, generated uint64) (all []stopped) {
	add := func(dir string, logStart int64) {
		name := strings.TrimSuffix(filepath.Base(dir), "-0")
		checkpoint := batchtest.OffsetCheckpoint(batchtest.TopicPartitionOffset{Topic: name, Offset: logStart})
		noError(t, os.WriteFile(filepath.Join(dir, "..", "log-start-offset-checkpoint"), checkpoint, 0o600))
		noError(t, os.WriteFile(filepath.Join(dir, "..", ".kafka_cleanshutdown"), nil, 0o600))
		p, err := logdir.Disk.Partition(dir)
		noError(t, err)
		all = append(all, stopped{p, logStart})
	}
	for _, name := range []string{"many-0", "txn-0", "compacted-0", "time-disorder-0"} {
		add(fixture.Copy(t, "kafka-4.4.0/closed/"+name), 0)
	}
	profiles := []batchtest.Profile{batchtest.Transactional(), batchtest.Plain(), batchtest.Transactional(), batchtest.Compacted()}
	for seed := range generated {
		profile := profiles[seed%4]
		profile.Batches, profile.MaxRecords, profile.Huge = 30, 4, 0
		p := batchtest.GeneratePartition(seed, profile, 3)
		p.IndexInterval = int64(200 * (1 + seed%5))
		dir, err := p.Write(t.TempDir())
		noError(t, err)
		logStart := int64(0)
		if first := p.Segments[0].Layout; seed%3 == 2 {
			logStart = (first.BaseOffset + first.NextOffset()) / 2
		}
		add(dir, logStart)
	}
	return all
}

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// damageSegment damages one or two indexes of a segment, and says how. undo restores the files.
func damageSegment(t *testing.T, random *rand.Rand, s *logdir.Segment) (how string, undo func()) {
	files := s.Indexes()
	random.Shuffle(len(files), func(i, j int) { files[i], files[j] = files[j], files[i] })
	count := 1
	if random.IntN(5) == 0 {
		count = 2
	}
	original := map[string][]byte{}
	for _, file := range files[:count] {
		data, err := os.ReadFile(file.Path)
		noError(t, err)
		original[file.Path] = data
		how += damageIndex(t, random, file, slices.Clone(data)) + "; "
	}
	return how, func() {
		for path, data := range original {
			noError(t, os.WriteFile(path, data, 0o600))
		}
	}
}

// damageIndex writes a changed version of an index, or deletes it. It prefers the last entry, which a broker uses most.
func damageIndex(t *testing.T, random *rand.Rand, file *logdir.Entry, data []byte) string {
	width := map[logdir.Kind]int{
		logdir.KindOffsetIndex: indexfile.OffsetEntrySize, logdir.KindTimeIndex: indexfile.TimeEntrySize, logdir.KindTxnIndex: indexfile.TxnEntrySize,
	}[file.ParsedName.Kind]
	if len(data) == 0 {
		data = make([]byte, width)
	}
	entries := len(data) / width
	at := min(random.IntN(entries+entries/3), entries-1) * width
	entry := data[at : at+width]
	inside := at + random.IntN(width)
	// The lowest four bytes of each field end at one of these places.
	fieldEnd := width - 4*random.IntN(2)
	if width == indexfile.TxnEntrySize {
		fieldEnd = width - 8*random.IntN(4)
	}
	field := entry[fieldEnd-4 : fieldEnd]
	ways := []struct {
		name  string
		apply func()
	}{
		{"a flipped bit", func() { data[inside] ^= 1 << random.IntN(8) }},
		{"a flipped low bit", func() { field[3] ^= 1 << random.IntN(8) }},
		{"a nearby value", func() { binary.BigEndian.PutUint32(field, binary.BigEndian.Uint32(field)+random.Uint32N(600)-300) }},
		{"another entry's value", func() { copy(field, data[random.IntN(entries)*width+fieldEnd-4:]) }},
		{"garbage in an entry", func() { copy(entry, noise(random, width)) }},
		{"garbage to the end", func() { copy(data[inside:], noise(random, len(data))) }},
		{"only garbage", func() { data = noise(random, len(data)) }},
		{"zeros in an entry", func() { clear(entry) }},
		{"zeros to the end", func() { clear(data[inside:]) }},
		{"appended zeros", func() { data = append(data, make([]byte, 1+random.IntN(20_000))...) }},
		{"cut inside an entry", func() { data = data[:inside] }},
		{"cut between entries", func() { data = data[:at] }},
		{"deleted", func() { data = nil }},
	}
	way := ways[random.IntN(len(ways))]
	way.apply()
	if data == nil {
		noError(t, os.Remove(file.Path))
	} else {
		noError(t, os.WriteFile(file.Path, data, 0o600))
	}
	return fmt.Sprintf("%s in slot %d of %d of %s", way.name, at/width, entries, file.Name)
}

// indexFaults returns the warnings and errors about indexes that a check of a path finds.
func indexFaults(t *testing.T, path string) (faults []finding.Finding) {
	_, err := sanity.CheckPaths(t.Context(), []string{path}, sanity.Options{}, func(f *sanity.Finding) error {
		if f.Severity > finding.Info && strings.HasSuffix(f.File, "index") {
			faults = append(faults, *f)
		}
		return nil
	})
	noError(t, err)
	return faults
}

// The commands check a whole partition, one segment or one file. An index has the same effect for all of them.
func TestAnEffectDoesNotDependOnWhatIsChecked(t *testing.T) {
	partitions := stoppedPartitions(t, 4)
	compared := 0
	for seed := range fixture.Seeds(t, 150) {
		random := rand.New(rand.NewPCG(seed, 1))
		p := partitions[random.IntN(len(partitions))]
		how, undo := damageSegment(t, random, &p.Segments[random.IntN(len(p.Segments))])
		inPartition := map[string]string{}
		for _, f := range indexFaults(t, p.Path) {
			if _, err := os.Stat(f.File); err == nil && len(f.Detail.Harms) > 0 && f.Severity == finding.Error {
				inPartition[f.File] = f.Broker
			}
		}
		for file, want := range inPartition {
			for _, f := range indexFaults(t, file) {
				if compared++; f.Code.Area() == finding.AreaIndex && f.Broker != want {
					t.Errorf("seed %d, %s: %s alone has the effect %q, but in its partition %q", seed, how, f.Code, f.Broker, want)
				}
			}
		}
		undo()
	}
	if compared < 50 {
		t.Errorf("only %d effects were compared", compared)
	}
}
