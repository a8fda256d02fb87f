package dump

import (
	"bytes"
	"encoding/json"
	"testing"

	"github.com/kafsck/kafsck/recordbatch"
	"github.com/kafsck/kafsck/recordbatch/batchtest"
)

func TestJSONOfKeysAndValues(t *testing.T) {
	plain := oneRecord(batchtest.KV("k", "v"))
	headers := oneRecord(withHeaders(batchtest.KV("ä", "ö")))
	logCases{
		{"text", plain, "json data", counts{`"key":"k","value":"v","headers":[]}`: 1}},
		{"no data", plain, "json deep", counts{`"key":null,"value":null`: 1}},
		{"a value format", plain, "json data as-hex", counts{`"key":"6b","value":"76"`: 1}},
		{"a null key", oneRecord(batchtest.Record{Value: []byte{}}), "json data", counts{`"key":null,"value":""`: 1}},
		{"a null key and value", oneRecord(batchtest.Record{}), "json data", counts{`"key":null,"value":null`: 1}},
		{"a binary key", oneRecord(batchtest.KV("\xff", "v")), "json data", counts{`"key":"/w==","keyEncoding":"base64"`: 1}},
		{"headers", headers, "json data", counts{`"value":"ö","headers":[{"key":"a","value":"1"},{"key":"b","value":null}]`: 1}},
		{"headers without data", headers, "json deep", counts{`{"key":"a","value":null}`: 1}},
	}.run(t)
}

func TestJSONOfBatchesAndControlRecords(t *testing.T) {
	unknown := func(value []byte) []byte {
		return logOf(batchtest.ControlBatch(0, 0, batchtest.ControlRecord(99, value)))
	}
	logCases{
		{"a delete horizon", logOf(batchAt(0).WithDeleteHorizon(99)), "json", counts{`"deleteHorizonMs":99`: 1}},
		{"a wrapper", logOf(wrapperOf(messageAt(1), messageAt(2))), "json", counts{`"baseOffset":1,"lastOffset":2,"count":2`: 1, `"baseTimestamp":20`: 1}},
		{"a marker", logOf(batchtest.Marker(0, 0, 1, 0, true, 7)), "json deep", counts{`"COMMIT","version":0,"coordinatorEpoch":7}`: 1}},
		{"an unknown control record", unknown([]byte{0xff}), "json deep", counts{`"controlTypeId":99,"body":"/w=="`: 1}},
		{"the same without a value", unknown(nil), "json deep", counts{`"body":null`: 1}},
	}.run(t)
}

func TestSingleRecordsNameTheirOwnFile(t *testing.T) {
	var out bytes.Buffer
	w := NewRecordJSON(&out, optionsOf(t, ""))
	for _, file := range []string{"", "a.log", "b.log"} {
		out.Reset()
		must(t, w.Write(file, new(recordbatch.Batch), new(recordbatch.Record), `,"more":true`))
		var got struct {
			File string
			More bool
		}
		if err := json.Unmarshal(out.Bytes(), &got); err != nil || got.File != file || !got.More {
			t.Errorf("got %s: %v", &out, err)
		}
	}
}

func TestAnEntryWithoutFieldsIsValidJSON(t *testing.T) {
	if got := appendObject(nil, "kind", "file", struct{}{}); !json.Valid(got) {
		t.Errorf("got %s", got)
	}
}

func TestSingleRecordsNameTheirPartition(t *testing.T) {
	for file, want := range map[string]string{
		"data/orders.eu-12/0.log": `"topic":"orders.eu","partition":12,`,
		"downloads/0.log":         `"topic":null,"partition":null,`,
	} {
		var out bytes.Buffer
		must(t, NewRecordJSON(&out, optionsOf(t, "")).Write(file, new(recordbatch.Batch), new(recordbatch.Record), ""))
		if !bytes.Contains(out.Bytes(), []byte(want)) {
			t.Errorf("got %s", &out)
		}
	}
}

func TestDecoderClassesInJSON(t *testing.T) {
	log := oneRecord(batchtest.KV("\xff\xff\xff\xfe", "ab"))
	logCases{
		{"a number", log, "json data key-class=int", counts{`"key":-2,"value":"ab",`: 1}},
		{"bytes", log, "json data class=bytes", counts{`"keyEncoding":"base64","value":"6162",`: 1}},
		{"redaction comes first", log, "json data key-class=int redacted", counts{`"key":"<redacted 4 bytes`: 1}},
	}.run(t)
}
