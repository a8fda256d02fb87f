package verdicts

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// This is the law about the readers: each exits as sanity-check does about what it has read.

// mode is one way in which a command reads a whole partition.
type mode struct {
	line         string // lostOffset stands for the first offset that the accident affects
	readsIndexes bool
	onlyHeaders  bool
	needsLogDir  bool
	needsDir     bool // it refuses named files
	takesOnePath bool // it gets the named file with the accident, instead of all
	takesPairs   bool // each path is given twice
}

const (
	lostOffset  = "OFFSET"
	metadataDir = "__cluster_metadata-0"
)

// replays has the command that decodes each of Kafka's own topics, and a record that it accepts.
var replays = []struct {
	topic  string
	record batchtest.Record
	mode   mode
}{
	{"__consumer_offsets", batchtest.Record{Key: []byte("\x00\x02\x00\x01g")}, mode{line: "groups"}},
	{"__transaction_state", batchtest.Record{Key: []byte("\x00\x00\x00\x01t")}, mode{line: "transactions --coordinator"}},
	{"__cluster_metadata", batchtest.Record{Value: []byte{1, 20, 0, 0}}, mode{line: "cluster", needsDir: true}}, // a NoOpRecord
}

var modes = []mode{
	{line: "sanity-check -f json", readsIndexes: true},
	{line: "dump --print-data-log", readsIndexes: true},
	{line: "dump --committed -f json"},
	{line: "dump --summary", readsIndexes: true},
	{line: "dump --offset " + lostOffset},
	{line: "index", readsIndexes: true},
	{line: "index --simulate 1024", onlyHeaders: true},
	{line: "rebuild-index", readsIndexes: true},
	{line: "salvage --out-dir " + cmdtest.NewPath},
	{line: "salvage --records 0-"},
	{line: "transactions"},
	{line: "compare", takesOnePath: true, takesPairs: true},
	{line: "compare --misplaced", onlyHeaders: true, needsDir: true},
	{line: "lookup --offset " + lostOffset, takesOnePath: true},
	{line: "scrub --bytes 1GB --state " + cmdtest.NewPath, needsLogDir: true},
}

// starters ask whether a broker may start, so they have a law of their own: all of them exit alike.
var starters = []string{"status", "recovery", "repair"}

// collectors give no verdict, so they never report damage where sanity-check finds none.
var collectors = []string{"usage", "report --out " + cmdtest.NewPath, "rebuild-metadata --out-dir " + cmdtest.NewPath}

// victim is a drawn partition to which an accident happens.
type victim struct {
	*testing.T
	drawnLog
	dice      *rand.Rand
	partition string
}

func (v *victim) file(base int64, suffix string) string {
	return filepath.Join(v.partition, batchtest.FileName(base, suffix))
}

func (v *victim) edit(base int64, suffix string, change func([]byte) []byte) {
	content, err := os.ReadFile(v.file(base, suffix))
	filetest.Must(v.T, err)
	filetest.Must(v.T, os.WriteFile(v.file(base, suffix), change(content), 0o644))
}

func (v *victim) newest() int64 { return v.bases[len(v.bases)-1] }

func (v *victim) middle() int64 { return v.bases[1+v.dice.IntN(len(v.bases)-2)] }

func (v *victim) end() int64 {
	batches := v.batches[v.newest()]
	last := batches[len(batches)-1]
	return last.BaseOffset + int64(len(last.Records))
}

// lastBatches returns where the last n batches of a log begin.
func (v *victim) lastBatches(base int64, n int) (position int, offset int64) {
	batches := v.batches[base]
	for _, b := range batches[:len(batches)-n] {
		position += len(b.Encode())
	}
	return position, batches[len(batches)-n].BaseOffset
}

// accident changes the files, and returns the first offset that it affects.
type accident struct {
	name      string
	ofIndex   bool
	ofRecords bool // no header shows it
	apply     func(*victim) (offset int64)
}

func cutLog(v *victim, base int64, batches, bytesLeft int) int64 {
	position, offset := v.lastBatches(base, batches)
	v.edit(base, ".log", func(log []byte) []byte { return log[:position+bytesLeft] })
	return offset
}

func zeroBatches(v *victim, batches int) int64 {
	position, offset := v.lastBatches(v.newest(), batches)
	v.edit(v.newest(), ".log", func(log []byte) []byte { clear(log[position:]); return log })
	return offset
}

var accidents = []accident{
	{name: "nothing", apply: func(v *victim) int64 { return v.middle() }},
	{name: "a flipped bit", ofRecords: true, apply: func(v *victim) int64 {
		base := v.middle()
		position, offset := v.lastBatches(base, 1+v.dice.IntN(10))
		v.edit(base, ".log", func(log []byte) []byte { log[position+62] ^= 4; return log })
		return offset
	}},
	{name: "a torn closed log", apply: func(v *victim) int64 { return cutLog(v, v.middle(), 1, 13+v.dice.IntN(40)) }},
	{name: "a closed log without its last batches", apply: func(v *victim) int64 { return cutLog(v, v.middle(), 1+v.dice.IntN(10), 0) }},
	{name: "an unfinished write", apply: func(v *victim) int64 {
		next := batchtest.NewBatch(v.end(), 1_800_000_000_000, batchtest.KV("key", "value")).Encode()
		v.edit(v.newest(), ".log", func(log []byte) []byte { return append(log, next[:1+v.dice.IntN(len(next)-1)]...) })
		return v.end()
	}},
	{name: "a zeroed last batch", apply: func(v *victim) int64 { return zeroBatches(v, 1) }},
	{name: "zeroed batches", apply: func(v *victim) int64 { return zeroBatches(v, 2+v.dice.IntN(13)) }},
	{name: "zeros after the last batch", apply: func(v *victim) int64 {
		v.edit(v.newest(), ".log", func(log []byte) []byte { return append(log, make([]byte, 20+v.dice.IntN(9000))...) })
		return v.end()
	}},
	{name: "preallocated space", apply: func(v *victim) int64 {
		filetest.Must(v.T, os.Truncate(v.file(v.newest(), ".log"), 1<<20))
		return v.end()
	}},
	{name: "a removed segment", apply: func(v *victim) int64 {
		base := v.middle()
		filetest.RemoveMatching(v.T, v.partition, batchtest.FileName(base, ".*"))
		return base
	}},
	{name: "no log at all", apply: func(v *victim) int64 {
		filetest.RemoveMatching(v.T, v.partition, "*.log")
		return v.middle()
	}},
	{name: "an emptied log", apply: func(v *victim) int64 {
		base := v.middle()
		return cutLog(v, base, len(v.batches[base]), 0)
	}},
	{name: "an emptied segment", apply: func(v *victim) int64 {
		base := v.bases[v.dice.IntN(len(v.bases)-1)]
		for _, suffix := range []string{".log", ".index", ".timeindex"} {
			filetest.Must(v.T, os.Truncate(v.file(base, suffix), 0))
		}
		return base
	}},
	{name: "noise in an index", ofIndex: true, apply: func(v *victim) int64 {
		base := v.middle()
		v.edit(base, []string{".index", ".timeindex"}[v.dice.IntN(2)], func([]byte) []byte { return slices.Repeat([]byte{0x7f, 0x80}, 12) })
		return base
	}},
}

// surroundings say where a partition is. arrange adds the files of its broker.
type surroundings struct {
	name              string
	isCopy, isArchive bool
	arrange           func(t *testing.T, partition string)
}

var situations = []surroundings{
	{name: "a copy", isCopy: true},
	{name: "an archive of a copy", isCopy: true, isArchive: true},
	{name: "stopped", arrange: stopped},
	{name: "killed", arrange: killed},
	{name: "an archive of a killed broker", isArchive: true, arrange: killed},
	{name: "running", arrange: func(t *testing.T, partition string) { killed(t, partition); locktest.Hold(t, filepath.Dir(partition)) }},
}

func stopped(t *testing.T, partition string) {
	logDir, name := filepath.Split(partition)
	if name != metadataDir {
		makeZooKeeperBroker(t, logDir)
		return
	}
	filetest.Must(t, os.WriteFile(filepath.Join(logDir, "meta.properties"), []byte("version=1\nnode.id=1\ncluster.id=c\n"), 0o644),
		os.WriteFile(filepath.Join(logDir, ".kafka_cleanshutdown"), nil, 0o644))
}

func killed(t *testing.T, partition string) {
	stopped(t, partition)
	logDir, name := filepath.Split(partition)
	checkpoint := batchtest.OffsetCheckpoint(batchtest.TopicPartitionOffset{Topic: strings.TrimSuffix(name, "-0")})
	filetest.Must(t, os.Remove(filepath.Join(logDir, ".kafka_cleanshutdown")),
		os.WriteFile(filepath.Join(logDir, "recovery-point-offset-checkpoint"), checkpoint, 0o644))
}

// mishap is an accident in some surroundings.
type mishap struct {
	*victim
	accident
	surroundings
	offset int64
}

// drawMishap writes the files of a seed. If record isn't nil, all records are like it.
func drawMishap(t *testing.T, seed uint64, topic string, record *batchtest.Record) mishap {
	v := &victim{T: t, dice: rand.New(rand.NewPCG(seed, 1))}
	v.drawnLog = drawLog(v.dice)
	v.bases = v.bases[:len(v.batches)] // the newest log has batches
	for _, batches := range v.batches {
		for i := 0; i < len(batches) && record != nil; i++ {
			b := &batches[i]
			*b = batchtest.NewBatch(b.BaseOffset, b.MaxTimestamp, slices.Repeat([]batchtest.Record{*record}, len(b.Records))...)
		}
	}
	written := v.write(t)
	v.partition = filepath.Join(filepath.Dir(written), topic+"-0")
	if v.partition != written {
		filetest.Must(t, os.Rename(written, v.partition))
	}
	h := mishap{victim: v, accident: accidents[int(seed)%len(accidents)], surroundings: situations[int(seed)/len(accidents)%len(situations)]}
	h.offset = h.apply(v)
	if h.arrange != nil {
		h.arrange(t, v.partition)
	}
	t.Logf("%s, %s", h.accident.name, h.surroundings.name)
	return h
}

// givenPaths is one way to name the files of a mishap.
type givenPaths struct {
	paths             []string
	isLogDir, isFiles bool
}

// waysToGive returns the log dir, the partition and its logs, as far as they exist.
func (h mishap) waysToGive() (all []givenPaths) {
	logDir := filepath.Dir(h.partition)
	if h.isArchive {
		archive := filepath.Join(h.TempDir(), "data.tar.zst")
		filetest.Must(h.T, fixture.Pack(archive, logDir))
		return []givenPaths{{paths: []string{archive}}}
	}
	if !h.isCopy {
		all = append(all, givenPaths{paths: []string{logDir}, isLogDir: true})
	}
	all = append(all, givenPaths{paths: []string{h.partition}})
	if logs, _ := filepath.Glob(filepath.Join(h.partition, "*.log")); logs != nil && !h.ofIndex {
		all = append(all, givenPaths{paths: logs, isFiles: true})
	}
	return all
}

// logWithAccident returns the last of some logs that begins no later than the affected offset.
func (h mishap) logWithAccident(logs []string) string {
	i, found := slices.BinarySearch(logs, h.file(h.offset, ".log"))
	if !found {
		i--
	}
	return logs[i]
}

// checkModes compares the exit code of each mode with that of sanity-check. The modes run at the same time, because beside a
// running broker, each rereads a damaged batch for a second.
func (h mishap) checkModes(modes []mode) {
	var runs sync.WaitGroup
	defer runs.Wait()
	ofPartition := 0
	for _, in := range h.waysToGive() {
		want, found := cmdtest.ExitAndOutput(h.T, "sanity-check", in.paths...)
		if !in.isFiles {
			ofPartition = want
		} else if (want == 3) != (ofPartition == 3) {
			h.Errorf("sanity-check exits with %d for the partition, but with %d for all its logs:\n%s", ofPartition, want, found)
		}
		for _, m := range modes {
			missesAccident := h.ofIndex && !m.readsIndexes || h.ofRecords && m.onlyHeaders
			if missesAccident || m.needsLogDir && !in.isLogDir || m.needsDir && in.isFiles {
				continue
			}
			paths := in.paths
			if m.takesOnePath && in.isFiles {
				paths = []string{h.logWithAccident(paths)}
			}
			if m.takesPairs {
				paths = slices.Repeat(paths, 2)
			}
			runs.Go(func() {
				exit, said := cmdtest.ExitAndOutput(h.T, strings.Replace(m.line, lostOffset, fmt.Sprint(h.offset), 1), paths...)
				if isPastEnd := exit == 4 && want == 0 && strings.Contains(m.line, lostOffset); exit != want && !isPastEnd {
					h.Errorf("%s %s exits with %d:\n%s\nbut sanity-check with %d:\n%s", m.line, filepath.Base(paths[0]), exit, said[max(0, len(said)-600):], want, found)
				}
			})
		}
	}
}

func (h mishap) checkOtherLaws() {
	if h.isCopy || h.isArchive {
		return
	}
	logDir := filepath.Dir(h.partition)
	want, found := cmdtest.ExitAndOutput(h.T, starters[0], logDir)
	for _, line := range starters[1:] {
		if exit, said := cmdtest.ExitAndOutput(h.T, line, logDir); exit != want && h.surroundings.name != "running" {
			h.Errorf("%s exits with %d:\n%s\nbut %s with %d:\n%s", line, exit, said, starters[0], want, found)
		}
	}
	if checked, _ := cmdtest.ExitAndOutput(h.T, "sanity-check", logDir); checked != 0 {
		return
	}
	for _, line := range collectors {
		if exit, said := cmdtest.ExitAndOutput(h.T, line, logDir); exit == 2 || exit == 3 {
			h.Errorf("%s exits with %d, although sanity-check passes:\n%s", line, exit, said)
		}
	}
}

func TestEveryCommandHasALawAboutItsVerdict(t *testing.T) {
	lines := slices.Concat(cmdtest.ReadNoPartition, starters, collectors)
	for _, m := range modes {
		lines = append(lines, m.line)
	}
	for _, r := range replays {
		lines = append(lines, r.mode.line)
	}
	for _, command := range cmd.NewRootCommand(cmd.Streams{}).Commands() {
		if !slices.ContainsFunc(lines, func(line string) bool { return strings.Fields(line)[0] == command.Name() }) {
			t.Errorf("add %s to the modes", command.Name())
		}
	}
}

func TestEveryReaderExitsAsSanityCheck(t *testing.T) {
	for seed := range fixture.Seeds(t, uint64(len(accidents)*len(situations))) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			var topics sync.WaitGroup // unlike t.Parallel, this lets more of them wait than there are cores
			defer topics.Wait()
			for _, r := range replays {
				check := func(t *testing.T) { drawMishap(t, seed, r.topic, &r.record).checkModes([]mode{r.mode}) }
				topics.Go(func() { t.Run(r.topic, check) })
			}
			ordinary := drawMishap(t, seed, "drawn", nil)
			ordinary.checkModes(modes)
			ordinary.checkOtherLaws()
		})
	}
}
