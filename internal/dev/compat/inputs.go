package compat

import (
	"bytes"
	"encoding/binary"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/recordbatch"
)

const (
	closed = "kafka-4.4.0/closed/"
	second = "/many-0/00000000000000000450" // a segment in the middle
	newest = "/many-0/00000000000000001800"

	hurtLog   = "n1/three-0/00000000000000000125.log"
	hurtIndex = "n1/three-1/00000000000000000000.index"
)

// faults are the damaged inputs: each is in a copy of many-0, below a directory of its own.
var faults = []struct {
	dir, file string
	change    func([]byte) []byte // nil removes the file
}{
	{"flipped", second + ".log", flip(20_000)},
	{"torn", newest + ".log", func(b []byte) []byte { return b[:len(b)-10] }},
	{"zeroed", second + ".log", func(b []byte) []byte { clear(b[8192:12288]); return b }},
	{"lost", second + ".log", nil},
	{"unindexed", second + ".index", nil},
	{"misindexed", second + ".index", flip(15)},
	{"holed", second + ".index", func(b []byte) []byte { return slices.Insert(b, 16, make([]byte, 16)...) }},
	{"timeholed", second + ".timeindex", func(b []byte) []byte { return slices.Insert(b, 24, make([]byte, 24)...) }},
	{"snapshot", "/many-0/00000000000000002250.snapshot", flip(3)},
	{"epochs", "/many-0/leader-epoch-checkpoint", flip(2)},
}

func flip(position int) func([]byte) []byte {
	return func(b []byte) []byte { b[position] ^= 4; return b }
}

// pad inserts zeros after the first batch of a log, and garbage after the second. Intact
// batches separate them, so each is a finding with its own code.
func pad(log []byte) []byte {
	endOf := func(position int) int {
		length := binary.BigEndian.Uint32(log[position+8:])
		return position + recordbatch.LogOverhead + int(length)
	}
	first := endOf(0)
	next := endOf(first)
	return slices.Concat(log[:first], make([]byte, 512), log[first:next], bytes.Repeat([]byte{0xff}, 512), log[next:])
}

// Calls returns the command lines of calls.txt.
func Calls(t *testing.T) (all []string) {
	t.Helper()
	for line := range strings.SplitSeq(string(read(t, testdata("calls.txt"))), "\n") {
		switch {
		case line == "" || strings.HasPrefix(line, "#"):
		case strings.Contains(line, "FAULT"):
			for _, f := range faults {
				all = append(all, strings.ReplaceAll(line, "FAULT", f.dir))
			}
		default:
			all = append(all, line)
		}
	}
	return all
}

func testdata(names ...string) string {
	return filepath.Join(fixture.Root(), "..", "internal", "dev", "compat", "testdata", filepath.Join(names...))
}

// EnterInputs changes to a new directory with everything that the calls name.
func EnterInputs(t *testing.T) {
	t.Helper()
	onlyLinux(t)
	t.Chdir(t.TempDir())
	for _, name := range []string{"many-0", "txn-0", "eight-0"} {
		check(t, fixture.CopyTo("good/"+name, closed+name))
	}
	check(t, fixture.CopyTo("legacy/none-0", "legacy/0.10.2.2/closed/none-0"))
	for _, f := range faults {
		check(t, fixture.CopyTo(f.dir+"/many-0", closed+"many-0"))
		if file := f.dir + f.file; f.change == nil {
			check(t, os.Remove(file))
		} else {
			write(t, file, f.change(read(t, file)))
		}
	}
	check(t, fixture.CopyTo("padded/many-0", closed+"many-0"))
	write(t, "padded"+second+".log", pad(read(t, "good"+second+".log")))
	check(t, fixture.StateTo(".", "kraft", "a/clean", "a/unclean-killed"))
	check(t, fixture.StateTo(".", "killed", "a-torn/torn", "a-torn/torn-recovered"))
	check(t, fixture.StateTo(".", "groups", "a/live"))
	check(t, fixture.StateTo(".", "usage", "a/before"))
	check(t, fixture.StateTo(".", "jbod", "a/moving-deleted-stopped"))
	for short, dir := range map[string]string{
		"n1": "kraft/a/clean/n1", "n2": "kraft/a/clean/n2", "n3": "kraft/a/clean/n3",
		"diverged": "kraft/a/unclean-killed/n1", "crashed": "killed/a-torn/torn/d1", "restarted": "killed/a-torn/torn-recovered/d1",
		"coordinator": "groups/a/live/d1", "full": "usage/a/before/d1", "disks": "jbod/a/moving-deleted-stopped",
	} {
		check(t, os.Rename(dir, short))
	}
	check(t, fixture.StateTo(".", "schemas", "a/data", "a/schemas.json"))
	check(t, os.CopyFS("rebuilt", os.DirFS("misindexed")))
	hurtBrokers(t, "hurt")
	write(t, "server.log", []byte(serverLog))
	write(t, "server.properties", []byte("node.id=1\nprocess.roles=broker,controller\nlog.dirs=n1\nlog.retention.ms=-1\n"))
	write(t, "image", slices.Concat(read(t, "good"+second+".log"), make([]byte, 4096), read(t, "good"+newest+".log")))
}

const serverLog = `[2026-01-05 03:12:45,120] ERROR Error while reading checkpoint file /data/orders-3/leader-epoch-checkpoint
java.io.IOException: Malformed line in checkpoint file [/data/orders-3/leader-epoch-checkpoint]: 0
[2026-01-05 03:12:45,130] ERROR Shutdown broker because all log dirs in /data have failed (kafka.log.LogManager)
`

// hurtBrokers copies n1 and n2 to dir, and damages n1 so that its repair needs a new
// directory, new files and a removal.
func hurtBrokers(t *testing.T, dir string) {
	t.Helper()
	for _, node := range []string{"n1", "n2"} {
		check(t, fixture.StateTo(dir, "kraft", "a/clean/"+node))
		check(t, os.Rename(dir+"/kraft/a/clean/"+node, dir+"/"+node))
		for _, preallocated := range []string{".index", ".timeindex"} {
			check(t, os.Truncate(dir+"/"+node+"/__cluster_metadata-0/00000000000000000000"+preallocated, 0))
		}
	}
	check(t, os.RemoveAll(dir+"/kraft"))
	check(t, os.RemoveAll(dir+"/n1/pair-0"))
	write(t, dir+"/"+hurtLog, flip(5000)(read(t, hurtLog)))
	write(t, dir+"/"+hurtIndex, []byte("no index entries"))
	write(t, dir+"/n1/recovery-point-offset-checkpoint", []byte("no checkpoint\n"))
}

func onlyLinux(t *testing.T) {
	t.Helper()
	if runtime.GOOS != "linux" {
		t.Skip("the releases were recorded on Linux")
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func read(t *testing.T, file string) []byte {
	t.Helper()
	data, err := os.ReadFile(file)
	check(t, err)
	return data
}

func write(t *testing.T, file string, data []byte) {
	t.Helper()
	check(t, os.WriteFile(file, data, 0o644))
}
