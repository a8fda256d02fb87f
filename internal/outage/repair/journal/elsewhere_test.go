//go:build unix

package journal_test

import (
	"errors"
	"fmt"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/kafsck/kafsck/internal/outage/repair/journal"
)

// onShare imitates a file system that has no hard links, and doesn't let this user set times.
func onShare() journal.Options { return (&fault{noLinks: true, noTimes: true}).options() }

// The undo of the second round restores files that the stamps of the first round cover.
func TestUndoOfTwoRoundsSurvivesAKillOnAShare(t *testing.T) {
	d := newDayIn(t, inMemory(t))
	log := d.at("a/t-0" + seg0 + ".log")
	d.must(os.Chmod(log, 0o640))
	before := d.state(d.root)
	for at := 1; ; at++ {
		d.must(os.RemoveAll(d.keep))
		for _, c := range []journal.Change{journal.Truncate(log, 5), journal.Write(d.at("a"+points), []byte("0"))} {
			d.must(d.apply(onShare(), func(string) []journal.Change { return []journal.Change{c} }))
		}
		kill := fault{at: at, killed: true, noLinks: true, noTimes: true}
		wasKilled := d.undo(kill.options()) != nil
		d.must(d.undo(onShare()))
		d.requireState(fmt.Sprint("write ", at), before)
		if !wasKilled {
			return
		}
	}
}

func TestALaterWriteIsNoticedOnAShare(t *testing.T) {
	d := newDay(t)
	d.must(d.repair(onShare()))
	later := time.Now().Add(time.Minute)
	d.must(os.Chtimes(d.at("a/t-0"+seg0+".log"), later, later))
	if err := d.undo(onShare()); !errors.Is(err, journal.ErrWritten) {
		t.Error(err)
	}
}

func TestALinkIsRestoredFromADiskWithoutLinks(t *testing.T) {
	d := newDay(t)
	before := d.state(d.root)
	d.must(d.repair(journal.Options{Fault: func(operation, _ string) error {
		if operation == "link" || operation == "symlink" {
			return syscall.ENOSYS
		}
		return nil
	}}))
	d.must(d.undo(quick))
	d.requireState("undone", before)
}

func TestWhichNewFilesBlockAnUndo(t *testing.T) {
	for name, blocks := range map[string]bool{
		"a/.DS_Store":                        false,
		"a/notes.txt":                        false,
		"a/t-0/notes.txt":                    false,
		"a/t-0/.nfs00000000012345670000001a": false,
		"a/t-0/._00000000000000000000.log":   false,
		"b/t-0/Thumbs.db":                    false,
		"../keep/.DS_Store":                  false,
		"b/t-0/notes.txt":                    true, // the undo removes this directory
		"a/.kafka_cleanshutdown":             true,
		"a/t-0" + seg0 + ".log.deleted":      true,
		"a/u-0/.DS_Store":                    true, // a new partition
	} {
		d := newDay(t)
		d.must(d.repair(quick))
		d.write(d.at(name), "new")
		if err := d.undo(quick); (err != nil) != blocks || errors.Is(err, journal.ErrWritten) != blocks {
			t.Errorf("%s: %v", name, err)
		}
	}
}
