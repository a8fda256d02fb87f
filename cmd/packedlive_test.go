package cmd

import (
	"archive/tar"
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/kafsck/kafsck/internal/dev/fixture"
)

const (
	packedLiveNote = "was packed while its broker was running"
	watermarksFile = "data/replication-offset-checkpoint"
)

func runOnArchive(t *testing.T, line string, archive []byte) (said string, exit int) {
	var out bytes.Buffer
	exit = Run(t.Context(), append(strings.Fields(line), "-"), Streams{In: bytes.NewReader(archive), Out: &out, Err: &out})
	return out.String(), exit
}

// The broker was healthy, but rolled, deleted and compacted segments while tar read them.
func TestArchiveOfABusyBrokerRaisesNoAlarm(t *testing.T) {
	archive, err := os.ReadFile(filepath.Join(fixture.Root(), "incidents", "running.tar.xz"))
	if err != nil {
		t.Fatal(err)
	}
	for _, command := range []string{"status", "status --quick", "recovery", "sanity-check", "index", "groups"} {
		said, exit := runOnArchive(t, command, archive)
		if exit != 0 || !strings.Contains(said, packedLiveNote) {
			t.Errorf("%s: exit %d\n%s", command, exit, said)
		}
		for _, wrong := range []string{"start?  yes", "records-missing", "unclean shutdown", "locked out", "may skip", "stop the broker"} {
			if strings.Contains(said, wrong) {
				t.Errorf("%s says %q:\n%s", command, wrong, said)
			}
		}
	}
}

func TestWhatAnArchiveOfARunningBrokerExcuses(t *testing.T) {
	const (
		first  = "data/orders-1/00000000000000000000"
		closed = "data/orders-1/00000000000000000132"
		newest = "data/orders-1/00000000000000000264"
	)
	type change func(fstest.MapFS)
	nothing := func(fstest.MapFS) {}
	flip := func(name string, position int) change {
		return func(files fstest.MapFS) { files[name].Data[position] ^= 1 }
	}
	cut := func(name string) change {
		return func(files fstest.MapFS) { files[name].Data = files[name].Data[:500] }
	}
	remove := func(name string) change {
		return func(files fstest.MapFS) { delete(files, name) }
	}
	shutDown := func(files fstest.MapFS) { files["data/.kafka_cleanshutdown"] = &fstest.MapFile{} }
	expire := func(files fstest.MapFS) {
		files[first+".snapshot.deleted"] = &fstest.MapFile{}
		delete(files, closed+".log")
	}
	for _, c := range []struct {
		name    string
		newerBy time.Duration // the checkpoint, compared with its directory
		change  change
		exit    int
		want    string
	}{
		{"a power cut", 0, nothing, 3, "copy of a running broker"},
		{"a checkpoint that was edited days later", 72 * time.Hour, nothing, 3, "records-missing"},
		{"a clean shutdown", time.Minute, shutDown, 3, "records-missing"},
		{"a quick copy", time.Second, nothing, 0, packedLiveNote},
		{"a log that was being written", time.Hour, cut(newest + ".log"), 0, packedLiveNote},
		{"retention during the copy", time.Minute, expire, 0, "records-uncertain"},
		{"a lost segment", time.Minute, remove(closed + ".log"), 3, "records-missing"},
		{"a truncated closed segment", time.Minute, cut(closed + ".log"), 3, "log-torn-tail"},
		{"a wrong checksum", time.Minute, flip(newest+".log", 100), 3, "batch-crc-mismatch"},
		{"a wrong closed index", time.Minute, flip(closed+".index", 7), 3, "index-position-not-a-batch"},
	} {
		files := logDirBehindItsCheckpoint(t)
		files[watermarksFile].ModTime = files["data"].ModTime.Add(c.newerBy)
		c.change(files)
		var archive bytes.Buffer
		w := tar.NewWriter(&archive)
		if err := errors.Join(w.AddFS(files), w.Close()); err != nil {
			t.Fatal(err)
		}
		if said, exit := runOnArchive(t, "sanity-check", archive.Bytes()); exit != c.exit || !strings.Contains(said, c.want) {
			t.Errorf("%s: exit %d, want %d and %q:\n%s", c.name, exit, c.exit, c.want, said)
		}
		if said, exit := runOnArchive(t, "status", archive.Bytes()); exit != c.exit || strings.Contains(said, "start?  yes") {
			t.Errorf("%s: status exits with %d, want %d and no yes:\n%s", c.name, exit, c.exit, said)
		}
	}
}

// logDirBehindItsCheckpoint returns the intact partition of the example, with a high watermark past its end.
func logDirBehindItsCheckpoint(t *testing.T) fstest.MapFS {
	t.Helper()
	packedAt := time.Date(2026, 12, 25, 1, 0, 0, 0, time.UTC)
	files := fstest.MapFS{
		"data":         {Mode: fs.ModeDir, ModTime: packedAt},
		watermarksFile: {Data: []byte("0\n1\norders 1 320\n")},
	}
	example := os.DirFS(filepath.Join(fixture.Root(), "example"))
	names, _ := fs.Glob(example, "orders-1/*")
	for _, name := range append(names, "meta.properties", "cleaner-offset-checkpoint") {
		data, err := fs.ReadFile(example, name)
		if err != nil {
			t.Fatal(err)
		}
		files["data/"+name] = &fstest.MapFile{Data: data, ModTime: packedAt}
	}
	return files
}
