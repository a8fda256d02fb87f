package place

import (
	"os"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/mounttable"
)

// A container's own files are in a layer that is deleted with the container, which docker run --rm does as soon as
// kafsck exits. Only what is written to a mount outlives it, unless that mount is a tmpfs or a pod's emptyDir.

// Container describes the container in which kafsck runs, if the files that it reads are on a volume. The zero value is
// for any other situation, such as an ordinary host, and warns of nothing.
type Container struct {
	// InPod means that Kubernetes runs the container.
	InPod bool

	fs     *logdir.FS
	mounts mounttable.Table
	// sources are the resolved paths of the sources that are on a volume.
	sources []string
}

// FindContainer returns the Container of a command with these sources.
func FindContainer(fsys *logdir.FS, sources []string) Container {
	if !inContainer() {
		return Container{}
	}
	return newContainer(fsys, sources, mounttable.Read())
}

func newContainer(fsys *logdir.FS, sources []string, mounts mounttable.Table) Container {
	c := Container{fs: fsys, mounts: mounts, InPod: os.Getenv("KUBERNETES_SERVICE_HOST") != ""}
	for _, source := range sources {
		if path := nearestExisting(source); mounts.At(path).IsVolume() {
			c.sources = append(c.sources, path)
		}
	}
	return c
}

// Discards reports whether what kafsck writes to a path, which needn't exist yet, is deleted with the container while
// the sources stay. Results on the same mount as all sources last as long as those do, as in the workspace of a CI job.
func (c Container) Discards(path string) bool {
	target := c.mounts.At(nearestExisting(path))
	isElsewhere := func(source string) bool { return c.mounts.At(source) != target }
	return !target.Lasts() && slices.ContainsFunc(c.sources, isElsewhere)
}

// NeedsMountFor reports whether a directory is no place for results that must outlive the container. It is either
// discarded, or inside a log dir that is a source, where kafsck refuses to write.
func (c Container) NeedsMountFor(dir string) bool {
	return c.Discards(dir) || slices.ContainsFunc(c.sources, func(source string) bool {
		_, inside := Below(source, nearestExisting(dir))
		return inside && c.fs.ListLogDir(source).OfBroker()
	})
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
