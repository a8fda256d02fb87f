package salvage

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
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

func TestALostCheckpointIsReported(t *testing.T) {
	const starts, epochs, clean, fromTwo = "log-start-offset-checkpoint", "t-0/leader-epoch-checkpoint", ".kafka_cleanshutdown", "0\n1\n0 2\n"
	for name, c := range map[string]struct {
		files map[string]string
		lost  bool
	}{
		"malformed":                       {map[string]string{starts: "x"}, true},
		"empty after a clean shutdown":    {map[string]string{starts: "", clean: ""}, true},
		"empty after a deletion":          {map[string]string{starts: "", epochs: fromTwo}, true},
		"empty in the first minute":       {map[string]string{starts: ""}, false},
		"written, and without a deletion": {map[string]string{starts: "0\n0\n", clean: ""}, false},
	} {
		dir := replicaOf(t, "a b c d")
		for file, content := range c.files {
			if err := os.WriteFile(filepath.Join(asLogDir(t, dir), file), []byte(content), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		cut := Request{OutDir: filepath.Join(t.TempDir(), "out"), Options: Options{Range: &offsets.Span{First: 0, Last: 3}}}
		err := call{Paths: []string{dir}, Request: cut}.run(t.Context(), nil, new(result).tell)
		if (err != nil) != c.lost || err != nil && !strings.Contains(err.Error(), "may include deleted records") {
			t.Errorf("%s: %v", name, err)
		}
	}
}
