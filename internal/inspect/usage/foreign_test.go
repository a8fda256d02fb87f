package usage

import (
	"bytes"
	"path/filepath"
	"slices"
	"testing"
)

func TestOnlyFilesThatNoBrokerUsesAreForeign(t *testing.T) {
	s := newScene(t)
	s.topic("t", day)
	for name, size := range map[string]int{
		"data/server.log": 200_000, "data/java_pid1.hprof": 900_000, "data/old/t-0/x": 500_000,
		"data/remote-log-index-cache/x": 300_000, "other/server.log": 300_000,
	} {
		s.write(name, bytes.Repeat([]byte("x"), size))
	}
	var got []string
	for _, f := range s.scan().Foreign {
		got = append(got, filepath.Base(f.Path))
	}
	if want := []string{"java_pid1.hprof", "old", "server.log"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestWhenForeignFilesAreWorthMoving(t *testing.T) {
	for name, c := range map[string]struct {
		files, each, missing int64
		want                 bool
	}{
		"one large file":           {1, 3e6, 5e6, true},
		"many small files":         {300, 1e4, 5e6, true},
		"a note":                   {1, 4096, 1000, false},
		"a tiny part of the space": {1, 3e6, 50e9, false},
		"no space is missing":      {1, 3e6, 0, false},
	} {
		r := Report{Foreign: slices.Repeat([]ForeignFile{{Bytes: c.each}}, int(c.files))}
		if files, _ := r.ForeignWorthMoving(c.missing); (files != nil) != c.want {
			t.Errorf("%s: got %d files", name, len(files))
		}
	}
}
