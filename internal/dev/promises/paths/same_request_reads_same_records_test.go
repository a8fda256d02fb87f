//go:build unix

package paths

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/promises/cmdtest"
	"github.com/kafsck/kafsck/internal/dev/promises/filetest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// Neither the format of dump nor the way to name the files changes which records it prints, or its exit code.

// lawFormat is an output format with a way to find the offsets of its data records.
type lawFormat struct {
	flags   []string
	offsets func(out string) []int64
}

var (
	asEnvelopes = lawFormat{[]string{"-J"}, offsetsMatching(`(?m)^\{"topic".*?"offset":(\d+)`)}
	// exportFormats leave out aborted and open transactions. A format string that only has the values takes a short cut.
	exportFormats = []lawFormat{asEnvelopes, {[]string{"-f", `%o\n`}, offsetsMatching(`(?m)^(\d+)$`)}}
	viewFormats   = []lawFormat{
		{[]string{"--print-data-log", "-f", "table"}, offsetsMatching(`(?m)^ *(\d+)\S? +(?:[a-z]+ +)?\d{4}-\d\d-\d\d `)},
		{[]string{"--print-data-log", "-f", "json"}, offsetsInJSON},
		{[]string{"--print-data-log"}, offsetsInText},
	}
)

func offsetsMatching(pattern string) func(string) []int64 {
	compiled := regexp.MustCompile(pattern)
	return func(out string) (offsets []int64) {
		for _, match := range compiled.FindAllStringSubmatch(out, -1) {
			offset, _ := strconv.ParseInt(match[1], 10, 64)
			offsets = append(offsets, offset)
		}
		return offsets
	}
}

func offsetsInJSON(out string) (offsets []int64) {
	isControl := false
	for line := range strings.Lines(out) {
		var o struct {
			Type      string
			IsControl bool
			Offset    int64
		}
		json.Unmarshal([]byte(line), &o)
		if o.Type == "batch" {
			isControl = o.IsControl
		} else if o.Type == "record" && !isControl {
			offsets = append(offsets, o.Offset)
		}
	}
	return offsets
}

func offsetsInText(out string) (offsets []int64) {
	isControl := false
	for line := range strings.Lines(out) {
		var offset int64
		if strings.HasPrefix(line, "baseOffset: ") {
			isControl = strings.Contains(line, "isControl: true")
		} else if _, err := fmt.Sscanf(line, "| offset: %d", &offset); err == nil && !isControl {
			offsets = append(offsets, offset)
		}
	}
	return offsets
}

// dumped is the answer of a dump.
type dumped struct {
	exit    int
	offsets []int64
}

func (f lawFormat) dump(t *testing.T, args ...[]string) dumped {
	t.Helper()
	out, _, exit := cmdtest.Run(t, slices.Concat([]string{"dump"}, f.flags, slices.Concat(args...))...)
	return dumped{exit, f.offsets(string(out))}
}

func (f lawFormat) expect(t *testing.T, want dumped, args ...[]string) {
	t.Helper()
	if got := f.dump(t, args...); got.exit != want.exit || !slices.Equal(got.offsets, want.offsets) {
		t.Errorf("dump %q %q:\n got %v\nwant %v", f.flags, args, got, want)
	}
}

// expectSameInAllFormats returns the records that an export has, and those that the other formats have.
func expectSameInAllFormats(t *testing.T, args ...string) (exported, all dumped) {
	t.Helper()
	uncommitted := []string{"--committed=false"}
	exported, all = asEnvelopes.dump(t, args), asEnvelopes.dump(t, args, uncommitted)
	for _, format := range exportFormats[1:] {
		format.expect(t, exported, args)
		format.expect(t, all, args, uncommitted)
	}
	for _, format := range viewFormats {
		if slices.Contains(args, "--committed") {
			format.expect(t, exported, args)
		} else {
			format.expect(t, all, args)
		}
	}
	const separator = "<end of value>"
	values, _, exit := cmdtest.Run(t, append([]string{"dump", "-f", "%s" + separator}, args...)...)
	if count := strings.Count(string(values), separator); count != len(exported.offsets) || exit != exported.exit {
		t.Errorf("dump of only the values with %q: %d records and the exit code %d, want %v", args, count, exit, exported)
	}
	return exported, all
}

// withObsoleteData writes a log dir with transactions, and with the copies of records that a broker no longer serves, or not yet.
func withObsoleteData(t *testing.T, seed uint64) (top string) {
	t.Helper()
	top = t.TempDir()
	writeLawLogDir(t, top, seed, batchtest.Transactional())
	for i, dir := range expand(top, "data/*/") {
		marked := fmt.Sprintf("%s.%032x-%s", dir, i, []string{"delete", "future", "stray"}[i%3])
		filetest.Must(t, os.CopyFS(marked, os.DirFS(dir)))
		log := expand(dir, "*.log")[0]
		filetest.Put(t, log+".deleted", filetest.Content(t, log))
	}
	dateSegments(t, top)
	return top
}

func TestEveryFormatHasTheSameRecords(t *testing.T) {
	uncommitted := 0
	for seed := range fixture.Seeds(t, 4) {
		partition := filepath.Join(withObsoleteData(t, seed), "data", lawPartitions[seed%4])
		exported, all := expectSameInAllFormats(t, "--from-offset", "0", partition)
		omitted := slices.DeleteFunc(slices.Clone(all.offsets), func(offset int64) bool { return slices.Contains(exported.offsets, offset) })
		uncommitted += len(omitted)
		middle := fmt.Sprint(all.offsets[len(all.offsets)/2])
		selections := []string{"--to-offset " + middle, "--offset " + middle, "--tail 7", "--grep [a-m]", "--newest 1 --key .", "--committed"}
		if len(omitted) > 0 {
			selections = append(selections, fmt.Sprint("--offset ", omitted[0]))
		}
		for _, selection := range selections {
			expectSameInAllFormats(t, append(strings.Fields(selection), partition)...)
		}
	}
	if uncommitted == 0 && !fixture.SeedsAreSet() {
		t.Error("no log has an aborted or an open transaction")
	}
}

func TestEveryFormatFindsTheSameDecodedRecords(t *testing.T) {
	logDir := filepath.Join(fixture.State(t, "groups", "a/after-compaction/d1"), "a/after-compaction/d1")
	for partition, pattern := range map[string]string{"__consumer_offsets-0": "commitTimestamp", "__cluster_metadata-0": "TOPIC_RECORD"} {
		search, dir := []string{"--from-offset", "0", "--committed=false", "--grep", pattern}, filepath.Join(logDir, partition)
		want, _ := expectSameInAllFormats(t, append(search, dir)...)
		if len(want.offsets) == 0 {
			t.Errorf("no record of %s matches %s", partition, pattern)
		}
		compress(t, expand(dir, "*.log"))
		asEnvelopes.expect(t, want, search, expand(dir, "*.log.gz"))
	}
}

func TestEveryNamingHasTheSameRecords(t *testing.T) {
	for seed := range fixture.Seeds(t, 6) {
		top, selection := withObsoleteData(t, seed), drawLawSelection(seed, true)
		archive := filetest.WriteArchive(t, "data.tar", filetest.TarOf(t, top, "data"))
		for _, flags := range [][]string{nil, selection.flags(), append(selection.flags(), "--committed")} {
			format := exportFormats[seed%2]
			want := format.dump(t, flags, expand(top, "data"))
			if len(want.offsets) == 0 && !slices.Contains(flags, "--committed") {
				t.Errorf("seed %d: %q selects nothing", seed, flags)
			}
			format.expect(t, want, flags, []string{archive})
			for _, pattern := range []string{".", "data/*", "data/*/", "data/*/*", "data/*/*.log*"} {
				format.expect(t, want, flags, expand(top, pattern))
			}
		}
	}
}

func TestCompressedLogsHaveTheSameRecords(t *testing.T) {
	for seed := range fixture.Seeds(t, 6) {
		top := t.TempDir()
		writeLawLogDir(t, top, seed, batchtest.Transactional())
		for _, log := range expand(top, "data/*/*.log") {
			filetest.Saved(t, strings.Replace(log, "/data/", "/copy/", 1), filetest.Content(t, log))
		}
		selections := [][]string{nil, {"--committed"}, {"--newest", "2"}, drawLawSelection(seed, false).flags()}
		var want []dumped
		for _, flags := range selections {
			want = append(want, asEnvelopes.dump(t, flags, expand(top, "copy/*")))
		}
		// Each round compresses one more log of each partition, so that the first rounds mix both kinds.
		for round := range lawSegments {
			for _, dir := range expand(top, "copy/*") {
				plain := expand(dir, "*.log")
				compress(t, plain[(int(seed)+round)%len(plain):][:1])
			}
			for i, flags := range selections {
				asEnvelopes.expect(t, want[i], flags, expand(top, "copy/*/*"))
			}
		}
	}
}

func TestObsoleteDataIsReadIfNothingElseIsNamed(t *testing.T) {
	top := withObsoleteData(t, 1)
	for obsolete, original := range map[string]string{"data/apples-0.*": "data/apples-0", "data/pears-0/*.deleted": "data/pears-0/00000000000000000000.log"} {
		uncommitted := []string{"--committed=false"}
		asEnvelopes.expect(t, asEnvelopes.dump(t, uncommitted, expand(top, original)), uncommitted, expand(top, obsolete))
	}
}
