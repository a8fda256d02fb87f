package salvage

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

func TestAMarkerIsOnlyLostAtAnOffsetThatExisted(t *testing.T) {
	for name, c := range map[string]struct {
		log, gone          string
		watermark, markers int64
	}{
		"no proof":                      {"X=1' -' A=1 b=1 +!", ".snapshot", 0, 0},
		"a snapshot":                    {"X=1' -' A=1 b=1 +!", "none", 0, 1},
		"an abort":                      {"X=1' A=1 b=1 -'! +!", ".snapshot", 0, 1},
		"an abort and a high watermark": {"X=1' A=1 b=1 -'! +!", ".snapshot", 5, 2},
	} {
		dir := replicaOf(t, c.log, c.gone)
		for file, content := range map[string]string{
			"meta.properties":               "version=0\nbroker.id=1\n",
			"replication-offset-checkpoint": fmt.Sprintf("0\n1\nt 0 %d\n", c.watermark),
		} {
			if err := os.WriteFile(filepath.Join(filepath.Dir(dir), file), []byte(content), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		r := salvage(t, call{Paths: []string{dir}, Request: Request{Options: Options{Undecided: Commit}}})
		if got := r.summaries[0].Markers; got != c.markers {
			t.Errorf("%s: %d markers, want %d", name, got, c.markers)
		}
	}
}
