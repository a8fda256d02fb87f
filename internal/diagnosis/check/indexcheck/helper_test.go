package indexcheck

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// pairs are entries of an .index (offset, position) or of a .timeindex (timestamp, offset).
type pairs [][2]int64

func (p pairs) offsets() []byte {
	data := []byte{}
	for _, e := range p {
		data = batchtest.AppendIndex(data, 0, batchtest.IndexEntry{Offset: e[0], Position: e[1]})
	}
	return data
}

func (p pairs) times() []byte {
	data := []byte{}
	for _, e := range p {
		data = batchtest.AppendTimeIndex(data, 0, batchtest.TimeEntry{Timestamp: e[0], Offset: e[1]})
	}
	return data
}

type logChecker interface {
	Checker
	Batch(*Batch)
	Damage(from, to int64)
	End(*End) []finding.Finding
}

// batchState is what the reader of a log tells a checker about one batch.
type batchState int

const (
	valid batchState = iota
	damaged
	suspect
	unreliable
	afterGap
	onlyLastOffset // its other offsets are a gap
	firstTimestamp // it has the timestamp of batch 0
)

// fakeLog has the state of each batch. Batch n is at position 100n, and has ten offsets from 10n on and the
// timestamp 1000(n+1).
type fakeLog []batchState

// missingLog is a log without a file, which differs from validLog(0).
var missingLog fakeLog

func validLog(batches int) fakeLog { return make(fakeLog, batches) }

// check compares x with the log, and returns the findings with their effects.
func (l fakeLog) check(x logChecker, end End) []finding.Finding {
	findings := l.feed(x, &end)
	if _, isOfTxns := x.(*Txns); l != nil && !isOfTxns {
		l.explain(x, &end, findings)
	}
	return findings
}

// bytes returns the log. Its batches have a header, followed by zeros and then by bytes that read as a huge length.
func (l fakeLog) bytes() *bytes.Reader {
	var log []byte
	for n := range int64(len(l)) {
		b := make([]byte, 100)
		binary.BigEndian.PutUint64(b, uint64(10*n))
		binary.BigEndian.PutUint32(b[8:], 100-recordbatch.LogOverhead)
		b[recordbatch.MagicPosition] = 2
		copy(b[75:], bytes.Repeat([]byte{0x7f}, 25))
		log = append(log, b...)
	}
	return bytes.NewReader(log)
}

// explain gives the faults their effects. A .timeindex is beside an .index with a right entry for every batch.
func (l fakeLog) explain(x logChecker, end *End, findings []finding.Finding) {
	s := &Loaded{IsFirst: true, Log: l.bytes(), End: *end}
	switch {
	case end.Copied:
		s.Use = Copied
	case end.Newest && end.Growing:
		s.Use = Active
	}
	kind := indexfile.Offset
	s.Offsets, _ = x.(*Offsets)
	if times, ok := x.(*Times); ok {
		var entries pairs
		for n := int64(1); n < int64(len(l)); n++ {
			entries = append(entries, [2]int64{10*n + 9, 100 * n})
		}
		data := entries.offsets()
		s.Offsets, _ = NewOffsets(indexfile.NewOffsetReader(bytes.NewReader(data), int64(len(data)), 0))
		l.feed(s.Offsets, new(*end))
		kind, s.Times = indexfile.Time, times
	}
	var faults []*finding.Finding
	for i := range findings {
		if findings[i].Severity > finding.Info {
			faults = append(faults, &findings[i])
		}
	}
	s.Explain(kind, faults, s.Effects(context.Background(), kind))
}

// feed passes the log to x, and adds the size and the last offset to end.
func (l fakeLog) feed(x logChecker, end *End) []finding.Finding {
	end.LastOffset = -1
	if l == nil {
		return x.End(&End{Size: -1, LastOffset: -1, Damaged: true, Newest: true})
	}
	for i, state := range l {
		n := int64(i)
		b := Batch{
			Position: 100 * n, End: 100*n + 100, FirstOffset: 10 * n, LastOffset: 10*n + 9, MaxTimestamp: 1000 * (n + 1), Magic: 2,
			Suspect: state == suspect, Unreliable: state == unreliable, AfterGap: state == afterGap,
		}
		end.Size = b.End
		end.Damaged = state == damaged
		switch state {
		case damaged:
			x.Damage(b.Position, b.End)
			continue
		case onlyLastOffset:
			b.FirstOffset = b.LastOffset
		case firstTimestamp:
			b.MaxTimestamp = 1000
		}
		x.Batch(&b)
		end.LastOffset = b.LastOffset
	}
	return x.End(end)
}

// statuses returns a word for each entry: ok, ? for unchecked, stale, or the end of its code.
func statuses(x Checker) string {
	var words []string
	for slot := range x.Count().Entries {
		e := x.Entry(slot)
		_, fault, _ := strings.Cut(string(e.Code), "-")
		words = append(words, [...]string{Unchecked: cmp.Or(fault, "?"), Right: "ok", Stale: "stale", Wrong: fault}[e.Status])
	}
	return strings.Join(words, " ")
}

// requireText fails unless the findings contain each part, and lack each that begins with "!".
func requireText(t *testing.T, findings []finding.Finding, parts ...string) {
	t.Helper()
	var all strings.Builder
	for _, f := range findings {
		fmt.Fprintf(&all, "%s %s at slots %d-%d, offsets %d-%d: %s → %s\n",
			f.Severity, f.Code, f.Slot, f.LastSlot(), f.Offset, f.LastOffset, f.Message, f.Broker)
	}
	for _, part := range parts {
		if text, absent := strings.CutPrefix(part, "!"); strings.Contains(all.String(), text) == absent {
			t.Errorf("want %q in\n%s", part, &all)
		}
	}
}

// indexRow is an index with its log, and what the check must report.
type indexRow struct {
	name    string
	log     fakeLog
	entries pairs
	end     End
	want    string // as statuses returns it
	says    string // parts for requireText, separated by "|"
}

func (r indexRow) run(t *testing.T, x logChecker) {
	t.Run(r.name, func(t *testing.T) {
		findings := r.log.check(x, r.end)
		if got := statuses(x); r.want != "" && got != r.want {
			t.Errorf("%q, want %q", got, r.want)
		}
		requireText(t, findings, strings.Split(r.says, "|")...)
	})
}

func runOffsetRows(t *testing.T, rows []indexRow) {
	for _, r := range rows {
		r.run(t, offsetsOf(t, r.entries.offsets()))
	}
}

func runTimeRows(t *testing.T, rows []indexRow) {
	for _, r := range rows {
		r.run(t, timesOf(t, r.entries.times()))
	}
}

// The kinds of segment.
var (
	rolled = End{}
	closed = End{Newest: true}
	active = End{Newest: true, Growing: true}
)

// partitionWith writes files into a directory, and lists it.
func partitionWith(t *testing.T, files map[string][]byte) *logdir.Partition {
	t.Helper()
	dir := t.TempDir()
	for name, content := range files {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	p, err := logdir.Disk.Partition(dir)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// harmsOf returns the kinds of harm, in the order of the effects.
func harmsOf(effects []finding.Effect) (harms []finding.Harm) {
	for _, e := range effects {
		harms = append(harms, e.Harm)
	}
	return harms
}
