package sanity

import "testing"

func TestArea(t *testing.T) {
	for code, want := range map[Code]AreaOf{LogGarbage: AreaLog, IndexSize: AreaIndex, DiskFull: AreaOther} {
		if got := Area(code); got != want {
			t.Errorf("%s: %v, want %v", code, got, want)
		}
	}
}
