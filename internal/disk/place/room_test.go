package place

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// twoDisks makes the directories a and b, and a meter for which each of them is a disk with this space.
func twoDisks(t *testing.T, space logdir.Space) (a, b string, m *Meter) {
	base := t.TempDir()
	a = filepath.Join(base, "a")
	b = filepath.Join(base, "b")
	if err := errors.Join(os.Mkdir(a, 0o700), os.Mkdir(b, 0o700)); err != nil {
		t.Fatal(err)
	}
	return a, b, &Meter{Space: func(path string) (logdir.Space, error) {
		if _, err := os.Stat(path); err != nil {
			return logdir.Space{}, err
		}
		space.ID = filepath.Base(path)
		return space, nil
	}}
}

func TestMeterChecksThePeakOfEachDisk(t *testing.T) {
	type use struct {
		onB           bool
		bytes, inodes int64
	}
	for _, c := range []struct {
		name    string
		space   logdir.Space
		reserve bool
		uses    []use
		fits    bool
	}{
		{"exactly the free bytes", logdir.Space{Free: 100}, false, []use{{bytes: 100}}, true},
		{"one byte more", logdir.Space{Free: 100}, false, []use{{bytes: 101}}, false},
		{"two uses of one disk add up", logdir.Space{Free: 100}, false, []use{{bytes: 60}, {bytes: 60}}, false},
		{"uses of two disks don't", logdir.Space{Free: 100}, false, []use{{bytes: 60}, {onB: true, bytes: 60}}, true},
		{"room that is freed first counts", logdir.Space{Free: 100}, false, []use{{bytes: -50}, {bytes: 150}}, true},
		{"room that is freed afterwards doesn't", logdir.Space{Free: 100}, false, []use{{bytes: 150}, {bytes: -50}}, false},
		{"an ordinary user can't use the reserve", logdir.Space{Free: 100, Reserved: 50}, false, []use{{bytes: 150}}, false},
		{"root can", logdir.Space{Free: 100, Reserved: 50}, true, []use{{bytes: 150}}, true},
		{"exactly the free inodes", logdir.Space{Inodes: 9, FreeInodes: 2}, false, []use{{inodes: 2}}, true},
		{"one inode more", logdir.Space{Inodes: 9, FreeInodes: 2}, false, []use{{inodes: 3}}, false},
		{"the file system reports no size", logdir.Space{Unmeasured: true}, false, []use{{bytes: 100}}, true},
		{"no fixed number of inodes, as on btrfs", logdir.Space{}, false, []use{{inodes: 3}}, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			a, b, m := twoDisks(t, c.space)
			m.Reserve = c.reserve
			var uses []Use
			for _, u := range c.uses {
				dir := a
				if u.onB {
					dir = b
				}
				uses = append(uses, Use{dir: dir, bytes: u.bytes, inodes: u.inodes})
			}
			err := m.Check(uses)
			if c.fits && err != nil || !c.fits && !errors.Is(err, ErrRefused) {
				t.Errorf("Check returned %v, but the uses fit: %t", err, c.fits)
			}
		})
	}
}

func TestMeterMeasuresADirectoryOnce(t *testing.T) {
	dir := t.TempDir()
	var measured []string
	m := Meter{Space: func(path string) (logdir.Space, error) {
		measured = append(measured, path)
		return logdir.Space{ID: path}, nil
	}}
	if !m.SameDisk(dir, filepath.Join(dir, "not", "yet")) {
		t.Error("a directory that doesn't exist yet isn't on the disk of its parent")
	}
	if len(measured) != 1 {
		t.Errorf("measured %q", measured)
	}
}

func TestMeterReportsADiskThatItCannotMeasure(t *testing.T) {
	m := Meter{Space: func(string) (logdir.Space, error) { return logdir.Space{}, fs.ErrPermission }}
	if err := m.Check([]Use{{dir: t.TempDir()}}); !errors.Is(err, fs.ErrPermission) {
		t.Errorf("Check returned %v", err)
	}
}

func TestMeterRefusesMoreThanTheRealDiskHas(t *testing.T) {
	var m Meter
	huge := Copy{Path: filepath.Join(t.TempDir(), "new", "copy"), Tree: Tree{{Name: ".", Size: 1 << 60}}}
	if err := m.Check([]Use{m.Takes(huge)}); !errors.Is(err, ErrRefused) {
		t.Error("a copy of 1 EiB:", err)
	}
}

func TestRoomThatACopyTakes(t *testing.T) {
	a, b, m := twoDisks(t, logdir.Space{})
	const size = block + 1
	file := filepath.Join(a, "file")
	if err := os.WriteFile(file, []byte(strings.Repeat("x", size)), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name          string
		to            string
		source        Source
		bytes, inodes int64
	}{
		{"a copy takes whole blocks", a, Source{Path: file}, 2 * block, 1},
		{"so does new content", a, Source{Data: make([]byte, size)}, 2 * block, 1},
		{"a link takes nothing", a, Source{Path: file, Link: true}, 0, 0},
		{"a link to another disk becomes a copy", b, Source{Path: file, Link: true}, 2 * block, 1},
	} {
		got := m.Takes(Copy{Path: filepath.Join(c.to, "copy"), Tree: Tree{{Name: ".", Size: size}}, Sources: map[string]Source{".": c.source}})
		if want := (Use{c.to, c.bytes, c.inodes}); got != want {
			t.Errorf("%s: got %+v, want %+v", c.name, got, want)
		}
	}
}

func TestRoomThatARemovalFrees(t *testing.T) {
	a, _, m := twoDisks(t, logdir.Space{})
	file := filepath.Join(a, "file")
	tree := Tree{{Name: ".", Size: block}}
	if got := m.Frees(file, tree); got != (Use{dir: a}) {
		t.Errorf("a file that doesn't exist frees %+v", got)
	}
	if err := os.WriteFile(file, []byte(strings.Repeat("x", block)), 0o600); err != nil {
		t.Fatal(err)
	}
	if got := m.Frees(file, tree); got != (Use{a, -block, -1}) {
		t.Errorf("a file of one block frees %+v", got)
	}
	if runtime.GOOS == "windows" {
		return // kafsck doesn't count the names of a file there
	}
	if err := os.Link(file, file+".kept"); err != nil {
		t.Fatal(err)
	}
	if got := m.Frees(file, tree); got != (Use{dir: a}) {
		t.Errorf("a file with a second name frees %+v", got)
	}
}

func require(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestScratchChecksTheFreeSpaceOnlyEvery64MiB(t *testing.T) {
	s, err := NewScratch()
	require(t, err)
	require(t, s.Close()) // from here on, each check fails
	require(t, s.checkSpaceAfter(64<<20-1))
	if s.checkSpaceAfter(1) == nil {
		t.Error("the free space wasn't checked")
	}
	require(t, s.checkSpaceAfter(1))
}
