package sanity_test

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/diagnosis/check/indexcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// No entry written by a real broker of any version is reported as wrong, and
// nearly all are proved right: live, closed, compacted, with messages of every
// format.
func TestRealIndexesAreRight(t *testing.T) {
	var totals [3]indexcheck.Count
	for p := range fixture.Partitions(t) {
		for _, path := range glob(t, p.Dir(t), "*index") {
			log, size := logBeside(t, path)
			if log == nil {
				continue
			}
			data, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			for _, kind := range []indexfile.Kind{indexfile.Offset, indexfile.Time, indexfile.Txn} {
				if !strings.HasSuffix(path, kind.Suffix()) {
					continue
				}
				_, findings, s := judge(t, data, log, size, logdir.ParseName(filepath.Base(path)).BaseOffset, kind)
				if s.Wrong > 0 || s.Stale > 0 || len(findings) > 0 {
					t.Errorf("%s: %+v, %v", path, s, findings)
				}
				totals[kind].Entries += s.Entries
				totals[kind].Right += s.Right
				totals[kind].Unchecked += s.Unchecked
			}
		}
	}
	offsets, times, txns := totals[indexfile.Offset], totals[indexfile.Time], totals[indexfile.Txn]
	if offsets.Right < 1000 || times.Right < 1000 || txns.Right < 10 {
		t.Errorf("hardly anything was judged: %+v, %+v, %+v", offsets, times, txns)
	}
	// Without timestamps: v0 messages. Compacted markers.
	if offsets.Unchecked > 0 || times.Unchecked > times.Entries/10 || txns.Unchecked > txns.Entries/2 {
		t.Errorf("too much was left unjudged: %+v, %+v, %+v", offsets, times, txns)
	}
}

func logBeside(t *testing.T, index string) (io.ReaderAt, int64) {
	t.Helper()
	name := logdir.Sibling(filepath.Base(index), logdir.KindLog)
	data, err := os.ReadFile(filepath.Join(filepath.Dir(index), name))
	if err != nil {
		return nil, 0
	}
	return bytes.NewReader(data), int64(len(data))
}

func glob(t *testing.T, dir, pattern string) []string {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(dir, pattern))
	if err != nil {
		t.Fatal(err)
	}
	return names
}
