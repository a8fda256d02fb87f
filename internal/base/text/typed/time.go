package typed

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"regexp"
	"strings"
	"time"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/base/text/timeunit"
)

var (
	// epochWithUnit matches 1769850000s, @1769850000 and 1769850000.5. The default unit is seconds.
	epochWithUnit = regexp.MustCompile(`^@?(\d{9,}(?:\.\d+)?) *(s|ms|us|ns)?$`)
	// dateAndTime captures the date (groups 1-3), hh:mm (4), :ss with its fraction (5), the name of the zone (6), and
	// the hours and minutes of the zone's offset (7, 8).
	dateAndTime = regexp.MustCompile(`^(\d{4})[-/](\d\d)[-/](\d\d)(?:[T _](\d\d:\d\d)(:\d\d(?:[.,]\d+)?)?)?` +
		` *(Z|UTC|GMT)?(?:([-+]\d\d):?(\d\d)?(?: [A-Z]+)?)?$`)
	errTime = errors.New("expected a time: epoch milliseconds, 2026-01-31T09:00:00Z, 2026-01-31 09:00 +01:00, 2026-01-31, or 2h for two hours ago")
)

// namedMonthLayouts are the formats that the date command, Java and kubectl describe print. Zone names other than UTC
// and GMT are refused, because they are ambiguous: CST alone has three meanings.
var namedMonthLayouts = []string{"Mon Jan _2 15:04:05 UTC 2006", "Mon Jan _2 15:04:05 GMT 2006", time.RFC1123Z, "Mon, 02 Jan 2006 15:04:05 GMT"}

// Time parses a time that the user typed, and returns epoch milliseconds. An integer alone is always
// milliseconds, because a record may carry any timestamp; it gets a note if it looks
// like another unit. A time without a zone is in UTC, as for Kafka's tools. A period
// counts back from now.
func Time(s string, now time.Time) (ms int64, note string, err error) {
	// Drop the brackets around a time in server.log, and the " (...)" that kafsck prints after a timestamp.
	s, _, _ = strings.Cut(strings.Trim(s, "[] \t\r\n"), " (")
	if ms, err := Number(s); err == nil {
		if unit := timeunit.Possible(ms); unit != "" {
			note = fmt.Sprintf("taken as milliseconds, %s; for %s write %d%s", text.Time(ms), unit, ms, unit.Symbol())
		} else if date, err := time.Parse("20060102", s); err == nil && date.Year()/100 == 20 { // as in 20260131
			note = fmt.Sprintf("taken as milliseconds, %s; for a date write %s", text.Time(ms), date.Format(time.DateOnly))
		}
		return ms, note, nil
	}
	if m := epochWithUnit.FindStringSubmatch(s); m != nil {
		ns, err := scaled(m[1], int64(periodUnits[cmp.Or(m[2], "s")]))
		return time.Duration(ns).Milliseconds(), "", err
	}
	if m := dateAndTime.FindStringSubmatch(strings.ToUpper(s)); m != nil {
		t, err := time.Parse(time.RFC3339, fmt.Sprintf("%s-%s-%sT%s%s%s:%s", m[1], m[2], m[3],
			cmp.Or(m[4], "00:00"), cmp.Or(m[5], ":00"), cmp.Or(m[7], "+00"), cmp.Or(m[8], "00")))
		if err != nil {
			return 0, "", errors.New("no such date or time")
		}
		if m[6]+m[7] == "" { // neither the name of a zone nor an offset
			note = "no time zone was given, so it is read as UTC, " + text.Time(t.UnixMilli())
			if local := t.In(now.Location()).Format("Z07:00"); local != "Z" {
				note += "; add " + local + " for this machine's zone"
			}
		}
		return t.UnixMilli(), note, nil
	}
	for _, layout := range namedMonthLayouts {
		if t, err := time.Parse(layout, s); err == nil {
			return t.UnixMilli(), "", nil
		}
	}
	// What remains is a time relative to now, such as "2h", "2h ago", "now-2h" or "now".
	ago, err := periodWithUnits(strings.TrimSuffix(strings.TrimPrefix(strings.TrimPrefix(s, "now"), "-"), " ago"))
	if err != nil && s != "now" || strings.Contains(s, "+") {
		return 0, "", errTime
	}
	ms = now.Add(-ago).UnixMilli()
	return ms, "taken as " + text.Time(ms), nil
}

// Moment is a point in a log: after an offset, or at a time in epoch milliseconds. The
// one that wasn't given is math.MaxInt64.
type Moment struct{ Offset, Time int64 }

// Newest is the moment after all records.
var Newest = Moment{math.MaxInt64, math.MaxInt64}

// ParseMoment parses an offset or a Time. A number of 12 digits or more is a time,
// unless it has zeros in front as the name of a segment has.
func ParseMoment(s string, now time.Time) (m Moment, note string, err error) {
	m = Newest
	n, err := Number(s)
	padded := strings.HasPrefix(s, "0")
	switch {
	case err != nil, n >= 1e11 && !padded:
		m.Time, note, err = Time(s, now)
		return m, note, err
	case n < 0:
		return m, "", errors.New("offsets begin at 0")
	}
	if unit := timeunit.Possible(n); unit != "" && !padded {
		note = fmt.Sprintf("taken as an offset; for a time in %s write %d%s", unit, n, unit.Symbol())
	}
	m.Offset = n
	return m, note, nil
}
