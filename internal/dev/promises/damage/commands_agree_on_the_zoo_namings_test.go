package damage

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// An arrangement rearranges the files of a partition, which is the only thing in its folder.
type arrangement struct {
	name string
	// apply returns the PATH for a lookup. The other commands get the folder.
	apply func(t *testing.T, partition string) string
}

func filesIn(t *testing.T, dir string) (paths []string) {
	entries, err := os.ReadDir(dir)
	filetest.Must(t, err)
	for _, e := range entries {
		if e.Type().IsRegular() {
			paths = append(paths, filepath.Join(dir, e.Name()))
		}
	}
	return paths
}

func logsIn(t *testing.T, dir string) (logs []string) {
	for _, path := range filesIn(t, dir) {
		if name := logdir.ParseName(filepath.Base(path)); name.Kind == logdir.KindLog && name.Canonical && name.Suffix == logdir.NoSuffix {
			logs = append(logs, path)
		}
	}
	return logs
}
