package packed

import (
	"errors"
	"io"
	"path"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// The support bundle of a large broker has millions of members that describe single files. They are for people, and
// kafsck only reads the few others, so they aren't unpacked.

// The folders of a bundle that have those members.
const (
	BundleHeaders = "headers/"
	BundleCopies  = "files/"
)

// bundleWatch follows the members of an archive in their order. In an archive of kafsck report, the files that make a
// directory a bundle come before the many others. If somebody has packed it in another order, all are unpacked.
type bundleWatch struct {
	dir   string   // of the latest member that is named like one of those files
	files []string // which of them it has
}

// isDetail reports whether the next member is one that describes a single file.
func (w *bundleWatch) isDetail(member string) bool {
	if dir, name := path.Split(member); name == logdir.BundleManifest || name == logdir.BundleFindings {
		if dir != w.dir {
			*w = bundleWatch{dir: dir}
		}
		if !slices.Contains(w.files, name) {
			w.files = append(w.files, name)
		}
	}
	return logdir.IsBundle(w.files) && (strings.HasPrefix(member, w.dir+BundleHeaders) || strings.HasPrefix(member, w.dir+BundleCopies))
}

// skip reads past a member. Its content counts towards the limit, because it takes time to decompress.
func (u *unpacker) skip(m member) error {
	for m.content != nil {
		n, end := m.content.Read(u.buffer)
		if err := u.addData(int64(n)); err != nil || errors.Is(end, io.EOF) {
			return err
		}
		if end != nil {
			return end
		}
	}
	return nil
}
