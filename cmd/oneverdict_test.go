package cmd_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// This is the law about the readers: each exits as sanity-check does about what it has read.

// askOtherQuestions are the commands whose exit code isn't a verdict about the logs of an ordinary partition.
var askOtherQuestions = []string{"status", "recovery", "repair", "report", "cluster", "groups", "usage", "rebuild-metadata"}

// reader says how a command reads a whole partition.
type reader struct {
	line         string
	readsIndexes bool
	needsLogDir  bool
}

var readers = map[string]reader{
	"sanity-check":  {line: "sanity-check -f json", readsIndexes: true},
	"dump":          {line: "dump --print-data-log", readsIndexes: true},
	"index":         {line: "index", readsIndexes: true},
	"rebuild-index": {line: "rebuild-index", readsIndexes: true},
	"salvage":       {line: "salvage --out-dir " + newPath},
	"transactions":  {line: "transactions"},
	"compare":       {line: "compare"},
	"lookup":        {line: "lookup"},
	"scrub":         {line: "scrub --bytes 1GB --state " + newPath, needsLogDir: true},
}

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
	must(v.T, err)
	must(v.T, os.WriteFile(v.file(base, suffix), change(content), 0o644))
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
	name    string
	ofIndex bool
	apply   func(*victim) (offset int64)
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
	{name: "a flipped bit", apply: func(v *victim) int64 {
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
		must(v.T, os.Truncate(v.file(v.newest(), ".log"), 1<<20))
		return v.end()
	}},
	{name: "a removed segment", apply: func(v *victim) int64 {
		base := v.middle()
		removeMatching(v.T, v.partition, batchtest.FileName(base, ".*"))
		return base
	}},
	{name: "no log at all", apply: func(v *victim) int64 {
		removeMatching(v.T, v.partition, "*.log")
		return v.middle()
	}},
	{name: "an emptied log", apply: func(v *victim) int64 {
		base := v.middle()
		return cutLog(v, base, len(v.batches[base]), 0)
	}},
	{name: "an emptied segment", apply: func(v *victim) int64 {
		base := v.bases[v.dice.IntN(len(v.bases)-1)]
		for _, suffix := range []string{".log", ".index", ".timeindex"} {
			must(v.T, os.Truncate(v.file(base, suffix), 0))
		}
		return base
	}},
	{name: "noise in an index", ofIndex: true, apply: func(v *victim) int64 {
		base := v.middle()
		v.edit(base, []string{".index", ".timeindex"}[v.dice.IntN(2)], func([]byte) []byte { return slices.Repeat([]byte{0x7f, 0x80}, 12) })
		return base
	}},
}

// situations turn a log dir without any files of a broker into the path that the commands get.
var situations = []struct {
	name     string
	isLogDir bool
	arrange  func(t *testing.T, logDir string) (path string)
}{
	{"a copy", false, func(_ *testing.T, logDir string) string { return filepath.Join(logDir, "drawn-0") }},
	{"an archive of a copy", false, packed},
	{"stopped", true, func(t *testing.T, logDir string) string { makeZooKeeperBroker(t, logDir); return logDir }},
	{"killed", true, killed},
	{"an archive of a killed broker", false, func(t *testing.T, logDir string) string { return packed(t, killed(t, logDir)) }},
	{"running", true, func(t *testing.T, logDir string) string { locktest.Hold(t, killed(t, logDir)); return logDir }},
}

func killed(t *testing.T, logDir string) string {
	makeZooKeeperBroker(t, logDir)
	must(t, os.Remove(filepath.Join(logDir, ".kafka_cleanshutdown")),
		os.WriteFile(filepath.Join(logDir, "recovery-point-offset-checkpoint"), []byte("0\n1\ndrawn 0 0\n"), 0o644))
	return logDir
}

func packed(t *testing.T, dir string) string {
	archive := filepath.Join(t.TempDir(), "data.tar.zst")
	must(t, fixture.Pack(archive, dir))
	return archive
}

func TestEveryReaderExitsAsSanityCheck(t *testing.T) {
	for _, command := range cmd.NewRootCommand(cmd.Streams{}).Commands() {
		name := command.Name()
		if _, isReader := readers[name]; !isReader && !slices.Contains(slices.Concat(readNoPartition, askOtherQuestions), name) {
			t.Errorf("add %s to the readers", name)
		}
	}
	for seed := range fixture.Seeds(t, uint64(len(accidents)*len(situations))) {
		harm := accidents[int(seed)%len(accidents)]
		where := situations[int(seed)/len(accidents)%len(situations)]
		t.Run(fmt.Sprint(seed, ", ", harm.name, ", ", where.name), func(t *testing.T) {
			t.Parallel()
			v := &victim{T: t, dice: rand.New(rand.NewPCG(seed, 1))}
			v.drawnLog = drawLog(v.dice)
			v.bases = v.bases[:len(v.batches)] // the newest log has batches
			v.partition = v.write(t)
			offset := harm.apply(v)
			path := where.arrange(t, filepath.Dir(v.partition))
			want, found := exitAndOutput(t, "sanity-check", path)
			for name, r := range readers {
				if harm.ofIndex && !r.readsIndexes || r.needsLogDir && !where.isLogDir {
					continue
				}
				args := []string{path}
				switch name {
				case "compare":
					args = append(args, path)
				case "lookup":
					args = append(args, "--offset", fmt.Sprint(offset))
				}
				exit, said := exitAndOutput(t, r.line, args...)
				if isPastEnd := name == "lookup" && exit == 4 && want == 0; exit != want && !isPastEnd {
					t.Errorf("%s exits with %d:\n%s\nbut sanity-check with %d:\n%s", name, exit, said[max(0, len(said)-600):], want, found)
				}
			}
		})
	}
}
