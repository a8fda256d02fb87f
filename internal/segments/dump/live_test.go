//go:build unix

package dump

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// A file that a running broker deletes during the dump is still dumped. Without a
// broker it is missing, and the others are dumped.
func TestFileThatGoes(t *testing.T) {
	log := batchtest.OneRecord(0)
	for live, want := range map[bool]int{true: 3, false: 2} {
		path, logs := locktest.Logs(t, live, log, log, log)
		r := dumpOf(t, new(DefaultOptions()), storetest.AtFirstRead(func() { locktest.Remove(t, logs[1]) }), path)
		if n := strings.Count(r.String(), "Dumping "); n != want || len(r.summaries) != 3 {
			t.Errorf("broker %v: %d files are dumped, in %d rows", live, n, len(r.summaries))
		}
		if live && r.failure != nil || !live && (!errors.Is(r.failure, fs.ErrNotExist) || !strings.Contains(r.failure.Error(), logs[1])) {
			t.Errorf("broker %v: %v", live, r.failure)
		}
	}
}

// A preallocated segment is rolled while it is dumped. Its zeros are no damage, because it was the newest when they were read.
func TestSegmentThatIsRolled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := batchtest.OneRecord(0)
		const first, second = "00000000000000000000.log", "00000000000000000001.log"
		for _, c := range []struct{ live, trimmed bool }{{true, true}, {true, false}, {false, false}} {
			path := locktest.Partition(t, c.live, map[string][]byte{first: append(bytes.Clone(log), make([]byte, 1<<16)...)})
			o := DefaultOptions()
			reading := func(r io.ReaderAt) io.ReaderAt {
				return afterwards{r, func() {
					if c.trimmed {
						if err := os.Truncate(filepath.Join(path, first), int64(len(log))); err != nil {
							t.Error(err)
						}
					}
					if err := os.WriteFile(filepath.Join(path, second), nil, 0o644); err != nil {
						t.Error(err)
					}
				}}
			}
			r := dumpOf(t, &o, reading, filepath.Join(path, first))
			if err := r.failure; err != nil {
				t.Errorf("%+v: %v", c, err)
			}
			if excused := !strings.Contains(string(r.messages), "log-zero-tail"); excused != c.live {
				t.Errorf("%+v: %+v\n%s", c, r.summaries[0], r.messages)
			}
		}
	})
}

// afterwards calls a function after each read.
type afterwards struct {
	io.ReaderAt
	do func()
}

func (a afterwards) ReadAt(p []byte, position int64) (int, error) {
	n, err := a.ReaderAt.ReadAt(p, position)
	a.do()
	return n, err
}

// A snapshot that a broker is writing is dumped once it is complete.
func TestSnapshotThatIsWritten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		whole := statefile.AppendProducerSnapshot(nil, []statefile.ProducerEntry{{ProducerID: 7, LastOffset: 3, CurrentTxnFirstOffset: -1}})
		const name = "00000000000000000004.snapshot"
		for _, c := range []struct {
			live, comes bool
			findings    int64
		}{{true, true, 0}, {true, false, 1}, {false, true, 1}} {
			path := filepath.Join(locktest.Partition(t, c.live, map[string][]byte{name: whole[:12]}), name)
			o := DefaultOptions()
			reading := func(r io.ReaderAt) io.ReaderAt {
				return afterwards{r, func() {
					if c.comes {
						if err := os.WriteFile(path, whole, 0o644); err != nil {
							t.Error(err)
						}
					}
				}}
			}
			r := dumpOf(t, &o, reading, path)
			if err := r.failure; err != nil {
				t.Errorf("%+v: %v", c, err)
			}
			if r.summaries[0].Findings != c.findings || strings.Contains(r.String(), "producerId: 7") != (c.findings == 0) {
				t.Errorf("%+v: %d findings\n%s%s", c, r.summaries[0].Findings, r.String(), r.messages)
			}
		}
	})
}
