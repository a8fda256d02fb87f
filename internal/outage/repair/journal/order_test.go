package journal

import (
	"fmt"
	"path"
	"slices"
	"testing"

	"github.com/kafsck/kafsck/internal/disk/place"
)

func TestTheIndexOfAShrinkingLogIsOnlyEmptiedIfStartupWouldUseIt(t *testing.T) {
	for name, c := range map[string]struct {
		recovered bool
		want      []string
	}{
		"startup uses the index":     {recovered: false, want: []string{".index 0", ".log 8", ".index 8"}},
		"startup rebuilds the index": {recovered: true, want: []string{".log 8", ".index 8"}},
	} {
		shrink := func(extension string) step {
			return step{
				Name:      "t-0/00000000000000000000" + extension,
				Before:    place.Tree{{Name: ".", Size: 16}},
				After:     place.Tree{{Name: ".", Size: 8}},
				recovered: c.recovered,
			}
		}
		var got []string
		for _, s := range new(Journal).ordered([]step{shrink(".index"), shrink(".log")}) {
			got = append(got, fmt.Sprint(path.Ext(s.Name), " ", s.After.Size()))
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
