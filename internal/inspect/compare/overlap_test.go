package compare

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/replicas/digest"
	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// uniqueKeys returns a log with the offsets from up to, but not including, to. Compaction can't remove its records.
func uniqueKeys(from, to int64) (log []entry) {
	for offset := from; offset < to; offset++ {
		log = append(log, entry{offset, fmt.Sprintf("k%03d", offset), "v"})
	}
	return log
}

func without(log []entry, offset int64) []entry {
	return slices.DeleteFunc(slices.Clone(log), func(e entry) bool { return e.offset == offset })
}

func logIn(dir string, base int64) string {
	return filepath.Join(dir, "t-0", batchtest.FileName(base, ".log"))
}

// writeUncompacted writes a log dir whose only segment begins with the first record.
func writeUncompacted(t *testing.T, log []entry) string {
	t.Helper()
	dir := writeLog(t, log, 0)
	if err := os.Rename(logIn(dir, 0), logIn(dir, log[0].offset)); err != nil {
		t.Fatal(err)
	}
	return dir
}

// The cells of these logs have 8 offsets, so the short replica begins and ends at every position of a cell.
func TestEverySharedOffsetIsCompared(t *testing.T) {
	long := writeUncompacted(t, uniqueKeys(0, 200))
	middle := writeUncompacted(t, uniqueKeys(7, 193))
	farBehind := writeUncompacted(t, uniqueKeys(0, 3))
	for start := int64(8); start <= 16; start++ {
		end := start + 176
		check := func(log []entry, want Agreement, at int64) {
			t.Helper()
			short := writeUncompacted(t, log)
			for _, sets := range [][]string{{long, short}, {short, farBehind, long}, {farBehind, middle, short, long}} {
				p := only(t, sets)
				if p.Verdict != want || p.FirstOffset != Offset(at) || p.LastOffset != Offset(at) {
					t.Fatalf("offsets %d-%d: want %s at %d, got %+v", start, end-1, want, at, p)
				}
				hasMajority := want.Alarm() && slices.Contains(sets, middle)
				if hasMajority && !slices.Equal(p.Odd, []string{filepath.Join(short, "t-0")}) {
					t.Fatalf("offsets %d-%d, %s at %d: blames %v", start, end-1, want, at, p.Odd)
				}
			}
		}
		check(uniqueKeys(start, end), Equal, -1)
		for _, at := range []int64{start, start + 1, end - 2, end - 1} {
			changed := uniqueKeys(start, end)
			changed[at-start].value = "x"
			check(changed, Differs, at)
		}
		for _, at := range []int64{start + 1, end - 2} {
			check(without(uniqueKeys(start, end), at), Lacks, at)
		}
	}
}

func TestACopyThatCannotBeReadAgain(t *testing.T) {
	read := func(log []entry) (*digest.Partition, *logdir.Partition) {
		dir := writeUncompacted(t, log)
		files, err := logdir.Disk.Partition(filepath.Join(dir, "t-0"))
		if err != nil {
			t.Fatal(err)
		}
		d, _, err := digest.Of(t.Context(), storetest.Open(t, dir), files)
		if err != nil {
			t.Fatal(err)
		}
		return d, files
	}
	long, longFiles := read(uniqueKeys(0, 200))
	short, shortFiles := read(uniqueKeys(0, 197))
	longGap, _ := read(without(uniqueKeys(0, 200), 194))
	shortGap, _ := read(without(uniqueKeys(0, 197), 194))
	_, truncatedFiles := read(uniqueKeys(0, 194))
	type digests = []*digest.Partition
	type files = []*logdir.Partition
	for name, c := range map[string]struct {
		copies digests
		files  files
		want   Agreement
	}{
		"truncated since it was read": {digests{long, short}, files{truncatedFiles, shortFiles}, Equal},
		"a longer digest":             {digests{long, short}, files{nil, shortFiles}, Equal},
		"a shorter digest with a gap": {digests{long, shortGap}, files{longFiles, nil}, Lacks},
		"a longer digest with a gap":  {digests{long, short, longGap}, files{longFiles, shortFiles, nil}, Lacks},
	} {
		cells, err := splitInconclusive(t.Context(), cellsOf(c.copies), c.files)
		if got := compareDigests(c.copies, cells, nil); err != nil || got.verdict != c.want {
			t.Errorf("%s: %+v, %v", name, got, err)
		}
	}
}

func TestAGapBeforeTheFirstBatchOnlyCountsFromTheLogStartOn(t *testing.T) {
	for logStart := int64(7); logStart <= 17; logStart++ {
		write := func(log []entry) string {
			dir := writeLog(t, log, 0)
			setLogStart(t, dir, logStart)
			return dir
		}
		whole := write(uniqueKeys(0, 200))
		for first := int64(1); first <= logStart+1; first++ {
			want := Equal
			if first > logStart {
				want = Lacks
			}
			if p := only(t, []string{whole, write(uniqueKeys(first, 200))}); p.Verdict != want {
				t.Errorf("log start %d, first batch at %d: want %s, got %+v", logStart, first, want, p)
			}
		}
	}
}
