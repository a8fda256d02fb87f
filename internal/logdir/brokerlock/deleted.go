package brokerlock

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// DeletedFiles returns the former paths of the deleted files that the holder still has open. known is false if /proc
// doesn't show them: on other systems than Linux, or for a process of another user or container.
func (h Holder) DeletedFiles() (paths []string, known bool) {
	if h.PID == 0 {
		return nil, false
	}
	dir := filepath.Join("/proc", strconv.Itoa(h.PID), "fd")
	descriptors, err := os.ReadDir(dir)
	if err != nil {
		return nil, false
	}
	for _, descriptor := range descriptors {
		target, err := os.Readlink(filepath.Join(dir, descriptor.Name()))
		if err != nil && !errors.Is(err, fs.ErrNotExist) { // the holder may have closed it since
			return nil, false
		}
		if path, isDeleted := strings.CutSuffix(target, " (deleted)"); isDeleted {
			paths = append(paths, path)
		}
	}
	return paths, true
}
