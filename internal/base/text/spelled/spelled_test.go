package spelled

import "testing"

func TestNumber(t *testing.T) {
	for n, want := range map[int64]string{
		0: "0", -1: "-1", 1 << 30: "1073741824", 1<<31 - 1: "2147483647", 1_700_000_000_000: "1700000000000",
		0x7b22636f: LeftOut, 0x7b22636f_00000001: LeftOut, -0x3c5b3c4a: LeftOut, // {"co, and äö
		-0x5b3c493d: LeftOut, 0x41c3c341: "1103348545", // the middle of äöü, and invalid UTF-8
	} {
		if got := Number(n); got != want {
			t.Errorf("%#x is shown as %s", n, got)
		}
	}
}
