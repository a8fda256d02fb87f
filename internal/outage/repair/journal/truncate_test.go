//go:build unix

package journal_test

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/disk/place"
	"github.com/kafsck/kafsck/internal/outage/repair/journal"
)

const (
	tornLog  = "a/t-0" + seg0 + ".log"
	keptTail = "/old/1/1-" + tornLog + ".tail"
)

// newTornDay returns a day whose torn log can be truncated in place.
func newTornDay(t *testing.T) day {
	d := newDayIn(t, inMemory(t))
	d.must(os.Chmod(d.at(tornLog), 0o640))
	d.must(os.Chtimes(d.at(tornLog), time.Time{}, time.Unix(1e9, 0)))
	return d
}

func (d day) truncate(o journal.Options) error {
	return d.apply(o, func(string) []journal.Change { return []journal.Change{journal.Truncate(d.at(tornLog), 5)} })
}

// dieBeforeTruncating leaves the truncation recorded, but not begun.
func (d day) dieBeforeTruncating() {
	err := d.truncate(journal.Options{Fault: func(operation, _ string) error {
		if operation == "truncate" {
			return syscall.EIO
		}
		return nil
	}})
	d.requireError(err, syscall.EIO)
}

func (d day) requireError(err, want error) {
	d.Helper()
	if !errors.Is(err, want) {
		d.Fatalf("got the error %v, want %v", err, want)
	}
}

func (d day) requireContent(path, want string) {
	d.Helper()
	if got, err := os.ReadFile(path); string(got) != want {
		d.Fatalf("%s has %.40q, want %.40q (error: %v)", path, got, want, err)
	}
}

func TestTruncationSurvivesAKillAtEveryWrite(t *testing.T) {
	d := newTornDay(t)
	before := d.state(d.root)
	for _, inUndo := range []bool{false, true} {
		for _, forward := range []bool{false, true} {
			for at, killed := 1, true; killed; at++ {
				d.must(os.RemoveAll(d.keep))
				run := d.truncate
				if inUndo {
					d.must(d.truncate(quick))
					d.requireContent(d.keep+keptTail, " torn")
					run = d.undo
				}
				f := fault{at: at, killed: true}
				_ = run(f.options())
				killed = f.writes >= at
				if forward {
					d.must(d.truncate(quick))
					d.requireContent(d.at(tornLog), "01234")
				}
				d.must(d.undo(quick))
				d.requireState(fmt.Sprint("write ", at), before)
			}
		}
	}
}

// ext4 zeroes the rest of the last block before it commits the new size.
func TestUndoRestoresATailThatAPowerCutHasZeroed(t *testing.T) {
	d := newTornDay(t)
	d.dieBeforeTruncating()
	d.write(d.at(tornLog), "01234\x00\x00\x00rn")
	d.must(os.Chtimes(d.at(tornLog), time.Time{}, time.Unix(1e9, 0)))
	d.must(d.undo(quick))
	d.requireContent(d.at(tornLog), "01234 torn")
}

func TestResumingNeverTruncatesNewRecords(t *testing.T) {
	for _, content := range []string{"0123456789", "012345", "01234 torn and more", "012"} {
		d := newTornDay(t)
		d.dieBeforeTruncating()
		d.write(d.at(tornLog), content)
		d.requireError(d.truncate(quick), journal.ErrWritten)
		d.requireContent(d.at(tornLog), content)
	}
}

func TestTruncationLeavesHardLinksAlone(t *testing.T) {
	d := newTornDay(t)
	backup := d.keep + ".backup"
	d.dieBeforeTruncating()
	d.must(os.Link(d.at(tornLog), backup))
	d.requireError(d.truncate(quick), place.ErrRefused)
	d.must(d.undo(quick))
	d.must(d.truncate(quick)) // a new round copies the log
	d.requireContent(d.at(tornLog), "01234")
	d.requireContent(backup, "01234 torn")
}

func TestTruncationNeedsItsKeptTail(t *testing.T) {
	d := newTornDay(t)
	d.dieBeforeTruncating()
	d.write(d.keep+keptTail, "")
	d.requireError(d.truncate(quick), place.ErrRefused)
	d.write(d.keep+keptTail, " torn")
	d.must(d.truncate(quick))
	d.write(d.keep+keptTail, "")
	d.requireError(d.undo(quick), place.ErrRefused)
}

func TestTruncationsNeedNoRoomAndTheirUndoThatOfOneLog(t *testing.T) {
	d := newFullDay(t, false)
	var changes []journal.Change
	for i := range 5 {
		log := d.at(fmt.Sprint("a/big-", i, seg0, ".log"))
		d.write(log, strings.Repeat("0123456789", 10*block))
		changes = append(changes, journal.Truncate(log, 100*block-7))
	}
	before := d.state(d.root)
	d.size, _ = d.used()
	d.must(d.apply(d.options(quick), func(string) []journal.Change { return changes }))
	d.size += 100 * block
	d.must(d.undo(d.options(quick)))
	d.requireState("undone", before)
}

func TestNewIndexPrecedesATruncation(t *testing.T) {
	d := newTornDay(t)
	index := d.at("a/t-0" + seg0 + ".index")
	var atTruncation []byte
	watch := journal.Options{Fault: func(operation, _ string) (err error) {
		if operation == "truncate" {
			atTruncation, err = os.ReadFile(index)
		}
		return err
	}}
	d.must(d.apply(watch, func(string) []journal.Change {
		return []journal.Change{journal.Truncate(d.at(tornLog), 5), journal.Write(index, []byte("new index"))}
	}))
	if string(atTruncation) != "new index" {
		t.Errorf("the index had %q", atTruncation)
	}
}
