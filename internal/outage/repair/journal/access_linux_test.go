package journal_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kafsck/kafsck/internal/dev/grants"
	"github.com/kafsck/kafsck/internal/disk/place"
	"github.com/kafsck/kafsck/internal/outage/repair/journal"
)

// Before each write of a repair and of its undo, where a kill may come, the broker can use
// all files. Root's undo also restores every attribute.
func TestBrokerKeepsItsAccess(t *testing.T) {
	for _, way := range grants.Ways {
		for _, writer := range []grants.Account{grants.Root, grants.Broker} {
			for _, links := range []bool{true, false} {
				d := newDayIn(t, grants.TempDir(t, "/dev/shm"))
				way.Apply(t, d.root)
				before := d.described()
				o := journal.Options{Fault: func(operation, path string) error {
					if err := grants.Broker.Locked(d.root); err != nil {
						t.Errorf("%s, written by %s, before %s %s: %v", way.Name, writer.Name, operation, path, err)
					}
					if operation == "link" && !links {
						return syscall.EXDEV
					}
					return nil
				}}
				d.must(writer.Do(func() error { return d.apply(o, d.everyKindOfWrite) }))
				d.must(writer.Do(func() error { return d.undo(o) }))
				if diff := cmp.Diff(before, d.described()); diff != "" && writer.UID == 0 {
					t.Errorf("%s, links %v: the undo changed:\n%s", way.Name, links, diff)
				}
			}
		}
	}
}

func (d day) everyKindOfWrite(stage string) []journal.Change {
	if err := errors.Join(os.WriteFile(stage+"/a", []byte("01234"), 0o600), os.WriteFile(stage+"/b", []byte("56789"), 0o600)); err != nil {
		d.Error(err)
	}
	return []journal.Change{
		journal.MoveAway(d.at("a/backup")),
		journal.Put(d.at("a/t-0"+seg0+".log"), stage+"/a"),
		journal.Write(d.at("a/t-0"+seg5+".log"), []byte("56789")),
		journal.Put(d.at("a/u-0"+seg5+".log"), stage+"/b"),
		journal.Write(d.at("b/t-0"+seg0+".log"), []byte("01234")),
	}
}

func (d day) described() place.Tree {
	tree, err := place.Scan(d.root)
	d.must(errors.Join(err, tree.ReadAttributes(d.root)))
	return tree
}

// A read-only snapshot comes first in a metadata log, and is no model for a segment.
func TestNewFileIsLikeALog(t *testing.T) {
	d := newDayIn(t, grants.TempDir(t, "/dev/shm"))
	grants.Group.Apply(t, d.root)
	d.must(os.WriteFile(d.at("a/t-0"+seg0+"-0000000000.checkpoint"), nil, 0o440))
	d.must(d.change(journal.Write(d.at("a/t-0"+seg5+".log"), nil)))
	d.must(grants.Broker.Locked(d.at("a/t-0" + seg5 + ".log")))
}

func TestNamesThatAreNoUTF8(t *testing.T) {
	d := newDayIn(t, filepath.Join(t.TempDir(), "caf\xe9"))
	d.write(d.at("a/backup/\xff\xfe \ufffd"), "mine")
	d.write(d.at("a/d\xe9j\xe0/vu"), "mine")
	d.must(os.Symlink("\xe9", d.at("a/backup/other")))
	before := d.described()
	d.must(d.change(journal.MoveAway(d.at("a/backup")), journal.MoveAway(d.at("a/d\xe9j\xe0"))))
	if _, err := os.Stat(d.at("a/d\xe9j\xe0")); !errors.Is(err, fs.ErrNotExist) {
		t.Fatal("it wasn't moved away:", err)
	}
	d.must(d.undo(quick))
	if diff := cmp.Diff(before, d.described()); diff != "" {
		t.Error(diff)
	}
}
