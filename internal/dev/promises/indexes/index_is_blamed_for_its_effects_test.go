//go:build unix

package indexes

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
	"github.com/kafsck/kafsck/internal/finding"
)

// mendsIndex expects that status advises one rebuild, after which the broker may start.
func mendsIndex(t *testing.T, what string, args ...string) {
	t.Helper()
	v := cmdtest.VerdictOn(t, args...)
	if v.Start == "yes" || !strings.HasPrefix(v.Command, "kafsck rebuild-index") {
		t.Fatalf("%s: %+v", what, v)
	}
	cmdtest.MustDo(t, v.Command)
	if after := cmdtest.VerdictOn(t, args...); after.Problems > 0 {
		t.Fatalf("%s: after %s: %+v", what, v.Command, after)
	}
}

// Whatever a wrong index does to a start, the advice is to rebuild it.
func TestAnIndexIsBlamedForWhatItCauses(t *testing.T) {
	dir := filepath.Join(fixture.Copy(t, "kafka-4.4.0/closed"), "many-0")
	active := filepath.Join(dir, "00000000000000001800.index")
	sound, err := os.ReadFile(active)
	if err != nil {
		t.Fatal(err)
	}
	for _, depth := range []string{"--full", "--quick"} {
		for bit := range 32 {
			data := slices.Clone(sound)
			data[len(data)-1-bit/8] ^= 1 << (bit % 8)
			filetest.Put(t, active, data)
			mendsIndex(t, fmt.Sprint(depth, " bit ", bit), depth, dir)
		}
		filetest.Put(t, active, slices.Concat(sound, sound[len(sound)-8:]))
		mendsIndex(t, depth+" the last entry twice", depth, dir)
		for name, size := range map[string]int64{"0450.timeindex": 12, "1800.timeindex": 12, "0900.index": 3 << 30, "1800.index": 3 << 30} {
			if err := os.Truncate(filepath.Join(dir, "0000000000000000"+name), size); err != nil {
				t.Fatal(err)
			}
			mendsIndex(t, depth+" "+name, depth, dir)
		}
	}
}

// withoutMetadata returns a log dir whose topics' own settings are unknown.
func withoutMetadata(t *testing.T) string {
	t.Helper()
	dir := fixture.Copy(t, "kafka-4.4.0/closed")
	filetest.Put(t, filepath.Join(dir, "meta.properties"), []byte("version=0\nbroker.id=1\n"))
	if err := os.RemoveAll(filepath.Join(dir, "__cluster_metadata-0")); err != nil {
		t.Fatal(err)
	}
	return dir
}

// Where a setting can't be seen, all advisers take the interval from the intact indexes.
func TestAdviceUsesTheIntervalOfTheIntactIndexes(t *testing.T) {
	zooKeeper, kraft, config := withoutMetadata(t), fixture.Copy(t, "kafka-4.4.0/closed"), filepath.Join(t.TempDir(), "server.properties")
	filetest.Put(t, config, []byte("log.index.interval.bytes=2000\nlog.dirs="+zooKeeper))
	segments, _ := filepath.Glob(kraft + "/many-0/0*") // for a topic without an interval of its own
	for _, path := range segments {
		filetest.Put(t, filepath.Join(kraft, "eight-0", filepath.Base(path)), filetest.Content(t, path))
	}
	cmdtest.MustDo(t, "kafsck rebuild-index --in-place --interval 1024 "+kraft+"/eight-0")
	for what, c := range map[string]struct{ index, flags string }{
		"the topic's, in ZooKeeper":         {zooKeeper + "/full-index-0/00000000000000000008.index", ""},
		"the topic's, beside the broker's":  {zooKeeper + "/full-index-0/00000000000000000008.index", " --config " + config},
		"the broker's, in a file not given": {kraft + "/eight-0/00000000000000000450.index", ""},
	} {
		want := filetest.Content(t, c.index)
		args := filepath.Dir(c.index) + c.flags
		for _, adviser := range []string{"status", "sanity-check", "rebuild-index", "repair"} {
			filetest.Put(t, c.index, []byte("corrupt"))
			if adviser == "repair" {
				cmdtest.MustDo(t, "kafsck repair "+args+" --apply --keep-in "+filepath.Join(t.TempDir(), "kept"))
			} else {
				cmdtest.MustDo(t, nextCommand(t, strings.Fields(adviser+" "+args)...))
			}
			if got := filetest.Content(t, c.index); !bytes.Equal(got, want) {
				t.Errorf("%s: %s gives %x, want %x", what, adviser, got, want)
			}
		}
	}
}

func TestAdviceEndsAfterTheIndexSizeWasLowered(t *testing.T) {
	dir, config := withoutMetadata(t), filepath.Join(t.TempDir(), "server.properties")
	partition := filepath.Join(dir, "many-0")
	filetest.Put(t, config, []byte("log.index.size.max.bytes=60\nlog.dirs="+dir))
	for _, name := range []string{"00000000000000001800.timeindex", "00000000000000001800.index", "00000000000000000450.index"} {
		filetest.Put(t, filepath.Join(partition, name), []byte("corrupt"))
	}
	mendsIndex(t, "a clean stop", "--config", config, partition)
	filetest.Put(t, filepath.Join(partition, "00000000000000000900.index"), []byte("corrupt"))
	cmdtest.MustDo(t, "kafsck repair --config "+config+" "+partition+" --apply --keep-in "+filepath.Join(t.TempDir(), "kept"))

	// A recovery needs smaller segments.
	out := filepath.Join(t.TempDir(), "out")
	cmdtest.MustDo(t, "kafsck salvage --config "+config+" "+partition+" --out-dir "+out)
	cmdtest.MustDo(t, "kafsck recovery --max-index-size 60 "+filepath.Join(out, "many-0"))
}

func TestAForeignIndexBesideAnEmptyLogProvesNoLoss(t *testing.T) {
	dir := fixture.Copy(t, "kafka-4.4.0/closed")
	partition := filepath.Join(dir, "many-0")
	foreign, _ := os.ReadFile(filepath.Join(partition, "00000000000000000000.index"))
	filetest.Put(t, filepath.Join(partition, "00000000000000002250.log"), nil)
	filetest.Put(t, filepath.Join(partition, "00000000000000002250.index"), foreign)
	mendsIndex(t, "an empty log", partition)
}

func TestADirectoryInPlaceOfAnIndexIsMovedAway(t *testing.T) {
	partition := filepath.Join(fixture.Copy(t, "kafka-4.4.0/closed"), "many-0")
	index := filepath.Join(partition, "00000000000000001800.index")
	if err := errors.Join(os.Remove(index), os.Mkdir(index, 0o755)); err != nil {
		t.Fatal(err)
	}
	if v := cmdtest.VerdictOn(t, partition); v.Start == "yes" || !strings.Contains(v.Command, "mv "+index) {
		t.Errorf("%+v", v)
	}
}

func TestConfigOfTheOriginalOnlyGivesSettingsToACopy(t *testing.T) {
	original, dir := fixture.Copy(t, "kafka-4.4.0/closed"), fixture.Copy(t, "kafka-4.4.0/closed")
	config := filepath.Join(t.TempDir(), "server.properties")
	for interval, want := range map[string]string{"700": "yes", "${env:INTERVAL}": "yes", "700 # bytes": "later"} {
		filetest.Put(t, config, []byte("log.dirs="+original+"\nlog.index.interval.bytes="+interval))
		if v := cmdtest.VerdictOn(t, "--config", config, dir); v.Start != want || v.Problems > 0 {
			t.Errorf("interval %s: %+v", interval, v)
		}
	}
}

// What a crash leaves at the end of the newest log doesn't stop the rebuild of its index.
func TestAnIndexIsRebuiltBesideTheTailOfACrash(t *testing.T) {
	dir := fixture.Copy(t, "kafka-4.4.0/closed")
	partition := filepath.Join(dir, "many-0")
	log, index := filepath.Join(partition, "00000000000000001800.log"), filepath.Join(partition, "00000000000000001800.index")
	whole, want := filetest.Content(t, log), filetest.Content(t, index)
	if err := os.Remove(filepath.Join(dir, ".kafka_cleanshutdown")); err != nil {
		t.Fatal(err)
	}
	exits := map[string]int{"zeros": 1} // they may have replaced batches
	for what, tail := range map[string][]byte{"zeros": make([]byte, 5000), "a part of a batch": whole[:100]} {
		filetest.Put(t, log, slices.Concat(whole, tail))
		for _, adviser := range []string{"sanity-check", "rebuild-index --only-damaged"} {
			filetest.Put(t, index, []byte("corrupt"))
			if next := nextCommand(t, append(strings.Fields(adviser), partition)...); !strings.HasPrefix(next, "kafsck status ") {
				t.Errorf("%s: %s advises %s, although startup rebuilds the index", what, adviser, next)
			}
			cmdtest.ExpectOutput(t, exits[what], "wrote 1 file", "rebuild-index", "--only-damaged", "--in-place", "--verify", partition)
			if got := filetest.Content(t, index); !bytes.Equal(got, want) {
				t.Errorf("%s: %s gives %x, want %x", what, adviser, got, want)
			}
		}
	}
}

// A real consumer missed committed records because of the first of these entries.
func TestCompactionExcusesNoImpossibleAbort(t *testing.T) {
	const dir = "a/after-compaction/d1"
	partition := filepath.Join(fixture.State(t, "groups", dir), dir, "__consumer_offsets-0")
	for what, c := range map[string]struct {
		base               string
		first, last, extra int64
	}{
		"a marker in a later segment":    {"000", 82, 500, 0},
		"a marker in a batch of data":    {"000", 80, 82, 0},
		"a start before the last marker": {"150", 86, 175, 0},
		"zeros after the entries":        {"150", 174, 175, indexfile.TxnEntrySize},
	} {
		entry := []byte{0, 0}
		for _, field := range []int64{6, c.first, c.last, c.last + 1} {
			entry = binary.BigEndian.AppendUint64(entry, uint64(field))
		}
		index := filepath.Join(partition, "00000000000000000"+c.base+".txnindex")
		filetest.Put(t, index, append(entry, make([]byte, c.extra)...))
		if faults := faultsIn(t, partition); !slices.Equal(faults[index], []finding.Code{finding.TxnIndexMismatch}) {
			t.Errorf("%s: %v", what, faults)
		}
		cmdtest.MustDo(t, nextCommand(t, "sanity-check", partition))
	}
}

// Kafka 4.4.0 doesn't start if zeros make the active index larger than segment.index.bytes.
func TestAdviceEndsForAnOversizedIndex(t *testing.T) {
	partition := filepath.Join(fixture.Copy(t, "kafka-4.4.0/closed"), "many-0")
	if err := os.Truncate(filepath.Join(partition, "00000000000000001800.index"), 20<<20); err != nil {
		t.Fatal(err)
	}
	mendsIndex(t, "20 MiB", partition)
}

func TestAForeignIndexProvesNoLossAgainstTheTimeIndex(t *testing.T) {
	const dir = "a/after/d1"
	partition := filepath.Join(fixture.State(t, "usage", dir), dir, "keyed-0")
	filetest.Put(t, filepath.Join(partition, "00000000000000000231.index"), filetest.Content(t, filepath.Join(partition, "00000000000000000588.index")))
	mendsIndex(t, "a segment that the cleaner emptied", partition)
}
