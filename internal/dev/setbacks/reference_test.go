package setbacks

import (
	"encoding/binary"
	"fmt"
	"maps"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// This file says what Kafka does with the files of broker 2. It uses no code of kafsck. No replica in the archive has
// diverged or been compacted, so an offset identifies a record.

// records has the leader epoch of each offset.
type records map[int64]int64

// partition is what the cluster has of a partition that is assigned to broker 2.
type partition struct {
	name string
	// waits means that broker 2 is elected at startup. Otherwise it catches up first, and leads some time later.
	waits bool
	// logStart is the offset below which records were deleted on purpose.
	logStart int64
	// elsewhere has the records of the other replicas and of the remote store.
	elsewhere, remote records
}

var describedPartition = regexp.MustCompile(`Topic: (\S+)\tPartition: (\d+)\tLeader: (\S+)\tReplicas: \S*2`)

// readPartitions reads the copy of an undamaged cluster.
func readPartitions(t *testing.T, root string) (all []partition) {
	logStarts := map[string]int64{}
	for _, disk := range disksOf(root, 2) {
		for _, fields := range checkpointEntries(t, filepath.Join(disk, "log-start-offset-checkpoint")) {
			logStarts[fields[0]+"-"+fields[1]] = number(t, fields[2])
		}
	}
	for _, line := range describedPartition.FindAllStringSubmatch(string(read(t, filepath.Join(root, leadersFile))), -1) {
		name := line[1] + "-" + line[2]
		p := partition{name: name, waits: line[3] == "none", logStart: logStarts[name]}
		p.remote = readRecords(t, glob(t, root, remoteStore, name+"-*", "*.log"))
		p.elsewhere = readRecords(t, glob(t, root, "b[13]", "*", name, "*.log"))
		maps.Copy(p.elsewhere, p.remote)
		all = append(all, p)
	}
	return all
}

// replica is the directory of a partition on broker 2. It is the zero value if no disk has one.
type replica struct {
	records    records
	start, end int64 // of the local segments
	epochs     []epoch
}

type epoch struct{ number, start int64 }

func readReplica(t *testing.T, disks []string, name string) (r replica) {
	for _, disk := range disks {
		logs := glob(t, disk, name, "*.log")
		if len(logs) == 0 {
			continue
		}
		baseOffset := func(log string) int64 { return number(t, filepath.Base(log)[:20]) }
		r = replica{records: readRecords(t, logs), start: baseOffset(logs[0]), end: baseOffset(logs[len(logs)-1])}
		for offset := range r.records {
			r.end = max(r.end, offset+1)
		}
		for _, fields := range checkpointEntries(t, filepath.Join(disk, name, "leader-epoch-checkpoint")) {
			r.epochs = append(r.epochs, epoch{number(t, fields[0]), number(t, fields[1])})
		}
	}
	return r
}

// firstLoss describes the first record that exists elsewhere, but that consumers don't get once r leads. It returns ""
// if there is none.
func (p partition) firstLoss(r replica) string {
	fetchedFrom := int64(math.MaxInt64) // a leader fetches nothing, and the others truncate their logs to its end
	if !p.waits {
		fetchedFrom = p.resumesAt(r)
	}
	if fetchedFrom <= r.start {
		return "" // it gets a whole new log, and the leader epochs of the remote segments with it
	}
	for _, offset := range slices.Sorted(maps.Keys(p.elsewhere)) {
		if p.logStart <= offset && offset < fetchedFrom && !p.serves(r, offset) {
			return fmt.Sprintf("offset %d of %s", offset, p.name)
		}
	}
	return ""
}

// resumesAt returns the offset from which a follower fetches. Its leader first makes it drop the records after its last
// leader epoch (Partition.readRecords). It never fills a gap.
func (p partition) resumesAt(r replica) int64 {
	resume := r.end
	for offset, epoch := range p.elsewhere {
		if len(r.epochs) > 0 && epoch > r.epochs[len(r.epochs)-1].number {
			resume = min(resume, offset)
		}
	}
	return resume
}

// serves reports whether a leader finds a record. It only asks the remote store for offsets before its first segment, and
// does so with the epoch that its own checkpoint has for that offset (RemoteLogManager.read).
func (p partition) serves(r replica, offset int64) bool {
	if offset >= r.start {
		_, isLocal := r.records[offset]
		return isLocal
	}
	remoteEpoch, isRemote := p.remote[offset]
	for _, e := range slices.Backward(r.epochs) {
		if e.start <= offset {
			return isRemote && e.number == remoteEpoch
		}
	}
	return false
}

func readRecords(t *testing.T, logs []string) records {
	// These are positions in the header of a batch.
	const length, leaderEpoch, lastOffsetDelta = 8, 12, 23
	all := records{}
	for _, log := range logs {
		for batch := read(t, log); len(batch) > 0; batch = batch[leaderEpoch+binary.BigEndian.Uint32(batch[length:]):] {
			baseOffset := int64(binary.BigEndian.Uint64(batch))
			for delta := range int64(binary.BigEndian.Uint32(batch[lastOffsetDelta:])) + 1 {
				all[baseOffset+delta] = int64(binary.BigEndian.Uint32(batch[leaderEpoch:]))
			}
		}
	}
	return all
}

// checkpointEntries returns the fields of the lines after the version and the count. A missing file has none.
func checkpointEntries(t *testing.T, path string) (entries [][]string) {
	if !exists(path) {
		return nil
	}
	for line := range strings.Lines(string(read(t, path))) {
		if fields := strings.Fields(line); len(fields) > 1 {
			entries = append(entries, fields)
		}
	}
	return entries
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

func read(t *testing.T, path string) []byte {
	data, err := os.ReadFile(path)
	must(t, err)
	return data
}

func glob(t *testing.T, pattern ...string) []string {
	paths, err := filepath.Glob(filepath.Join(pattern...))
	must(t, err)
	return paths
}

func number(t *testing.T, digits string) int64 {
	n, err := strconv.ParseInt(digits, 10, 64)
	must(t, err)
	return n
}

func must(t *testing.T, err error) {
	if t.Helper(); err != nil {
		t.Fatal(err)
	}
}
