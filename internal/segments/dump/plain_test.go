package dump

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kafsck/kafsck/internal/dev/fixture"
	"github.com/kafsck/kafsck/internal/segments/dump/schemas"
)

func plainFixture(name string) string { return filepath.Join(fixture.Root(), "plain", name) }

// Plain records decode as they do for the libraries that wrote them, with each kind of schema file.
func TestPlainRecordsAsTheirLibrariesReadThem(t *testing.T) {
	var expected map[string][]struct{ Key, Value any }
	data, err := os.ReadFile(plainFixture("expected.json"))
	must(t, err)
	must(t, exactJSON(string(data)).Decode(&expected))
	for _, c := range []struct{ partition, schema, keyType, valueType string }{
		{"orders-0", "order.avsc", "", ""},
		{"payments-0", "protos/shop/v1/payment.proto", "Key", ""},
		{"payments-0", "protos", "shop.v1.Payment.Key", "shop.v1.Payment"},
		{"payments-0", "shop.binpb", "Payment.Key", "Payment"},
	} {
		records := recordsOf(t, func(o *Options) {
			o.ValueSchema = schemas.Files{Paths: []string{plainFixture(c.schema)}, Type: c.valueType}
			if c.keyType != "" {
				o.KeySchema = schemas.Files{Paths: []string{plainFixture(c.schema)}, Type: c.keyType}
			}
		}, plainFixture(c.partition))
		if len(records) != len(expected[c.partition]) {
			t.Errorf("%s: %d records", c.schema, len(records))
		}
		for offset, want := range expected[c.partition] {
			got := records[int64(offset)].Decoded
			if !cmp.Equal(got.Key, want.Key) || !cmp.Equal(got.Value, want.Value) || got.Error != "" {
				t.Errorf("%s, offset %d:\n got %+v\nwant %+v", c.schema, offset, got, want)
			}
		}
	}
}
