package ui

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestOnlyKafkasRandomIDsAreShortened(t *testing.T) {
	for name, want := range map[string]string{
		"gone-0.5c989abb3e4a40b38197e4883696c25e-delete": "gone-0.5c98…-delete",
		"gone-0.my-own-copy-delete":                      "gone-0.my-own-copy-delete",
		"orders-0":                                       "orders-0",
		"data/meta.properties":                           "data/meta.properties",
	} {
		if got := ShortDirName(name); got != want {
			t.Errorf("%s: got %s", name, got)
		}
	}
}

func TestSectionsAreOneEmptyLineApart(t *testing.T) {
	got := Sections(nil, []string{"", "a", "", "", "b", ""}, []string{""}, []string{"c"}, nil)
	if want := []string{"a", "", "b", "", "c"}; !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
	if got := Sections(nil, []string{""}); len(got) != 0 {
		t.Errorf("got %q", got)
	}
}

func TestASentenceGoesBelowItsRowIfThatIsShorter(t *testing.T) {
	header := []string{"partition", "problem", "what to do"}
	for sentence, want := range map[string][]string{
		"repair it": {"  orders-0   index-offset-out-of-range  repair it"},
		"rebuild the damaged indexes immediately": {
			"  orders-0   index-offset-out-of-range  rebuild the damaged",
			"                                        indexes immediately",
		},
		"rebuild every unreadable transaction index": {
			"  orders-0   index-offset-out-of-range",
			"    what to do: rebuild every unreadable transaction index",
		},
	} {
		table := WrappedTable(header, [][]string{{"orders-0", "index-offset-out-of-range", sentence}}, 60)
		if diff := cmp.Diff(want, table[1]); diff != "" {
			t.Error(diff)
		}
	}
}
