package typed

import (
	"errors"
	"math"
	"regexp"
	"strings"
	"time"

	"github.com/kafsck/kafsck/internal/base/text"
)

// Forever is the period that Kafka's settings write as -1.
const Forever time.Duration = math.MaxInt64

const day = 24 * time.Hour

// periodUnits has no month: its length varies, and its letter is the minute's.
var periodUnits = map[string]time.Duration{
	"ns": time.Nanosecond, "us": time.Microsecond, "µs": time.Microsecond, "μs": time.Microsecond,
	"ms": time.Millisecond, "millisecond": time.Millisecond,
	"s": time.Second, "sec": time.Second, "second": time.Second,
	"m": time.Minute, "min": time.Minute, "minute": time.Minute,
	"h": time.Hour, "hour": time.Hour, "d": day, "day": day,
	"w": 7 * day, "week": 7 * day, "y": 365 * day, "year": 365 * day,
}

var (
	periodPart = regexp.MustCompile(`^\+?([1-9]\d{0,2}(?:,\d{3})+|[\d.]+) *(\pL+) *`)
	isoPeriod  = regexp.MustCompile(`^P((?:\d+[YWD])*)(?:T((?:[\d.]+[HMS])+))?$`)
	errPeriod  = errors.New("expected a period, as in 28d, 12h, 30m or 10s")
)

// Period parses a positive period: 28d, 1d12h, 2w, "7 days", PT1H as Kafka's tools take
// it, or -1 for Forever. A number alone is milliseconds, as in retention.ms, but only
// if it makes whole minutes: 168 and 604800 were meant as hours and seconds.
func Period(s string) (d time.Duration, note string, err error) {
	s = strings.TrimSpace(s)
	ms, err := Number(s)
	switch {
	case ms == -1, ms == math.MaxInt64, s == "forever":
		return Forever, "", nil
	case err != nil:
		d, err = periodWithUnits(s)
		return d, "", err
	case ms <= 0 || ms%time.Minute.Milliseconds() != 0:
		return 0, "", errPeriod
	case ms > Forever.Milliseconds():
		return 0, "", errTooLarge
	}
	d = time.Duration(ms) * time.Millisecond
	return d, "taken as milliseconds: " + text.Period(d), nil
}

func periodWithUnits(s string) (d time.Duration, err error) {
	if m := isoPeriod.FindStringSubmatch(s); m != nil {
		s = strings.ToLower(m[1] + m[2])
	}
	for s != "" {
		m := periodPart.FindStringSubmatch(s)
		if m == nil {
			return 0, errPeriod
		}
		name := strings.ToLower(m[2])
		if m[2] == "M" || strings.HasPrefix(name, "mo") {
			return 0, errors.New("months differ in length: give days, as in 180d, or minutes, as in 6m")
		}
		if len(name) > len("day") {
			name = strings.TrimSuffix(name, "s") // a plural such as "days", but not "ms"
		}
		unit, known := periodUnits[name]
		n, err := scaled(separators.Replace(m[1]), int64(unit))
		d += time.Duration(n)
		if !known || err != nil || d < 0 {
			return 0, errPeriod
		}
		s = s[len(m[0]):]
	}
	if d == 0 {
		return 0, errPeriod
	}
	return d, nil
}
