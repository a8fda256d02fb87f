package screens

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/dev/scenes"
	"github.com/kafsck/kafsck/internal/outage/repair/impact"
	"github.com/kafsck/kafsck/internal/outage/status"
	"github.com/kafsck/kafsck/recordbatch"
)

// jsonTable is the table in the JSON output of a command.
type jsonTable struct {
	damage status.Damage
	// logEnds are the log end offsets after startup, which only recovery has.
	logEnds map[string]int64
}

func parseTable(t testing.TB, output string) jsonTable {
	t.Helper()
	table := jsonTable{logEnds: make(map[string]int64)}
	for line := range strings.Lines(output) {
		var o struct {
			Type, Partition string
			LogEndOffset    int64
			Damage          json.RawMessage
		}
		err := json.Unmarshal([]byte(line), &o)
		table.logEnds[o.Partition] = o.LogEndOffset
		switch {
		case err != nil || o.Damage == nil:
		case o.Type == "recovery-summary":
			table.damage = append(table.damage, new(status.DamageRow))
			err = json.Unmarshal(o.Damage, table.damage[len(table.damage)-1])
		default:
			err = json.Unmarshal(o.Damage, &table.damage)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return table
}

// agreedTables fails unless status, repair and recovery have the same rows. It returns them in the order of status.
func agreedTables(t testing.TB, run func(args ...string) string) jsonTable {
	t.Helper()
	ofStatus := parseTable(t, run("status", "--format=json")).damage
	forecast := parseTable(t, run("recovery", "--format=json"))
	inAnyOrder := cmpopts.SortSlices(func(a, b *status.DamageRow) bool { return a.Place() < b.Place() })
	for command, rows := range map[string]status.Damage{"repair": parseTable(t, run("repair", "--format=json")).damage, "recovery": forecast.damage} {
		if diff := cmp.Diff(ofStatus, rows, inAnyOrder, cmpopts.IgnoreUnexported(status.DamageRow{})); diff != "" {
			t.Errorf("status and %s differ: %s", command, diff)
		}
	}
	return jsonTable{damage: ofStatus, logEnds: forecast.logEnds}
}

// manyFaults is a broker whose partitions each had 8 records in two segments, until some accidents.
type manyFaults struct {
	*scenes.Scene
	random *rand.Rand
	// destroyed has the offsets of each partition that no repair can bring back.
	destroyed map[string][]int64
}

// newManyFaults changes to the broker's directory. With an odd seed, the broker has crashed.
func newManyFaults(t *testing.T, seed uint64, partitions int) *manyFaults {
	m := &manyFaults{Scene: singleBrokerWith(t, partitions), random: rand.New(rand.NewPCG(seed, 2)), destroyed: make(map[string][]int64)}
	t.Chdir(m.Root)
	for i := range partitions {
		for _, segment := range m.random.Perm(2)[:1+m.random.IntN(2)] {
			m.damage(fmt.Sprint("orders-", i), 4*int64(segment))
		}
	}
	if seed%2 == 1 {
		m.Remove("data/.kafka_cleanshutdown")
		m.Write("data/recovery-point-offset-checkpoint", "0\n0\n")
	}
	return m
}

func (m *manyFaults) damage(partition string, base int64) {
	segment := fmt.Sprintf("data/%s/%020d", partition, base)
	log := []byte(m.Read(segment + ".log"))
	batchSize := len(log) / 2
	batch := m.random.IntN(2)
	first := base + 2*int64(batch)
	inRecords := batch*batchSize + recordbatch.HeaderSize + 2
	var destroyed []int64
	switch m.random.IntN(7) {
	case 0: // kafsck can correct it
		log[inRecords] ^= 4
	case 1:
		copy(log[inRecords:], "not the data")
		destroyed = []int64{first, first + 1}
	case 2:
		log = log[:len(log)-5]
		destroyed = []int64{base + 2, base + 3}
	case 3:
		log = nil
		destroyed = []int64{base, base + 1, base + 2, base + 3}
	case 4:
		m.Write(segment+".index", "\x00\x00\x00\x02\x00\x00\x00\x07")
	case 5:
		m.Remove(segment + ".index")
	case 6:
		m.Write(segment+".timeindex", "garbage of 24 characters")
	}
	m.Write(segment+".log", string(log))
	m.destroyed[partition] = append(m.destroyed[partition], destroyed...)
}

func (m *manyFaults) run(args ...string) string {
	return stdoutOf(m.Context(), append(args, "data")...)
}

// checkScreen compares the last screen of a command with the complete table.
func (m *manyFaults) checkScreen(command string, table status.Damage) {
	screen := runOnScreen(m.Context(), command, []string{"data"})
	_, summary, _ := strings.Cut(screen.all()[strings.LastIndex("\n"+screen.all(), "\n  partition  "):], "\n")
	if command != "repair" && !strings.Contains(screen.all(), "--accept-loss") && !strings.Contains(screen.visible(), summary) {
		m.Errorf("%s: the table has scrolled away:\n%s", command, screen.all())
	}
	isShown := func(row *status.DamageRow) bool { return strings.Contains("\n"+summary, "\n  "+row.Place()+"  ") }
	cut := table.Where(func(row *status.DamageRow) bool { return !isShown(row) })
	for _, shown := range table.Where(isShown) {
		if worse := cut.Where(func(row *status.DamageRow) bool { return losesMore(row, shown) }); len(worse) > 0 {
			m.Errorf("%s cuts %s, but shows %s:\n%s", command, worse[0].Place(), shown.Place(), screen.all())
		}
		// A command may have to name it too.
		prose := regexp.MustCompile(`--[a-z-]+ \S+|data/\S+`).ReplaceAllString(summary, "")
		if len(regexp.MustCompile(`\b`+shown.Place()+`\b`).FindAllString(prose, -1)) > 2 {
			m.Errorf("%s scatters %s:\n%s", command, shown.Place(), screen.all())
		}
	}
	if slices.ContainsFunc(cut, (*status.DamageRow).CostsRecords) {
		isCounted := strings.Contains(summary, "and "+text.Number(len(cut))+" more") && strings.Contains(summary, "\n  total ")
		if !isCounted {
			m.Errorf("%s doesn't account for the %d rows that it cuts:\n%s", command, len(cut), screen.all())
		}
	}
}

// losesMore doesn't use the table's own order.
func losesMore(a, b *status.DamageRow) bool {
	certainLoss := func(row *status.DamageRow) (records int64) {
		for _, i := range []impact.Impact{row.IfStarted, row.AfterRepair} {
			if i.Outcome == impact.Loses {
				records = max(records, i.Records)
			}
		}
		return records
	}
	return certainLoss(a) > certainLoss(b) || a.CostsRecords() && !b.CostsRecords()
}

// checkRepair carries out the repair, and compares its result with the last column.
func (m *manyFaults) checkRepair(table status.Damage) {
	apply := []string{"repair", "--apply", "--keep-in", "old"}
	for partition := range m.destroyed {
		apply = append(apply, "--accept-loss", partition)
	}
	m.run(apply...)
	logEnds := parseTable(m.T, m.run("recovery", "--format=json")).logEnds
	for _, row := range table {
		lost := 8 - int64(strings.Count(stdoutOf(m.Context(), "dump", "-f", "%o\\n", "data/"+row.Place()), "\n"))
		after := row.AfterRepair
		isTrue := lost == after.Records || lost < after.Records && after.MayBeFewer || lost > after.Records && after.MayBeMore
		if !isTrue || lost != int64(len(m.destroyed[row.Place()])) {
			m.Errorf("%s has lost %d records after destroying %v, but the table had %+v", row.Place(), lost, m.destroyed[row.Place()], after)
		}
		if row.PreventsReuse() && logEnds[row.Place()] <= slices.Max(m.destroyed[row.Place()]) && !after.MayBeMore {
			m.Errorf("%s continues at offset %d, although that was to be prevented", row.Place(), logEnds[row.Place()])
		}
	}
}

func TestTheThreeCommandsShareOneTrueTable(t *testing.T) {
	sizes := []int{2, 3, 5, 7, 12, 30, 100}
	for seed := range fixture.Seeds(t, 2*uint64(len(sizes))) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			partitions := sizes[int(seed/2)%len(sizes)]
			m := newManyFaults(t, seed, partitions)
			table := agreedTables(t, m.run).damage
			for _, command := range []string{"status", "repair", "recovery"} {
				if slices.ContainsFunc(table, (*status.DamageRow).CostsRecords) {
					m.checkScreen(command, table)
				}
			}
			m.checkRepair(table)
		})
	}
}
