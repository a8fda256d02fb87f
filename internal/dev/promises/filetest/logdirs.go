package filetest

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// OrdersPartition is the undamaged partition of testdata/example.
const OrdersPartition = "orders-1"

// LogDirOf returns the log dir that has, or is, a path of the zoo. It makes one around a partition that has none.
func LogDirOf(t *testing.T, path string) string {
	if info, err := os.Stat(path); err != nil || !info.IsDir() {
		path = filepath.Dir(path)
	}
	if _, isPartition := logdir.ParsePartitionDir(filepath.Base(path)); !isPartition {
		return path
	}
	if parent := filepath.Dir(path); logdir.Disk.ListLogDir(parent).OfBroker() {
		return parent
	}
	return LogDirAround(t, path)
}

// LogDirAround turns the directory that has a partition into the log dir of a broker with ZooKeeper, and returns it.
func LogDirAround(t *testing.T, partition string) string {
	name, _ := logdir.ParsePartitionDir(filepath.Base(partition))
	logDir := filepath.Dir(partition)
	for file, content := range map[string]string{
		".lock":                         "",
		"meta.properties":               "version=0\nbroker.id=1\ncluster.id=MkU3OEVBNTcwNTJENDM2Qk\n",
		"replication-offset-checkpoint": fmt.Sprintf("0\n1\n%s %d 0\n", name.Topic, name.Partition),
	} {
		Must(t, os.WriteFile(filepath.Join(logDir, file), []byte(content), 0o644))
	}
	return logDir
}

// ShrinkPreallocation removes most of the zeros from the indexes of a real image, which would make its archive huge.
func ShrinkPreallocation(t *testing.T, logDir string) {
	const size = 24_000 // a multiple of both sizes of entries
	indexes, err := fs.Glob(os.DirFS(logDir), "*/*index")
	Must(t, err)
	for _, name := range indexes {
		path := filepath.Join(logDir, name)
		if info, err := os.Stat(path); err == nil && info.Size() > size {
			Must(t, os.Truncate(path, size))
		}
	}
}
