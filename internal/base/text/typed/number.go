package typed

import (
	"errors"
	"fmt"
	"math"
	"math/big"
	"regexp"
	"strconv"
	"strings"

	"github.com/kafsck/kafsck/internal/base/text"
)

var (
	errTooLarge = errors.New("the number is too large")
	thousands   = regexp.MustCompile(`^[-+]?[1-9]\d{0,2}([,\x{202f}]\d{3})+$`)
	separators  = strings.NewReplacer(",", "", "\u202f", "", "_", "")
)

// Number parses a whole number. It is decimal also with zeros in front, as in the name
// of a segment, and may have commas between the thousands. 0x begins a hexadecimal one.
func Number(s string) (int64, error) {
	s, base := strings.TrimSpace(s), 10
	switch {
	case strings.ContainsAny(s, "xXoObB"):
		base = 0 // let ParseInt interpret the prefix 0x, 0o or 0b
	// Accept commas only between thousands, and underscores only inside the number.
	case thousands.MatchString(s), !strings.Contains(s, ",") && strings.Trim(s, "_") == s:
		s = separators.Replace(s)
	}
	n, err := strconv.ParseInt(s, base, 64)
	switch {
	case errors.Is(err, strconv.ErrRange):
		return 0, errTooLarge
	case err != nil:
		return 0, errors.New("not a whole number")
	}
	return n, nil
}

// scaled returns a decimal fraction times a unit, rounded down. A float would lose the
// last digits of large values.
func scaled(decimal string, unit int64) (int64, error) {
	r, ok := new(big.Rat).SetString(decimal)
	if !ok {
		return 0, errors.New("not a number")
	}
	n := new(big.Int).Mul(r.Num(), big.NewInt(unit))
	if !n.Quo(n, r.Denom()).IsInt64() {
		return 0, errTooLarge
	}
	return n.Int64(), nil
}

var sizeForm = regexp.MustCompile(`^([\d.,]+(?:e\+?\d\d?)?) *(?:([kmgtp])(i?))?(b|bytes?)?$`)

// Size parses a number of bytes: 4096, 50GB (powers of 1000), 64MiB or 64Mi (powers of
// 1024). 50G is a power of 1024 to df and of 1000 to Kubernetes; Size follows df.
func Size(s string) (bytes int64, note string, err error) {
	if n, err := Number(s); err == nil || errors.Is(err, errTooLarge) {
		return n, "", err
	}
	errForm := errors.New("expected a number of bytes, as in 4096, 50GB or 64MiB")
	m := sizeForm.FindStringSubmatch(strings.ToLower(strings.TrimSpace(s)))
	if m == nil {
		return 0, "", errForm
	}
	number, prefix := m[1], m[2]
	binary := m[3] != ""          // as in 64Mi or 64MiB
	letterOnly := m[3]+m[4] == "" // as in 50G
	if thousands.MatchString(number) {
		number = separators.Replace(number)
	}
	_, fraction, _ := strings.Cut(number, ".")
	hasPlainFraction := !strings.Contains(fraction, "e") && fraction != "" && fraction != "0" // unlike 1.5e3 and 4.0
	unit := 1.0
	if prefix != "" {
		number = strings.Replace(number, ",", ".", 1) // df prints 1,5G in many languages
		base := 1000.0
		if binary || letterOnly {
			base = 1024
		}
		unit = math.Pow(base, float64(1+strings.Index("kmgtp", prefix)))
	} else if hasPlainFraction {
		return 0, "", errForm // 4.096 probably means 4096, so don't round it down to 4 bytes
	}
	if bytes, err = scaled(number, int64(unit)); err != nil && !errors.Is(err, errTooLarge) {
		return 0, "", errForm
	}
	if prefix != "" && letterOnly {
		note = fmt.Sprintf("taken as %s (powers of 1024); for powers of 1000, write %s%sB", text.Count(bytes, "byte"), number, strings.ToUpper(prefix))
	}
	return bytes, note, err
}

// Rate parses bytes per second: a Size of at least 1, with or without /s.
func Rate(s string) (bytes int64, note string, err error) {
	size, per, _ := strings.Cut(strings.ToLower(strings.TrimSpace(s)), "/")
	bytes, note, err = Size(size)
	if err != nil || bytes < 1 || per != "" && per != "s" && per != "sec" {
		return 0, "", errors.New("expected bytes per second, as in 100MB/s or 64MiB/s")
	}
	return bytes, note, nil
}

// Range is the numbers from First to Last, both included.
type Range struct{ First, Last int64 }

var dashes = strings.NewReplacer("–", "-", "..", "-", " to ", "-")

// ParseRange parses 100-200, 100, or 100-, whose Last is math.MaxInt64.
func ParseRange(s string) (r Range, err error) {
	from, to, ranged := strings.Cut(dashes.Replace(strings.TrimSpace(s)), "-")
	r.First, err = Number(from)
	switch {
	case err != nil, !ranged:
		r.Last = r.First
	case to == "":
		r.Last = math.MaxInt64
	default:
		r.Last, err = Number(to)
	}
	if !ranged {
		return r, err
	}
	if err != nil {
		return Range{}, errors.New("expected a number or a range, as in 100-200, 100 or 100-")
	}
	if r.Last < r.First {
		return Range{}, fmt.Errorf("a range begins with its smaller number, as in %d-%d", r.Last, r.First)
	}
	return r, nil
}

var (
	groupWithZero = regexp.MustCompile(`(^|\D)[1-9]\d{0,2},0\d\d(\D|$)`)
	errComma      = errors.New("commas separate the values of this list: write each number without them")
)

// Numbers splits a list of numbers at its commas, which may also have been meant to
// separate thousands: 4,096 is refused, and 16,384 gets a note.
func Numbers(s string) (items []string, note string, err error) {
	if groupWithZero.MatchString(s) {
		return nil, "", errComma
	}
	items = Split(strings.Trim(s, "[] "))
	if thousands.MatchString(s) && len(items) > 1 {
		note = "taken as the list of " + text.List(items, "and")
	}
	return items, note, nil
}
