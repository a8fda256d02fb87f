package chaos

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/dev/raw"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// Whole reports whether the replicas together still have everything after the faults.
func (p *Partition) Whole() bool {
	for offset := p.LogStart; offset < int64(len(p.records)); offset++ {
		if !p.intact[offset] && !p.removed[offset] {
			return false
		}
	}
	return true
}

// HasHole reports whether a replica lacks a record in the middle of its log that another has
// intact, and that no cleaner has removed.
func (p *Partition) HasHole() bool {
	return slices.ContainsFunc(p.Replicas, func(r *Replica) bool {
		var data []byte
		for _, log := range raw.Files(r.Path, ".log") {
			data = append(data, raw.Read(log)...)
		}
		lacks := false
		for _, b := range r.log {
			has := bytes.Contains(data, b.Encode())
			afterHole := has && lacks
			if afterHole || b.BaseOffset >= r.divergence {
				return b.BaseOffset < r.divergence
			}
			isNeeded := func(record batchtest.Record) bool { return p.needs(b.BaseOffset + int64(record.OffsetDelta)) }
			if !has && slices.ContainsFunc(b.Records, isNeeded) {
				lacks = true
			}
		}
		return false
	})
}

// Log is a partition directory as a broker has it after startup.
type Log struct {
	path    string
	start   int64
	batches []stored
	// Committed are the records that a read_committed consumer gets, if no transaction is open.
	Committed []Record
	// Stable is the first offset of a transaction that is open, or math.MaxInt64.
	Stable  int64
	has     map[int64]Record
	aborted map[int64]bool
	faults  []error

	crashed bool
	// active is the last .log that stays, and unrecovered are those whose indexes startup keeps.
	active      string
	unrecovered []string
}

func (l *Log) fault(format string, args ...any) {
	if len(l.faults) < 3 {
		l.faults = append(l.faults, fmt.Errorf("%s: %s", l.path, fmt.Sprintf(format, args...)))
	}
}

// Load reads a directory of the partition like a starting broker (LogLoader).
func (p *Partition) Load(path string) *Log {
	l := &Log{path: path, has: map[int64]Record{}, aborted: map[int64]bool{}}
	dir, logs := filepath.Dir(path), raw.Files(path, ".log")
	crashed, recoveryPoint := !raw.Exists(filepath.Join(dir, raw.CleanMarker)), raw.Noted(path, raw.RecoveryPoints)
	l.start = raw.Noted(path, raw.LogStarts)
	l.crashed = crashed
	open := map[int64][]int64{} // offsets, by producer
	for i, log := range logs {
		data := raw.Read(log)
		batches, end := split(data)
		pastRecoveryPoint := i == len(logs)-1 || raw.BaseOf(logs[i+1]) > recoveryPoint
		unflushed := crashed && pastRecoveryPoint
		recovered := unflushed || !raw.Exists(raw.Beside(log, ".index"))
		l.active = log
		if !recovered {
			l.unrecovered = append(l.unrecovered, log)
			l.checkIndex(log, batches)
		}
		for _, b := range batches {
			n := len(l.batches)
			overlapsLast := n > 0 && b.first <= l.batches[n-1].last
			if b.first < raw.BaseOf(log) || overlapsLast {
				l.fault("offset %d is out of order", b.first)
			}
			if l.batches = append(l.batches, b); !b.control {
				for _, r := range b.records() {
					l.has[r.Offset], open[b.producer] = r, append(open[b.producer], r.Offset)
				}
				continue
			}
			for _, offset := range open[b.producer] {
				l.aborted[offset] = b.aborts() && (recovered || indexedAbort(log, &b, offset))
			}
			delete(open, b.producer)
		}
		if end < len(data) && unflushed {
			break
		} else if end < len(data) && !recovered {
			l.fault("%s stays damaged at position %d", filepath.Base(log), end)
		}
	}
	l.Stable = math.MaxInt64
	for producer, offsets := range open {
		if producer >= 0 {
			l.Stable = min(l.Stable, offsets[0])
		}
	}
	for _, offset := range slices.Sorted(maps.Keys(l.has)) {
		// Only plain records, and those with a marker, have an outcome.
		if aborted, ended := l.aborted[offset]; offset >= l.start && !aborted && (ended || slices.Contains(open[-1], offset)) {
			l.Committed = append(l.Committed, l.has[offset])
		}
	}
	return l
}

// Bounds returns the log start offset and the log end offset. A broker deletes a log that ends before its checkpointed
// start, and continues there.
func (l *Log) Bounds() (start, end int64) {
	start = l.start
	end = l.End()
	if logs := raw.Files(l.path, ".log"); logs != nil {
		start = max(start, raw.BaseOf(logs[0]))
	}
	return start, max(start, end)
}

// Hides reports whether the log goes on past an offset, but read_committed consumers will never get a record there.
func (l *Log) Hides(offset int64) bool {
	_, has := l.has[offset]
	return offset < l.End() && (!has || l.aborted[offset])
}

// Stored returns the offsets of the live records that are intact in the files of a replica, even after damage.
func (r *Replica) Stored() (offsets []int64) {
	var data []byte
	for _, log := range raw.Files(r.Path, ".log") {
		data = append(data, raw.Read(log)...)
	}
	for _, b := range r.log {
		if !bytes.Contains(data, b.Encode()) {
			continue
		}
		for _, record := range b.Records {
			if offset := b.BaseOffset + int64(record.OffsetDelta); offset >= r.partition.LogStart {
				offsets = append(offsets, offset)
			}
		}
	}
	return offsets
}

// End returns the offset after the last batch, or 0.
func (l *Log) End() int64 {
	if len(l.batches) == 0 {
		return 0
	}
	return l.batches[len(l.batches)-1].last + 1
}

func (l *Log) checkIndex(log string, batches []stored) {
	for entry := range slices.Chunk(raw.Read(raw.Beside(log, ".index")), batchtest.IndexEntrySize) {
		offset, position := raw.BaseOf(log)+int64(binary.BigEndian.Uint32(entry)), int(binary.BigEndian.Uint32(entry[4:]))
		if position > 0 && !slices.ContainsFunc(batches, func(b stored) bool { return b.position == position && b.first <= offset }) {
			l.fault("the index of %s misleads at offset %d", filepath.Base(log), offset)
			return
		}
	}
}

// indexedAbort reports whether the transaction index tells consumers that a marker
// aborts the record at an offset.
func indexedAbort(log string, marker *stored, offset int64) bool {
	for entry := range slices.Chunk(raw.Read(raw.Beside(log, ".txnindex")), batchtest.TxnIndexEntrySize) {
		field := func(i int) int64 { return int64(binary.BigEndian.Uint64(entry[2+8*i:])) }
		if field(0) == marker.producer && field(1) <= offset && field(2) == marker.first {
			return true
		}
	}
	return false
}

// Intact returns the offsets at which the log has the records of the partition's history.
func (p *Partition) Intact(l *Log) (offsets []int64) {
	for offset, r := range l.has {
		if p.wrote(r) && p.needs(offset) {
			offsets = append(offsets, offset)
		}
	}
	return offsets
}

func (p *Partition) wrote(r Record) bool {
	return r.Offset >= 0 && r.Offset < int64(len(p.records)) && p.records[r.Offset].key == string(r.Key) && p.records[r.Offset].value == string(r.Value)
}

func (p *Partition) needs(offset int64) bool {
	return offset >= p.LogStart && p.intact[offset] && !p.removed[offset] && !p.records[offset].marker
}

// Leeway lists the deviations that Judge accepts.
type Leeway struct {
	// Follows allows a log that is a beginning of the leader's, once it is truncated.
	Follows *Replica
	// Reaches is how far even such a log must go.
	Reaches int64
	// Assumed allows that committed transactions were aborted for want of evidence.
	Assumed bool
}

// Judge returns an error unless a directory meets these rules: every intact record is there, no
// other is, and nothing comes back that an abort, a tombstone or DeleteRecords took away.
func (p *Partition) Judge(path string, allow Leeway) error {
	l := p.Load(path)
	end := int64(math.MaxInt64)
	if r := allow.Follows; r != nil {
		end = max(allow.Reaches, min(r.divergence, l.End()))
	}
	for offset, r := range l.has {
		if offset < end && !p.wrote(r) {
			l.fault("no producer wrote its record at offset %d", offset)
		}
	}
	for offset := range min(end, int64(len(p.records))) {
		_, has := l.has[offset]
		switch {
		case !p.needs(offset) || allow.Assumed && p.Topic == "txn" && (l.aborted[offset] || !has):
		case !has || offset < l.start:
			l.fault("the intact record at offset %d is lost", offset)
		case l.aborted[offset] && !p.Aborted(offset):
			l.fault("the committed record at offset %d is aborted", offset)
		}
	}
	latest := map[string]int64{}
	for _, r := range l.Committed {
		switch {
		case r.Offset >= end || !p.wrote(r):
		case p.Aborted(r.Offset):
			l.fault("the aborted record at offset %d is committed", r.Offset)
		case r.Offset < p.LogStart && allow.Follows == nil:
			l.fault("offset %d is back, below the log start %d", r.Offset, p.LogStart)
		default:
			latest[string(r.Key)] = r.Offset
		}
	}
	for key, offset := range latest {
		if allow == (Leeway{}) && p.knownDeleted(offset, l) {
			l.fault("the deleted %q is back from offset %d", key, offset)
		}
	}
	return errors.Join(l.faults...)
}

// knownDeleted reports whether the files after the faults show that the value at an offset was
// deleted: by the next tombstone, which the log lacks, or by an undamaged replica without both.
func (p *Partition) knownDeleted(offset int64, l *Log) bool {
	value := p.records[offset]
	for at := offset + 1; value.value != "" && at < int64(len(p.records)); at++ {
		if r := p.records[at]; r.key == value.key && !r.aborted && r.value == "" {
			_, has := l.has[at]
			return !has && (p.intact[at] || slices.ContainsFunc(p.Replicas, func(r *Replica) bool { return !r.Hurt && r.cleanedTo > at }))
		}
	}
	return false
}

// JudgeReplicas checks all directories of a partition. With ZooKeeper no file says who is in sync,
// but the cluster knows.
func (d *Day) JudgeReplicas(p *Partition) (err error) {
	for _, r := range p.Replicas {
		var allow Leeway
		if !r.InSync {
			allow.Follows = r
		} else if r.end < int64(len(p.records)) {
			allow = Leeway{Follows: r, Reaches: r.end}
		}
		err = errors.Join(err, p.Judge(r.Path, allow))
		if _, ok := raw.Rows(filepath.Join(r.Path, raw.Epochs)); !ok {
			err = errors.Join(err, fmt.Errorf("%s: its leader epochs stop the broker", r.Path))
		}
		id := filepath.Join(r.Path, topicIDFile)
		needsID := r.InSync && !d.ZooKeeper
		idCounts := needsID || raw.Exists(id)
		if idCounts && !bytes.Equal(bytes.TrimSpace(raw.Read(id)), bytes.TrimSpace(batchtest.PartitionMetadata(p.id))) {
			err = errors.Join(err, fmt.Errorf("%s: is not the topic's id", id))
		}
	}
	return err
}

// JudgeNodes returns what keeps a node from starting, apart from its partitions.
func (d *Day) JudgeNodes() (err error) {
	complete := 0
	for _, n := range d.Nodes {
		err = errors.Join(err, n.Stops())
		dir := filepath.Join(n.disks[0].path, metadataDir)
		log := raw.Read(filepath.Join(dir, batchtest.FileName(0, ".log")))
		if state := raw.Read(filepath.Join(dir, "quorum-state")); state != nil && !json.Valid(state) {
			err = errors.Join(err, fmt.Errorf("%s: its quorum-state stops the node", dir))
		}
		if slices.Contains(d.controllers(), n) && bytes.HasPrefix(log, d.metadata) {
			complete++
		}
	}
	if !d.ZooKeeper && 2*complete <= len(d.controllers()) {
		err = errors.Join(err, fmt.Errorf("only %d controllers have the metadata", complete))
	}
	return err
}

// Stops returns what in the node's log dirs keeps it from loading any partition.
func (n *Node) Stops() (err error) {
	for _, dir := range n.Dirs() {
		entries, _ := os.ReadDir(dir)
		for _, e := range entries {
			path := filepath.Join(dir, e.Name())
			_, parses := raw.Rows(path)
			malformed := !parses && strings.HasSuffix(path, "-checkpoint")
			foreign := e.IsDir() && !strings.HasSuffix(path, "-0") && !strings.HasSuffix(path, "-delete")
			if malformed || foreign {
				err = errors.Join(err, fmt.Errorf("%s stops the broker", path))
			}
		}
	}
	return err
}
