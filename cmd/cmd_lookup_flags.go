package cmd

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/base/text/typed"
	"github.com/kafsck/kafsck/internal/segments/lookup"
	"github.com/kafsck/kafsck/internal/ui"
	"github.com/kafsck/kafsck/internal/ui/page"
)

// lookupFlags is the command line of lookup.
type lookupFlags struct {
	lookup.Options
	target  lookup.Target
	html    page.File
	drawMap bool
	isGiven func(flag string) bool
}

func (o *lookupFlags) declare(f *flagSet) {
	specials := words(namesOf(lookup.Specials))
	f.one(&o.target, "offset", "look up this `OFFSET`", "number", withoutNote(parseLookupOffset)).completes(specials)
	f.one(&o.target, "timestamp", "look up the first record at or after `TIME` (epoch milliseconds or RFC 3339), or earliest, latest or max-timestamp",
		"time", f.parseLookupTime).completes(specials)
	f.bool(&o.drawMap, "map", "draw a map of the parts of the index and the log that the lookup reads")
	f.bool(&o.NoIndex, "no-index", "scan from position 0, without the index")
	f.bool(&o.Verify, "verify", "check the segment's whole index and its checksums, and compare the lookup with a scan that doesn't use the index")
	f.page(&o.html, "draw the lookup, its index and the log")
}

func (o *lookupFlags) check(r *request) error {
	switch {
	case r.changed("timestamp") && r.changed("offset"):
		return errors.New("lookup needs either --offset or --timestamp, but not both")
	case !r.changed("timestamp") && !r.changed("offset"):
		return errors.New("lookup needs either --offset or --timestamp")
	case o.NoIndex && o.Verify:
		return errors.New("--verify and --no-index can't be combined, because --verify checks the index")
	case o.drawMap && r.format != ui.Text:
		return fmt.Errorf("--map only works with text output, not with --format %s", r.format)
	}
	o.isGiven = r.changed
	o.Configure(&r.Options)
	return checkPage(o.html)
}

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
