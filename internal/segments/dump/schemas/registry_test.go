package schemas

import (
	"context"
	"crypto/md5" //nolint:gosec // as in guid.go
	"encoding/binary"
	"fmt"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/recordbatch"
)

// entry is a record of the registry's topic; an empty value is a tombstone.
type entry struct{ key, value string }

func tombstone(subject string, version int) entry {
	return entry{key: fmt.Sprintf(`{"magic":1,"subject":%q,"version":%d,"keytype":"SCHEMA"}`, subject, version)}
}

func registered(subject string, version, id int, schema, more string) entry {
	return entry{tombstone(subject, version).key, fmt.Sprintf(`{"id":%d,"schema":%s%s}`, id, quote(schema), more)}
}

func replay(entries ...entry) *Registry {
	r := NewRegistry(context.Background())
	for _, e := range entries {
		r.Apply([]byte(e.key), append([]byte(nil), e.value...))
	}
	return r
}

// single returns a decoder for a topic whose values have one schema, with the id 1.
func single(format, schema string) *Decoder {
	return Sources{Registry: replay(registered("t-value", 1, 1, schema, `,"schemaType":"`+format+`"`))}.Decoder("t", false)
}

func framed(id uint32, data string) string {
	return string(binary.BigEndian.AppendUint32([]byte{0}, id)) + data
}

// shown returns the JSON of a value, followed by its error.
func shown(d *Decoder, value string) string {
	record := &recordbatch.Record{HasValue: true, Value: []byte(value)}
	d.DecodeKey(record)
	r := d.DecodeValue()
	if r == nil || r.HasNoSchema() {
		return "no schema"
	}
	return string(r.Value.JSON) + r.Failure()
}

// symbol returns a schema under which a zero byte reads as name.
func symbol(name string) string { return `{"type":"enum","name":"E","symbols":["` + name + `"]}` }

func TestWhichSchemaAnIDMeans(t *testing.T) {
	const deleted = `"A"value, byte 0: schema 1 was deleted permanently`
	a, b := symbol("A"), symbol("B")
	own := registered("t-value", 1, 1, a, "")
	soft := entry{`{"keytype":"DELETE_SUBJECT","subject":"t-value"}`, `{"version":1}`}
	clear := func(subject string) entry {
		return entry{`{"keytype":"CLEAR_SUBJECT","subject":` + subject + `}`, `{}`}
	}
	refers := func(subject string, version int) string {
		return fmt.Sprintf(`,"references":[{"name":"E","subject":%q,"version":%d}]`, subject, version)
	}
	for name, c := range map[string]struct {
		log  []entry
		want string
	}{
		"other records":             {[]entry{{`{"keytype":"NOOP"}`, ""}, {"?", "?"}, own, {own.key, "{"}}, `"A"`},
		"second schema ignored":     {[]entry{own, registered("t-value", 2, 1, b, "")}, `"A"`},
		"soft deletion":             {[]entry{own, soft}, `"A"`},
		"tombstone":                 {[]entry{own, tombstone("t-value", 1)}, deleted},
		"kept by another subject":   {[]entry{own, registered("u", 1, 1, a, ""), tombstone("t-value", 1)}, `"A"`},
		"id used again":             {[]entry{own, tombstone("t-value", 1), registered("u", 1, 1, b, "")}, `"B"`},
		"registered again":          {[]entry{own, tombstone("t-value", 1), own}, `"A"`},
		"cleared":                   {[]entry{own, soft, clear(`"t-value"`)}, deleted},
		"all cleared":               {[]entry{own, soft, clear("null")}, deleted},
		"clearing spares the live":  {[]entry{own, clear("null")}, `"A"`},
		"another context cleared":   {[]entry{own, soft, clear(`":.eu:"`)}, `"A"`},
		"default context first":     {[]entry{registered(":.eu:t-value", 1, 1, b, ""), own}, `"A"`},
		"subject before context":    {[]entry{registered("u", 1, 1, a, ""), registered(":.eu:t-value", 1, 1, b, "")}, `"B"`},
		"the only context":          {[]entry{registered(":.eu:u", 1, 1, b, "")}, `"B"`},
		"two contexts":              {[]entry{registered(":.eu:u", 1, 1, b, ""), registered(":.us:u", 1, 1, a, "")}, "value, byte 1: schema 1 is not among"},
		"reference in the context":  {[]entry{registered("e", 1, 2, a, ""), registered(":.eu:e", 1, 2, b, ""), registered(":.eu:t-value", 1, 1, `"E"`, refers("e", 1))}, `"B"`},
		"reference across contexts": {[]entry{registered(":.eu:e", 1, 2, b, ""), registered("t-value", 1, 1, `"E"`, refers(":.eu:e", 1))}, `"B"`},
		"reference to the latest":   {[]entry{registered("e", 1, 2, a, ""), registered("e", 2, 3, b, ""), registered("t-value", 1, 1, `"E"`, refers("e", -1))}, `"B"`},
		"reference missing":         {[]entry{registered("t-value", 1, 1, `"E"`, refers("e", 1))}, `value, byte 5: kafsck can't use schema 1: it refers to version 1 of subject "e"`},
		"reference to itself":       {[]entry{registered("t-value", 1, 1, `"E"`, refers("t-value", 1))}, "value, byte 5: kafsck can't use schema 1"},
	} {
		got := shown(Sources{Registry: replay(c.log...)}.Decoder("t", true), framed(1, "\x00"))
		if !strings.HasPrefix(got, c.want) || !strings.Contains(c.want, "byte") && got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestGUID(t *testing.T) {
	hash := func(s string) string {
		sum := md5.Sum([]byte(symbol("A") + s)) //nolint:gosec // see the import
		return string(sum[:])
	}
	for more, id := range map[string]string{
		"":                                  hash(""),
		`,"md5":"MDEyMzQ1Njc4OWFiY2RlZg=="`: "0123456789abcdef",
		`,"guid":"30313233-3435-3637-3839-616263646566"`:                                          "0123456789abcdef",
		`,"metadata":{"properties":{"b":"2","a":"1"},"tags":{"f":["Y","X"]},"sensitive":["a"]}`:   hash("\x01fXYa1b2a"),
		`,"ruleSet":{"domainRules":[{"name":"n","kind":"CONDITION","expr":"e","disabled":true}]}`: hash("\x01nCONDITIONe\x01"),
	} {
		if got := shown(Sources{Registry: replay(registered("t-value", 1, 1, symbol("A"), more))}.Decoder("t", false), "\x01"+id+"\x00"); got != `"A"` {
			t.Errorf("%s: %s", more, got)
		}
	}
}

func TestImport(t *testing.T) {
	page := `[{"subject":"t-value","version":%d,"id":%[1]d,"schema":"\"int\""}]` + "\n"
	r := NewRegistry(t.Context())
	if n, err := r.Import(strings.NewReader(fmt.Sprintf(page, 1) + fmt.Sprintf(page, 2))); n != 2 || err != nil || shown(Sources{Registry: r}.Decoder("t", false), framed(2, "\x0e")) != "7" {
		t.Errorf("two pages: %d schemas, %v", n, err)
	}
	for _, bad := range []string{`{"error_code":401}`, `["t-value"]`, page[:20], "<html>"} {
		if _, err := r.Import(strings.NewReader(bad)); err == nil {
			t.Errorf("%s is accepted", bad)
		}
	}
}
