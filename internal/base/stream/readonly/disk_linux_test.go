package readonly

import (
	"bytes"
	"os/exec"
	"strings"
	"testing"
)

// The size of a disk is that of its content.
func TestDisk(t *testing.T) {
	path := build(t, 1<<20, map[int64]string{1<<20 - 5: "kafka"})
	name, err := exec.Command("losetup", "--find", "--show", "--read-only", path).Output()
	if err != nil {
		t.Skip("no loop device: ", err)
	}
	device := strings.TrimSpace(string(name))
	defer func() { _ = exec.Command("losetup", "--detach", device).Run() }()
	f, size := open(t, device)
	end := make([]byte, 5)
	if _, err := f.ReadAt(end, size-5); err != nil || size != 1<<20 || !bytes.Equal(end, []byte("kafka")) {
		t.Errorf("%d bytes, %q at the end: %v", size, end, err)
	}
	if err := f.Close(); err != nil {
		t.Error(err)
	}
}
