package promises

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/cmd"
	"github.com/kafsck/kafsck/internal/base/clock"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/zoo"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/internal/finding"
)

// These are the two laws about archives. packing_changes_no_verdict_long_test.go tries them on all inputs.

func TestPackingAStoppedBrokerChangesNoVerdict(t *testing.T) {
	checkPackingOfImages(t, "bank/streams44-03/data")
	checkPackingOfZoo(t, 60)
}

func TestAnArchiveShowsTheFaultsOfItsRunningBroker(t *testing.T) {
	checkArchivesOfRunningZoo(t, 20)
	checkArchivesOfRunningExample(t, 5)
}

func TestAnUnfinishedWriteInAnArchiveIsNoDamage(t *testing.T) {
	const watermarks = "replication-offset-checkpoint"
	logDir := filepath.Join(t.TempDir(), "data")
	must(t, fixture.CopyTree(logDir, filepath.Join(fixture.Root(), "example")))
	must(t, os.Remove(filepath.Join(logDir, ".kafka_cleanshutdown")))
	metadataLog := filepath.Join(logDir, "__cluster_metadata-0", logdir.FileName(0, logdir.KindLog))
	info, err := os.Stat(metadataLog)
	must(t, err)
	must(t, os.Truncate(metadataLog, info.Size()-1))
	removeMatching(t, filepath.Dir(metadataLog), "*.snapshot") // it would prove that the last batch was complete
	setTimes(t, logDir, packedAt, packedAt.Add(-time.Minute))
	must(t, os.Chtimes(filepath.Join(logDir, watermarks), time.Time{}, packedAt.Add(5*time.Second)))
	archive := writeArchive(t, "data.tar", tarOf(t, logDir, "."))
	if got := verdictOf(t, "cluster", archive); got.exit != 0 {
		t.Errorf("got exit code %d, want 0: %s", got.exit, got.notes)
	}
}

func checkPackingOfImages(t *testing.T, logDirs ...string) {
	for _, logDir := range logDirs {
		t.Run(logDir, func(t *testing.T) {
			t.Parallel()
			image, name := filepath.Split(logDir)
			path := filepath.Join(fixture.Incident(t, filepath.Clean(image)), name)
			shrinkPreallocation(t, path)
			checkPacking(t, path)
		})
	}
}

// shrinkPreallocation removes most of the zeros from the indexes of a real image, which would make its archive huge.
func shrinkPreallocation(t *testing.T, logDir string) {
	const size = 24_000 // a multiple of both sizes of entries
	indexes, err := fs.Glob(os.DirFS(logDir), "*/*index")
	must(t, err)
	for _, name := range indexes {
		path := filepath.Join(logDir, name)
		if info, err := os.Stat(path); err == nil && info.Size() > size {
			must(t, os.Truncate(path, size))
		}
	}
}

// checkPackingOfZoo gives the inputs in turn to a broker that has crashed, and to one that was shut down.
func checkPackingOfZoo(t *testing.T, every int) {
	for i, input := range sampleOfZoo(every) {
		t.Run(input.Name, func(t *testing.T) {
			t.Parallel()
			logDir := logDirAround(t, input.Write(t)[0])
			if i%2 == 0 {
				must(t, os.WriteFile(filepath.Join(logDir, ".kafka_cleanshutdown"), nil, 0o644))
			}
			checkPacking(t, logDir)
		})
	}
}

func checkPacking(t *testing.T, logDir string) {
	// As after cp -r, most files are a moment newer than their directory. Both formats make seconds of that moment.
	justBefore := packedAt.Add(-time.Millisecond)
	setTimes(t, logDir, justBefore, packedAt)
	must(t, os.Chtimes(filepath.Join(logDir, "meta.properties"), time.Time{}, justBefore))
	archives := []string{writeArchive(t, "data.tar", tarOf(t, logDir, ".")), writeArchive(t, "data.zip", zipOf(t, logDir))}
	for _, command := range []string{"status --all", "sanity-check", "transactions", "recovery"} {
		want := verdictOf(t, command, logDir)
		for _, archive := range archives {
			got := verdictOf(t, command, archive)
			if got.exit != want.exit || got.start != want.start || !maps.Equal(got.faults, want.faults) {
				t.Errorf("%s %s: got %+v, but %+v for the directory", command, filepath.Base(archive), got, want)
			}
		}
	}
}

// explainedByTiming are the only faults that an archive of a running broker may hide, and only in the newest segment,
// whose indexes may have been read later than its log.
var explainedByTiming = []finding.Code{finding.IndexBeyondLog, finding.TimeIndexOffsetOutOfRange, finding.TxnIndexMismatch}

func checkArchivesOfRunningZoo(t *testing.T, every int) {
	for _, input := range sampleOfZoo(every) {
		t.Run(input.Name, func(t *testing.T) {
			t.Parallel()
			checkArchiveOfRunning(t, logDirAround(t, input.Write(t)[0]))
		})
	}
}

// checkArchivesOfRunningExample deletes, empties and cuts each file of a real partition, which keeps its records forever.
func checkArchivesOfRunningExample(t *testing.T, every int) {
	example := filepath.Join(fixture.Root(), "example")
	files, err := fs.Glob(os.DirFS(example), "orders-1/0*")
	must(t, err)
	harms := []struct {
		name  string
		apply func(path string) error
	}{
		{"delete", os.Remove},
		{"empty", func(path string) error { return os.Truncate(path, 0) }},
		{"cut", func(path string) error { return os.Truncate(path, 10) }},
	}
	for n := 0; n < len(files)*len(harms); n += every {
		file, harm := files[n/len(harms)], harms[n%len(harms)]
		t.Run(harm.name+" "+file, func(t *testing.T) {
			t.Parallel()
			logDir := filepath.Join(t.TempDir(), "data")
			must(t, fixture.CopyTree(logDir, example))
			must(t, os.Remove(filepath.Join(logDir, ".kafka_cleanshutdown")))
			must(t, harm.apply(filepath.Join(logDir, file)))
			checkArchiveOfRunning(t, logDir)
		})
	}
}

// checkArchiveOfRunning compares what sanity-check finds beside an idle broker, and in an archive from the manual's recipe.
func checkArchiveOfRunning(t *testing.T, logDir string) {
	const watermarks = "replication-offset-checkpoint"
	locktest.Hold(t, logDir)
	setTimes(t, logDir, packedAt, packedAt.Add(-time.Minute))
	first := tarOf(t, logDir, ".")
	must(t, os.Chtimes(filepath.Join(logDir, watermarks), time.Time{}, packedAt.Add(5*time.Second)))
	archive := writeArchive(t, "data.tar", append(first, tarOf(t, logDir, watermarks)...))

	inArchive := verdictOf(t, "sanity-check", archive)
	if !strings.Contains(inArchive.notes, "was packed while its broker was running") {
		t.Fatalf("the archive isn't recognised: %s", inArchive.notes)
	}
	for fault, severity := range verdictOf(t, "sanity-check", logDir).faults {
		isShown := inArchive.faults[fault] == severity || inArchive.faults[fault] == "error"
		mayBeHidden := slices.Contains(explainedByTiming, fault.code) && isInNewestSegment(t, filepath.Join(logDir, fault.file))
		if !isShown && !mayBeHidden {
			t.Errorf("the archive hides the %s %+v", severity, fault)
		}
	}
}

func isInNewestSegment(t *testing.T, file string) bool {
	p, err := logdir.NewFS(t.Context(), logdir.FSOptions{}).Partition(filepath.Dir(file))
	must(t, err)
	return p.IsInNewestSegment(file)
}

// sampleOfZoo returns some of the inputs that are a partition by itself.
func sampleOfZoo(every int) (sample []zoo.Input) {
	for i, input := range slices.DeleteFunc(zoo.Inputs(), func(input zoo.Input) bool { return !input.Portable }) {
		if i%every == 0 {
			sample = append(sample, input)
		}
	}
	return sample
}

// logDirAround turns the directory that has a partition into the log dir of a broker with ZooKeeper, and returns it.
func logDirAround(t *testing.T, partition string) string {
	name, _ := logdir.ParsePartitionDir(filepath.Base(partition))
	logDir := filepath.Dir(partition)
	for file, content := range map[string]string{
		".lock":                         "",
		"meta.properties":               "version=0\nbroker.id=1\ncluster.id=MkU3OEVBNTcwNTJENDM2Qk\n",
		"replication-offset-checkpoint": fmt.Sprintf("0\n1\n%s %d 0\n", name.Topic, name.Partition),
	} {
		must(t, os.WriteFile(filepath.Join(logDir, file), []byte(content), 0o644))
	}
	return logDir
}

// faultInFile is a finding's code, with the path of its file below the log dir.
type faultInFile struct {
	code finding.Code
	file string
}

// verdict is a command's result without its advice, which depends on whether the files can be repaired in place.
type verdict struct {
	exit   int
	start  string
	faults map[faultInFile]string // the highest severity of each
	notes  string                 // stderr, which the laws don't compare
}

func verdictOf(t *testing.T, command, path string) verdict {
	return verdictWithin(clock.WithoutSleep(t.Context()), t, command, path)
}

func verdictWithin(ctx context.Context, t *testing.T, command string, paths ...string) verdict {
	var out, notes bytes.Buffer
	v := verdict{faults: map[faultInFile]string{}}
	v.exit = cmd.Run(ctx, append(strings.Fields(command+" -f json"), paths...), cmd.Streams{Out: &out, Err: &notes})
	v.notes = notes.String()
	for line := range bytes.Lines(out.Bytes()) {
		var object struct {
			Type, Severity, File string
			Code                 finding.Code
			Start                json.RawMessage
		}
		must(t, json.Unmarshal(line, &object))
		fault := faultInFile{object.Code, strings.TrimPrefix(object.File, paths[0])}
		isFault := object.Severity == "error" || object.Severity == "warning"
		if isFault && v.faults[fault] != "error" {
			v.faults[fault] = object.Severity
		}
		if object.Start != nil {
			v.start = string(object.Start)
		}
	}
	return v
}

// packedAt is an even second, at which the times of a zip advance.
var packedAt = time.Date(2026, 12, 25, 1, 0, 0, 0, time.UTC)

func setTimes(t *testing.T, root string, ofDirs, ofFiles time.Time) {
	must(t, filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir():
			return os.Chtimes(path, time.Time{}, ofDirs)
		}
		return os.Chtimes(path, time.Time{}, ofFiles)
	}))
}

// eachMember calls add for a file or directory in root, and for everything below it. A directory has no content.
func eachMember(t *testing.T, root, top string, add func(name string, info fs.FileInfo, content []byte)) {
	files := os.DirFS(root)
	must(t, fs.WalkDir(files, top, func(name string, entry fs.DirEntry, err error) error {
		must(t, err)
		info, err := entry.Info()
		must(t, err)
		var content []byte
		if !entry.IsDir() {
			content, err = fs.ReadFile(files, name)
		}
		add(name, info, content)
		return err
	}))
}

// tarOf returns what tar -C ROOT -c TOP writes, with times in whole seconds.
func tarOf(t *testing.T, root, top string) []byte {
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	eachMember(t, root, top, func(name string, info fs.FileInfo, content []byte) {
		header, err := tar.FileInfoHeader(info, "")
		must(t, err)
		header.Name = name
		header.ModTime = info.ModTime().Truncate(time.Second)
		must(t, w.WriteHeader(header))
		_, err = w.Write(content)
		must(t, err)
	})
	must(t, w.Close())
	return archive.Bytes()
}

// zipOf returns a zip of a directory, with times in steps of two seconds.
func zipOf(t *testing.T, root string) []byte {
	var archive bytes.Buffer
	w := zip.NewWriter(&archive)
	eachMember(t, root, ".", func(name string, info fs.FileInfo, content []byte) {
		if info.IsDir() {
			name += "/"
		}
		member, err := w.CreateHeader(&zip.FileHeader{Name: name, Modified: info.ModTime().Truncate(2 * time.Second)})
		must(t, err)
		_, err = member.Write(content)
		must(t, err)
	})
	must(t, w.Close())
	return archive.Bytes()
}

func writeArchive(t *testing.T, name string, content []byte) string {
	path := filepath.Join(t.TempDir(), name)
	must(t, os.WriteFile(path, content, 0o644))
	return path
}
