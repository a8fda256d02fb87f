package logdir_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir"
)

func TestWhichDirectoriesLackTheirLog(t *testing.T) {
	const (
		metadata = "__cluster_metadata-0"
		snapshot = "00000000000000000066-0000000001.checkpoint"
		segment  = "00000000000000000000"
		epochs   = "leader-epoch-checkpoint"
	)
	for name, c := range map[string]struct {
		dir, files string
		want       bool
	}{
		"a log":                     {"t-0", epochs + " " + segment + ".log", false},
		"an empty directory":        {"t-0", "", false},
		"only small files":          {"t-0", "partition.metadata", true},
		"only an index":             {"t-0", epochs + " " + segment + ".index", true},
		"an unfinished compaction":  {"t-0", epochs + " " + segment + ".log.swap", false},
		"a deleted partition":       {"t-0.0123456789abcdef0123456789abcdef-delete", epochs, false},
		"a formatted metadata log":  {metadata, snapshot + " partition.metadata", false},
		"a broker's quorum-state":   {metadata, "quorum-state", false},
		"a metadata log in use":     {metadata, snapshot + " " + epochs, true},
		"one that kept its segment": {metadata, snapshot + " " + epochs + " " + segment + ".log", false},
	} {
		dir := filepath.Join(t.TempDir(), c.dir)
		if err := os.Mkdir(dir, 0o755); err != nil {
			t.Fatal(err)
		}
		for file := range strings.FieldsSeq(c.files) {
			if err := os.WriteFile(filepath.Join(dir, file), nil, 0o644); err != nil {
				t.Fatal(err)
			}
		}
		p, err := logdir.Disk.Partition(dir)
		if err != nil {
			t.Fatal(err)
		}
		if got := p.LacksLog(); got != c.want {
			t.Errorf("%s: %t, want %t", name, got, c.want)
		}
	}
}
