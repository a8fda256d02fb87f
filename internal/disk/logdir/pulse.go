package logdir

import (
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/text/dirname"
)

// pulse shows whether a node writes into a log dir. Each kind of node leaves other signs:
//
//   - A broker replaces replication-offset-checkpoint every five seconds, even if it is idle.
//   - The metadata log grows twice a second, also on a controller and on a broker that is still starting.
//   - A starting broker creates snapshots while it recovers its logs, and producers append to the newest logs.
type pulse struct {
	logDir string
	// first has the files as they were at the beginning, and frequent are those of them that are worth polling.
	first    fileVersions
	frequent []string
}

// fileVersions has a broker's files by their paths. Those of which only the name is compared have the zero version.
type fileVersions map[string]FileVersion

func takePulse(logDir string) *pulse {
	p := &pulse{logDir: logDir, first: brokerFilesIn(logDir)}
	for _, path := range slices.Sorted(maps.Keys(p.first)) {
		partition, _ := ParsePartitionDir(dirname.Above(path))
		isFrequent := partition.IsMetadata() || filepath.Base(path) == KindHighWatermarks.String()
		if isFrequent && p.first[path].Exists() {
			p.frequent = append(p.frequent, path)
		}
	}
	return p
}

// frequentChange returns one of the frequently written files that has changed, or "". It takes only a few system calls.
func (p *pulse) frequentChange() string {
	for _, path := range p.frequent {
		if VersionOf(path) != p.first[path] {
			return path
		}
	}
	return ""
}

// anyChange returns a file that has appeared, changed or disappeared, or "". It lists all partitions.
func (p *pulse) anyChange() string {
	now := brokerFilesIn(p.logDir)
	for _, path := range slices.Concat(slices.Sorted(maps.Keys(now)), slices.Sorted(maps.Keys(p.first))) {
		first, wasThere := p.first[path]
		last, isThere := now[path]
		if wasThere != isThere || first != last {
			return path
		}
	}
	return ""
}

// brokerFilesIn lists the files that a broker has written into a log dir and its partitions.
func brokerFilesIn(logDir string) fileVersions {
	files := make(fileVersions)
	entries, _ := os.ReadDir(logDir) // the check reports what can't be read
	for _, e := range entries {
		path := filepath.Join(logDir, e.Name())
		if _, isPartition := ParsePartitionDir(e.Name()); isPartition && !e.Type().IsRegular() {
			files.addPartition(path)
		} else if IsWrittenByBroker(e.Name()) {
			files[path] = VersionOf(path)
		}
	}
	return files
}

// addPartition only asks for the version of the newest log, because each question takes a round trip to the server.
func (files fileVersions) addPartition(dir string) {
	var newestLog string
	entries, _ := os.ReadDir(dir)
	for _, e := range entries { // in the order of their names, and so of their offsets
		if !IsWrittenByBroker(e.Name()) {
			continue
		}
		path := filepath.Join(dir, e.Name())
		files[path] = FileVersion{}
		if name := ParseName(e.Name()); name.Kind == KindLog && name.HasOffset && name.Suffix == NoSuffix {
			newestLog = path
		}
	}
	if newestLog != "" {
		files[newestLog] = VersionOf(newestLog)
	}
}
