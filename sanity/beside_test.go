//go:build unix

package sanity

import (
	"bytes"
	"errors"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/kafsck/kafsck/internal/base/stream/readonly"
	"github.com/kafsck/kafsck/internal/dev/zoo"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/logdir/brokerlock/locktest"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
)

// A batch that is written over the zeros of a preallocated log is read again,
// also when a whole partition is checked.
func TestBatchThatIsBeingWritten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMemory(t, "small-0", zoo.SmallV2().Build())
		path := m.path("00000000000000000008.log")
		whole := m.files[path]
		last := int64(0)
		for b := range recordbatch.Headers(bytes.NewReader(whole), int64(len(whole)), 0) {
			last = b.Position
		}
		half := slices.Clone(whole)
		clear(half[last+64:])
		for _, c := range []struct {
			live  bool
			comes int // the opening that finds all of it
			bad   int
		}{{true, 2, 0}, {true, 4, 0}, {true, 1 << 30, 1}, {false, 2, 1}} {
			opens := 0
			open := func(name string) (logdir.Opened, int64, error) {
				data := m.files[name]
				if name == path {
					if opens++; opens < c.comes {
						data = half
					}
				}
				if name == path {
					data = append(slices.Clone(data), make([]byte, 8192)...)
				}
				return memoryFile{bytes.NewReader(data)}, int64(len(data)), nil
			}
			bad := 0
			for _, f := range m.through(c.live, open) {
				if f.File == path && f.Severity == finding.Error {
					bad++
				}
			}
			if bad != c.bad {
				t.Errorf("%+v: %d errors", c, bad)
			}
		}
	})
}

// With a running broker, a fault of a single file must be found twice: for a
// moment, the log next to an index may belong to another segment.
func TestFileThatIsExchanged(t *testing.T) {
	files := zoo.SmallV2().Build()
	const name = "00000000000000000000.index"
	for _, c := range []struct {
		live  bool
		comes int // the opening that finds the right one
		wrong int
	}{{true, 1, 0}, {true, 2, 0}, {true, 1 << 30, 1}, {false, 2, 1}} {
		path := filepath.Join(locktest.Partition(t, c.live, files), name)
		opens := 0
		open := func(path string) (logdir.Opened, int64, error) {
			if filepath.Base(path) == name {
				if opens++; opens < c.comes {
					return memoryFile{bytes.NewReader(make([]byte, 7))}, 7, nil
				}
			}
			return readonly.Open(path)
		}
		wrong := 0
		s := storetest.With(t, throughDisk(Options{}, logdir.FSOptions{Open: open}), path)
		_, err := In(s).Check(t.Context(), Options{}, func(f *Finding) error {
			if f.Severity > finding.Info {
				wrong++
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
		if wrong != c.wrong {
			t.Errorf("%+v: %d findings", c, wrong)
		}
	}
}

// A broker may append any number of bytes between two reads. All readers of a view then
// agree on the size of the log, and none raises an alarm.
func TestLogThatGrowsBetweenReads(t *testing.T) {
	const name = "00000000000000000008.log"
	for seed := range uint64(80) {
		random, files := rand.New(rand.NewPCG(seed, 0)), zoo.SmallV2().Build()
		rest := files[name][1:]
		files[name] = files[name][:1]
		maps.DeleteFunc(files, func(other string, _ []byte) bool { return other[0] == '0' && other > "00000000000000000008.z" })
		for _, extension := range []string{".index", ".timeindex"} {
			files[strings.TrimSuffix(name, ".log")+extension] = nil
		}
		delete(files, "leader-epoch-checkpoint")
		dir := locktest.Partition(t, true, files)
		log, err := os.OpenFile(filepath.Join(dir, name), os.O_WRONLY|os.O_APPEND, 0)
		if err != nil {
			t.Fatal(err)
		}
		var mutex sync.Mutex
		growing := told(func(int) {
			mutex.Lock()
			defer mutex.Unlock()
			n, _ := log.Write(rest[:min(len(rest), random.IntN(2+int(seed)))])
			rest = rest[n:]
		})
		found := new(result)
		_, err = checkThrough(t.Context(), growing, resolve(t, dir), Options{}, func(f *Finding) error {
			found.findings = append(found.findings, f)
			return nil
		})
		if err = errors.Join(err, log.Close()); err != nil || len(found.loud()) > 0 {
			t.Fatalf("seed %d: %v\n%s", seed, err, found)
		}
	}
}
