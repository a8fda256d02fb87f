package place_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/kafsck/kafsck/internal/disk/place"
)

// Files recovered from a disk aren't written to it.
func TestRefusesDiskThatIsSource(t *testing.T) {
	dir := t.TempDir()
	info, err := os.Stat(dir)
	if err != nil {
		t.Fatal(err)
	}
	device := info.Sys().(*syscall.Stat_t).Dev
	about, err := os.ReadFile(fmt.Sprintf("/sys/dev/block/%d:%d/uevent", unix.Major(device), unix.Minor(device)))
	name := regexp.MustCompile("DEVNAME=(.*)").FindSubmatch(about)
	if err != nil || name == nil {
		t.Skip("the file system has no disk of its own: ", err)
	}
	source := filepath.Join("/dev", string(name[1]))
	if _, err := os.Stat(source); err != nil {
		t.Skip(err)
	}
	if _, err := place.Open(filepath.Join(dir, "out"), place.Options{Sources: []string{source}}); !errors.Is(err, place.ErrRefused) {
		t.Errorf("%s on %s: %v", dir, source, err)
	}
}
