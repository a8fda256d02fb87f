package dump

import (
	"testing"

	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestSearchByKeyAndValue(t *testing.T) {
	log := logOf(batchtest.NewBatch(0, 0, batchtest.KV("k", "v"), batchtest.Record{}, batchtest.KV("", "\xff")))
	expectOutputs(t, log, map[string]string{
		"%o key=^$":                 "2",
		"%o value=.*":               "02",
		"%o value=v":                "0",
		"%o value=/w==":             "",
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
