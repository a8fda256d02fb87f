package dump

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestSearchByKeyAndValue(t *testing.T) {
	log := logOf(batchtest.NewBatch(0, 0, batchtest.KV("k", "v"), batchtest.Record{}, batchtest.KV("", "\xff")))
	expectOutputs(t, log, map[string]string{
		"%o key=^$":                 "2",
		"%o value=.*":               "02",
		"%o value=v":                "0",
		"%o value=/w==":             "2",
		"%o value=^/w":              "",
		"%o value=^76$ as-hex":      "0",
		"%o value=v as-hex":         "0",
		"%o value=^76$ class=bytes": "0",
		"%o value=sha256 redacted":  "",
		"json value=/w== as-hex":    "",
	})
}

func TestSearchByHeaders(t *testing.T) {
	expectOutputs(t, oneRecord(withHeaders(batchtest.Record{})), map[string]string{
		"%o header=a":              "0",
		"%o header=c":              "",
		"%o header=a=2":            "",
		"%o header=a=^$":           "",
		"%o header=a=2 header=a=1": "0",
		"%o header=a header=c":     "",
	})
}

func TestGrepSearchesKeysValuesAndHeaders(t *testing.T) {
	log := logOf(
		batchtest.NewBatch(0, 0, batchtest.KV("1", "v"), batchtest.KV("k", "1"), withHeaders(batchtest.KV("k", "v")), batchtest.Record{}),
		batchtest.NewBatch(4, 0, batchtest.KV("\x00\x00\x12\x67", "")),
		batchtest.Marker(5, 0, 1, 0, true, 0),
	)
	expectOutputs(t, log, map[string]string{
		"%o grep=1":                    "012",
		"%o grep=1 key=k":              "12",
		"%o grep=1 value=v":            "02",
		"%o grep=1 header=b":           "2",
		"%o grep=^a$":                  "",  // the name of a header
		"%o grep=^$":                   "4", // null isn't empty
		"%o grep=^31$ as-hex":          "012",
		"%o grep=^4711$ key-class=int": "4",
		"%o grep=sha256 redacted":      "",
	})
	dumpLog(t, log, "grep=.*").expect(t, "a marker has no contents", counts{"| offset: ": 4, "endTxnMarker": 0})
}

func TestSearchPrintsHeadingsOnlyForMatches(t *testing.T) {
	const none = "no record matches"
	log := logOf(threeRecords())
	logCases{
		{"two matches", log, "value=[ac]", counts{"Dumping": 1, "baseOffset": 1, none: 0}},
		{"no search", log, "deep", counts{"baseOffset": 1}},
		{"no match", log, "value=x", counts{"Dumping": 0, none: 1}},
		{"a marker has no value to match", logOf(batchtest.Marker(0, 0, 1, 0, true, 0)), "value=.*", counts{none: 1}},
		{"an empty range in text", log, "from=9", counts{"Dumping": 1, none: 1}},
		{"an empty range in a format string", log, "%s from=9", counts{none: 1}},
		{"an empty log in a format string", nil, "%s", counts{none: 0}},
	}.run(t)
	sampleCases{{"a file that wasn't searched", changes{"notes.txt": []byte("x")}, "notes.txt", "value=x", counts{"failed:": 1, none: 0}}}.run(t)
}

func TestASearchFindsValuesThatAreNotAmongTheLoadedBytes(t *testing.T) {
	const largerThanLoaded = 2<<20 + 1
	repetitive := strings.Repeat("ab", 100) // compression leaves only its beginning
	batch := batchtest.NewBatch(0, 0, batchtest.KV("k", repetitive))
	for name, entry := range map[string]batchtest.Entry{
		"a compressed batch": batch.WithCodec(batchtest.Snappy, batchtest.Compression{}),
		"a wrapper":          wrapperOf(batchtest.V1(0, 0, nil, []byte(repetitive))),
		"a large batch":      batchtest.NewBatch(0, 0, batchtest.KV("k", repetitive), batchtest.Record{Key: make([]byte, largerThanLoaded)}),
	} {
		dumpLog(t, logOf(entry), "<%o> value=abababababababab").expect(t, name, counts{"<0>": 1})
	}
}

// A search skips the records of a batch that lacks the pattern's literals. A pattern with an alternative
// that has no literal, and never matches, takes the long way.
func TestRulingOutABatchChangesNothing(t *testing.T) {
	random := rand.New(rand.NewPCG(9, 10))
	words := []string{"Timeout", "timeout", "paid", "\xff\xfe\xfd", ""}
	word := func() string { return words[random.IntN(len(words))] }
	hasFindings := 0
	for range 40 {
		var log []byte
		for offset := int64(0); offset < 30; offset += 3 {
			b := batchtest.NewBatch(offset, 10, batchtest.KV(word(), word()), withHeaders(batchtest.KV(word(), word())), batchtest.KV(word(), word()))
			switch random.IntN(12) {
			case 0:
				b = withWrongChecksum(b)
			case 1:
				b.Records[2].OffsetDelta = 1
			case 2:
				b.Records[1].TimestampDelta = 5
				b.MaxTimestamp = 10
			case 3:
				b.Count = new(int32(2 + 2*random.IntN(2)))
			case 4:
				b = b.WithCodec(batchtest.Snappy, batchtest.Compression{})
			}
			log = b.Append(log)
		}
		dir := sample(t, changes{"0.log": log})
		expression := []string{"Timeout", "(?i)TIMEOUT", "absent", "^//79$", "^fffefd$"}[random.IntN(5)]
		for _, settings := range []string{"data", "json", "kcat", "%o", "%o as-hex", "%o key-class=bytes", "%o limit=2", "only-damaged", "committed", "from=7 to=19"} {
			settings += []string{" value=", " grep="}[random.IntN(2)]
			short := dumpIn(t, dir, "0.log", settings+expression)
			long := dumpIn(t, dir, "0.log", settings+expression+`|\b\B`)
			if short.String() != long.String() || string(short.messages) != string(long.messages) {
				t.Fatalf("%s, %s:\n%s%s\nwant:\n%s%s", settings, expression, short, short.messages, long, long.messages)
			}
			if short.summaries[0].Findings > 0 {
				hasFindings++
			}
		}
	}
	if hasFindings < 100 {
		t.Errorf("the test is weak: only %d dumps have findings", hasFindings)
	}
}

func TestIgnoreCaseAppliesToEveryPattern(t *testing.T) {
	log := oneRecord(batchtest.Record{Key: []byte("Größe"), Value: []byte("Timeout"), Headers: []batchtest.Header{{Key: "Trace", Value: []byte("aB")}}})
	const all = "%o, key=^GRÖ value=absent|TIMEOUT grep=timeOUT header=Trace=Ab"
	logCases{
		{"exact", log, all, counts{"0,": 0}},
		{"in any case", log, all + " ignore-case", counts{"0,": 1}},
		{"the name of a header", log, "%o, header=trace=Ab ignore-case", counts{"0,": 0}},
		{"a part that keeps its case", log, "%o, value=(?-i)timeout ignore-case", counts{"0,": 0}},
	}.run(t)
}

func TestASearchOfAnInternalTopicChangesNoExport(t *testing.T) {
	const (
		key    = "\x00\x01\x00\x01g\x00\x01t\x00\x00\x00\x03"
		commit = "\x00\x03\x00\x00\x00\x00\x00\x00\x00\x2a\xff\xff\xff\xff\x00\x00\x00\x00\x01\x74\x87\x6e\x80\x00"
	)
	records := batchtest.NewBatch(0, 0, batchtest.KV(key, commit), batchtest.KV(key, "\x00\x09newer"))
	p := &batchtest.Partition{Topic: "__consumer_offsets", Segments: []*batchtest.Segment{batchtest.NewSegment(0, records)}}
	dir, err := p.Write(t.TempDir())
	must(t, err)
	for _, format := range []string{"kcat", "%o:%k=%s", "%s"} {
		for _, c := range []struct {
			search, sameAs string
			isIncomplete   bool
		}{
			{`value="offset":42`, "to=0", true}, // the second record doesn't decode, so it may match too
			{`key="partition":3 to=0`, "to=0", false},
			{"grep=newer", "from=1", false},
		} {
			got, want := dumpIn(t, dir, ".", format+" search-decoded "+c.search), dumpIn(t, dir, ".", format+" "+c.sameAs)
			if got.String() != want.String() || want.String() == "" {
				t.Errorf("%s %s: got %q, want %q", format, c.search, got, want)
			}
			if isIncomplete := got.summaries[0].Decoding.IsIncomplete; isIncomplete != c.isIncomplete {
				t.Errorf("%s %s: IsIncomplete is %v", format, c.search, isIncomplete)
			}
		}
	}
}
