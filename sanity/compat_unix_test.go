//go:build unix

package sanity

import (
	"path/filepath"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/zoo"
	"github.com/kafsck/kafsck/internal/logdir/brokerlock/locktest"
)

func TestBesideExcusesOnlyARunningBroker(t *testing.T) {
	var beside Beside
	for _, live := range []bool{true, false} {
		dir := locktest.Partition(t, live, map[string][]byte{logFile: zoo.KV(0).Encode()[:65]})
		for _, path := range []string{dir, filepath.Join(dir, logFile)} {
			f := At(LogTornTail, path)
			if beside.Judge(&f); (f.Severity == Info) != (live && path != dir) {
				t.Errorf("running is %v: %s", live, describe(&f))
			}
		}
	}
}
