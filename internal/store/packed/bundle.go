package packed

import (
	"errors"
	"io"
	"strings"
)

// The support bundle of a large broker has millions of members that describe single files. They are for people, and
// kafsck only reads the few others, so they aren't unpacked.

// The first member of a bundle is the manifest in its top directory.
const (
	BundleDir      = "kafsck-report/"
	BundleManifest = "manifest.json"
	BundleHeaders  = "headers/"
	BundleCopies   = "files/"
)

// isDetailOfBundle reports whether a member is one that describes a single file. It must see all members in their order.
func (u *unpacker) isDetailOfBundle(m member) bool {
	name, isInside := strings.CutPrefix(m.name, BundleDir)
	u.isBundle = u.isBundle || isInside && name == BundleManifest
	isDetail := strings.HasPrefix(name, BundleHeaders) || strings.HasPrefix(name, BundleCopies)
	return u.isBundle && isInside && isDetail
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
