package place

import (
	"os"
	"slices"
	"strings"
)

// mount is one line of Linux's /proc/self/mountinfo.
type mount struct {
	point string // where it is mounted
	root  string // the directory of the file system that is mounted there
	kind  string // the type of the file system
}

// mountTable lists the mounts in the order in which they were made.
type mountTable []mount

// readMountTable returns this process's mounts, or none on a system that doesn't list them as Linux does.
func readMountTable() mountTable {
	content, _ := os.ReadFile("/proc/self/mountinfo")
	return parseMountTable(string(content))
}

// parseMountTable reads lines such as "36 35 98:0 /root /point rw master:1 - ext4 /dev/sda rw".
func parseMountTable(content string) (table mountTable) {
	const rootField, pointField = 3, 4
	unescape := strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`).Replace
	for line := range strings.Lines(content) {
		before, after, _ := strings.Cut(line, " - ")
		kind, _, _ := strings.Cut(after, " ")
		if fields := strings.Split(before, " "); len(fields) > pointField {
			table = append(table, mount{point: unescape(fields[pointField]), root: unescape(fields[rootField]), kind: kind})
		}
	}
	return table
}

// at returns the innermost mount that has a resolved path.
func (t mountTable) at(path string) mount {
	found := mount{point: "/"}
	for _, m := range t {
		if _, inside := Below(m.point, path); inside && len(m.point) >= len(found.point) {
			found = m
		}
	}
	return found
}

// isLayer reports whether a container's mount has the container's own files.
func (m mount) isLayer() bool { return m.point == "/" }

// isOwnMemory reports whether a whole tmpfs is mounted, as with --tmpfs. A directory within a tmpfs is the host's.
func (m mount) isOwnMemory() bool { return m.kind == "tmpfs" && m.root == "/" }

// isVolume reports whether a container's mount may have been made for a broker's files.
func (m mount) isVolume() bool {
	isScratch := m.isOwnMemory() && slices.Contains([]string{"/tmp", "/var/tmp", "/run", "/dev", "/dev/shm"}, m.point)
	return !m.isLayer() && !isScratch
}

// lasts reports whether the files on a mount outlive the container and its pod.
func (m mount) lasts() bool {
	isEmptyDir := strings.Contains(m.root, "/kubernetes.io~empty-dir/")
	return !m.isLayer() && !m.isOwnMemory() && !isEmptyDir
}
