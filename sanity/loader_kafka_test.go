//go:build kafka

package sanity

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/oracle"
	"github.com/kafsck/kafsck/internal/dev/zoo"
	"github.com/kafsck/kafsck/internal/finding"
)

// A partition is never reported as healthy if the real loader refuses it or
// truncates records. This is checked with all damage tables and with random
// changes of any file, after clean and unclean stops.
func TestNothingIsSoundThatKafkaRefusesOrCuts(t *testing.T) {
	kafka := oracle.Open(t)
	random := rand.New(rand.NewPCG(16, 3))
	refused, cut := 0, 0
	judge := func(name string, files map[string][]byte, clean bool) {
		root := t.TempDir()
		dir := filepath.Join(root, "small-0")
		if err := os.Mkdir(dir, 0o755); err != nil {
			t.Fatal(err)
		}
		for file, data := range files {
			if err := os.WriteFile(filepath.Join(dir, file), data, 0o644); err != nil {
				t.Fatal(err)
			}
		}
		if clean {
			if err := os.WriteFile(filepath.Join(root, ".kafka_cleanshutdown"), nil, 0o644); err != nil {
				t.Fatal(err)
			}
		}
		want := kafka.Load(dir, oracle.LoadOpts{IndexInterval: new(4096), MaxIndexSize: 1 << 20, NowMs: 1, Clean: clean})
		loses := want.Loaded && slices.ContainsFunc(want.ChangesByLoad.Removed, func(name string) bool { return strings.HasSuffix(name, ".log") && len(files[name]) > 0 })
		for _, s := range want.Segments {
			loses = loses || s.Size < int64(len(files[fmt.Sprintf("%020d.log", s.Base)]))
		}
		if want.Loaded && !loses {
			return
		}
		r := check(t, Options{}, dir)
		worst := finding.Info
		for _, f := range r.findings {
			worst = max(worst, f.Severity)
		}
		switch {
		case !want.Loaded:
			refused++
			if worst < finding.Error {
				t.Errorf("%s, clean %v: no error, and Kafka throws %v\n%s", name, clean, want.Failure, r)
			}
		case worst < finding.Warning:
			cut++
			t.Errorf("%s, clean %v: sound, and Kafka cuts it: %+v\n%s", name, clean, want.Segments, r)
		default:
			cut++
		}
	}
	for _, x := range zoo.DamageTables(1) {
		files := x.Partition.Build()
		for _, d := range x.Damages {
			segment, file := zoo.Hits(x.Partition, d)
			changed := maps.Clone(files)
			changed[file], _ = d.Apply(files[file], &segment.Layout)
			judge(d.File+" "+d.Name, changed, true)
			judge(d.File+" "+d.Name, changed, false)
		}
	}
	files := zoo.SmallV2().Build()
	names := slices.Sorted(func(yield func(string) bool) {
		for name := range files {
			if !yield(name) {
				return
			}
		}
	})
	for i := range 600 {
		changed := map[string][]byte{}
		for name, data := range files {
			changed[name] = slices.Clone(data)
		}
		name := names[random.IntN(len(names))]
		data := changed[name]
		what := ""
		switch n := random.IntN(5); {
		case len(data) == 0 || n == 0:
			what = "removed"
			delete(changed, name)
		case n == 1:
			at := random.IntN(len(data))
			changed[name], what = data[:at], fmt.Sprintf("cut to %d bytes", at)
		default:
			at, bit := random.IntN(len(data)), random.IntN(8)
			data[at] ^= 1 << bit
			what = fmt.Sprintf("bit %d of byte %d", bit, at)
		}
		judge(name+" "+what, changed, i%2 == 0)
	}
	if refused < 20 || cut < 50 {
		t.Errorf("only %d were refused and %d cut", refused, cut)
	}
}
