package sanity

import (
	"bytes"
	"maps"
	"os"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/dev/zoo"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// A broker that rolls a segment trims the zeros of its files while they are
// read. That is neither a fault nor a failure of the check. If no broker is
// running, somebody else truncated the file, and it counts as unchecked.
func TestFilesThatAreCutWhileTheyAreRead(t *testing.T) {
	m := newMemory(t, "small-0", zoo.SmallV2().Build())
	const newest = "00000000000000000008"
	for _, extension := range []string{".log", ".index", ".timeindex"} {
		check := func(live bool) []*finding.Finding {
			open := func(path string) (logdir.Opened, int64, error) {
				data := m.files[path]
				size := int64(len(data))
				if strings.HasSuffix(path, newest+extension) {
					size += 24 << 10 // as preallocated; whole entries of both kinds
				}
				return memoryFile{bytes.NewReader(data)}, size, nil
			}
			return m.through(live, open)
		}
		for _, f := range check(true) {
			if f.Severity > finding.Info {
				t.Errorf("%s: %s", extension, f.AppendJSON(nil))
			}
		}
		unread := 0
		for _, f := range check(false) {
			if f.Code == finding.IOError && strings.HasSuffix(f.File, newest+extension) {
				unread++
			}
		}
		if unread != 1 {
			t.Errorf("%s: nobody holds the directory, and %d findings say that the file was not read", extension, unread)
		}
	}
}

// A broker appends the abort marker first, and its entry in the .txnindex a
// moment later. The check looks for the entry again before it reports it as
// missing.
func TestTxnIndexThatIsBehindTheLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMemory(t, "small-0", zoo.SmallV2().Build())
		const index = "00000000000000000000.txnindex"
		whole := m.files[m.path(index)]
		if len(whole) != indexfile.TxnEntrySize {
			t.Fatalf("%d bytes", len(whole))
		}
		check := func(live bool, comes int) int {
			opens := 0
			open := func(path string) (logdir.Opened, int64, error) {
				data := m.files[path]
				if path == m.path(index) {
					if opens++; opens < comes {
						data = nil
					}
				}
				return memoryFile{bytes.NewReader(data)}, int64(len(data)), nil
			}
			missing := 0
			for _, f := range m.through(live, open) {
				if f.Code == finding.TxnIndexEntryMissing {
					missing++
				}
			}
			return missing
		}
		for _, c := range []struct {
			live    bool
			comes   int // the first opening that finds the entry
			missing int
		}{{true, 1, 0}, {true, 2, 0}, {true, 4, 0}, {true, 1 << 30, 1}, {false, 2, 1}} {
			if got := check(c.live, c.comes); got != c.missing {
				t.Errorf("%+v: %d missing", c, got)
			}
		}
	})
}

// A snapshot is written in place: an empty one is read again before it is
// reported.
func TestSnapshotThatIsBeingWritten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMemory(t, "small-0", zoo.SmallV2().Build())
		const name = "00000000000000000008.snapshot"
		check := func(live bool, comes int) int {
			opens := 0
			open := func(path string) (logdir.Opened, int64, error) {
				data := m.files[path]
				if path == m.path(name) {
					if opens++; opens < comes {
						data = data[:len(data)/2]
					}
				}
				return memoryFile{bytes.NewReader(data)}, int64(len(data)), nil
			}
			bad := 0
			for _, f := range m.through(live, open) {
				if f.File == m.path(name) && f.Severity > finding.Info {
					bad++
				}
			}
			if whole := live && comes == 1; whole && opens != 1 {
				t.Errorf("what is checked and what is compared come from %d readings", opens)
			}
			return bad
		}
		for _, c := range []struct {
			live  bool
			comes int // the first opening that finds all of it
			bad   int
		}{{true, 1, 0}, {true, 3, 0}, {true, 1 << 30, 1}, {false, 2, 1}} {
			if got := check(c.live, c.comes); got != c.bad {
				t.Errorf("%+v: %d findings", c, got)
			}
		}
	})
}

// A listing may have a log whose index is being created or was renamed, or an
// index whose log was renamed. If the directory has changed at the end, it is
// checked again.
func TestFilesThatAListingMissed(t *testing.T) {
	files := zoo.SmallV2().Build()
	for _, c := range []struct {
		missed string
		code   finding.Code
	}{{"00000000000000000008.index", finding.IndexMissing}, {"00000000000000000008.timeindex", finding.TimeIndexMissing}, {"00000000000000000000.log", finding.FileOrphan}} {
		check := func(live, comes bool) int {
			listed := maps.Clone(files)
			delete(listed, c.missed)
			m := newMemory(t, "small-0", listed)
			if comes {
				path := m.path(c.missed)
				m.files[path] = files[c.missed]
				if err := os.WriteFile(path, files[c.missed], 0o644); err != nil {
					t.Fatal(err)
				}
			}
			n := 0
			findings, _ := m.checkIn(live, Options{}, nil)
			for _, f := range findings {
				if f.Code == c.code {
					n++
				}
			}
			return n
		}
		if n := check(true, true); n != 0 {
			t.Errorf("%s: it is there, and %d findings say no", c.missed, n)
		}
		if check(true, false) == 0 || check(false, true) == 0 {
			t.Errorf("%s: nothing says that it is missing", c.missed)
		}
	}
}

// If a log can't be opened, no findings about its indexes are kept.
func TestUnreadableLogLeavesNothingOpen(t *testing.T) {
	m := newMemory(t, "small-0", zoo.SmallV2().Build())
	check := func(refused error) {
		open := func(path string) (logdir.Opened, int64, error) {
			if refused != nil && strings.HasSuffix(path, ".log") {
				return nil, 0, refused
			}
			data := m.files[path]
			return memoryFile{bytes.NewReader(data)}, int64(len(data)), nil
		}
		m.through(false, open)
	}
	check(nil)
	// A leak leaves a goroutine for each run. A few others may still be ending.
	const runs = 100
	before := runtime.NumGoroutine()
	for range runs {
		check(os.ErrPermission)
	}
	if after := runtime.NumGoroutine(); after >= before+runs/2 {
		t.Errorf("%d goroutines, then %d", before, after)
	}
}
