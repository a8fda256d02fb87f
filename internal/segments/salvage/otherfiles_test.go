package salvage

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// forEachCorruptSubset calls check with one to three replicas, once for each subset of them in which the named
// file is corrupt. corrupt has an entry for that file of every replica.
func forEachCorruptSubset(t *testing.T, name string, check func(t *testing.T, c call, corrupt map[string]bool)) {
	t.Helper()
	for n := 1; n <= 3; n++ {
		for subset := range 1 << n {
			t.Run(fmt.Sprintf("%s %0*b", filepath.Base(name), n, subset), func(t *testing.T) {
				var dirs []string
				corrupt := map[string]bool{}
				for i := range n {
					dirs = append(dirs, replicaOf(t, "a=1 b=1 | c=1"))
					path := filepath.Join(dirs[i], name)
					corrupt[path] = subset&(1<<i) != 0
					if !corrupt[path] {
						continue
					}
					if err := os.WriteFile(path, []byte("junk"), 0o600); err != nil {
						t.Fatal(err)
					}
				}
				check(t, call{Paths: dirs[:1], From: dirs[1:]}, corrupt)
			})
		}
	}
}

func TestCorruptLogStartOfAnyReplicaIsReportedOnce(t *testing.T) {
	forEachCorruptSubset(t, "../log-start-offset-checkpoint", func(t *testing.T, c call, corrupt map[string]bool) {
		t.Helper()
		c.Request.OutDir = filepath.Join(t.TempDir(), "out")
		// This source shares the checkpoint of the first replica.
		c.From = append(c.From, filepath.Join(c.Paths[0], "00000000000000000002.log"))
		for _, dir := range append(c.Paths, c.From[:len(c.From)-1]...) { // the epochs would show that nothing was deleted
			if err := os.Remove(filepath.Join(dir, "leader-epoch-checkpoint")); err != nil {
				t.Fatal(err)
			}
		}
		records := &Query{Last: math.MaxInt64, Visit: func(*Found) error { return nil }}
		for _, query := range []*Query{nil, records} {
			err := c.run(t.Context(), query, new(result).tell)
			for path, want := range corrupt {
				if n := strings.Count(fmt.Sprint(err), path); n > 1 || (n == 1) != want {
					t.Errorf("%s: corrupt %v, but the error is %v", path, want, err)
				}
			}
		}
	})
}

func TestMalformedFileOfAnyReplicaIsReported(t *testing.T) {
	for _, name := range []string{"leader-epoch-checkpoint", "partition.metadata"} {
		forEachCorruptSubset(t, name, func(t *testing.T, c call, corrupt map[string]bool) {
			t.Helper()
			r := salvage(t, c)
			malformed := map[string]bool{}
			for _, l := range r.left {
				malformed[l.File] = l.Reason == Malformed
			}
			for path, want := range corrupt {
				if malformed[path] != want {
					t.Errorf("%s: malformed is %v, want %v", path, malformed[path], want)
				}
			}
			if s := r.summaries[0]; s.Records != 3 || s.LacksRecords() {
				t.Errorf("records are lost: %+v", s)
			}
		})
	}
}
