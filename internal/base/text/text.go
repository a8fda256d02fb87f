package text

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Integer is any type in which kafsck counts.
type Integer interface {
	~int | ~int8 | ~int16 | ~int32 | ~int64
}

// Int returns the plain digits of a number, as for an offset or a cell of a table.
func Int[T Integer](n T) string { return strconv.FormatInt(int64(n), 10) }

// OrDash is Int, but returns a dash for a negative number, which means none.
func OrDash[T Integer](n T) string {
	if n < 0 {
		return "-"
	}
	return Int(n)
}

// Number returns a number with commas between the thousands.
func Number[T Integer](n T) string {
	s := Int(n)
	for at := len(s) - 3; at > 0 && s[at-1] != '-'; at -= 3 {
		s = s[:at] + "," + s[at:]
	}
	return s
}

// Count returns a number with the right form of a noun: "1 batch", "2,048 batches".
// A negative number is unknown, and gives only "batches".
func Count[T Integer](n T, noun string) string {
	if n < 0 {
		return Plural(n, noun)
	}
	return Number(n) + " " + Plural(n, noun)
}

// Plural returns the form of a regular noun that fits n.
func Plural[T Integer](n T, noun string) string {
	stem, endsInY := strings.CutSuffix(noun, "y")
	switch {
	case n == 1:
		return noun
	case strings.HasSuffix(noun, "ch"), strings.HasSuffix(noun, "s"), strings.HasSuffix(noun, "x"):
		return noun + "es"
	case endsInY && strings.TrimRight(stem, "aeiou") == stem:
		return stem + "ies"
	}
	return noun + "s"
}

// List joins items as a sentence does: "a, b or c" for the conjunction "or".
func List(items []string, conjunction string) string {
	if len(items) < 2 {
		return strings.Join(items, "")
	}
	last := len(items) - 1
	return strings.Join(items[:last], ", ") + " " + conjunction + " " + items[last]
}

// FirstFew lists up to four names. Of more, it lists three and counts the others. A single other one is named too, because
// that takes no more room.
func FirstFew(names []string) string {
	const most = 3
	if others := len(names) - most; others > 1 {
		names = append(slices.Clone(names[:most]), Number(others)+" more")
	}
	return List(names, "and")
}

// Size returns a number of bytes in powers of 1000, as disks are sold.
func Size(bytes int64) string {
	if bytes < 1000 {
		return fmt.Sprintf("%d B", bytes)
	}
	value, unit := float64(bytes)/1000, 0
	for ; value >= 999.5 && unit < 4; unit++ {
		value /= 1000
	}
	digits := 0
	if value < 9.95 {
		digits = 1
	}
	return fmt.Sprintf("%.*f %cB", digits, value, "kMGTP"[unit])
}

// Time returns epoch milliseconds as a time in UTC, or a dash for none.
func Time(ms int64) string {
	if ms < 0 {
		return "-"
	}
	return time.UnixMilli(ms).UTC().Format("2006-01-02T15:04:05.000Z")
}

// Timestamp returns epoch milliseconds, followed by the time that they mean.
func Timestamp(ms int64) string {
	if ms < 0 {
		return Int(ms) + " (none)"
	}
	return Int(ms) + " (" + Time(ms) + ")"
}

// Period returns a period exactly, in the form that flags take: "7d", "1d12h", "500ms".
func Period(d time.Duration) string {
	var s string
	for _, unit := range []struct {
		name   string
		length time.Duration
	}{{"d", 24 * time.Hour}, {"h", time.Hour}, {"m", time.Minute}} {
		if d >= unit.length {
			s += Int(d/unit.length) + unit.name
			d %= unit.length
		}
	}
	if d != 0 || s == "" {
		s += d.String()
	}
	return s
}

// ordinaryWord matches a first word that can't be the name of a partition, a file or a setting.
var ordinaryWord = regexp.MustCompile(`^[a-z']+,? `)

// Capitalized returns a phrase as the beginning of a sentence. A name, such as orders-0 or kafsck, keeps its spelling.
func Capitalized(phrase string) string {
	if !ordinaryWord.MatchString(phrase) || strings.HasPrefix(phrase, "kafsck") {
		return phrase
	}
	return strings.ToUpper(phrase[:1]) + phrase[1:]
}

// CommaList returns text such as "1,2,3".
func CommaList(numbers []int32) string {
	parts := make([]string, len(numbers))
	for i, n := range numbers {
		parts[i] = Int(n)
	}
	return strings.Join(parts, ",")
}
