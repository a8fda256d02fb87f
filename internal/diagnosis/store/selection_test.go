package store

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// enterSelectionTree makes the working directory one with two disks of a broker, some copies and a download. In the tests,
// the base offsets of its logs lack their leading zeros.
func enterSelectionTree(t *testing.T) {
	t.Helper()
	tree := fstest.MapFS{}
	for _, disk := range []string{"kafka-1", "kafka-2"} {
		tree[disk+"/meta.properties"] = &fstest.MapFile{Data: batchtest.MetaProperties(1, "c", [16]byte{disk[6]})}
	}
	for _, dir := range []string{"kafka-1/a-0", "kafka-1/a-1", "kafka-1/b-0", "kafka-1/saved", "kafka-2/c-0", "copies/deep/a-0", "copies/other", "download", "stdin", "aside/a-0", "aside/b-0.bak", "case-12", "others/b-0"} {
		for base := range int64(2) {
			tree[dir+"/"+batchtest.FileName(base, ".log")] = &fstest.MapFile{Data: logAt(base)}
		}
	}
	for base := range int64(2) {
		for _, dir := range []string{"packed/a-0", "mixed/a-0", "twice/a-0"} {
			tree[dir+"/"+batchtest.FileName(base, ".log.gz")] = &fstest.MapFile{Data: gzipped(logAt(base))}
		}
	}
	tree["mixed/a-0/"+batchtest.FileName(2, ".log")] = &fstest.MapFile{Data: logAt(2)}
	tree["twice/a-0/"+batchtest.FileName(1, ".log")] = &fstest.MapFile{Data: logAt(1)}
	t.Chdir(t.TempDir())
	if err := os.CopyFS(".", tree); err != nil {
		t.Fatal(err)
	}
}

func openPatterns(t *testing.T, patterns string, filter logdir.Filter) (*Store, error) {
	t.Helper()
	var paths []string
	for pattern := range strings.FieldsSeq(patterns) {
		matches, _ := filepath.Glob(filepath.FromSlash(pattern))
		paths = append(paths, matches...)
	}
	s, err := Open(t.Context(), paths, Options{Filter: filter, Archives: true, Scope: Scope{Logs: true}})
	if err == nil {
		t.Cleanup(func() { s.Close() })
	}
	return s, err
}

// A filter also applies to the partitions and files that the user names, for example with a shell pattern. If it excludes all of them,
// the run ends with an error. The log dir kafka-1 has a-0, a-1, b-0 and saved, and kafka-2 has c-0. The other paths are outside any log
// dir. Each folder has the logs 0 and 1, gzipped in packed and mixed, and mixed also has a plain 2.log.
func TestASelectionAppliesToNamedTargets(t *testing.T) {
	enterSelectionTree(t)
	ofA, newest := logdir.Filter{Topic: "a"}, logdir.Filter{Newest: 1}
	future := logdir.Filter{ModifiedSince: time.Date(2200, 1, 1, 0, 0, 0, 0, time.UTC)}
	for _, c := range []struct {
		patterns string
		filter   logdir.Filter
		want     string // the inputs, or a part of the error
	}{
		{"kafka-1/?-?", ofA, "kafka-1/a-0 kafka-1/a-1"},
		{"kafka-1/?-?", logdir.Filter{Topic: "a-1"}, "kafka-1/a-1"},
		{"kafka-1/?-?/*.log", logdir.Filter{Topic: "b", Newest: 1}, "kafka-1/b-0/1.log"},

		// A file of the log dir itself belongs to all partitions.
		{"kafka-2/meta.properties kafka-1/?-0", ofA, "kafka-2/meta.properties kafka-1/a-0"},

		// A folder without a partition's name is excluded inside a log dir. Elsewhere it stays, because its topic is unknown.
		{"kafka-1/saved kafka-1/a-0", ofA, "kafka-1/a-0"},
		{"download kafka-1/b-0", ofA, "download"},
		{"stdin kafka-1/b-0", ofA, "stdin"}, // a folder with the name that stands for standard input
		{"copies", ofA, "copies/deep/a-0"},

		// It is also excluded beside a given partition, because a pattern finds both.
		{"aside/*", ofA, "aside/a-0"},
		{"aside/*/*0.log", ofA, "aside/a-0/0.log"},
		{"aside/b-0.bak kafka-1/a-0", ofA, "aside/b-0.bak kafka-1/a-0"},

		// Compressed logs count as segments.
		{"packed/*/*.gz", newest, "packed/a-0/1.log.gz"},
		{"mixed/*/*", newest, "mixed/a-0/2.log"},

		// Nothing matches, and these rows expect a part of the error.
		{"kafka-1/?-? kafka-2/c-0", logdir.Filter{Topic: "typo"}, "kafka-1/a-0 and 3 other paths: no partition in them matches"},
		{"kafka-1/meta.properties", logdir.Filter{Topic: "kafka"}, "no partition in it matches"},
		{"kafka-1/a-0/*0.log", newest, "no segment in it matches --newest 1"},
		{"kafka-1/a-0/*.log", future, "no segment in them matches --modified-since"},
		{"kafka-2", future, "no segment in it matches --modified-since"},
	} {
		s, err := openPatterns(t, c.patterns, c.filter)
		if err != nil {
			if !strings.Contains(c.want, "matches") || !strings.Contains(filepath.ToSlash(err.Error()), c.want) {
				t.Errorf("%s with %+v: %v, want %s", c.patterns, c.filter, err, c.want)
			}
			continue
		}
		var inputs []string
		for _, in := range s.Inputs() {
			inputs = append(inputs, strings.ReplaceAll(filepath.ToSlash(in.Path), base0[1:], ""))
		}
		if got := strings.Join(inputs, " "); got != c.want {
			t.Errorf("%s with %+v: got %s, want %s", c.patterns, c.filter, got, c.want)
		}
	}
}

// The pattern names a-0 and b-0 on the disk kafka-1, and c-0 on kafka-2. The filter leaves only c-0 to be read. kafka-1 must still count
// as a log dir, because it is a disk of the same broker, and Reopen must not change that.
func TestAnExcludedDiskStaysAmongTheLogDirs(t *testing.T) {
	enterSelectionTree(t)
	s, err := openPatterns(t, "kafka-?/?-0", logdir.Filter{Topic: "c"})
	if err != nil {
		t.Fatal(err)
	}
	for _, moment := range []string{"opened", "reopened"} {
		var dirs []string
		for _, d := range s.Dirs() {
			dirs = append(dirs, d.Path)
		}
		if !slices.Equal(dirs, []string{"kafka-1", "kafka-2"}) || len(s.Targets()) != 1 {
			t.Errorf("%s: %d targets in the log dirs %q", moment, len(s.Targets()), dirs)
		}
		if err := s.Reopen(); err != nil {
			t.Fatal(err)
		}
	}
}

// The logs that the user names in one directory form one partition, even if they are compressed. If two of them have the same base
// offset, each log stays by itself. packed, mixed and twice each have 0.log.gz and 1.log.gz. mixed also has 2.log, and twice also has
// 1.log.
func TestTheNamedLogsOfADirectoryFormOnePartition(t *testing.T) {
	enterSelectionTree(t)
	for patterns, want := range map[string][]int{ // for each named log, the number of logs in its partition
		"packed/*/*.gz":                 {2, 2},
		"packed/*/*1.log.gz":            {1},
		"mixed/*/*":                     {3, 3, 3},
		"mixed/*/*.gz":                  {2, 2},
		"twice/*/*.gz":                  {2, 2},
		"twice/*/*":                     {1, 1, 1}, // 1.log and 1.log.gz have the same base offset
		"packed/*/*.gz twice/*/*0.log*": {2, 2, 1},
	} {
		s, err := openPatterns(t, patterns, logdir.Filter{})
		if err != nil {
			t.Fatal(err)
		}
		var got []int
		for _, target := range s.Targets() {
			got = append(got, len(target.Listing().Logs()))
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", patterns, got, want)
		}
	}
}

// Only a partition in a broker's log dir, or with a partition's other files, is certain to have the topic that its name says.
func TestANoteNamesTheGivenLogsThatOnlyTheirFolderExcludes(t *testing.T) {
	enterSelectionTree(t)
	for dir, file := range map[string]string{"epochs/b-0": "leader-epoch-checkpoint", "id/b-0": "partition.metadata"} {
		if err := os.CopyFS(dir, fstest.MapFS{file: {}, batchtest.FileName(0, ".log"): {Data: logAt(0)}}); err != nil {
			t.Fatal(err)
		}
	}
	for patterns, want := range map[string]string{
		"aside/*":                       "aside/b-0.bak",
		"aside/*/*.log":                 "aside/b-0.bak",
		"kafka-1/a-0 kafka-1/saved":     "kafka-1/saved",
		"kafka-1/a-0 case-12/*.log":     "case-12",
		"kafka-1/?-?":                   "",
		"kafka-1/a-0 epochs/b-0 id/b-0": "",
		"kafka-1/a-0 download":          "",
		"aside":                         "aside/b-0.bak",
		"kafka-1/a-0 others":            "",
	} {
		s, err := openPatterns(t, patterns, logdir.Filter{Topic: "a"})
		if err != nil {
			t.Fatal(err)
		}
		_, rest, _ := strings.Cut(filepath.ToSlash(strings.Join(s.Notes(), "\n")), "left out ")
		if got, _, _ := strings.Cut(rest, ", because"); got != want {
			t.Errorf("%s: the note names %q, want %q", patterns, got, want)
		}
	}
}

func TestARenamedDirectoryIsExcludedHoweverItIsSpelled(t *testing.T) {
	enterSelectionTree(t)
	t.Chdir("aside/a-0")
	for _, renamed := range []string{"../b-0.bak", absolute("../b-0.bak")} {
		s, err := Open(t.Context(), []string{".", renamed}, Options{Filter: logdir.Filter{Topic: "a"}, Scope: Scope{Logs: true}})
		if err != nil {
			t.Fatal(err)
		}
		if len(s.Targets()) != 1 {
			t.Errorf("%s is read", renamed)
		}
		s.Close()
	}
}
