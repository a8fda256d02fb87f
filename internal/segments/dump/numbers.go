package dump

import (
	"encoding/binary"
	"math"
	"math/bits"
	"strconv"
)

// numbers quickly formats a part of a line that has fixed labels and changing numbers. Most numbers are
// the same as in the previous line, or slightly larger, so it copies a cached text and writes only the
// last digit of each number. For example, the cached "offset: 1234" serves for 1230 to 1239. The cached
// text is only updated when a number leaves such a group of ten.
type numbers struct {
	labels []string // the text before each number, and after the last
	text   []byte
	values []number
}

// number describes one number in the text.
type number struct {
	value int64 // the number that the cached text has
	// The cached digits are right for count values from first on, except for the last digit. For
	// 1234, first is 1230, count is 10 and lastDigit is '0'. For a negative number, count is 1.
	first     int64
	count     uint64
	lastDigit byte
	// The values in [from, to) have as many digits as this one. The range is empty for a negative number.
	from, to int64
	last     int // the position of the last digit
}

func newNumbers(labels ...string) *numbers {
	n := &numbers{labels: labels, values: make([]number, len(labels)-1)}
	n.rewrite(0, make([]int64, len(n.values)))
	return n
}

// append appends the part with these numbers.
func (n *numbers) append(dst []byte, values ...int64) []byte {
	start := len(dst)
	dst = append(dst, n.text...)
	line := dst[start:]
	for i := n.writeLastDigits(line, values, 0); i < len(values); i = n.writeLastDigits(line, values, i+1) {
		if v := &n.values[i]; values[i] < v.from || values[i] >= v.to {
			// The number's length changes, so the rest of the text is formatted again. The part before it is kept
			// from dst, because only there are the last digits up to date.
			kept := n.rewrite(i, values)
			return append(dst[:start+kept], n.text[kept:]...)
		}
		n.change(&n.values[i], values[i], line)
	}
	return dst
}

// writeLastDigits completes the numbers in a copy of the text, starting with the given one. It
// returns the index of the first number for which its last digit isn't enough.
func (n *numbers) writeLastDigits(line []byte, values []int64, i int) int {
	for known := n.values[:len(values)]; i < len(known); i++ {
		v := &known[i]
		step := uint64(values[i] - v.first)
		if step >= v.count {
			break
		}
		line[v.last] = v.lastDigit + byte(step)
	}
	return i
}

// change replaces a number by one of the same length, both in the cached text and in line, its copy in the output.
// It writes two digits at a time from the right, and stops when the remaining digits are equal: from 51239 to 51240,
// it only writes "40".
func (n *numbers) change(v *number, value int64, line []byte) {
	text := n.text
	for now, before, at := uint64(value), uint64(v.value), v.last; now != before; now, before, at = now/100, before/100, at-2 {
		if now < 10 {
			text[at] = '0' + byte(now)
			line[at] = '0' + byte(now)
			break
		}
		digits := twoDigits[now%100]
		binary.LittleEndian.PutUint16(text[at-1:], digits)
		binary.LittleEndian.PutUint16(line[at-1:], digits)
	}
	v.value = value
	v.first = groupOf(value)
}

// rewrite writes the numbers again, starting with the given one, with their labels. It
// returns the length of the text before them.
func (n *numbers) rewrite(from int, values []int64) (kept int) {
	if from > 0 {
		kept = n.values[from-1].last + 1
	}
	n.text = n.text[:kept]
	for i := from; i < len(values); i++ {
		value := values[i]
		n.text = append(n.text, n.labels[i]...)
		start := len(n.text)
		n.text = appendNumber(n.text, value)
		last := len(n.text) - 1
		if value < 0 || value >= lastGroup {
			n.values[i] = number{value: value, first: value, count: 1, lastDigit: n.text[last], last: last}
			continue
		}
		n.values[i] = number{
			value: value, first: groupOf(value), count: 10, lastDigit: '0',
			from: smallestOf[last-start], to: smallestOf[last-start+1], last: last,
		}
	}
	n.text = append(n.text, n.labels[len(values)]...)
	return kept
}

// groupOf returns the first of the ten numbers that differ from a positive one only in the last digit.
func groupOf(value int64) int64 { return value - int64(uint64(value)%10) }

// lastGroup begins the group of ten that an int64 can't hold completely. Like negative numbers,
// those in it are always rewritten.
const lastGroup = math.MaxInt64 / 10 * 10

// smallestOf has the smallest number of one digit, of two, and so on.
var smallestOf = [...]int64{0, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15, 1e16, 1e17, 1e18, lastGroup}

// twoDigits has the texts "00" to "99", each with its first character in the low byte.
var twoDigits = func() (all [100]uint16) {
	for i := range uint16(len(all)) {
		all[i] = '0' + i/10 | ('0'+i%10)<<8
	}
	return all
}()

// appendInt appends a label and a number. The line for a batch has a dozen numbers, and with strconv they would take
// most of the time for that line.
func appendInt(dst []byte, label string, n int64) []byte {
	return appendNumber(append(dst, label...), n)
}

// asciiZeros is eight times '0'. ORing it with the result of eightDigits turns the digits into characters.
const asciiZeros = 0x3030303030303030

// appendNumber appends n in decimal, eight digits at a time.
func appendNumber(dst []byte, n int64) []byte {
	switch u := uint64(n); {
	case u < 10:
		return append(dst, '0'+byte(u))
	case u < 1e8:
		digits := eightDigits(u)
		zeros := bits.TrailingZeros64(digits) / 8 // the number's leading zeros, which are the low bytes
		return binary.LittleEndian.AppendUint64(dst, (digits|asciiZeros)>>(8*zeros))[:len(dst)+8-zeros]
	case u < 1e10:
		// Most checksums have nine or ten digits, at random. Computing the length avoids a mispredicted branch.
		high := twoDigits[u/1e8]
		zeros := bits.TrailingZeros16(high&0x0f0f) / 8
		dst = binary.LittleEndian.AppendUint16(dst, high>>(8*zeros))[:len(dst)+2-zeros]
		return binary.LittleEndian.AppendUint64(dst, eightDigits(u%1e8)|asciiZeros)
	case n > 0:
		return binary.LittleEndian.AppendUint64(appendNumber(dst, int64(u/1e8)), eightDigits(u%1e8)|asciiZeros)
	case n == -1:
		return append(dst, "-1"...)
	}
	return strconv.AppendInt(dst, n, 10)
}

// eightDigits returns one digit of n < 1e8 in each byte, the first in the lowest. It divides all parts of
// the word at once, so 12345678 becomes 1234|5678, then 12|34|56|78, and then single digits. x*10486>>20 is x/100 for
// x < 10,000, and x*103>>10 is x/10 for x < 100. The masks drop the bits that a shift moves in from the next part.
func eightDigits(n uint64) uint64 {
	fours := n/1e4 | n%1e4<<32
	hundreds := fours * 10486 >> 20 & 0x7f_0000007f
	twos := hundreds | (fours-100*hundreds)<<16
	tens := twos * 103 >> 10 & 0x000f_000f_000f_000f
	return tens | (twos-10*tens)<<8
}
