package recordbatch

import (
	"errors"
	"testing"
)

func TestParseControl(t *testing.T) {
	for _, c := range []struct {
		name, key, value string
		ends             bool
		err              error
	}{
		{"abort", "0000 0000", "0000 00000007", true, nil},
		{"commit", "0000 0001", "0000 00000007", true, nil},
		{"an unknown type", "0000 0063", "", false, nil},
		{"a short key", "0000 00", "0000 00000007", false, ErrControl},
		{"a negative key version", "ffff 0000", "0000 00000007", false, ErrControl},
		{"a short value", "0000 0000", "0000 000000", false, ErrControl},
		{"a negative value version", "0000 0000", "ffff 00000007", false, ErrControl},
	} {
		got, err := ParseControl(&Record{Key: unhex(t, c.key), Value: unhex(t, c.value)})
		if ends := got.IsEndTransaction && got.CoordinatorEpoch == 7; ends != c.ends || !errors.Is(err, c.err) {
			t.Errorf("%s: %+v, %v", c.name, got, err)
		}
	}
}
