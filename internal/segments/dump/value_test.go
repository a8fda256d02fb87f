package dump

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/diagnosis/store/storetest"
	"github.com/kafsck/kafsck/internal/segments/dump/schemas"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestDecoderClasses(t *testing.T) {
	value := func(v string) []byte { return oneRecord(batchtest.KV("k", v)) }
	logCases{
		{"an integer", value("\x00\x00\x01\x00"), "<%s> class=org.apache.kafka.tools.api.IntegerDecoder", counts{"<256>": 1}},
		{"a long", value(strings.Repeat("\xff", 8)), "%s; class=long", counts{"-1;": 1}},
	}.run(t)
	if _, err := DecoderByName("io.confluent.kafka.serializers.KafkaAvroDeserializer"); err == nil || !strings.Contains(err.Error(), "--schemas") {
		t.Error(err)
	}
}

func TestAValueThatIsTooShortForItsClassDoesNotDecode(t *testing.T) {
	const reason = "value, byte 3: the decoder class needs 4 bytes"
	for settings, c := range map[string]struct {
		printed      string
		isIncomplete bool
	}{
		"<%s>":                  {"<a\xffc>", true},
		"kcat":                  {`"payload":"Yf9j","payloadEncoding":"base64","payload_error":"` + reason, true},
		"json data":             {`"value":"Yf9j","valueEncoding":"base64"`, true},
		"data":                  {"c error: " + reason, true},
		"value=absent":          {"", true},
		"value=absent redacted": {"", true},
		"<%k>":                  {"<k>", false},
		"<%s> as-hex value=61":  {"<61ff63>", false},
	} {
		got := dumpLog(t, oneRecord(batchtest.KV("k", "a\xffc")), "class=int "+settings)
		d := got.summaries[0].Decoding
		if !strings.Contains(got.String(), c.printed) || d.IsIncomplete != c.isIncomplete || d.ValueCauses[schemas.TooShortForClass] != c.isIncomplete {
			t.Errorf("%s: got %q, %+v", settings, got.String(), d)
		}
	}
}

// The first part of the value ends inside a character.
func TestLongValueHasTheSameTextAsAShortOne(t *testing.T) {
	const characters = longValue/3 + 1
	long := oneRecord(batchtest.Record{Value: bytes.Repeat([]byte("€"), characters)})
	logCases{
		{"JSON", long, "json data", counts{"€": characters}},
		{"UTF-8 in JSON", long, "json data as-utf8", counts{"€": characters}},
		{"one hash in text", long, "data redacted", counts{"sha256": 1}},
		{"one hash in JSON", long, "json data redacted", counts{"sha256": 1}},
	}.run(t)
}

// largestWrite drops what is written to it.
type largestWrite int

func (n *largestWrite) Write(p []byte) (int, error) {
	*n = max(*n, largestWrite(len(p)))
	return len(p), nil
}

func TestLargeBatchIsWrittenInPieces(t *testing.T) {
	const limit = pieceSize + 3*longValue
	large := strings.Repeat("x", limit+1)
	many := slices.Repeat([]batchtest.Record{batchtest.KV("", large[:longValue])}, limit/longValue+1)
	for _, c := range []struct {
		records  []batchtest.Record
		settings []string
	}{
		{[]batchtest.Record{batchtest.KV(large, large)}, []string{"%s", "%k", "json data"}},
		{many, []string{"%s"}},
	} {
		s := storetest.Open(t, fileIn(written(t, partitionOf(batchtest.NewBatch(0, 0, c.records...))), "0.log"))
		for _, settings := range c.settings {
			var largest largestWrite
			if _, err := Run(t.Context(), s, &recorder{Writer: &largest}, optionsOf(t, settings)); err != nil || largest > limit {
				t.Errorf("%s: a piece of %d bytes: %v", settings, largest, err)
			}
		}
	}
}
