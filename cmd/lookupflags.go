package cmd

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/lookup"
	"github.com/kafsck/kafsck/internal/text"
	"github.com/kafsck/kafsck/internal/text/typed"
)

// tieredSpecials are the values of kafka-get-offsets.sh --time that only remote storage can answer.
var tieredSpecials = []string{"latest-tiered", "-5", "earliest-pending-upload", "-6"}

// parseLookupOffset parses --offset: a number, or the name of a special timestamp.
func parseLookupOffset(s string) (lookup.Target, error) {
	if special := lookup.SpecialByName(strings.ToLower(s)); special != lookup.NotSpecial {
		return lookup.Target{Special: special}, nil
	}
	offset, err := typed.Number(s)
	if err == nil && offset < 0 {
		err = errors.New("must be an offset (0 or more), or the word earliest or latest")
	}
	return lookup.Target{Offset: offset}, err
}

// parseLookupTime parses --timestamp: a time, or a special timestamp of ListOffsets by its name or its number, such as
// earliest or -2. The string is a note for the user about what was assumed, such as UTC for a time without a zone.
func (f *flagSet) parseLookupTime(s string) (lookup.Target, string, error) {
	word := strings.ToLower(s)
	for _, special := range lookup.Specials {
		if word == special.String() || word == text.Int(int64(special)) {
			return lookup.Target{Special: special}, "", nil
		}
	}
	if slices.Contains(tieredSpecials, word) {
		return lookup.Target{}, "", errors.New("only a running broker knows which segments it has uploaded to remote storage. To get the first offset on this disk, use earliest-local")
	}
	specials := text.List(namesOf(lookup.Specials), "or")
	ms, note, err := typed.Time(s, f.now())
	if err != nil {
		return lookup.Target{}, note, fmt.Errorf("%w. You can also give %s", err, specials)
	}
	target := lookup.Target{ByTime: true, Timestamp: ms}
	if err := target.Validate(); err != nil {
		return target, note, fmt.Errorf("%w, or one of the words %s", err, specials)
	}
	return target, note, nil
}
