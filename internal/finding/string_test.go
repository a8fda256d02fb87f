package finding

import (
	"fmt"
	"testing"
)

func TestFindingPrintsOnOneLine(t *testing.T) {
	for want, change := range map[string]func(*Finding){
		"f: error batch-crc-mismatch: why":                             func(*Finding) {},
		"f: line 2: error batch-crc-mismatch: why":                     func(f *Finding) { f.Detail.Line = 2 },
		"f: entry 0, offset 0: error batch-crc-mismatch: why":          func(f *Finding) { f.Slot, f.Offset, f.LastOffset = 0, 0, 0 },
		"f: position 0, offsets 5 to 9: error batch-crc-mismatch: why": func(f *Finding) { f.Position, f.Offset, f.LastOffset = 0, 5, 9 },
	} {
		f := At(BatchCRCMismatch, "f")
		f.Message = "why"
		change(&f)
		if value, pointer := fmt.Sprint(f), fmt.Sprint(&f); value != want || pointer != want {
			t.Errorf("got %q and %q, want %q", value, pointer, want)
		}
	}
}
