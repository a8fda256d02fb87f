package packed

import (
	"archive/tar"
	"fmt"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/logdir"
)

func TestABundleMayHaveAnyNumberOfMembers(t *testing.T) {
	original := limits
	defer func() { limits = original }()
	limits.members = 5
	for _, top := range []string{"kafsck-report/", "ticket/broker-1/", "./", ""} {
		var details []tar.Header
		for i := range 10 {
			details = append(details, file(fmt.Sprint(top, "headers/", i), "x"), file(fmt.Sprint(top, "files/", i), "x"))
		}
		manifest, findings := file(top+logdir.BundleManifest, "{}"), file(top+logdir.BundleFindings, "{}")
		if files, _, err := open(t, t.Context(), archive(t, append([]tar.Header{manifest, findings}, details...)...)); err != nil || len(files) != 2 {
			t.Errorf("a bundle in %q unpacks to %v: %v", top, files, err)
		}
		elsewhere := file("other/"+logdir.BundleFindings, "{}")
		if _, _, err := open(t, t.Context(), archive(t, append([]tar.Header{elsewhere, manifest}, details...)...)); !IsRefusal(err) {
			t.Errorf("with another program's manifest in %q: %v", top, err)
		}
	}
}
