package setbacks

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// The three times at which broker 2 was stopped, in order. testdata/incidents/README.md describes them.
const (
	firstStop  = "1-first"
	follower   = "2-follower"
	lastInSync = "3-last-in-sync"
)

var stops = []string{firstStop, follower, lastInSync}

// Names in the archive.
const (
	remoteStore = "store"
	leadersFile = "topics.txt"
	metadataLog = "__cluster_metadata-0"
)

const archiveName = "two-disks"

func brokerDir(node int) string { return fmt.Sprint("b", node) }

func disksOf(root string, node int) []string {
	return []string{filepath.Join(root, brokerDir(node), "d1"), filepath.Join(root, brokerDir(node), "d2")}
}

// copyTree copies a file or a directory, and keeps the modification times of the files.
func copyTree(to, from string) error {
	return filepath.Walk(from, func(path string, info fs.FileInfo, err error) error {
		if err != nil {
			return err
		}
		target := to + strings.TrimPrefix(path, from)
		if info.IsDir() {
			return os.MkdirAll(target, 0o755)
		}
		data, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		return errors.Join(
			os.MkdirAll(filepath.Dir(target), 0o755),
			os.WriteFile(target, data, 0o644),
			os.Chtimes(target, info.ModTime(), info.ModTime()),
		)
	})
}
