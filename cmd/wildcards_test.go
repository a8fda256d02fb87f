package cmd

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestWildcards(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, name := range []string{"a-0/1.log", "a-0/2.log", "a-0/2.index", "a-1/1.log", "copy [a]/1.log", "copy a/1.log"} {
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, nil, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for typed, want := range map[string]string{
		"a-0/*.log":      "a-0/1.log|a-0/2.log",
		"a-?/1.log|-":    "a-0/1.log|a-1/1.log|-",
		"copy [a]/*.log": "copy [a]/1.log",
		"copy [a]":       "copy [a]",
		"b-*/*.log|a-1":  "b-*/*.log|a-1",
	} {
		got := expandWildcards(strings.Split(filepath.FromSlash(typed), "|"))
		if !slices.Equal(got, strings.Split(filepath.FromSlash(want), "|")) {
			t.Errorf("%s: got %q, want %s", typed, got, want)
		}
	}
}
