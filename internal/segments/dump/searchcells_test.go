package dump

import (
	"bytes"
	"encoding/binary"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/message"
	"github.com/kafsck/kafsck/internal/kafka/topics/message/messagetest"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

// keptRows is a RowWriter that keeps all rows.
type keptRows []Row

func (k *keptRows) WriteRows(rows []Row) error {
	for _, row := range rows {
		row.Key.Text, row.Value.Text = bytes.Clone(row.Key.Text), bytes.Clone(row.Value.Text)
		*k = append(*k, row)
	}
	return nil
}

func (*keptRows) Flush() {}

func rowsOf(t *testing.T, o *Options, dir string) (rows keptRows) {
	o.Format, o.PrintData, o.Rows = Table, true, &rows
	dumpOf(t, o, nil, dir)
	return rows
}

// drawnRecords returns a record for each version of each type of an internal topic, and a tombstone for each type with a key.
func drawnRecords(random *rand.Rand, schemas []message.Schema) (records []batchtest.Record) {
	g := messagetest.Generator{Rand: random}
	short := func(n int16) []byte { return binary.BigEndian.AppendUint16(nil, uint16(n)) }
	for i := range schemas {
		s := &schemas[i]
		if strings.HasSuffix(s.Name, "Key") {
			records = append(records, batchtest.Record{Key: g.Message(short(s.APIKey), s, 0)})
			continue
		}
		name, hasKey := strings.CutSuffix(s.Name, "Value")
		for version := int16(s.Valid.Begin); s.Valid.Has(version); version++ {
			if hasKey {
				key := g.Message(short(s.APIKey), message.Named(schemas, name+"Key"), 0)
				records = append(records, batchtest.Record{Key: key, Value: g.Message(short(version), s, version)})
			} else {
				records = append(records, batchtest.Record{Value: g.Message([]byte{1, byte(s.APIKey), byte(version)}, s, version)})
			}
		}
	}
	return records
}

// offsetsInEachFormat returns the offsets that a search selects, and fails if they depend on the format.
func offsetsInEachFormat(t *testing.T, dir string, setPattern func(*Options)) (offsets []int64) {
	t.Helper()
	options := func(settings string) *Options {
		o := optionsOf(t, settings+" data search-decoded")
		setPattern(o)
		return o
	}
	for _, row := range rowsOf(t, options("auto"), dir) {
		offsets = append(offsets, row.Offset)
	}
	for settings, offsetOfRecord := range offsetsOfRecords {
		var printed []int64
		for _, match := range offsetOfRecord.FindAllStringSubmatch(dumpOf(t, options(settings), nil, dir).String(), -1) {
			offset, _ := strconv.ParseInt(match[1], 10, 64)
			printed = append(printed, offset)
		}
		if !slices.Equal(printed, offsets) {
			t.Errorf("%q selects the offsets %v, but a table %v", settings, printed, offsets)
		}
	}
	return offsets
}

// offsetsOfRecords has the settings of the other formats, and where they print the offset of a record.
var offsetsOfRecords = map[string]*regexp.Regexp{
	"":          regexp.MustCompile(`(?m)^\| offset: (\d+)`),
	"json auto": regexp.MustCompile(`(?m)^\{"type":"record".*?"offset":(\d+)`),
	"kcat":      regexp.MustCompile(`(?m)^\{.*?"offset":(\d+)`),
	"<%o>":      regexp.MustCompile(`<(\d+)>`),
}

// drawnPatterns returns patterns that match a cell: all of its text, and a piece that may begin and end within words.
func drawnPatterns(random *rand.Rand, cell []byte) []string {
	letters := []rune(string(cell))
	start := random.IntN(len(letters))
	piece := letters[start:min(len(letters), start+1+random.IntN(20))]
	return []string{"^" + regexp.QuoteMeta(string(cell)) + "$", regexp.QuoteMeta(string(piece))}
}

func TestTheCellsOfEveryInternalRecordCanBeSearchedFor(t *testing.T) {
	for topic, schemas := range map[topics.Topic][]message.Schema{
		topics.ConsumerOffsets: message.Offsets(), topics.TransactionState: message.Transactions(), topics.ShareGroupState: message.Shares(),
		topics.ClusterMetadata: message.Metadata(), topics.RemoteLogMetadata: message.Tiers(),
	} {
		random := rand.New(rand.NewPCG(1, uint64(topic)))
		// Small logs keep the test fast.
		for records := range slices.Chunk(drawnRecords(random, schemas), 4) {
			segment := batchtest.NewSegment(0, batchtest.NewBatch(0, 1000, records...))
			dir, err := (&batchtest.Partition{Topic: topic.String(), Segments: []*batchtest.Segment{segment}}).Write(t.TempDir())
			must(t, err)
			rows := rowsOf(t, optionsOf(t, "auto"), dir)
			if len(rows) != len(records) {
				t.Fatalf("%v: %d rows for %d records", topic, len(rows), len(records))
			}
			for _, row := range rows {
				if row.Failure != "" || !row.IsInternal {
					t.Fatalf("%v: %+v isn't decoded", topic, row)
				}
				searchForCells(t, random, dir, row)
			}
		}
	}
}

func searchForCells(t *testing.T, random *rand.Rand, dir string, row Row) {
	t.Helper()
	for column, cell := range []Cell{row.Key, row.Value} {
		if cell.IsNull {
			continue
		}
		for _, expression := range drawnPatterns(random, cell.Text) {
			usesGrep := random.IntN(2) == 0
			found := offsetsInEachFormat(t, dir, func(o *Options) {
				switch p := patternOf(expression); {
				case usesGrep:
					o.Grep = p
				case column == 0:
					o.Key = p
				default:
					o.Value = p
				}
			})
			if !slices.Contains(found, row.Offset) {
				t.Errorf("%s doesn't find the cell %s", expression, cell.Text)
			}
		}
	}
}

func TestOnlyADecodedInternalTopicHasInternalRows(t *testing.T) {
	for _, c := range []struct {
		topic, settings string
		want            bool
	}{
		{"__consumer_offsets", "auto", true},
		{"__consumer_offsets", "search-decoded key=.", false},
		{"orders", "auto", false},
	} {
		dir, err := (&batchtest.Partition{Topic: c.topic, Segments: []*batchtest.Segment{batchtest.NewSegment(0, batchAt(0))}}).Write(t.TempDir())
		must(t, err)
		if rows := rowsOf(t, optionsOf(t, c.settings), dir); len(rows) != 1 || rows[0].IsInternal != c.want {
			t.Errorf("%s with %s: %+v", c.topic, c.settings, rows)
		}
	}
}
