package place

import (
	"os"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/logdir"
)

// A container's own files are in a layer that is deleted with the container, which docker run --rm does as soon as
// kafsck exits. Only what is written to a mount outlives it.

// Container describes the container in which kafsck runs, if the files that it reads are on a volume. The zero value is
// for any other situation, such as an ordinary host, and warns of nothing.
type Container struct {
	fs *logdir.FS
	// sources are the resolved paths of the sources that are on a volume.
	sources []string
	// isMountPoint is isLastingMount, except in tests.
	isMountPoint func(dir string) bool
}

// FindContainer returns the Container of a command with these sources.
func FindContainer(fsys *logdir.FS, sources []string) Container {
	if !inContainer() {
		return Container{}
	}
	return newContainer(fsys, sources, isLastingMount)
}

// isLastingMount reports whether a directory is a mount that outlives the container. The scratch directories that an
// engine keeps in memory, as with --tmpfs /tmp, don't.
func isLastingMount(dir string) bool {
	isScratch := slices.Contains([]string{"/tmp", "/run", "/dev", "/dev/shm"}, dir) && isInMemory(dir)
	return IsMountPoint(dir) && !isScratch
}

func newContainer(fsys *logdir.FS, sources []string, isMountPoint func(dir string) bool) Container {
	c := Container{fs: fsys, isMountPoint: isMountPoint}
	for _, source := range sources {
		if path := nearestExisting(source); c.isOnMount(path) {
			c.sources = append(c.sources, path)
		}
	}
	return c
}

// Discards reports whether what kafsck writes to a path, which needn't exist yet, is deleted with the container.
func (c Container) Discards(path string) bool {
	return len(c.sources) > 0 && !c.isOnMount(nearestExisting(path))
}

// NeedsMountFor reports whether a directory is no place for results that must outlive the container. It is either in
// the container's layer, or inside a log dir that is a source, where kafsck refuses to write.
func (c Container) NeedsMountFor(dir string) bool {
	return c.Discards(dir) || slices.ContainsFunc(c.sources, func(source string) bool {
		_, inside := Below(source, nearestExisting(dir))
		return inside && c.fs.ListLogDir(source).OfBroker()
	})
}

// isOnMount reports whether a resolved path is on another mount than the root directory.
func (c Container) isOnMount(path string) bool {
	for ; path != filepath.Dir(path); path = filepath.Dir(path) {
		if c.isMountPoint(path) {
			return true
		}
	}
	return false
}

// nearestExisting returns the absolute path, without links, of a file or else of its nearest ancestor that exists.
func nearestExisting(path string) string {
	dir, _ := filepath.Abs(path) // without a working directory, nothing can be written to a relative path
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if resolved, err := filepath.EvalSymlinks(dir); err == nil {
			return resolved
		}
	}
	return dir
}

// inContainer reports whether the root directory is a container's layer. Docker, Podman and Kubernetes mount their own
// /etc/hosts, whatever the storage driver is. If the kernel can't show that, an engine's marker file decides, but only
// on an overlay, because a virtual machine that was made from a container has that file too.
func inContainer() bool {
	if mounted, _ := isMountRoot("/etc/hosts"); mounted {
		return true
	}
	exists := func(path string) bool {
		_, err := os.Stat(path)
		return err == nil
	}
	return isOverlay("/") && slices.ContainsFunc([]string{"/.dockerenv", "/run/.containerenv"}, exists)
}
