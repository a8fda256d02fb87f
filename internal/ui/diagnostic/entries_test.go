package diagnostic

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/segments/triage/faults"
	"github.com/kafsck/kafsck/internal/ui/paint"
)

func TestAnEntryIsShortenedBeforeItIsLeftOut(t *testing.T) {
	crc := badBatch("a-0/0.log", 0, 5)
	crc.Detail.LostRecords = new(int64(70))
	crc.Detail.ContinueOffset = new(int64(15))
	torn, missing := badBatch("b-0/0.log", 200, 2), badBatch("b-0/0.log", 200, 3)
	torn.Code, missing.Code = finding.LogTornTail, finding.RecordsMissing
	findings := []*finding.Finding{missing, torn, crc}
	for _, file := range []string{"c-0/0.index", "d-0/0.index"} {
		f := finding.At(finding.IndexEntriesMissing, file)
		f.SetEffects(finding.Effect{Harm: finding.SlowFetches, Text: "each fetch scans the log"})
		findings = append(findings, &f)
	}
	want := []string{
		"error   a-0/0.log                                             batch-crc-mismatch",
		"        a batch's checksum is wrong (offsets 10–14, up to 5 records)",
		"        effect: consumers stop here",
		"        resume: a consumer can continue at offset 15",
		"error   b-0/0.log                                 records-missing, log-torn-tail",
		"        the log ends inside a batch and records are missing (offsets 10–12, up",
		"          to 3 records)",
		"warning c-0/0.index                                        index-entries-missing",
		"warning d-0/0.index                                        index-entries-missing",
		"        an .index has lost entries; effect: slow fetches",
	}
	if diff := cmp.Diff(want, Layout{Width: 80}.Entries(faults.Group(findings), len(want))); diff != "" {
		t.Error(diff)
	}
}

func TestHarmlessFaultsOfOneKindShareAnEntry(t *testing.T) {
	findings := []*finding.Finding{badBatch("a-0/0.log", 0, 5)}
	for i := range 30 {
		f := finding.At(finding.IndexMissing, fmt.Sprintf("p-%d/0.index", i))
		f.SetEffects(finding.Effect{Harm: finding.RecoveryAtStartup, Text: "startup rebuilds it"})
		findings = append(findings, &f)
	}
	want := []string{
		"error   a-0/0.log                                             batch-crc-mismatch",
		"        a batch's checksum is wrong (offsets 10–14, up to 5 records)",
		"        effect: consumers stop here",
		"warning p-0/0.index                                                index-missing",
		"        a segment has no .index; effect: a slower startup",
		"        the same in 29 more files",
	}
	if diff := cmp.Diff(want, Layout{Width: 80}.Entries(faults.Group(findings), 40)); diff != "" {
		t.Error(diff)
	}
	if inPipe := strings.Join(Layout{}.Entries(faults.Group(findings), 0), "\n"); strings.Count(inPipe, "0.index") != 30 {
		t.Errorf("a pipe doesn't get every file:\n%s", inPipe)
	}
}

func TestFaultsWithOneCodeShareAnEntryBeforeAnotherIsLeftOut(t *testing.T) {
	index := finding.At(finding.IndexEntriesMissing, "c-0/0.index")
	findings := []*finding.Finding{&index}
	for i := range 30 {
		findings = append(findings, badBatch(fmt.Sprintf("p-%d/0.log", i), 0, 5))
	}
	for _, file := range []string{"a-0/0.log", "b-0/0.log"} {
		torn := badBatch(file, 0, 1)
		torn.Code = finding.LogTornTail
		findings = append(findings, torn)
	}
	screen := strings.Join(Layout{Width: 80}.Entries(faults.Group(findings), 12), "\n")
	for _, want := range []string{"p-0/0.log", "and 29 more with this code, in p-1, p-2, p-3 and 26 more", "a-0/0.log", "b-0/0.log", "c-0/0.index"} {
		if !strings.Contains(screen, want) {
			t.Errorf("the screen lacks %q:\n%s", want, screen)
		}
	}
}

func TestThePartitionsOfLeftOutFaultsAreOnlyNamedIfAllAreKnown(t *testing.T) {
	first, second := badBatch("a-0/0.log", 0, 5), badBatch("b-0/0.log", 0, 5)
	list := faults.Group([]*finding.Finding{first, second})
	for name, c := range map[string]struct {
		sharing map[*finding.Finding]others
		want    string
	}{
		"no entry is shared":   {nil, "and 2 more errors, in a-0 and b-0; --notes lists all"},
		"the first is shared":  {map[*finding.Finding]others{first: {faults: 3}}, "and 5 more errors; --notes lists all"},
		"the second is shared": {map[*finding.Finding]others{second: {faults: 3}}, "and 5 more errors; --notes lists all"},
	} {
		layout := Layout{Width: 80, InFullFlag: "--notes", sharing: c.sharing}
		if got := strings.Join(layout.leftOut(list), "\n"); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestEveryFaultHasAnEntryOrIsCounted(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 35))
	countedAsMore := regexp.MustCompile(`(\d+) more (?:with|file|error|warning|note|unchecked)`)
	for range 60 {
		var findings []*finding.Finding
		for i := range 2 + random.IntN(1+random.IntN(99)) {
			path := filepath.Join("data", fmt.Sprintf("p-%d", i), "00000000000000000000.log")
			f := finding.At(finding.Codes[random.IntN(len(finding.Codes))], path)
			f.Offset = random.Int64N(3) - 1
			f.LastOffset = f.Offset * random.Int64N(1000)
			f.Message = "a message \x1b[2J"
			findings = append(findings, &f)
		}
		list := faults.Group(findings)
		mostRows := 15 + random.IntN(30)
		layout := Layout{Width: 80, InFullFlag: "--notes"}
		lines := layout.Entries(list, mostRows)
		screen := strings.Join(lines, "\n")
		shown := strings.Count(screen, "0.log")
		var firstOfEachCode []faults.Fault
		for _, fault := range list {
			if !slices.ContainsFunc(firstOfEachCode, func(f faults.Fault) bool { return codeOf(f) == codeOf(fault) }) {
				firstOfEachCode = append(firstOfEachCode, fault)
			}
		}
		for _, fault := range firstOfEachCode[:min(shown, len(firstOfEachCode))] {
			if partition := filepath.Base(filepath.Dir(fault.Lead().File)); !strings.Contains(screen, partition+string(filepath.Separator)) {
				t.Fatalf("%s is left out for a repeated or a more harmless fault:\n%s", partition, screen)
			}
		}
		counted := 0
		for _, match := range countedAsMore.FindAllStringSubmatch(strings.Join(strings.Fields(screen), " "), -1) {
			n, _ := strconv.Atoi(match[1])
			counted += n
		}
		if shown+counted != len(list) || len(lines) > mostRows {
			t.Fatalf("%d faults in %d rows:\n%s", len(list), mostRows, screen)
		}
		layout.Palette = paint.Palette{Colours: true}
		for i, coloured := range layout.Entries(list, mostRows) {
			if text.Width(lines[i]) > 80 || strings.Contains(lines[i], "\x1b") || colourSequence.ReplaceAllString(coloured, "") != lines[i] {
				t.Fatalf("%q, in colours %q", lines[i], coloured)
			}
		}
		if inPipe := strings.Join(Layout{}.Entries(list, 0), "\n"); strings.Count(inPipe, "0.log") != len(list) {
			t.Fatalf("a pipe doesn't get all %d faults:\n%s", len(list), inPipe)
		}
	}
}

func TestOnlyTheSharedDirectoryOfLongPathsIsLeftOut(t *testing.T) {
	root := filepath.Join("var", "lib", strings.Repeat("kafka", 10))
	first, second := filepath.Join("d1", "t-0", "0.log"), filepath.Join("d2", "t-0", "0.log")
	list := faults.Group([]*finding.Finding{badBatch(filepath.Join(root, first), 0, 1), badBatch(filepath.Join(root, second), 0, 1)})
	screen := strings.Join(Layout{Width: 80}.Entries(list, 20), "\n")
	if !strings.Contains(screen, filepath.Join("…", first)) || !strings.Contains(screen, filepath.Join("…", second)) {
		t.Errorf("got\n%s", screen)
	}
}

func TestEntriesCountTheRowsOfPathsThatTheTerminalBreaks(t *testing.T) {
	const mostRows = 16
	var findings []*finding.Finding
	for i := range 7 {
		findings = append(findings, badBatch(filepath.Join(fmt.Sprint(strings.Repeat("topic", 20), "-", i), "0.log"), 0, 1))
	}
	if lines := (Layout{Width: 80}).Entries(faults.Group(findings), mostRows); text.Rows(lines, 80) > mostRows {
		t.Errorf("got\n%s", strings.Join(lines, "\n"))
	}
}
