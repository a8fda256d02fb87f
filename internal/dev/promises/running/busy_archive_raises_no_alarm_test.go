package running

import (
	"archive/tar"
	"bytes"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/dev/fixture"
)

const (
	packedLiveNote = "was packed while its broker was running"
	checkOwnFiles  = "next: keep the broker running, and check its own files"
	watermarksFile = "data/replication-offset-checkpoint"
)

func runOnArchive(t *testing.T, line string, archive []byte) (said string, exit int) {
	var out bytes.Buffer
	exit = cmd.Run(t.Context(), append(strings.Fields(line), "-"), cmd.Streams{In: bytes.NewReader(archive), Out: &out, Err: &out})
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
		if strings.HasPrefix(command, "status") && !strings.Contains(said, "start?  not applicable") {
			t.Errorf("%s gives another answer:\n%s", command, said)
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
	all := func(changes ...change) change {
		return func(files fstest.MapFS) {
			for _, apply := range changes {
				apply(files)
			}
		}
	}
	shift := func(name string, by time.Duration) change {
		return func(files fstest.MapFS) { files[name].ModTime = files["data"].ModTime.Add(by) }
	}
	write := func(name, content string) change {
		return func(files fstest.MapFS) {
			files[name] = &fstest.MapFile{Data: []byte(content), ModTime: files["data"].ModTime}
		}
	}
	negate := func(name string) change {
		return func(files fstest.MapFS) { files[name].Data[0] |= 0x80 }
	}
	expiredBefore := write(first+".snapshot.deleted", "")
	compacted := write("data/cleaner-offset-checkpoint", "0\n1\norders 1 132\n")
	const endSnapshot, recoveryPoints = "data/orders-1/00000000000000000300.snapshot", "data/recovery-point-offset-checkpoint"
	flushed := all(write(recoveryPoints, "0\n1\norders 1 300\n"), shift("data/orders-1/partition.metadata", -time.Hour))
	rolled := shift(newest+".snapshot", time.Second)
	olderIndexes := all(shift(newest+".index", -time.Second), shift(newest+".timeindex", -time.Second))
	preallocated := func(files fstest.MapFS) {
		for _, name := range []string{newest + ".index", newest + ".timeindex"} {
			files[name].Data = append(files[name].Data, make([]byte, 240)...)
		}
	}
	abortPastEnd := write(newest+".txnindex", string(indexfile.AppendTxnEntry(nil,
		indexfile.TxnEntry{ProducerID: 7, FirstOffset: 305, LastOffset: 310, LastStableOffset: 311})))
	withoutPartition := func(files fstest.MapFS) {
		maps.DeleteFunc(files, func(name string, _ *fstest.MapFile) bool { return strings.HasPrefix(name, "data/orders-1/") })
	}
	vanished := all(flushed, shift(recoveryPoints, -time.Second), withoutPartition, write("data/other-0/00000000000000000000.log", ""))
	emptied := all(flushed, shift(recoveryPoints, -time.Second), withoutPartition, func(files fstest.MapFS) {
		files["data/orders-1"] = &fstest.MapFile{Mode: fs.ModeDir}
	})
	wrongNewestIndex := all(compacted, flip(newest+".index", 7))
	const mayBeChanged = "may have changed these segments"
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
		{"a difference that rounding explains", 2 * time.Second, nothing, 3, "records-missing"},
		{"files that were copied twice", time.Minute, shift("data/meta.properties", time.Minute), 3, "records-missing"},
		{"a quick copy", 3 * time.Second, nothing, 0, packedLiveNote},
		{"a log that was being written", time.Hour, cut(newest + ".log"), 0, packedLiveNote},
		{"a log behind an older snapshot", time.Minute, all(cut(newest+".log"), shift(endSnapshot, -time.Second)), 3, "records-missing"},
		{"a log behind a newer recovery point", time.Minute, all(cut(newest+".log"), flushed), 0, packedLiveNote},
		{"a log behind an older recovery point", time.Minute, all(cut(newest+".log"), flushed, shift(recoveryPoints, -time.Second)), 3, "records-missing"},
		{"a log that was rolled after it had been read", time.Minute, all(cut(closed+".log"), rolled), 0, "records-uncertain"},
		{"a log that was rolled before the copy", time.Minute,
			all(cut(closed+".log"), rolled, shift(closed+".timeindex", -time.Second)), 3, "log-torn-tail"},
		{"a log behind indexes that were trimmed before the copy", time.Minute, all(cut(newest+".log"), olderIndexes), 3, "records-missing"},
		{"a log behind mapped indexes that only look older", time.Minute, all(cut(newest+".log"), olderIndexes, preallocated), 0, packedLiveNote},
		{"a log behind a newer abort", time.Minute, abortPastEnd, 0, packedLiveNote},
		{"a log behind an older abort", time.Minute, all(abortPastEnd, shift(newest+".txnindex", -time.Second)), 3, "txnindex-mismatch"},
		{"a partition that is gone", time.Minute, vanished, 1, "records-uncertain"},
		{"a negative entry in the newest index", time.Minute, negate(newest + ".index"), 3, "index-offset-out-of-range"},
		{"retention during the copy", time.Minute, all(expiredBefore, remove(first+".log")), 0, "note records-uncertain"},
		{"retention that has left an older log", time.Minute, all(expiredBefore, remove(closed+".log")), 1, checkOwnFiles},
		{"a cut log, which retention can't cause", time.Minute, all(expiredBefore, cut(closed+".log")), 3, "log-torn-tail"},
		{"compaction during the copy", time.Minute, all(compacted, write(first+".log.cleaned", ""), remove(closed+".log")), 0, "note records-uncertain"},
		{"compaction without a trace", time.Minute, all(compacted, remove(closed+".log")), 1, "records-uncertain"},
		{"a negative entry in a compacted log", time.Minute, all(compacted, negate(closed+".index")), 3, "index-offset-out-of-range"},
		{"no log is left", time.Minute, all(compacted, remove(first+".log"), remove(closed+".log"), remove(newest+".log")), 3, "records-missing"},
		{"the newest log is gone, and only a newer file names its offsets", time.Minute,
			all(remove(newest+".log"), remove(newest+".timeindex"), remove(endSnapshot), write(newest+".index", "")), 3, "records-missing"},
		{"a topic that was deleted during the copy", time.Minute, all(remove(closed+".log"), func(files fstest.MapFS) {
			files[watermarksFile].Data = []byte("0\n0\n")
		}), 0, "records-uncertain"},
		{"a lost segment", time.Minute, remove(closed + ".log"), 3, "records-missing"},
		{"a lost segment needs the rescue", time.Minute, remove(closed + ".log"), 3, "next: kafsck repair --rescue --apply --keep-in OUT LOGDIR"},
		{"a directory that bsdtar didn't reach", time.Minute, emptied, 3, "bsdtar stops early"},
		{"an empty directory needs no rescue yet", time.Minute, emptied, 3, checkOwnFiles},
		{"a segment that was rolled and compacted", time.Minute, all(compacted, rolled, flip(closed+".index", 7)), 0, mayBeChanged},
		{"a segment that was only rolled", time.Minute, all(rolled, flip(closed+".index", 7)), 3, "index-position-not-a-batch"},
		{"a negative entry after a roll and compaction", time.Minute, all(compacted, rolled, negate(closed+".index")), 3, "index-offset-out-of-range"},
		{"a wrong checksum after a roll and compaction", time.Minute, all(compacted, rolled, flip(closed+".log", 100)), 3, "batch-crc-mismatch"},
		{"the newest segment was rolled and compacted", time.Minute, wrongNewestIndex, 0, mayBeChanged},
		{"the cleaner leaves the active segment alone", time.Minute, all(wrongNewestIndex, preallocated), 3, "index-position-not-a-batch"},
		{"no record follows the newest segment", time.Minute, all(wrongNewestIndex, func(files fstest.MapFS) {
			files[watermarksFile].Data = []byte("0\n1\norders 1 300\n")
		}), 3, "index-position-not-a-batch"},
		{"the newest indexes were trimmed before the copy", time.Minute, all(wrongNewestIndex, olderIndexes), 3, "index-position-not-a-batch"},
		{"a truncated closed segment", time.Minute, cut(closed + ".log"), 3, "log-torn-tail"},
		{"a wrong checksum", time.Minute, flip(newest+".log", 100), 3, "batch-crc-mismatch"},
		{"a wrong closed index", time.Minute, flip(closed+".index", 7), 3, "index-position-not-a-batch"},
	} {
		files := logDirBehindItsCheckpoint(t)
		files[watermarksFile].ModTime = files["data"].ModTime.Add(c.newerBy)
		c.change(files)
		archive := tarOfFiles(t, files)
		if said, exit := runOnArchive(t, "sanity-check", archive); exit != c.exit || !strings.Contains(said, c.want) {
			t.Errorf("%s: exit %d, want %d and %q:\n%s", c.name, exit, c.exit, c.want, said)
		}
		said, exit := runOnArchive(t, "status", archive)
		isNotApplicable := strings.Contains(said, "start?  not applicable")
		if exit != c.exit || strings.Contains(said, "start?  yes") || isNotApplicable != strings.Contains(said, packedLiveNote) {
			t.Errorf("%s: status exits with %d, want %d and no yes:\n%s", c.name, exit, c.exit, said)
		}
	}
}

// A busy broker changes its log dir all the time, so the recipe's second checkpoint may be just a moment newer than that.
func TestACheckpointThatIsSentTwiceShowsARunningBroker(t *testing.T) {
	first := logDirBehindItsCheckpoint(t)
	first[watermarksFile].ModTime = first["data"].ModTime.Add(-4 * time.Second)
	again := &fstest.MapFile{Data: first[watermarksFile].Data, ModTime: first["data"].ModTime.Add(time.Second)}
	archive := append(tarOfFiles(t, first), tarOfFiles(t, fstest.MapFS{watermarksFile: again})...)
	if said, exit := runOnArchive(t, "sanity-check", archive); exit != 0 || !strings.Contains(said, packedLiveNote) {
		t.Errorf("exit %d:\n%s", exit, said)
	}
}

func TestStatusNamesTheOffsetsThatAnArchiveCannotVouchFor(t *testing.T) {
	files := logDirBehindItsCheckpoint(t)
	files[watermarksFile].ModTime = files["data"].ModTime.Add(time.Minute)
	delete(files, "data/orders-1/00000000000000000000.log")
	said, exit := runOnArchive(t, "status", tarOfFiles(t, files))
	said = strings.Join(strings.Fields(said), " ")
	for _, want := range []string{"orders-1 records uncertain maybe 132", checkOwnFiles} {
		if exit != 1 || !strings.Contains(said, want) || strings.Contains(said, "healthy") {
			t.Errorf("exit %d, want 1 and %q: %s", exit, want, said)
		}
	}
}

func TestCompactionDoesNotExcuseTheOldestLogOfAnArchive(t *testing.T) {
	for log, want := range map[string]int{"00000000000000000000.log": 3, "00000000000000000132.log": 1} {
		files := logDirBehindItsCheckpoint(t)
		files[watermarksFile].ModTime = files["data"].ModTime.Add(time.Minute)
		delete(files, "data/orders-1/"+log)
		if said, exit := runOnArchive(t, "sanity-check --cleanup-policy compact", tarOfFiles(t, files)); exit != want {
			t.Errorf("without %s: exit %d, want %d:\n%s", log, exit, want, said)
		}
	}
}

func tarOfFiles(t *testing.T, files fstest.MapFS) []byte {
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	if err := errors.Join(w.AddFS(files), w.Close()); err != nil {
		t.Fatal(err)
	}
	return archive.Bytes()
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
