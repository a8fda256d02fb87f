// Package raw reads the files of a broker for test oracles. It shares no code with kafsck, so that
// a bug in kafsck can't mislead the oracles too.
package raw

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// Names of files.
const (
	Epochs         = "leader-epoch-checkpoint"
	CleanMarker    = ".kafka_cleanshutdown"
	RecoveryPoints = "recovery-point-offset-checkpoint"
	HighWatermarks = "replication-offset-checkpoint"
	LogStarts      = "log-start-offset-checkpoint"
	CleanerOffsets = "cleaner-offset-checkpoint"
)

// Read returns nil for a file that doesn't exist.
func Read(path string) []byte {
	data, _ := os.ReadFile(path)
	return data
}

// Exists reports whether there is a file or a directory.
func Exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// Files returns the files of segments that end with an extension, by offset.
func Files(dir, extension string) (paths []string) {
	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		if name := e.Name(); strings.HasPrefix(name, "0") && strings.HasSuffix(name, extension) {
			paths = append(paths, filepath.Join(dir, name))
		}
	}
	return paths
}

// BaseOf returns the base offset in the name of a file.
func BaseOf(file string) int64 {
	base, _ := strconv.ParseInt(filepath.Base(file)[:20], 10, 64)
	return base
}

// Beside returns the path of another file of the same segment.
func Beside(log, extension string) string { return strings.TrimSuffix(log, ".log") + extension }

// Rows returns the words of each entry of a checkpoint. ok is false if a broker can't parse it.
func Rows(path string) (all [][]string, ok bool) {
	text := string(Read(path))
	lines := strings.Split(strings.TrimSuffix(text, "\n"), "\n")
	if !strings.HasPrefix(text, fmt.Sprintf("0\n%d\n", len(lines)-2)) {
		return nil, text == ""
	}
	for _, line := range lines[2:] {
		all = append(all, strings.Fields(line))
	}
	return all, true
}

// Noted returns the entry of a partition directory in a checkpoint of its log dir, or 0.
func Noted(partition, checkpoint string) int64 {
	all, _ := Rows(filepath.Join(filepath.Dir(partition), checkpoint))
	for _, row := range all {
		if len(row) == 3 && row[0]+"-"+row[1] == filepath.Base(partition) {
			return Number(row[2])
		}
	}
	return 0
}

// Number returns 0 for a word that is no number.
func Number(word string) int64 {
	n, _ := strconv.ParseInt(word, 10, 64)
	return n
}
