package logdir

import "testing"

func TestWhichNamesAreTransient(t *testing.T) {
	for name, want := range map[string]bool{
		".00000000000000000450.log.Ab3xYz":     true,
		".00000000000000000450.log.Ab3xYzQ9k2": true,
		".leader-epoch-checkpoint.Ab3xYzQ9k2":  true,
		".00000000000000000450.log":            false,
		"._00000000000000000450.timeindex":     false,
		"00000000000000000450.snapshot":        false,
	} {
		if got := IsTransient(name); got != want {
			t.Errorf("%s: got %t, want %t", name, got, want)
		}
	}
}
