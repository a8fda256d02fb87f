//go:build linux

package matrix

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// broker is a release of Kafka in one mode.
type broker struct {
	name, version string
	zooKeeper     bool
}

var brokers = []broker{
	{"4.4-kraft", "4.4.0", false},
	{"3.9-kraft", "3.9.1", false},
	{"3.9-zookeeper", "3.9.1", true},
	{"2.8-zookeeper", "2.8.2", true},
}

const (
	// brokerUser owns the files and runs the broker, if the test runs as root.
	brokerUser = 1234
	// written is the number of records in orders-0, aborted ones included.
	written = 30
)

var (
	stops  = []string{"clean", "killed"}
	faults = []string{"missing", "empty", "zeroed", "cut", "foreign"}
	// files are the kinds of file. FIRST and LAST choose among those named by an offset.
	files = strings.Fields(`
		. meta.properties .lock .kafka_cleanshutdown bootstrap.checkpoint
		recovery-point-offset-checkpoint log-start-offset-checkpoint
		replication-offset-checkpoint cleaner-offset-checkpoint
		orders-0 orders-0/partition.metadata orders-0/leader-epoch-checkpoint
		orders-0/FIRST.log orders-0/FIRST.index orders-0/FIRST.timeindex
		orders-0/LAST.log orders-0/LAST.index orders-0/LAST.timeindex
		orders-0/LAST.txnindex orders-0/LAST.snapshot
		__consumer_offsets-0/LAST.log __transaction_state-0/LAST.log
		__cluster_metadata-0 __cluster_metadata-0/quorum-state
		__cluster_metadata-0/partition.metadata __cluster_metadata-0/leader-epoch-checkpoint
		__cluster_metadata-0/FIRST.checkpoint __cluster_metadata-0/LAST.checkpoint
		__cluster_metadata-0/LAST.log __cluster_metadata-0/LAST.index
		__cluster_metadata-0/LAST.timeindex __cluster_metadata-0/LAST.snapshot`)
	// afterKill are the files that only a kill leaves, or that decide the recovery after it.
	afterKill = strings.Fields(`
		.lock recovery-point-offset-checkpoint orders-0/FIRST.log orders-0/LAST.log
		orders-0/LAST.index __cluster_metadata-0/LAST.log`)
)

// cell is one fault of one file, after one kind of stop.
type cell struct{ stop, file, fault string }

func (c cell) String() string {
	return c.stop + "," + strings.ReplaceAll(c.file, "/", ",") + "," + c.fault
}

// path returns the cell's file in a log dir, or "" if the broker writes none.
func (c cell) path(logDir string) string {
	found, _ := filepath.Glob(filepath.Join(logDir, strings.NewReplacer("FIRST", "0*", "LAST", "0*").Replace(c.file)))
	switch {
	case len(found) == 0:
		return ""
	case strings.Contains(c.file, "FIRST"):
		return found[0]
	}
	return found[len(found)-1]
}

// cells returns the intact log dir after a stop, and every fault that changes it.
func cells(t *testing.T, stop, logDir string) []cell {
	t.Helper()
	all := []cell{{stop, ".", "none"}}
	for _, file := range files {
		info, err := os.Stat(cell{file: file}.path(logDir))
		if errors.Is(err, fs.ErrNotExist) || stop == "killed" && !slices.Contains(afterKill, file) {
			continue
		}
		check(t, err)
		possible := faults
		if info.IsDir() {
			possible = []string{"missing", "empty", "foreign"}
		} else if info.Size() == 0 {
			possible = []string{"missing", "foreign"}
		}
		for _, fault := range possible {
			all = append(all, cell{stop, file, fault})
		}
	}
	return all
}

// apply puts the cell's fault into a log dir.
func (c cell) apply(t *testing.T, logDir string) {
	t.Helper()
	path := c.path(logDir)
	info, err := os.Stat(path)
	check(t, err)
	resize := func(sizes ...int64) {
		check(t, os.Chmod(path, 0o600))
		for _, size := range sizes {
			check(t, os.Truncate(path, size))
		}
		check(t, os.Chmod(path, info.Mode()))
	}
	switch c.fault {
	case "missing":
		check(t, os.RemoveAll(path))
	case "empty":
		if !info.IsDir() {
			resize(0)
			break
		}
		check(t, os.RemoveAll(path))
		check(t, os.Mkdir(path, 0o755))
		handOver(t, path)
	case "zeroed":
		resize(0, info.Size())
	case "cut":
		resize(info.Size()/2 | 1) // odd, so never between two entries of an index
	case "foreign":
		check(t, os.Chown(path, 0, 0))
	}
}

// possible reports whether this process can make the cell's fault.
func (c cell) possible() bool { return c.fault != "foreign" || os.Getuid() == 0 }

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
