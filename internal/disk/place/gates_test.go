//go:build unix

package place_test

import (
	"errors"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/place"
)

// Bits of a mode, which are shifted for a class of users.
const (
	ofGroup, ofOthers = 3, 0
	mayRead, mayEnter = 0o4, 0o1
)

func modeAt(t *testing.T, path string) fs.FileMode {
	t.Helper()
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	return info.Mode().Perm()
}

// isReadable reports whether a class of users can get from base to a file, and read it. All files have the same group.
func isReadable(t *testing.T, base, file string, class int) bool {
	t.Helper()
	can := modeAt(t, file)>>class&mayRead != 0
	for dir := filepath.Dir(file); dir != base; dir = filepath.Dir(dir) {
		can = can && modeAt(t, dir)>>class&mayEnter != 0
	}
	return can
}

// sourceWith creates volume/data/t-0/log in base, with these modes from the top down, and returns the log.
func sourceWith(t *testing.T, base string, modes ...fs.FileMode) string {
	t.Helper()
	write(t, filepath.Join(base, "volume/data/t-0/log"), "")
	path := base
	for i, name := range []string{"volume", "data", "t-0", "log"} {
		path = filepath.Join(path, name)
		if err := os.Chmod(path, modes[i]); err != nil {
			t.Fatal(err)
		}
	}
	return path
}

// copyTo writes the files of put into out, which is open to everybody if it exists already.
func copyTo(t *testing.T, out string, exists bool, o place.Options) {
	t.Helper()
	if exists {
		if err := errors.Join(os.Mkdir(out, 0o755), os.Chmod(out, 0o755)); err != nil {
			t.Fatal(err)
		}
	}
	d, err := place.Open(out, o)
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	put(t, d, o.Sources...)
}

func TestCopiesHaveTheReadersOfTheirSource(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	dirMode := func() fs.FileMode {
		return []fs.FileMode{0o755, 0o755, 0o750, 0o710, 0o711, 0o700, 0o705}[random.IntN(7)]
	}
	for range 100 {
		base := t.TempDir()
		modes := []fs.FileMode{dirMode(), dirMode(), 0o755, []fs.FileMode{0o644, 0o640}[random.IntN(2)]}
		log := sourceWith(t, base, modes...)
		link := filepath.Join(base, "link")
		if err := os.Symlink(filepath.Dir(log), link); err != nil {
			t.Fatal(err)
		}
		sources := []string{[]string{log, filepath.Dir(log), link}[random.IntN(3)]}
		copyTo(t, filepath.Join(base, "new"), false, place.Options{Sources: sources})
		copyTo(t, filepath.Join(base, "existing"), true, place.Options{Sources: sources})
		if err := writeSingle(t, filepath.Join(base, "single"), place.FileOptions{Sources: sources}, "x"); err != nil {
			t.Fatal(err)
		}
		byGroup := isReadable(t, base, log, ofGroup)
		want := map[int]bool{ofGroup: byGroup, ofOthers: byGroup && isReadable(t, base, log, ofOthers)}
		for _, name := range []string{"new/file", "new/dir/file", "existing/file", "existing/dir/file", "single"} {
			for class := range want {
				if got := isReadable(t, base, filepath.Join(base, name), class); got != want[class] {
					t.Errorf("%s with the modes %o: %s is readable by class %d: %v", sources[0], modes, name, class, got)
				}
			}
		}
	}
}

// A broker in a container uses its files through their group, and needn't pass the directories above its volume.
func TestABrokerKeepsItsAccessToACopy(t *testing.T) {
	for _, exists := range []bool{false, true} {
		base := t.TempDir()
		partition := filepath.Dir(sourceWith(t, base, 0o700, 0o775, 0o775, 0o664))
		out := filepath.Join(base, "out")
		copyTo(t, out, exists, place.Options{Sources: []string{partition}, ForBroker: true})
		dir, file := modeAt(t, filepath.Join(out, "dir")), modeAt(t, filepath.Join(out, "dir/file"))
		if dir&0o770 != 0o770 || file&0o660 != 0o660 || isReadable(t, base, filepath.Join(out, "dir/file"), ofOthers) {
			t.Errorf("exists: %v: the modes are %o and %o", exists, dir, file)
		}
	}
}

func TestADirectoryAboveSourceAndCopyChangesNoMode(t *testing.T) {
	base := t.TempDir()
	log := sourceWith(t, base, 0o700, 0o755, 0o755, 0o644)
	out := filepath.Join(base, "volume/out")
	copyTo(t, out, false, place.Options{Sources: []string{log}})
	if mode := modeAt(t, out); mode != 0o755 {
		t.Errorf("the mode is %o", mode)
	}
}
