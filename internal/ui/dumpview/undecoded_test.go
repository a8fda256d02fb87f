package dumpview

import (
	"io"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/segments/dump"
	"github.com/kafsck/kafsck/internal/ui"
)

func TestTheWarningForAnAnyNamesTheFirstRecordAndItsType(t *testing.T) {
	files := []dump.Summary{{File: "a.log"}, {File: "b.log"}, {File: "c.log"}}
	files[1].Decoding.PackedAnys = dump.PackedAnys{Records: 2, FirstOffset: 7, FirstReason: "shop.Paid"}
	files[2].Decoding.PackedAnys = dump.PackedAnys{Records: 1, FirstOffset: 9, FirstReason: "shop.Sent"}
	var messages strings.Builder
	WarnUndecoded(ui.New(io.Discard, &messages, ui.Options{}), new(dump.Options), files)
	if want := "Any in 3 records, so it may have missed matches. The first is offset 7 in b.log (shop.Paid)."; !strings.Contains(messages.String(), want) {
		t.Errorf("got %s", &messages)
	}
}
