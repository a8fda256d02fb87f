//go:build kafka

package oracle

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// failing is a test that only claims to have failed.
type failing struct {
	testing.TB
	output strings.Builder
}

func (f *failing) Failed() bool    { return true }
func (f *failing) Log(args ...any) { fmt.Fprintln(&f.output, args...) }

func TestAFailedTestKeepsTheFilesOfItsBroker(t *testing.T) {
	test := new(failing)
	t.Run("failing", func(t *testing.T) {
		test.TB = t
		disks := filepath.Join(t.TempDir(), "a") + "," + filepath.Join(t.TempDir(), "b")
		Open(test).ClusterUp(BrokerOpts{Format: true}, disks)
	})
	dir, found := strings.CutPrefix(strings.TrimSpace(test.output.String()), "the files of this failure are in ")
	if !found {
		t.Fatal("the test prints", test.output.String())
	}
	defer os.RemoveAll(dir)
	for _, pattern := range []string{"*-a.tar.gz", "*-b.tar.gz", "*-server.properties", "*-broker.log"} {
		if kept, _ := filepath.Glob(filepath.Join(dir, pattern)); len(kept) != 1 {
			t.Errorf("%s matches %q", pattern, kept)
		}
	}
}
