package diagnostic

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/ui/paint"
)

func badBatch(file string, position, records int64) *finding.Finding {
	f := finding.At(finding.BatchCRCMismatch, file)
	f.Position = position
	f.EndPosition = position + 100
	f.Offset = 10
	f.LastOffset = 10 + records - 1
	f.Message = "the checksums differ"
	f.Broker = "consumers stop here"
	return &f
}

func TestRepeatedFindingsShareABlock(t *testing.T) {
	findings := []*finding.Finding{badBatch("a-0/0.log", 0, 1), badBatch("b-0/0.log", 200, 5), badBatch("c-0/0.log", 300, 2)}
	findings[1].Detail.ContinueOffset = new(int64(20))
	want := [][]string{{
		"error batch-crc-mismatch: a batch's checksum is wrong (3 places)",
		"  place:  b-0/0.log, position 200 (offsets 10–14)",
		"  found:  the checksums differ",
		"  effect: consumers stop here",
		"  resume: a consumer can continue at offset 20",
		"  also:   c-0/0.log, position 300 (offsets 10–11)",
		"  also:   a-0/0.log, position 0 (offset 10)",
	}}
	if diff := cmp.Diff(want, Layout{}.Blocks(findings)); diff != "" {
		t.Error(diff)
	}
}

func TestNoPlaceIsListedUnderAnEffectOfAnotherKind(t *testing.T) {
	for name, differ := range map[string]func(first, last *finding.Finding){
		"startup fails": func(_, last *finding.Finding) { last.Detail.Harms = []finding.Harm{finding.StartupFails} },
		"the log ends":  func(first, _ *finding.Finding) { first.Detail.ContinueOffset = new(int64(20)) },
		"a lost end": func(first, last *finding.Finding) {
			first.Code, last.Code = finding.RecordsMissing, finding.RecordsMissing
		},
	} {
		first, last := badBatch("a-0/0.log", 0, 5), badBatch("b-0/0.log", 0, 1)
		last.Broker = "another effect"
		differ(first, last)
		blocks := Layout{}.Blocks([]*finding.Finding{first, first, last})
		if len(blocks) != 2 || !strings.Contains(strings.Join(blocks[1], "\n"), last.Broker) {
			t.Errorf("%s: %q", name, blocks)
		}
	}
}

// A block may only describe its first place, so all of its places must have that effect, apart from the numbers.
func TestABlockHasOneEffect(t *testing.T) {
	effects := []func(f *finding.Finding, n int64){
		func(f *finding.Finding, _ int64) { f.Broker = "Kafka 3 stops here" },
		func(f *finding.Finding, _ int64) { f.Broker = "Kafka 4 stops here" },
		func(f *finding.Finding, n int64) {
			f.Broker = "recovery deletes " + text.Count(n, "batch")
			f.Detail.LostBatches = &n
		},
		func(f *finding.Finding, n int64) {
			f.Broker = fmt.Sprintf("recovery has stopped in %020d.log", n)
			f.Internal.AfterTruncation = true
		},
		func(f *finding.Finding, n int64) {
			f.SetEffects(finding.Effect{Harm: finding.SlowFetches, Text: "a fetch scans " + text.Size(n*n*n)})
		},
	}
	random := rand.New(rand.NewPCG(1, 21))
	for range 100 {
		var findings []*finding.Finding
		kinds := map[string]bool{}
		for range 3 + random.IntN(8) {
			effect, isDeleted := random.IntN(len(effects)), random.IntN(2) == 0
			kind := fmt.Sprintf("kind%d%v", effect, isDeleted)
			f := badBatch(kind+"-0/0.log", 0, 1+random.Int64N(9))
			effects[effect](f, []int64{1, 2, 30, 4000}[random.IntN(4)])
			f.Detail.BeforeLogStart = isDeleted
			findings = append(findings, f)
			kinds[kind] = true
		}
		blocks := Layout{}.Blocks(findings)
		for _, block := range blocks {
			if named := slices.Compact(regexp.MustCompile(`kind\w+`).FindAllString(strings.Join(block, "\n"), -1)); len(named) != 1 {
				t.Fatalf("one block has %v", named)
			}
		}
		if len(blocks) != len(kinds) {
			t.Fatalf("%d kinds of effect have these blocks: %q", len(kinds), blocks)
		}
	}
}

func TestDamageThatNobodyReadsComesLast(t *testing.T) {
	for lost, first := range []string{"read-0", "deleted-0"} {
		deleted := badBatch("deleted-0/0.log", 0, 50)
		deleted.Detail.BeforeLogStart = true
		deleted.Detail.LostRecords = new(int64(lost))
		blocks := Layout{}.Blocks([]*finding.Finding{deleted, badBatch("read-0/0.log", 0, 1)})
		if !strings.Contains(blocks[0][1], first) {
			t.Errorf("if a recovery deletes %d records: %q", lost, blocks)
		}
	}
}

func TestAHarmlessIndexComesLast(t *testing.T) {
	harmless := finding.At(finding.TimeIndexOffsetOutOfRange, "harmless-0/0.timeindex")
	harmless.Offset = 7
	harmless.SetAllClear("none")
	harmful := finding.At(finding.IndexOffsetOutOfRange, "harmful-0/0.index")
	if blocks := (Layout{}).Blocks([]*finding.Finding{&harmless, &harmful}); !strings.Contains(blocks[0][1], "harmful-0") {
		t.Errorf("got %q", blocks)
	}
}

func TestAMissingDirectoryIsNamedAndNotDrawn(t *testing.T) {
	f := finding.At(finding.RecordsMissing, filepath.Join("t-0", "00000000000000000000.log"))
	f.Detail.DirectoryMissing = true
	findings := []*finding.Finding{&f}
	want := []string{"error records-missing: the directory of a partition is missing", "  place:  t-0"}
	if diff := cmp.Diff(want, Layout{}.Blocks(findings)[0][:2]); diff != "" {
		t.Error(diff)
	}
	if lines := (Layout{PictureWidth: 80}).Pictures([]Partition{{Path: "data", Findings: findings}}); lines != nil {
		t.Errorf("the log dir is drawn: %q", lines)
	}
}

func TestEveryPlaceIsListedOrCounted(t *testing.T) {
	var findings []*finding.Finding
	for n := 1; n <= 12; n++ {
		findings = append(findings, badBatch(fmt.Sprintf("p-%d/0.log", n), 0, 1))
		for _, l := range []Layout{{}, {InFull: true, MostPlaces: 3}, {MostPlaces: 3}} {
			block := strings.Join(l.Blocks(findings)[0], "\n")
			listed := strings.Count(block, "/0.log")
			isCounted := strings.Contains(block, fmt.Sprintf(" %d more places", n-listed))
			if mayCount := l.MostPlaces > 0 && !l.InFull; listed != n && (!mayCount || !isCounted) {
				t.Errorf("%+v lists %d of %d places:\n%s", l, listed, n, block)
			}
			if l.InFull && strings.Count(block, "effect:") != n {
				t.Errorf("not every finding is described:\n%s", block)
			}
		}
	}
}

func TestNewFindingsAreApartFromKnownOnes(t *testing.T) {
	known := badBatch("a-0/0.log", 0, 1)
	known.Detail.Baseline = true
	blocks := Layout{}.Blocks([]*finding.Finding{badBatch("b-0/0.log", 0, 1), known})
	if len(blocks) != 2 || strings.Contains(blocks[0][0], "not new") || !strings.Contains(blocks[1][0], "not new") {
		t.Errorf("got %q", blocks)
	}
}

var colourSequence = regexp.MustCompile("\x1b\\[[0-9;]*m")

// Every code fits 80 columns, colours change nothing else, and a file's name can't control the terminal.
func TestEveryCodeHasAReadableBlock(t *testing.T) {
	for _, e := range finding.Explanations() {
		f := finding.At(e.Code, "a\x1b[2J-0/0.log")
		f.Message = strings.Repeat("a long message ", 20) + "\x1b[2J"
		plain := Layout{Width: 80}.Blocks([]*finding.Finding{&f})[0]
		coloured := Layout{Width: 80, Palette: paint.Palette{Colours: true}}.Blocks([]*finding.Finding{&f})[0]
		for i, line := range plain {
			if text.Width(line) > 80 || strings.Contains(line, "\x1b") || colourSequence.ReplaceAllString(coloured[i], "") != line {
				t.Errorf("%s: %q, in colours %q", e.Code, line, coloured[i])
			}
		}
		if coloured[0] == plain[0] {
			t.Errorf("%s: %q", e.Code, coloured)
		}
	}
}
