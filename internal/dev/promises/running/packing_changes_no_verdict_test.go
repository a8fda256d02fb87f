package running

import (
	"archive/zip"
	"bytes"
	"context"
	"encoding/json"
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
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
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
	filetest.Must(t, fixture.CopyTree(logDir, filepath.Join(fixture.Root(), "example")))
	filetest.Must(t, os.Remove(filepath.Join(logDir, ".kafka_cleanshutdown")))
	metadataLog := filepath.Join(logDir, "__cluster_metadata-0", logdir.FileName(0, logdir.KindLog))
	info, err := os.Stat(metadataLog)
	filetest.Must(t, err)
	filetest.Must(t, os.Truncate(metadataLog, info.Size()-1))
	filetest.RemoveMatching(t, filepath.Dir(metadataLog), "*.snapshot") // it would prove that the last batch was complete
	filetest.SetTimes(t, logDir, filetest.PackedAt, filetest.PackedAt.Add(-time.Minute))
	filetest.Must(t, os.Chtimes(filepath.Join(logDir, watermarks), time.Time{}, filetest.PackedAt.Add(5*time.Second)))
	archive := filetest.WriteArchive(t, "data.tar", filetest.TarOf(t, logDir, "."))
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
			filetest.ShrinkPreallocation(t, path)
			checkPacking(t, path)
		})
	}
}

// checkPackingOfZoo gives the inputs in turn to a broker that has crashed, and to one that was shut down.
func checkPackingOfZoo(t *testing.T, every int) {
	for i, input := range sampleOfZoo(every) {
		t.Run(input.Name, func(t *testing.T) {
			t.Parallel()
			logDir := filetest.LogDirAround(t, input.Write(t)[0])
			if i%2 == 0 {
				filetest.Must(t, os.WriteFile(filepath.Join(logDir, ".kafka_cleanshutdown"), nil, 0o644))
			}
			checkPacking(t, logDir)
		})
	}
}

func checkPacking(t *testing.T, logDir string) {
	// As after cp -r, most files are a moment newer than their directory. Both formats make seconds of that moment.
	justBefore := filetest.PackedAt.Add(-time.Millisecond)
	filetest.SetTimes(t, logDir, justBefore, filetest.PackedAt)
	filetest.Must(t, os.Chtimes(filepath.Join(logDir, "meta.properties"), time.Time{}, justBefore))
	archives := []string{filetest.WriteArchive(t, "data.tar", filetest.TarOf(t, logDir, ".")), filetest.WriteArchive(t, "data.zip", zipOf(t, logDir))}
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
			checkArchiveOfRunning(t, filetest.LogDirAround(t, input.Write(t)[0]))
		})
	}
}

// checkArchivesOfRunningExample deletes, empties and cuts each file of a real partition, which keeps its records forever.
func checkArchivesOfRunningExample(t *testing.T, every int) {
	example := filepath.Join(fixture.Root(), "example")
	files, err := fs.Glob(os.DirFS(example), "orders-1/0*")
	filetest.Must(t, err)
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
			filetest.Must(t, fixture.CopyTree(logDir, example))
			filetest.Must(t, os.Remove(filepath.Join(logDir, ".kafka_cleanshutdown")))
			filetest.Must(t, harm.apply(filepath.Join(logDir, file)))
			checkArchiveOfRunning(t, logDir)
		})
	}
}

// checkArchiveOfRunning compares what sanity-check finds beside an idle broker, and in an archive from the manual's recipe.
func checkArchiveOfRunning(t *testing.T, logDir string) {
	const watermarks = "replication-offset-checkpoint"
	locktest.Hold(t, logDir)
	filetest.SetTimes(t, logDir, filetest.PackedAt, filetest.PackedAt.Add(-time.Minute))
	first := filetest.TarOf(t, logDir, ".")
	filetest.Must(t, os.Chtimes(filepath.Join(logDir, watermarks), time.Time{}, filetest.PackedAt.Add(5*time.Second)))
	archive := filetest.WriteArchive(t, "data.tar", append(first, filetest.TarOf(t, logDir, watermarks)...))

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
	filetest.Must(t, err)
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
		filetest.Must(t, json.Unmarshal(line, &object))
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

// zipOf returns a zip of a directory, with times in steps of two seconds.
func zipOf(t *testing.T, root string) []byte {
	var archive bytes.Buffer
	w := zip.NewWriter(&archive)
	filetest.EachMember(t, root, ".", func(name string, info fs.FileInfo, content []byte) {
		if info.IsDir() {
			name += "/"
		}
		member, err := w.CreateHeader(&zip.FileHeader{Name: name, Modified: info.ModTime().Truncate(2 * time.Second)})
		filetest.Must(t, err)
		_, err = member.Write(content)
		filetest.Must(t, err)
	})
	filetest.Must(t, w.Close())
	return archive.Bytes()
}
