package place_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/kafsck/kafsck/internal/dev/grants"
	"github.com/kafsck/kafsck/internal/disk/logdir/xattr"
	"github.com/kafsck/kafsck/internal/disk/place"
)

// granted returns a partition in a log dir to which the broker has access in one way.
func granted(t *testing.T, parent string, way grants.Way) (partition string) {
	t.Helper()
	logDir := filepath.Join(grants.TempDir(t, parent), "data")
	for _, name := range []string{"recovery-point-offset-checkpoint", "t-0/0.log", "t-0/0.index"} {
		write(t, filepath.Join(logDir, name), "old")
	}
	way.Apply(t, logDir)
	return filepath.Join(logDir, "t-0")
}

// replaceAs replaces files of a partition as a user. It calls begun before the commit.
func replaceAs(writer grants.Account, partition string, begun func() error, names ...string) error {
	return writer.Do(func() error {
		d, err := place.OpenPartition(partition, place.Options{Own: func(string) bool { return true }})
		if err != nil {
			return err
		}
		defer d.Close()
		return d.Write([]string{filepath.Join(partition, "0.log")}, func(s *place.Set) (err error) {
			for i := 0; i < len(names) && err == nil; i++ {
				_, err = s.Replace(names[i])
			}
			return errors.Join(err, begun())
		})
	})
}

func TestBrokerKeepsItsAccess(t *testing.T) {
	stranger := grants.Account{Name: "stranger", UID: 1, GID: grants.Broker.GID}
	for _, way := range grants.Ways {
		for _, writer := range []grants.Account{grants.Root, grants.Broker} {
			t.Run(way.Name+"/"+writer.Name, func(t *testing.T) {
				partition := granted(t, "", way)
				index, usable := filepath.Join(partition, "0.index"), func() error { return grants.Broker.Locked(filepath.Dir(partition)) }
				labelled := unix.Setxattr(index, "user.label", []byte("mine"), 0) == nil
				if err := errors.Join(replaceAs(writer, partition, usable, "0.index", "0.timeindex"), usable()); err != nil {
					t.Fatal(err)
				}
				if all, err := xattr.Read(index); labelled && string(all["user.label"]) != "mine" {
					t.Errorf("the attributes are %q: %v", all, err)
				}
				if err := os.Chmod(filepath.Dir(partition), 0o755); err != nil || os.Chmod(partition, 0o755) != nil {
					t.Fatal(err)
				}
				if stranger.Do(func() error { _, err := os.ReadFile(index); return err }) == nil {
					t.Error("the writer's group can read the new file")
				}
			})
		}
	}
}

func TestMissingIndexGetsTheAttributesOfALog(t *testing.T) {
	for logMode, indexMode := range map[os.FileMode]os.FileMode{0o640: 0o640, 0o440: 0o640, 0o664: 0o664} {
		partition := filepath.Join(t.TempDir(), "t-0")
		log := filepath.Join(partition, "0.log")
		index := filepath.Join(partition, "0.index")
		write(t, log, "records")
		if err := unix.Setxattr(log, "user.label", []byte("mine"), 0); err != nil {
			t.Skip("the file system has no extended attributes:", err)
		}
		must(t, os.Chmod(log, logMode))
		d, err := place.OpenPartition(partition, place.Options{Own: func(string) bool { return true }})
		must(t, err)
		set, err := d.Begin(log)
		must(t, err)
		replace(t, set, "0.index")
		must(t, errors.Join(set.Commit(nil), d.Close()))

		info, err := os.Stat(index)
		must(t, err)
		if all, err := xattr.Read(index); string(all["user.label"]) != "mine" || info.Mode() != indexMode {
			t.Errorf("beside a log with %v, the index has %v and %q: %v", logMode, info.Mode(), all, err)
		}
	}
}

// A kill between two system calls must not matter: a file's access never changes under
// its name.
func TestAccessComesBeforeTheName(t *testing.T) {
	partition := granted(t, "", grants.ACL)
	events, err := unix.InotifyInit1(unix.IN_NONBLOCK)
	if err != nil {
		t.Skip(err)
	}
	defer unix.Close(events)
	if _, err := unix.InotifyAddWatch(events, partition, unix.IN_ATTRIB); err != nil {
		t.Skip(err)
	}
	if err := replaceAs(grants.Root, partition, func() error { return nil }, "0.index"); err != nil {
		t.Fatal(err)
	}
	seen := make([]byte, 1<<16)
	if n, _ := unix.Read(events, seen); bytes.Contains(seen[:max(n, 0)], []byte(".new")) {
		t.Errorf("a named file got other attributes: %q", seen[:n])
	}
}

// ramfs has no ACLs. A colleague can't give files away there, so the mode must suffice.
func TestWithoutACLs(t *testing.T) {
	mount := grants.TempDir(t, "")
	if err := unix.Mount("none", mount, "ramfs", 0, "mode=777"); err != nil {
		t.Skip("may not mount:", err)
	}
	defer unix.Unmount(mount, 0)
	for way, refused := range map[grants.Way]bool{grants.FSGroup: false, grants.Owner: true} {
		partition := filepath.Join(mount, way.Name, "t-0")
		index := filepath.Join(partition, "0.index")
		write(t, filepath.Join(partition, "0.log"), "old")
		write(t, index, "old")
		way.Apply(t, filepath.Dir(partition))
		if err := errors.Join(os.Chmod(filepath.Dir(partition), 0o777), os.Chmod(partition, 0o777)); err != nil {
			t.Fatal(err)
		}
		err := replaceAs(grants.Colleague, partition, func() error { return nil }, "0.index")
		content, _ := os.ReadFile(index)
		if errors.Is(err, place.ErrRefused) != refused || (string(content) == "old") != refused {
			t.Errorf("%s: %v, and the file has %q", way.Name, err, content)
		}
		if err := grants.Broker.Locked(partition); err != nil {
			t.Errorf("%s: %v", way.Name, err)
		}
	}
}

// Results are moved into log dirs, and the mask of an ACL is not the group's permission.
func TestCopiesGetTheACL(t *testing.T) {
	partition := granted(t, "", grants.ACL)
	out := filepath.Join(grants.TempDir(t, ""), "out")
	d, err := place.Open(out, place.Options{Sources: []string{partition}})
	if err != nil {
		t.Fatal(err)
	}
	put(t, d, partition)
	if err := errors.Join(d.Close(), grants.Broker.Locked(out)); err != nil {
		t.Error(err)
	}
	if inRootsGroup := (grants.Account{UID: 1}); inRootsGroup.Locked(out) == nil {
		t.Error("the copy is more public than its source")
	}
}
