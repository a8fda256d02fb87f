package aged

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"sync"

	"github.com/kafsck/kafsck/internal/dev/chaos"
	"github.com/kafsck/kafsck/internal/dev/raw"
	"github.com/kafsck/kafsck/recordbatch"
)

// Record is a record in a log. A nil Value is a tombstone.
type Record = chaos.Record

// batch is an intact batch in a file.
type batch struct {
	recordbatch.Batch
	records []Record
}

func (b *batch) isMarker() bool { return b.IsControl() && len(b.records) > 0 }
func (b *batch) commits() bool  { return b.records[0].Key[3] == byte(recordbatch.ControlCommit) }

// decoders keeps the buffers of the codecs, which take longer to allocate than a test's log takes to decode.
var decoders = sync.Pool{New: func() any { return new(recordbatch.Decoder) }}

// split returns the batches of a file up to the first that is damaged, and where that is.
func split(data []byte) (all []*batch, end int) {
	decoder := decoders.Get().(*recordbatch.Decoder)
	defer decoders.Put(decoder)
	for rest := data; len(rest) >= recordbatch.HeaderSize; rest = data[end:] {
		size := recordbatch.LogOverhead + int(int32(binary.BigEndian.Uint32(rest[8:])))
		if size < recordbatch.HeaderSize || size > len(rest) || !recordbatch.Intact(rest[:size]) {
			break
		}
		b := new(batch)
		recordbatch.ParseHeader(&b.Batch, rest, int64(end))
		b.Data = rest[:size]
		for decoder.Reset(&b.Batch); decoder.Next(); {
			r := decoder.Record()
			b.records = append(b.records, Record{Offset: r.Offset, Timestamp: r.Timestamp, Key: field(r.Key, r.HasKey), Value: field(r.Value, r.HasValue)})
		}
		all, end = append(all, b), end+size
	}
	return all, end
}

func field(data []byte, present bool) []byte {
	if !present {
		return nil
	}
	return append([]byte{}, data...)
}

// Log is a partition directory as a broker has it after startup.
type Log struct {
	Start, End int64
	// CleanedTo is the entry in the cleaner's checkpoint.
	CleanedTo int64
	// Wrong lists the faults that neither startup nor fetching from a leader fixes.
	Wrong []string

	batches []*batch
	epochs  []epochStart
	// latestEpoch also counts an epoch without records.
	latestEpoch int32
}

type epochStart struct {
	epoch int32
	start int64
}

// abort is an aborted transaction with records.
type abort struct {
	producer, first, marker int64
	stable                  int64 // the last stable offset, in a .txnindex
}

// Load reads the replica like a starting broker (LogLoader).
func (r *Replica) Load() *Log {
	l := &Log{CleanedTo: raw.Noted(r.Path, raw.CleanerOffsets)}
	logs, clean := raw.Files(r.Path, ".log"), raw.Exists(filepath.Join(filepath.Dir(r.Path), raw.CleanMarker))
	var indexed []abort
	recovered, recoveryPoint := map[int64]bool{}, raw.Noted(r.Path, raw.RecoveryPoints)
	for i, log := range logs {
		data := raw.Read(log)
		batches, end := split(data)
		active := i == len(logs)-1
		pastRecoveryPoint := active || raw.BaseOf(logs[i+1]) > recoveryPoint
		unflushed := !clean && pastRecoveryPoint
		belowSegment := func(a abort) bool { return a.marker < raw.BaseOf(log) }
		insane := slices.ContainsFunc(readAborts(raw.Beside(log, ".txnindex")), belowSegment)
		recovers := unflushed || insane || !raw.Exists(raw.Beside(log, ".index"))
		l.End = max(l.End, raw.BaseOf(log))
		for _, b := range batches {
			if b.Offset < l.End {
				l.wrong("offset %d of %s is out of order", b.Offset, filepath.Base(log))
			}
			l.batches, l.End, recovered[b.Offset] = append(l.batches, b), b.LastOffset()+1, recovers
		}
		if end < len(data) && unflushed {
			break
		}
		if recovers {
			continue
		}
		preallocated := active && len(bytes.TrimRight(data[end:], "\x00")) == 0
		if end < len(data) && !preallocated {
			l.wrong("%s is damaged at position %d", filepath.Base(log), end)
		}
		l.checkIndex(log, batches)
		indexed = append(indexed, readAborts(raw.Beside(log, ".txnindex"))...)
	}
	if l.Start = raw.Noted(r.Path, raw.LogStarts); logs != nil {
		l.Start = max(l.Start, raw.BaseOf(logs[0]))
	}
	l.End = max(l.End, l.Start)
	l.loadEpochs(filepath.Join(r.Path, raw.Epochs), recovered)
	l.checkAborts(indexed, recovered)
	return l
}

func (l *Log) wrong(format string, args ...any) {
	l.Wrong = append(l.Wrong, fmt.Sprintf(format, args...))
}

func (l *Log) checkIndex(log string, batches []*batch) {
	index := raw.Read(raw.Beside(log, ".index"))
	for ; len(index) >= 8 && binary.BigEndian.Uint64(index) != 0; index = index[8:] {
		offset, position := raw.BaseOf(log)+int64(binary.BigEndian.Uint32(index)), int64(binary.BigEndian.Uint32(index[4:]))
		if !slices.ContainsFunc(batches, func(b *batch) bool { return b.Position == position && b.Offset <= offset }) {
			l.wrong("the index of %s misleads at offset %d", filepath.Base(log), offset)
			return
		}
	}
}

func readAborts(path string) (all []abort) {
	const entrySize = 34
	for data := raw.Read(path); len(data) >= entrySize; data = data[entrySize:] {
		at := func(i int) int64 { return int64(binary.BigEndian.Uint64(data[2+8*i:])) }
		all = append(all, abort{at(0), at(1), at(2), at(3)})
	}
	return all
}

func (l *Log) loadEpochs(path string, recovered map[int64]bool) {
	entries, ok := raw.Rows(path)
	if !ok {
		l.wrong("%s stops the broker", raw.Epochs)
	}
	for _, e := range entries {
		if l.latestEpoch = int32(raw.Number(e[0])); len(e) == 2 && raw.Number(e[1]) < l.End {
			l.epochs = append(l.epochs, epochStart{l.latestEpoch, raw.Number(e[1])})
		}
	}
	for _, b := range l.batches {
		isNew := len(l.epochs) == 0 || b.PartitionLeaderEpoch > l.epochs[len(l.epochs)-1].epoch
		if recovered[b.Offset] && isNew {
			l.epochs = append(l.epochs, epochStart{b.PartitionLeaderEpoch, b.Offset})
		}
	}
}

// checkAborts compares the markers with the .txnindex files, on which consumers rely.
func (l *Log) checkAborts(indexed []abort, recovered map[int64]bool) {
	for _, a := range consume(l.batches, 0).aborts {
		hides := func(e abort) bool {
			return e.producer == a.producer && e.first <= max(a.first, l.Start) && e.marker == a.marker
		}
		if !recovered[a.marker] && a.marker >= l.Start && !slices.ContainsFunc(indexed, hides) {
			l.wrong("no .txnindex hides the aborted offsets %d-%d", a.first, a.marker)
		}
	}
	for _, e := range indexed {
		if slices.ContainsFunc(l.batches, func(b *batch) bool { return b.Offset == e.marker && b.isMarker() && b.commits() }) {
			l.wrong("a .txnindex hides the committed offsets %d-%d", e.first, e.marker)
		}
	}
}

// endOf returns the newest epoch up to this one, and where that ends.
func (l *Log) endOf(epoch int32) (found int32, end int64) {
	found = epoch
	for _, e := range l.epochs {
		if e.epoch > epoch {
			return found, e.start
		}
		found = e.epoch
	}
	return found, l.End
}

// following returns the log once it has truncated to a leader (KIP-101, KIP-279) and has
// fetched the rest.
func (l *Log) following(leader *Log) (batches []*batch) {
	end := min(l.End, leader.End)
	for _, mine := range slices.Backward(l.epochs) {
		if mine.start >= end {
			continue
		}
		epoch, theirEnd := leader.endOf(mine.epoch)
		_, myEnd := l.endOf(epoch)
		if end = min(end, theirEnd, myEnd); epoch == mine.epoch {
			break
		}
	}
	for _, b := range l.batches {
		if b.LastOffset() < end && end >= leader.Start {
			batches = append(batches, b)
		}
	}
	for _, b := range leader.batches {
		if b.LastOffset() >= end {
			batches = append(batches, b)
		}
	}
	return batches
}

// reading is what a read_committed consumer makes of a log, once the open transactions are aborted.
type reading struct {
	records []Record
	aborts  []abort
	open    map[int64]int64 // the first offset, by producer
}

func consume(batches []*batch, start int64) reading {
	r := reading{open: map[int64]int64{}}
	pending := map[int64][]Record{}
	for _, b := range batches {
		first, open := r.open[b.ProducerID]
		switch {
		case b.isMarker():
			if b.commits() {
				r.records = append(r.records, pending[b.ProducerID]...)
			} else if open {
				r.aborts = append(r.aborts, abort{producer: b.ProducerID, first: first, marker: b.Offset})
			}
			delete(pending, b.ProducerID)
			delete(r.open, b.ProducerID)
		case b.IsTransactional() && b.records != nil:
			if pending[b.ProducerID] = append(pending[b.ProducerID], b.records...); !open {
				r.open[b.ProducerID] = b.Offset
			}
		default:
			r.records = append(r.records, b.records...)
		}
	}
	r.records = slices.DeleteFunc(r.records, func(r Record) bool { return r.Offset < start })
	slices.SortFunc(r.records, func(a, b Record) int { return int(a.Offset - b.Offset) })
	return r
}

// values returns the offset of each key's latest value. Deleted keys have none.
func (r reading) values() map[string]int64 {
	latest := map[string]int64{}
	for _, record := range r.records {
		if latest[string(record.Key)] = record.Offset; record.Value == nil {
			delete(latest, string(record.Key))
		}
	}
	return latest
}

// Committed returns what a read_committed consumer gets while the log leads.
func (l *Log) Committed() []Record {
	r := consume(l.batches, l.Start)
	stable := slices.Min(append(slices.Collect(maps.Values(r.open)), l.End))
	return slices.DeleteFunc(r.records, func(r Record) bool { return r.Offset >= stable })
}

// Served returns the offsets of what a consumer keeps of Committed from an offset on: all
// records, or the latest value of each key.
func (l *Log) Served(compacted bool, from int64) (served []int64) {
	records := slices.DeleteFunc(l.Committed(), func(r Record) bool { return r.Offset < from })
	if compacted {
		return slices.Sorted(maps.Values(reading{records: records}.values()))
	}
	for _, r := range records {
		served = append(served, r.Offset)
	}
	return served
}

// Gaps reports whether a cleaner has removed records from it.
func (l *Log) Gaps() bool {
	count := int64(0)
	for _, b := range l.batches {
		count += int64(len(b.records))
	}
	return len(l.batches) > 0 && count < l.End-min(l.Start, l.batches[0].Offset)
}
