package store

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/fstest"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestAPartitionWithoutLogsNeedsTwoPathsToCountAsAPattern(t *testing.T) {
	t.Chdir(t.TempDir())
	tree := fstest.MapFS{"a-0/partition.metadata": {}, "b-0/partition.metadata": {}, "b-0/leader-epoch-checkpoint": {}}
	if err := os.CopyFS(".", tree); err != nil {
		t.Fatal(err)
	}
	paths, _ := filepath.Glob(filepath.Join("*", "*"))
	got := newStore(t.Context(), Options{}).undoShellExpansion(paths)
	if want := []string{paths[0], "b-0"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAnUnmountedDiskDoesntRuleOutThatALogDirIsTheBrokers(t *testing.T) {
	// If it has the same partition as a configured disk, the given log dir is a copy, and is opened alone.
	for partition, wantDirs := range map[string]int{"u-0": 3, "t-0": 1} {
		root := filepath.ToSlash(t.TempDir())
		t.Chdir(root)
		tree := fstest.MapFS{
			"server.properties": {Data: []byte("log.dirs=" + root + "/used," + root + "/unmounted")},
			"unmounted":         {Mode: os.ModeDir},
		}
		for dir, name := range map[string]string{"given": partition, "used": "t-0"} {
			tree[dir+"/meta.properties"] = &fstest.MapFile{Data: batchtest.MetaProperties(1, "c", [16]byte{1})}
			tree[dir+"/"+name+"/"+base0+".log"] = &fstest.MapFile{Data: logAt(0)}
		}
		if err := os.CopyFS(root, tree); err != nil {
			t.Fatal(err)
		}
		s, err := Open(t.Context(), []string{"given"}, Options{Config: "server.properties", ConfigDirs: true})
		if err != nil {
			t.Fatal(err)
		}
		if got := len(s.Dirs()); got != wantDirs {
			t.Errorf("%s: opened %d log dirs, want %d", partition, got, wantDirs)
		}
	}
}
