package situation

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// files maps paths below a folder to their content.
type files map[string]string

const firstLog = "00000000000000000100.log"

// factsOf writes a partition whose log begins at offset 100, and some other files. It returns the partition's facts,
// which must be the same whether the partition is opened by itself or through the folder.
func factsOf(t *testing.T, partition string, other files) Facts {
	t.Helper()
	root := writeFolder(t, partition, other)
	named, err := logdir.NewFS(t.Context(), logdir.FSOptions{}).Partition(filepath.Join(root, partition))
	if err != nil {
		t.Fatal(err)
	}
	known := Of(named)
	for _, ref := range logdir.NewFS(t.Context(), logdir.FSOptions{}).ListLogDir(root).Partitions {
		if p, err := ref.Open(); err != nil || ref.Path == named.Path && Of(p) != known {
			t.Errorf("through its folder: %+v, %v; by itself: %+v", Of(p), err, known)
		}
	}
	return known
}

func writeFolder(t *testing.T, partition string, other files) (root string) {
	t.Helper()
	root = t.TempDir()
	if err := os.Mkdir(filepath.Join(root, partition), 0o777); err != nil {
		t.Fatal(err)
	}
	if _, isGiven := other[partition+"/"+firstLog]; !isGiven {
		other[partition+"/"+firstLog] = ""
	}
	for name, content := range other {
		path := filepath.Join(root, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(content), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	return root
}

const (
	noLines   = "0\n0\n"
	lineAt150 = "0\n1\norders 0 150\n"
	deleted   = "orders-0.0123456789abcdef0123456789abcdef-delete"
)

func TestPlace(t *testing.T) {
	for _, c := range []struct {
		name, partition string
		other           files
		want            Place
		open, closed    bool
	}{
		{"a folder of fixtures", "orders-0", files{}, Copy, false, false},
		{"fixtures with a log start", "orders-0", files{"log-start-offset-checkpoint": lineAt150}, Copy, false, false},
		{"fixtures with a metadata log", "orders-0", files{"__cluster_metadata-0/" + firstLog: ""}, Copy, false, false},
		{"a backup inside a log dir", "backup", files{".kafka_cleanshutdown": ""}, Copy, false, false},
		{"only formatted", "orders-0", files{"meta.properties": "version=0\nbroker.id=1\n"}, Crashed, true, false},
		{"a crash", "orders-0", files{"recovery-point-offset-checkpoint": noLines}, Crashed, true, false},
		{"only high watermarks", "orders-0", files{"replication-offset-checkpoint": noLines}, Crashed, true, false},
		{"a lock that nobody holds", "orders-0", files{".lock": ""}, Crashed, true, false},
		{"a clean shutdown", "orders-0", files{".kafka_cleanshutdown": ""}, CleanShutdown, false, true},
		{"deleted before a clean shutdown", deleted, files{".kafka_cleanshutdown": ""}, CleanShutdown, true, false},
	} {
		known := factsOf(t, c.partition, c.other)
		if known.Place.Value != c.want || known.Open() != c.open || known.Closed() != c.closed {
			t.Errorf("%s: %+v", c.name, known)
		}
	}
}

func TestCleanedTo(t *testing.T) {
	const cleaner = "cleaner-offset-checkpoint"
	for _, c := range []struct {
		name, partition string
		other           files
		want            Fact[int64]
	}{
		{"a copy", "orders-0", files{}, Fact[int64]{}},
		{"a line", "orders-0", files{cleaner: lineAt150}, Fact[int64]{150, CheckpointLine}},
		{"never cleaned", "orders-0", files{cleaner: noLines}, Fact[int64]{0, NoCheckpointLine}},
		{"a damaged checkpoint", "orders-0", files{cleaner: "x"}, Fact[int64]{}},
		{"a directory without a partition's name", "backup", files{cleaner: lineAt150}, Fact[int64]{}},
		{"the line of a successor", deleted, files{cleaner: lineAt150}, Fact[int64]{}},
	} {
		if got := factsOf(t, c.partition, c.other).CleanedTo; got != c.want {
			t.Errorf("%s: %+v, want %+v", c.name, got, c.want)
		}
	}
}

func TestRenamedFileIsACopy(t *testing.T) {
	root := t.TempDir()
	if err := os.WriteFile(filepath.Join(root, ".kafka_cleanshutdown"), nil, 0o666); err != nil {
		t.Fatal(err)
	}
	p := logdir.NewFS(t.Context(), logdir.FSOptions{}).ListLogDir(root).Absent(logdir.PartitionDir{Topic: "orders"})
	renamed := logdir.ParseName(firstLog) // as for a file that the user gave, whose offset comes from its content
	renamed.Renamed = true
	for _, c := range []struct {
		name     logdir.Name
		want     Place
		isClosed bool
	}{
		{logdir.ParseName(firstLog), CleanShutdown, true},
		{logdir.ParseName(firstLog + ".deleted"), CleanShutdown, true},
		{logdir.ParseName("leader-epoch-checkpoint"), CleanShutdown, true},
		{logdir.ParseName("capture.log"), Copy, false},
		{renamed, Copy, false},
		{logdir.ParseName("00000000000000000100-3D5kdb0cQlOLVzmVvQ9zMw.log"), Copy, true},
	} {
		if got := OfFile(&logdir.Entry{ParsedName: c.name}, p); got.Place.Value != c.want || got.Closed() != c.isClosed {
			t.Errorf("%+v: got %+v", c.name, got)
		}
	}
}

func targetAt(t *testing.T, path ...string) *logdir.Target {
	t.Helper()
	target, err := logdir.NewFS(t.Context(), logdir.FSOptions{}).Open(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	return target
}

func TestPlaceOfTarget(t *testing.T) {
	root := writeFolder(t, "orders-0", files{
		".kafka_cleanshutdown": "", "recovery-point-offset-checkpoint": noLines, "orders-0/capture.log": "", "backup/" + firstLog: "",
	})
	for name, want := range map[string]Place{
		".":                                CleanShutdown,
		"recovery-point-offset-checkpoint": CleanShutdown,
		"orders-0":                         CleanShutdown,
		"orders-0/" + firstLog:             CleanShutdown,
		"orders-0/capture.log":             Copy,
		"backup":                           Copy,
		"backup/" + firstLog:               Copy,
	} {
		if got := PlaceOfTarget(targetAt(t, root, name)).Value; got != want {
			t.Errorf("%s: place %d, want %d", name, got, want)
		}
	}
}

func TestARemotePartitionIsAClosedCopy(t *testing.T) {
	p := targetAt(t, writeFolder(t, "orders-0", files{"recovery-point-offset-checkpoint": noLines}), "orders-0").Partition
	p.Remote = new(logdir.RemoteFolder)
	if known := Of(p); !known.InCopy() || !known.Closed() {
		t.Errorf("%+v", known)
	}
}

func TestWhatStartupRecovers(t *testing.T) {
	const points = "recovery-point-offset-checkpoint"
	const journal = logdir.GraylogTopic + "-0"
	for _, c := range []struct {
		name, partition     string
		other               files
		hasCrashed, isInUse bool
	}{
		{"a crash", "orders-0", files{points: noLines}, true, true},
		{"a clean shutdown", "orders-0", files{".kafka_cleanshutdown": ""}, false, true},
		{"a folder of fixtures", "orders-0", files{}, false, false},
		{"a deleted partition", deleted, files{points: noLines}, false, true},
		{"a backup inside a log dir", "backup", files{points: noLines}, false, true},
		{"Graylog's journal", journal, files{points: noLines}, false, true},
		{"Graylog's journal without a checkpoint", journal, files{}, false, true},
	} {
		root := writeFolder(t, c.partition, c.other)
		hasCrashed, isInUse := HasCrashed(targetAt(t, root, c.partition).Partition), IsInUse(logdir.Disk.ListLogDir(root))
		if hasCrashed != c.hasCrashed || isInUse != c.isInUse {
			t.Errorf("%s: has crashed: %t, is in use: %t", c.name, hasCrashed, isInUse)
		}
	}
	if HasCrashed(nil) {
		t.Error("a missing partition has crashed")
	}
}

func TestRecoveryPoint(t *testing.T) {
	const points = "recovery-point-offset-checkpoint"
	for name, c := range map[string]struct {
		other files
		want  Fact[int64]
	}{
		"no checkpoint":        {files{}, Fact[int64]{}},
		"a line":               {files{points: lineAt150}, Fact[int64]{150, CheckpointLine}},
		"no line":              {files{points: noLines}, Fact[int64]{0, NoCheckpointLine}},
		"a damaged checkpoint": {files{points: "x"}, Fact[int64]{0, NoCheckpointLine}},
	} {
		if got := factsOf(t, "orders-0", c.other).RecoveryPoint; got != c.want {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
	}
}
