package mounttable

import (
	"slices"
	"strings"
)

// This file says what a mount means inside a container.

// isLayer reports whether a container's mount has the container's own files.
func (m Mount) isLayer() bool { return m.Point == "/" }

// isOwnMemory reports whether a whole tmpfs is mounted, as with --tmpfs. A directory within a tmpfs is the host's.
func (m Mount) isOwnMemory() bool { return m.Kind == "tmpfs" && m.Root == "/" }

// IsVolume reports whether a container's mount may have been made for a broker's files.
func (m Mount) IsVolume() bool {
	isScratch := m.isOwnMemory() && slices.Contains([]string{"/tmp", "/var/tmp", "/run", "/dev", "/dev/shm"}, m.Point)
	return !m.isLayer() && !isScratch
}

// Lasts reports whether the files on a mount outlive the container and its pod.
func (m Mount) Lasts() bool {
	isEmptyDir := strings.Contains(m.Root, "/kubernetes.io~empty-dir/")
	return !m.isLayer() && !m.isOwnMemory() && !isEmptyDir
}
