package packed

import (
	"archive/tar"
	"fmt"
	"testing"
)

func TestABundleMayHaveAnyNumberOfMembers(t *testing.T) {
	original := limits
	defer func() { limits = original }()
	limits.members = 5
	var details []tar.Header
	for i := range 10 {
		details = append(details, file(fmt.Sprint(BundleDir, "headers/", i), "x"), file(fmt.Sprint(BundleDir, "files/", i), "x"))
	}
	bundle := append([]tar.Header{file(BundleDir+BundleManifest, "{}"), file(BundleDir+"status.ndjson", "{}")}, details...)
	if files, _, err := open(t, t.Context(), archive(t, bundle...)); err != nil || len(files) != 2 {
		t.Errorf("a bundle unpacks to %v: %v", files, err)
	}
	if _, _, err := open(t, t.Context(), archive(t, details...)); !IsRefusal(err) {
		t.Errorf("without the manifest: %v", err)
	}
}
