package logdir_test

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// write creates files of the given names below dir; a name that ends in "/" is a
// directory.
func write(t *testing.T, dir string, names ...string) string {
	t.Helper()
	for _, name := range names {
		path := filepath.Join(dir, filepath.FromSlash(name))
		if strings.HasSuffix(name, "/") {
			if err := os.MkdirAll(path, 0o755); err != nil {
				t.Fatal(err)
			}
			continue
		}
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(name), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// segmentsOf returns segments as lines of the form "base: log index …".
func segmentsOf(p *logdir.Partition) string {
	var b strings.Builder
	for _, s := range p.Segments {
		fmt.Fprintf(&b, "%d:", s.BaseOffset)
		for _, e := range []*logdir.Entry{s.Log, s.Index, s.TimeIndex, s.TxnIndex, s.Snapshot} {
			if e != nil {
				b.WriteString(" " + e.ParsedName.Kind.String())
			}
		}
		b.WriteByte('\n')
	}
	return b.String()
}

func names(entries []logdir.Entry) string {
	var s []string
	for _, e := range entries {
		s = append(s, e.Name)
	}
	return strings.Join(s, " ")
}

// TestRealStates lists log directories that real brokers left: nothing is unknown
// or unreadable, and every file is listed exactly once. (Someone put a notes.txt
// into two of them.)
func TestRealStates(t *testing.T) {
	dirs := 0
	for _, state := range []string{"jbod", "tiered"} {
		for _, path := range fixture.LogDirs(t, fixture.State(t, state)) {
			dirs++
			target, err := logdir.Disk.Open(path)
			if err != nil || target.LogDir == nil {
				t.Fatalf("%s: %+v %v", path, target, err)
			}
			d := target.LogDir
			if len(d.Partitions) == 0 || d.MetaProperties == nil || d.RecoveryPoints == nil || d.HighWatermarks == nil || d.LogStarts == nil || d.CleanerOffsets == nil {
				t.Errorf("%s: %+v", path, d)
			}
			if d.Issues != nil || d.UnknownDirs != nil || names(d.Other) != "" && names(d.Other) != "notes.txt" {
				t.Errorf("%s: issues %v, directories %v, files %v", path, d.Issues, d.UnknownDirs, d.Other)
			}
			for _, ref := range d.Partitions {
				checkRealPartition(t, ref)
			}
		}
	}
	if dirs < 7 {
		t.Errorf("only %d log directories", dirs)
	}
}

func checkRealPartition(t *testing.T, ref logdir.PartitionRef) {
	t.Helper()
	p, err := ref.Open()
	if err != nil {
		t.Error(err)
		return
	}
	if !p.HasName || p.ParsedName != ref.ParsedName || !p.ParsedName.Canonical || logdir.CheckTopic(p.ParsedName.Topic) != nil {
		t.Errorf("%s: %+v", p.Path, p.ParsedName)
	}
	if p.Issues != nil || p.OtherFiles != nil {
		t.Errorf("%s: issues %v, files %v", p.Path, p.Issues, p.OtherFiles)
	}
	var listed, there []string
	for _, e := range p.Files() {
		listed = append(listed, e.Path)
		if info, err := os.Stat(e.Path); err != nil || info.Size() != e.Size || !info.ModTime().Equal(e.ModTime) {
			t.Errorf("%s: %v", e.Path, err)
		}
		if !e.ParsedName.Canonical {
			t.Errorf("%s is not canonical", e.Path)
		}
	}
	entries, err := os.ReadDir(p.Path)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range entries {
		there = append(there, filepath.Join(p.Path, e.Name()))
	}
	if !slices.Equal(listed, there) {
		t.Errorf("listed %v\nthere %v", listed, there)
	}
}

func TestPartitionListing(t *testing.T) {
	dir := write(t, filepath.Join(t.TempDir(), "t-1"),
		"00000000000000000000.log", "00000000000000000000.index", "00000000000000000000.timeindex",
		"00000000000000000010.log", "00000000000000000010.txnindex", "00000000000000000010.snapshot",
		"9.index", "9223372036854775807.log", "00000000000000000011.snapshot",
		"00000000000000000010.log.deleted", "00000000000000000010.index.bak-20260102T030405Z",
		"10.log", "x.log", "notes", "leader-epoch-checkpoint", "partition.metadata", "partition.metadata.tmp",
		"00000000000000000005-0000000001.checkpoint", "00000000000000000005.log/", "dir/")
	p, err := logdir.Disk.Partition(dir)
	if err != nil {
		t.Fatal(err)
	}
	want := "0: .log .index .timeindex\n9: .index\n10: .log .txnindex .snapshot\n9223372036854775807: .log\n"
	if got := segmentsOf(p); got != want {
		t.Errorf("segments:\n%s", got)
	}
	if p.Segments[2].Log.Name != "00000000000000000010.log" {
		t.Errorf("%s is taken for the segment 10", p.Segments[2].Log.Name)
	}
	for got, want := range map[string]string{
		names(p.Snapshots):      "00000000000000000010.snapshot 00000000000000000011.snapshot",
		names(p.KRaftSnapshots): "00000000000000000005-0000000001.checkpoint",
		names(p.Leftovers):      "00000000000000000010.index.bak-20260102T030405Z 00000000000000000010.log.deleted partition.metadata.tmp",
		names(p.OtherFiles):     "10.log notes x.log",
		p.LeaderEpochs.Name:     "leader-epoch-checkpoint",
		p.Metadata.Path:         filepath.Join(dir, "partition.metadata"),
	} {
		if got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	var issues []string
	for _, i := range p.Issues {
		issues = append(issues, fmt.Sprintf("%d %s", i.Kind, strings.TrimPrefix(i.Error(), dir+string(filepath.Separator))))
	}
	slices.Sort(issues)
	wantIssues := []string{
		fmt.Sprintf("%d 00000000000000000005.log: this is a directory, but a partition should only contain files", logdir.NotAFile),
		fmt.Sprintf("%d dir: this is a directory, but a partition should only contain files", logdir.NotAFile),
		fmt.Sprintf("%d 10.log: means the same as 00000000000000000010.log, which is in use", logdir.SecondName),
	}
	if !slices.Equal(issues, wantIssues) {
		t.Errorf("issues %q", issues)
	}
}

// openDir lists a log directory.
func openDir(path string) (*logdir.Dir, error) {
	target, err := logdir.Disk.Open(path)
	if err != nil {
		return nil, err
	}
	return target.LogDir, nil
}

func TestDirListing(t *testing.T) {
	dir := write(t, t.TempDir(), "t-10/", "t-2/", "a.b-0/", "t-2.x-future/", "lost+found/", "remote-log-index-cache/",
		"meta.properties", ".lock", ".kafka_cleanshutdown", "bootstrap.checkpoint", "cleaner-offset-checkpoint.tmp", "readme", "t-3")
	d, err := openDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	var order []string
	for _, r := range d.Partitions {
		order = append(order, filepath.Base(r.Path))
	}
	if want := []string{"a.b-0", "t-2", "t-2.x-future", "t-10"}; !slices.Equal(order, want) {
		t.Errorf("order %v", order)
	}
	if names(d.UnknownDirs) != "lost+found" || d.RemoteIndexCache == nil || names(d.Leftovers) != "cleaner-offset-checkpoint.tmp" || names(d.Other) != "readme t-3" {
		t.Errorf("%+v", d)
	}
	if got := names(d.Files()); got != ".kafka_cleanshutdown .lock bootstrap.checkpoint cleaner-offset-checkpoint.tmp meta.properties readme t-3" {
		t.Errorf("files %s", got)
	}
}

// TestOpen checks the kind of various paths, and that paths stay as given.
func TestOpen(t *testing.T) {
	root := write(t, t.TempDir(),
		"kafka-logs-1/meta.properties", "kafka-logs-1/t-0/00000000000000000000.log", "kafka-logs-1/empty-3/",
		"fresh/t-0/partition.metadata", "odd/t-0/orders.log", "copied/00000000000000000000.log", "other/notes", "nothing/", "remote-log-index-cache/5_pNhtXwJcRoO8G_77LU2IGw.index",
		"logs-2/t-0/00000000000000000007.log", "closed/.kafka_cleanshutdown", "etc/dbus-1/session.conf", "etc/empty-1/", "var/lib/readme", "var/kafka/meta.properties", "orders-9/notes")
	t.Chdir(root)
	for path, want := range map[string]string{
		"kafka-logs-1":                    "dir kafka-logs-1 first t-0=empty-3",
		"./kafka-logs-1/":                 "dir ./kafka-logs-1/",
		"kafka-logs-1/t-0":                "partition t-0 kafka-logs-1/t-0/00000000000000000000.log",
		"kafka-logs-1/empty-3":            "partition empty-3",
		"fresh":                           "dir fresh",
		"logs-2":                          "dir logs-2",
		"odd":                             "dir odd",
		"closed":                          "dir closed",
		"etc/empty-1":                     "partition empty-1",
		"copied":                          "partition - copied/00000000000000000000.log",
		"./kafka-logs-1//meta.properties": "file ./kafka-logs-1//meta.properties",
		"other/notes":                     "file other/notes",
	} {
		target, err := logdir.Disk.Open(filepath.FromSlash(path))
		if err != nil {
			t.Errorf("%s: %v", path, err)
			continue
		}
		var got string
		switch {
		case target.LogDir != nil:
			got = "dir " + target.Path
			if path == "kafka-logs-1" {
				got += " first t-0=" + target.LogDir.Partitions[0].ParsedName.Topic + "-3"
			}
		case target.Partition != nil:
			got = "partition -"
			if target.Partition.HasName {
				got = "partition " + target.Partition.ParsedName.String()
			}
			for _, s := range target.Partition.Segments {
				got += " " + filepath.ToSlash(s.Log.Path)
			}
		case target.File != nil:
			got = "file " + target.File.Path
		}
		if got != filepath.FromSlash(want) && got != want {
			t.Errorf("%s: %s, want %s", path, got, want)
		}
	}
	for _, path := range []string{"other", "nothing", "remote-log-index-cache", "etc", "etc/dbus-1", "orders-9"} {
		if target, err := logdir.Disk.Open(path); !errors.Is(err, logdir.ErrNotKafka) || !strings.HasPrefix(err.Error(), path+": ") {
			t.Errorf("%s: %+v %v", path, target, err)
		}
	}
	if _, err := logdir.Disk.Open("var"); err == nil || errors.Is(err, logdir.ErrNotKafka) || err.Error() != "var: give one of the log directories in it: "+filepath.Join("var", "kafka") {
		t.Errorf("the log directory below is not named: %v", err)
	}
	t.Chdir("kafka-logs-1/t-0")
	if target, err := logdir.Disk.Open("."); err != nil || target.Partition == nil || target.Partition.ParsedName.Topic != "t" || target.Partition.Segments[0].Log.Path != "00000000000000000000.log" {
		t.Errorf(".: %+v %v", target, err)
	}
}

// The error for a mistyped path names similar ones.
func TestMistypedPath(t *testing.T) {
	t.Chdir(write(t, t.TempDir(), "kafka/data/orders-0/00000000000000000000.log", "kafka/date/", "other/"))
	for path, want := range map[string]string{
		"kafak/data/orders-0": "; did you mean kafka/data/orders-0?",
		"kafka/data/order-0":  "; did you mean kafka/data/orders-0?",
		"kafka/dats":          "; did you mean kafka/data or kafka/date?",
		"kafka/nothing":       "",
		"kafka/dat/orders-0":  "; did you mean kafka/data/orders-0?",
	} {
		_, err := logdir.Disk.Open(filepath.FromSlash(path))
		if !errors.Is(err, fs.ErrNotExist) || !strings.HasSuffix(err.Error(), "no such file or directory"+filepath.FromSlash(want)) {
			t.Errorf("%s: %v", path, err)
		}
	}
}

func TestSymlinks(t *testing.T) {
	root := write(t, t.TempDir(), "d/t-0/00000000000000000000.log", "elsewhere/u-0/00000000000000000000.log", "elsewhere/file")
	link := func(to, from string) {
		if err := os.Symlink(to, filepath.Join(root, from)); err != nil {
			t.Skip(err)
		}
	}
	link(filepath.Join(root, "elsewhere", "u-0"), "d/u-0")
	link("t-0", "d/v-0")
	link(filepath.Join(root, "elsewhere", "file"), "d/t-0/00000000000000000000.index")
	link("nowhere", "d/t-0/00000000000000000001.index")
	link("00000000000000000002.index", "d/t-0/00000000000000000002.index")
	d, err := openDir(filepath.Join(root, "d"))
	if err != nil {
		t.Fatal(err)
	}
	if len(d.Partitions) != 3 || d.Partitions[1].Link == "" || d.Partitions[2].Link != "t-0" || d.Partitions[0].Link != "" {
		t.Errorf("%+v", d.Partitions)
	}
	if len(d.Issues) != 1 || d.Issues[0].Kind != logdir.LeadsOutside || filepath.Base(d.Issues[0].Path) != "u-0" {
		t.Errorf("%v", d.Issues)
	}
	p, err := d.Partitions[0].Open()
	if err != nil {
		t.Fatal(err)
	}
	if got := segmentsOf(p); got != "0: .log .index\n" {
		t.Errorf("segments %s", got)
	}
	kinds := map[logdir.IssueKind]int{}
	for _, i := range p.Issues {
		kinds[i.Kind]++
	}
	if kinds[logdir.LeadsOutside] != 1 || kinds[logdir.Unreadable] != 2 {
		t.Errorf("%v", p.Issues)
	}
}

// A link leads outside if its final target does, however the link is written.
func TestLinksThatLeadOutside(t *testing.T) {
	root := write(t, t.TempDir(), "t-0/00000000000000000000.log", "t-0/file", "elsewhere/file", "elsewhere/deep/file")
	links := []struct {
		from, to string
		outside  bool
	}{
		{from: "alias", to: root + "/t-0"},
		{from: "elsewhere/back", to: root + "/t-0/file"},
		{from: "t-0/absolute", to: root + "/t-0/file"},
		{from: "t-0/relative", to: "file"},
		{from: "t-0/through-alias", to: root + "/alias/file"},
		{from: "t-0/out-and-back", to: root + "/elsewhere/back"},
		{from: "t-0/out", to: root + "/elsewhere/file", outside: true},
		{from: "t-0/out-again", to: root + "/elsewhere/file", outside: true},
		{from: "t-0/out-relative", to: "../elsewhere/file", outside: true},
		{from: "t-0/through-link", to: root + "/t-0/out", outside: true},
		{from: "t-0/deep", to: root + "/elsewhere/deep", outside: true},
		{from: "t-0/above-deep", to: root + "/t-0/deep/../file", outside: true},
	}
	for _, link := range links {
		if err := os.Symlink(link.to, filepath.Join(root, link.from)); err != nil || runtime.GOOS == "windows" {
			t.Skip("needs the symbolic links of Unix: ", err)
		}
	}
	p, err := logdir.Disk.Partition(filepath.Join(root, "t-0"))
	if err != nil {
		t.Fatal(err)
	}
	for _, link := range links {
		reported := slices.ContainsFunc(p.Issues, func(i logdir.Issue) bool {
			return i.Kind == logdir.LeadsOutside && i.Path == filepath.Join(root, link.from)
		})
		if reported != link.outside {
			t.Errorf("%s: reported as leading outside: %v", link.from, reported)
		}
	}
}

func TestOpenFile(t *testing.T) {
	root := write(t, t.TempDir(), "file")
	f, size, err := logdir.Disk.OpenFile(filepath.Join(root, "file"))
	if err != nil || size != 4 {
		t.Fatal(size, err)
	}
	if _, writes := any(f).(io.Writer); writes {
		t.Error("the file can be written to")
	}
	if err := f.Close(); err != nil {
		t.Error(err)
	}
	if _, _, err := logdir.Disk.OpenFile(filepath.Join(root, "gone")); !errors.Is(err, fs.ErrNotExist) {
		t.Error(err)
	}
	if _, _, err := logdir.Disk.OpenFile(root); err == nil || !strings.Contains(err.Error(), "is a directory") {
		t.Error(err)
	}
}

func TestFilter(t *testing.T) {
	old, now := time.Unix(1000, 0), time.Unix(2000, 0)
	entry := func(at time.Time) *logdir.Entry { return &logdir.Entry{ModTime: at} }
	segments := []logdir.Segment{
		{BaseOffset: 0, Log: entry(old)},
		{BaseOffset: 5, Index: entry(now)},
		{BaseOffset: 10, Log: entry(old), TimeIndex: entry(now)},
		{BaseOffset: 20, Log: entry(old)},
	}
	for _, c := range []struct {
		filter logdir.Filter
		want   []int64
	}{
		{logdir.Filter{}, []int64{0, 5, 10, 20}},
		{logdir.Filter{Newest: 1}, []int64{20}},
		{logdir.Filter{Newest: 2}, []int64{10, 20}},
		{logdir.Filter{Newest: 3}, []int64{0, 5, 10, 20}},
		{logdir.Filter{Newest: 99}, []int64{0, 5, 10, 20}},
		{logdir.Filter{ModifiedSince: now}, []int64{5, 10}},
		{logdir.Filter{ModifiedSince: now, Newest: 1}, nil},
	} {
		var got []int64
		for _, s := range c.filter.Segments(segments) {
			got = append(got, s.BaseOffset)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%+v: %v", c.filter, got)
		}
	}
	refs := []logdir.PartitionRef{{ParsedName: logdir.PartitionDir{Topic: "orders.eu"}}, {ParsedName: logdir.PartitionDir{Topic: "orders.us", Partition: 3}}, {ParsedName: logdir.PartitionDir{Topic: "x", Partition: 3}}}
	for _, c := range []struct {
		filter logdir.Filter
		want   int
	}{
		{logdir.Filter{}, 3}, {logdir.Filter{Topic: "orders.*"}, 2}, {logdir.Filter{Topic: "orders"}, 0}, {logdir.Filter{Topic: "?"}, 1},
		{logdir.Filter{Partitions: []int32{3, 4}}, 2}, {logdir.Filter{Topic: "o*", Partitions: []int32{3}}, 1},
	} {
		if got := len(c.filter.Select(refs)); got != c.want || c.filter.Validate() != nil {
			t.Errorf("%+v: %d", c.filter, got)
		}
	}
	for _, bad := range []logdir.Filter{{Topic: "a["}, {Newest: -1}, {Partitions: []int32{1, -1}}} {
		if bad.Validate() == nil {
			t.Errorf("%+v is taken", bad)
		}
	}
}

func TestSegmentFlagsAreOnlyThoseThatWereGiven(t *testing.T) {
	since := time.Date(2024, 1, 2, 0, 0, 0, 0, time.UTC)
	for want, filter := range map[string]logdir.Filter{
		"--newest 1": {Newest: 1},
		"--modified-since 2024-01-02T00:00:00.000Z": {ModifiedSince: since},
	} {
		if got := filter.SegmentFlags(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestRenamedKRaftSnapshotStaysInItsDirectory(t *testing.T) {
	const name = "node1.snapshot.00000000000000000450.checkpoint"
	target, err := logdir.Disk.Open(filepath.Join(write(t, t.TempDir(), name), name))
	if err != nil {
		t.Fatal(err)
	}
	if got := names(target.File.Partition().Files()); got != name {
		t.Errorf("its partition has the files %q", got)
	}
}

func TestUnhosted(t *testing.T) {
	for _, c := range []struct {
		partition, watermarks string
		want                  bool
	}{
		{"t-0", "0\n1\nt 0 5\n", false},
		{"t-1", "0\n1\nt 0 5\n", true},
		{"t-1", "0\n0\n", false},
		{"__cluster_metadata-0", "0\n1\nt 0 5\n", false},
	} {
		dir := write(t, t.TempDir(), c.partition+"/")
		checkpoint := filepath.Join(dir, "replication-offset-checkpoint")
		if err := os.WriteFile(checkpoint, []byte(c.watermarks), 0o600); err != nil {
			t.Fatal(err)
		}
		p, err := logdir.Disk.Partition(filepath.Join(dir, c.partition))
		if err != nil || p.Unhosted() != c.want {
			t.Errorf("%s with %q: got %t, %v", c.partition, c.watermarks, p.Unhosted(), err)
		}
	}
}
