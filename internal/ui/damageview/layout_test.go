package damageview

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/repair/impact"
	"github.com/kafsck/kafsck/internal/outage/status"
)

const changelog = "payments-fraud-detector-KSTREAM-AGGREGATE-STATE-STORE-0000000003-changelog-7"

func TestLayouts(t *testing.T) {
	loses := func(count int64, bounds facts.Bounds) impact.Impact { return records(impact.Loses, count, bounds) }
	misleads := func(harm finding.Harm) impact.Impact { return impact.Impact{Outcome: impact.Misleads, Harm: harm} }
	stops, tornEnd := records(impact.Unreadable, 9, facts.Bounds{}), records(impact.CutsEnd, 0, atLeast)
	stops.BlocksConsumers = true
	leftToStartup := rowOf("orders-3", finding.LogTornTail, tornEnd, tornEnd)
	leftToStartup.LeftToStartup = true
	leftToStartup.Cut = &status.CutObject{BaseOffset: 263, Position: 8139}
	oneBroker := status.Damage{
		rowOf("dbserver1.inventory.customers-12", finding.BatchCRCMismatch, loses(12_345_678, facts.Bounds{}), loses(412, facts.Bounds{})),
		rowOf(changelog, finding.LogZeroHole, loses(48_210, upTo), loses(48_210, upTo)),
		rowOf("__consumer_offsets-37", finding.LogZeroTail, records(impact.StartupFails, 96, upTo), loses(96, upTo)),
		rowOf("orders-3", finding.BatchCRCMismatch, stops, only(impact.KeepsAll)),
	}
	for name, c := range map[string]struct {
		damage  status.Damage
		options Options
		want    string
	}{
		"long names displace the damage": {oneBroker, Options{Width: 80}, `
                                records missing          effect
  partition                    if started   if repaired  until repaired
  dbserver1.inventory.customers-12
                               12,345,678           412
  ` + changelog + `
                             up to 48,210  up to 48,210
  __consumer_offsets-37          up to 96      up to 96  startup fails
  orders-3                              9             0  consumers stop
  total                  up to 12,393,993  up to 48,718`},
		"a pipe keeps the damage": {oneBroker[2:], Options{}, `
                                             records missing      effect
  partition              damage          if started  if repaired  until repaired
  __consumer_offsets-37  zeroed end        up to 96     up to 96  startup fails
  orders-3               wrong checksum           9            0  consumers stop
  total                                   up to 105     up to 96`},
		"a narrow terminal has the effect below its row": {oneBroker[3:], Options{Width: 40}, `
                 records missing
  partition  if started  if repaired
  orders-3            9            0
    until repaired: consumers stop`},
		"after the repair": {oneBroker[:1], Options{Width: 80, IsRepaired: true}, `
  partition                         damage          records missing
  dbserver1.inventory.customers-12  wrong checksum              412`},
		"possible losses": {status.Damage{
			oneBroker[0], rowOf("orders-3", finding.LogTornTail, tornEnd, tornEnd),
		}, Options{Width: 80}, `
                                                        records missing
  partition                         damage           if started  if repaired
  dbserver1.inventory.customers-12  wrong checksum   12,345,678          412
  orders-3                          torn end         maybe some   maybe some
  total                                             12,345,678+         412+`},
		"only a startup": {status.Damage{leftToStartup}, Options{Width: 80, ShowsCuts: true}, `
                       cut at   records missing
  partition  damage    segment:byte  if started
  orders-3   torn end  263:8139      maybe some`},
		"only indexes": {status.Damage{
			rowOf("dbserver1.inventory.customers-12", finding.IndexSize, misleads(finding.RecordsSkipped), only(impact.Fixed)),
			rowOf(changelog, finding.TimeIndexSize, misleads(finding.EarlyRetention), only(impact.Fixed)),
		}, Options{Width: 80}, `
  partition                         damage            until repaired
  dbserver1.inventory.customers-12  wrong .index      data may be skipped
  ` + changelog + `
                                    wrong .timeindex  data may expire early`},
	} {
		table := New(c.damage, c.options)
		if diff := cmp.Diff(c.want, "\n"+strings.Join(table.Lines(table.Len()), "\n")); diff != "" {
			t.Errorf("%s: %s", name, diff)
		}
	}
}

// drawDamage returns rows whose names have 10 to 100 characters, and often differ in only one.
func drawDamage(random *rand.Rand) (damage status.Damage) {
	outcomes := []impact.Outcome{
		impact.Loses, impact.MayLose, impact.StartupFails, impact.Discards, impact.Unreadable, impact.CutsEnd, impact.Misleads,
		impact.Stays, impact.Unknown, impact.MisleadsNobody, impact.Fetches, impact.Fixed,
	}
	results := []impact.Outcome{
		impact.Loses, impact.CutsEnd, impact.AwaitsOthers, impact.AwaitsShutdown, impact.AwaitsDecision, impact.AwaitsOperator,
		impact.AwaitsRelease, impact.KeepsAll, impact.Fixed,
	}
	largest := []int64{9, 1000, 1e6, 1e9}[random.IntN(4)]
	drawImpact := func(from []impact.Outcome) impact.Impact {
		i := only(from[random.IntN(len(from))])
		if i.CostsRecords() || i.Outcome == impact.Unreadable || i.Outcome == impact.StartupFails {
			i.Records = random.Int64N(largest + 1)
			i.Bounds = facts.Bounds{MayBeFewer: random.IntN(2) == 0, MayBeMore: random.IntN(2) == 0}
			i.BlocksConsumers = random.IntN(3) == 0
		} else if i.Outcome == impact.Misleads {
			i.Harm = finding.Harms[random.IntN(len(finding.Harms))]
		}
		return i
	}
	var topic []byte
	for range 1 + random.IntN(30) {
		if topic == nil || random.IntN(3) == 0 {
			topic = []byte(strings.Repeat(changelog, 2)[:8+random.IntN(91)])
		}
		topic[random.IntN(len(topic))] = byte('a' + random.IntN(26))
		name := fmt.Sprintf("%s-%d", topic, random.IntN(2))
		row := rowOf(name, finding.Codes[random.IntN(len(finding.Codes))], drawImpact(outcomes), drawImpact(results))
		row.FurtherFaults = random.IntN(4) / 2
		if random.IntN(2) == 0 {
			row.Cut = &status.CutObject{BaseOffset: random.Int64N(largest), Position: random.Int64N(largest)}
		}
		if damage.ByPlace()[name] == nil {
			damage = append(damage, row)
		}
	}
	slices.SortStableFunc(damage, status.CompareRows)
	return damage
}

// printedCell is a run of words in a line, with the columns in which it begins and ends.
type printedCell struct {
	words      string
	start, end int
}

var wordsOfCell = regexp.MustCompile(`\S+( \S+)*`)

func cellsOf(line string) (cells []printedCell) {
	for _, at := range wordsOfCell.FindAllStringIndex(line, -1) {
		cells = append(cells, printedCell{line[at[0]:at[1]], text.Width(line[:at[0]]), text.Width(line[:at[1]])})
	}
	return cells
}

// printedRow has the cells of a row by their headers.
type printedRow map[string]string

// readTable reads a table as a person does. It fails if a cell is below no header, or if a row has two cells in one column, as
// it would after wrapping one.
func readTable(t *testing.T, lines []string) (rows []printedRow) {
	t.Helper()
	first := slices.IndexFunc(lines, func(line string) bool { return strings.HasPrefix(line, "  partition  ") })
	headers := cellsOf(lines[first])
	for _, line := range lines[first+1:] {
		if header, cell, isBelowRow := strings.Cut(strings.TrimPrefix(line, "    "), ": "); isBelowRow {
			rows[len(rows)-1][header] = cell
			continue
		}
		for _, cell := range cellsOf(line) {
			i := slices.IndexFunc(headers, func(h printedCell) bool {
				if strings.HasPrefix(h.words, "if ") || h.words == "records missing" {
					return h.end == cell.end
				}
				return h.start == cell.start
			})
			if i == 0 {
				rows = append(rows, printedRow{})
			}
			if i < 0 || rows[len(rows)-1][headers[i].words] != "" {
				t.Fatalf("%q has left its column:\n%s", cell.words, strings.Join(lines, "\n"))
			}
			rows[len(rows)-1][headers[i].words] = cell.words
		}
	}
	return rows
}

// fitsName reports whether a reader could take a printed name for a partition.
func fitsName(printed, name string) bool {
	head, tail, isShortened := strings.Cut(printed, "…")
	return printed == name || isShortened && len(name) > text.Width(printed) && strings.HasPrefix(name, head) && strings.HasSuffix(name, tail)
}

func TestEveryTableIsAlignedAtEightyColumns(t *testing.T) {
	const width = 80
	for seed := range fixture.Seeds(t, 1000) {
		random := rand.New(rand.NewPCG(seed, 3))
		damage := drawDamage(random)
		options := Options{Width: width, ShowsCuts: seed%3 == 1, IsRepaired: seed%3 == 2}
		lines := New(damage, options).Lines(len(damage))
		screen := strings.Join(lines, "\n")
		if slices.ContainsFunc(lines, func(line string) bool { return text.Width(line) > width }) {
			t.Fatalf("seed %d: a line is too wide:\n%s", seed, screen)
		}
		inPipe := options
		inPipe.Width = 0
		complete := readTable(t, New(damage, inPipe).Lines(len(damage)))
		rows := readTable(t, lines)
		if len(rows) != len(complete) {
			t.Fatalf("seed %d: %d rows instead of %d:\n%s", seed, len(rows), len(complete), screen)
		}
		for i, row := range rows {
			name := complete[i]["partition"]
			fitting := slices.DeleteFunc(slices.Clone(complete), func(other printedRow) bool { return !fitsName(row["partition"], other["partition"]) })
			if len(fitting) != 1 || fitting[0]["partition"] != name || len(name) <= width-gap && row["partition"] != name {
				t.Fatalf("seed %d: %s is shown as %s:\n%s", seed, name, row["partition"], screen)
			}
			for header, want := range complete[i] {
				mayBeLeftOut := header == "damage" || header == "segment:byte"
				if got := row[header]; header != "partition" && got != want && !(mayBeLeftOut && got == "") {
					t.Fatalf("seed %d: %s has %q under %q, want %q:\n%s", seed, name, got, header, want, screen)
				}
			}
		}
	}
}
