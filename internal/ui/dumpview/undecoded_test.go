package dumpview

import (
	"io"
	"strings"
	"testing"

	"github.com/kafsck/kafsck/internal/segments/dump"
	"github.com/kafsck/kafsck/internal/segments/dump/schemas"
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

func TestTheWarningNamesTheFlagAndTheTopicOfEachCause(t *testing.T) {
	ambiguous, looks := dump.Causes{schemas.Ambiguous: true}, dump.Causes{schemas.LooksLikeFrame: true}
	log := func(topic string, keys, values dump.Causes) dump.Summary {
		decoding := dump.Decoding{Undecoded: 1, PrintsRawBytes: true, KeyCauses: keys, ValueCauses: values}
		return dump.Summary{File: "a.log", Topic: topic, Read: true, Decoding: decoding}
	}
	var none dump.Causes
	for want, files := range map[string][]dump.Summary{
		"If all of the values of the topic t were written with a Schema Registry, add --value-framing registry, and if none was, add --value-framing none. If the producer has moved": {
			log("t", none, ambiguous), log("t", none, ambiguous),
		},
		"If all of the keys and values were written with a Schema Registry, add --key-framing registry --value-framing registry, and": {
			log("", ambiguous, ambiguous),
		},
		"If the keys of the topics t and u have no schema, add --key-framing none\n": {
			log("u", looks, none), log("t", looks, none), {Topic: "v", Read: true},
		},
		"each with its flag. A framing applies to all topics of the dump": {
			log("t", none, ambiguous), {Topic: "v", Read: true},
		},
		"There are signs that the values of the topic t have a schema, so --value-framing none may be meant for another topic": {
			log("t", none, dump.Causes{schemas.FramingInDoubt: true}),
		},
		"each with its flag. To list such records": {
			log("t", none, dump.Causes{schemas.Misfit: true}), log("t", none, ambiguous),
		},
	} {
		var messages strings.Builder
		WarnUndecoded(ui.New(io.Discard, &messages, ui.Options{}), new(dump.Options), files)
		if got := messages.String(); !strings.Contains(got, want) || strings.Count(got, "warning") != 1 {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
