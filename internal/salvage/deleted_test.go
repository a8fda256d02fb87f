package salvage

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/raw"
	"github.com/kafsck/kafsck/internal/offsets"
)

// asLogDir makes the folder of a drawn partition a log dir, and returns it.
func asLogDir(t *testing.T, partition string) string {
	t.Helper()
	if err := os.WriteFile(filepath.Join(filepath.Dir(partition), "meta.properties"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	return filepath.Dir(partition)
}

func TestDeletedBatchesOnlyGoWhereACheckpointHidesThem(t *testing.T) {
	const log, end = "a B C | + D - | e f", 8
	for start := range int64(end + 1) {
		dir := replicaOf(t, log)
		deleteBelow(t, dir, start)
		own, other := asLogDir(t, dir), asLogDir(t, replicaOf(t, "a"))
		for name, c := range map[string]struct {
			request Request
			first   int64
		}{
			"a new log dir":     {Request{}, 0},
			"its own log dir":   {Request{For: own}, 0},
			"another log dir":   {Request{For: other}, start},
			"a redacted result": {Request{Options: Options{Redact: true}}, start},
			"a cut":             {Request{Options: Options{Range: &offsets.Span{First: 0, Last: end}}}, start},
		} {
			if c.request.Range != nil && start == end {
				continue // it has no records, which is an error
			}
			r := salvage(t, call{Paths: []string{dir}, Request: c.request})
			s := r.summaries[0]
			if s.Batches != end-c.first || s.LogEndOffset != end || s.Exit != 0 {
				t.Errorf("%s, log start %d: %+v", name, start, s)
			}
			if base := raw.BaseOf(slices.Min(raw.Files(r.dir, ".log"))); base != c.first {
				t.Errorf("%s, log start %d: the first segment begins at %d", name, start, base)
			}
		}
	}
}
