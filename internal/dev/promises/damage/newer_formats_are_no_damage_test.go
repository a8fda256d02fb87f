package damage

import (
	"bytes"
	"encoding/binary"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
	"github.com/kafsck/kafsck/internal/kafka/topics/cluster"
)

// exampleWith returns an intact copy of the example, whose cluster has finalized a feature.
func exampleWith(t *testing.T, feature string, level int16) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "data")
	if err := os.CopyFS(dir, os.DirFS(filepath.Join(fixture.Root(), "example"))); err != nil {
		t.Fatal(err)
	}
	if code, said := cmdtest.RunOn(t, dir, "rebuild-index --only-damaged --in-place DIR"); code != cmdtest.ExitOK {
		t.Fatal(said)
	}
	changeFiles(t, dir, "__cluster_metadata-0/*.log", func(log []byte) []byte {
		log, _ = cluster.AppendRecords(log, 57, 1, 1, []cluster.Record{cluster.FeatureRecord(feature, level)})
		return log
	})
	return dir
}

func changeFiles(t *testing.T, dir, pattern string, change func([]byte) []byte) {
	t.Helper()
	paths, _ := filepath.Glob(filepath.Join(dir, pattern))
	if paths == nil {
		t.Fatalf("no file is named %s", pattern)
	}
	for _, path := range paths {
		data, err := os.ReadFile(path)
		if err == nil {
			err = os.WriteFile(path, change(data), 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

func replacing(old, with string) func([]byte) []byte {
	return func(data []byte) []byte { return bytes.Replace(data, []byte(old), []byte(with), 1) }
}

// newerFormats are what a later release might write. No release does so far.
var newerFormats = map[string]func([]byte) []byte{
	"orders-0/*128.log": func(log []byte) []byte {
		for at := 0; at < len(log); at += 12 + int(binary.BigEndian.Uint32(log[at+8:])) {
			log[at+16] = 3
		}
		return log
	},
	"orders-1/*.index": func(index []byte) (wide []byte) {
		for entry := range slices.Chunk(index, 8) {
			wide = slices.Concat(wide, entry[:4], make([]byte, 4), entry[4:])
		}
		return wide
	},
	"orders-0/*.snapshot":               replacing("\x00\x01", "\x00\x02"),
	"orders-0/leader-epoch-checkpoint":  replacing("0\n", "1\n"),
	"re*-offset-checkpoint":             replacing("0\n", "1\n"),
	"meta.properties":                   replacing("version=1", "version=2"),
	"__cluster_metadata-0/quorum-state": replacing(`"data_version":`, `"data_version":2`),
}

var writers = []string{
	"repair --apply --keep-in OUT DIR", "rebuild-index --all --in-place DIR", "rebuild-index --all --out-dir OUT DIR",
	"salvage --heal --out-dir OUT DIR", "rebuild-metadata --out-dir OUT DIR", "usage --free 1GB DIR",
}

func TestNewerFormatsAreNeitherDamagedNorRewritten(t *testing.T) {
	for pattern, change := range newerFormats {
		known, newer := exampleWith(t, "metadata.version", 33), exampleWith(t, "metadata.version", 34)
		changeFiles(t, known, pattern, change)
		changeFiles(t, newer, pattern, change)
		if code, said := cmdtest.RunOn(t, known, "sanity-check DIR"); code != cmdtest.ExitDamage {
			t.Errorf("%s in a known release: exit %d\n%s", pattern, code, said)
		}
		before, _ := fixture.HashTree(newer)
		for _, line := range []string{"status DIR", "sanity-check DIR", "repair DIR"} {
			if code, said := cmdtest.RunOn(t, newer, line); code != cmdtest.ExitFailed || !strings.Contains(said, "may be a format of metadata.version 34") || strings.Contains(said, "state   damaged") {
				t.Errorf("%s, %s: exit %d\n%s", pattern, line, code, said)
			}
		}
		for _, line := range []string{"status --quick DIR", "recovery DIR", "dump DIR", "index DIR/orders-1", "cluster DIR", "transactions DIR"} {
			if code, said := cmdtest.RunOn(t, newer, line); code == cmdtest.ExitDamage {
				t.Errorf("%s, %s: exit %d\n%.2000s", pattern, line, code, said)
			}
		}
		for _, line := range writers[:2] {
			cmdtest.RunOn(t, newer, line)
		}
		if after, _ := fixture.HashTree(newer); !maps.Equal(before, after) {
			t.Errorf("%s: files have changed", pattern)
		}
	}
}

func TestTheIndexCacheOfANewerClusterIsNotDamaged(t *testing.T) {
	for level, want := range map[int16]int{33: cmdtest.ExitDamage, 34: cmdtest.ExitFailed} {
		dir := exampleWith(t, "metadata.version", level)
		wideEntry := []byte{0, 0, 0, 10, 0, 0, 0, 0, 0, 0, 0x13, 0x88}
		filetest.Saved(t, filepath.Join(dir, "remote-log-index-cache", "0_kQ4aofEEQCa2bRgcXdQe3w.index"), wideEntry)
		for _, line := range []string{"sanity-check DIR", "status DIR"} {
			if code, said := cmdtest.RunOn(t, dir, line); code != want {
				t.Errorf("level %d, %s: exit %d\n%s", level, line, code, said)
			}
		}
	}
}

func TestEveryCommandNamesANewerCluster(t *testing.T) {
	dir := exampleWith(t, "share.version", 3)
	for _, line := range []string{
		"status DIR", "status -f json DIR", "sanity-check DIR/orders-0", "recovery DIR", "dump DIR/orders-0/00000000000000000000.log", "index DIR/orders-0",
		"lookup --offset 5 DIR/orders-0", "transactions DIR", "cluster DIR", "usage DIR", "compare DIR/orders-0 DIR/orders-0",
		"scrub --state OUT DIR", "report --out OUT DIR", "repair DIR", "rebuild-index DIR/orders-0", "rebuild-metadata DIR", "salvage --records 0 DIR/orders-0",
	} {
		if code, said := cmdtest.RunOn(t, dir, line); code != cmdtest.ExitOK || !strings.Contains(said, "share.version 3 is newer than Kafka 4.4") {
			t.Errorf("%s: exit %d\n%.2000s", line, code, said)
		}
	}
}

func TestWritersNeedTheFlagInANewerCluster(t *testing.T) {
	dir := exampleWith(t, "future.version", 1)
	for _, line := range writers {
		if code, said := cmdtest.RunOn(t, dir, line); code != cmdtest.ExitFailed || !strings.Contains(said, "--allow-newer") {
			t.Errorf("%s: exit %d\n%s", line, code, said)
		}
		if code, said := cmdtest.RunOn(t, dir, line+" --allow-newer"); code != cmdtest.ExitOK && code != cmdtest.ExitNotFound {
			t.Errorf("%s --allow-newer: exit %d\n%s", line, code, said)
		}
	}
	changeFiles(t, dir, "orders-1/*132.index", func([]byte) []byte { return []byte("garbage") })
	if _, said := cmdtest.RunOn(t, dir, "repair --allow-newer DIR"); !strings.Contains(said, "--apply") || strings.Count(said, "--allow-newer") != 1 {
		t.Errorf("the plan doesn't repeat the flag:\n%s", said)
	}
	cmdtest.RunOn(t, dir, writers[0]+" --allow-newer")
	if code, said := cmdtest.RunOn(t, dir, "status DIR"); code != cmdtest.ExitOK {
		t.Errorf("after the repair: exit %d\n%s", code, said)
	}
}

func TestDamageStaysDamageBesideANewerCluster(t *testing.T) {
	newer := exampleWith(t, "metadata.version", 34)
	changeFiles(t, newer, "orders-0/*128.log", func(log []byte) []byte { log[100]++; return log })
	changeFiles(t, newer, "replication-offset-checkpoint", func(data []byte) []byte { return make([]byte, len(data)) })
	if _, said := cmdtest.RunOn(t, newer, "sanity-check DIR"); !strings.Contains(said, "batch-crc-mismatch") || !strings.Contains(said, "checkpoint-malformed") {
		t.Errorf("in the newer cluster:\n%s", said)
	}
	other := exampleWith(t, "confluent.metadata.version", 127)
	changeFiles(t, other, "meta.properties", replacing("cluster.id=M", "cluster.id=N"))
	changeFiles(t, other, "orders-1/*.index", newerFormats["orders-1/*.index"])
	if _, said := cmdtest.RunOn(t, other, "sanity-check DIR/orders-1 "+newer+"/orders-1"); strings.Contains(said, "unsupported") || !strings.Contains(said, "index-") {
		t.Errorf("in another cluster:\n%s", said)
	}
}
