package indexcheck

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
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

// check passes the log to x. It adds the size and the last offset to end.
func (l fakeLog) check(x logChecker, end End) []finding.Finding {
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
	return x.End(&end)
}

// statuses returns a word for each entry: ok, ? for unchecked, stale, or the end of its code.
func statuses(x Checker) string {
	var words []string
	for slot := range x.Count().Entries {
		e := x.Entry(slot)
		_, fault, _ := strings.Cut(string(e.Code), "-")
		words = append(words, [...]string{Unchecked: "?", Right: "ok", Stale: "stale", Wrong: fault}[e.Status])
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
