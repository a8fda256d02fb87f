package dump

import (
	"encoding/binary"
	"math"
	"math/bits"
	"strconv"
)

// numbers is a part of a line that contains numbers. Most of them are the same as
// in the previous line, or slightly larger. Only the changes are written: for a
// large number, only its last digits.
type numbers struct {
	labels []string // the text before each number, and after the last
	text   []byte
	values []number
}

type number struct {
	value int64
	// from and to are the values that are as long; none for a negative one.
	from, to int64
	end      int // position in the text
}

func newNumbers(labels ...string) *numbers {
	n := &numbers{labels: labels, values: make([]number, len(labels)-1)}
	n.rewrite(0, make([]int64, len(n.values)))
	return n
}

// append appends the part with these numbers.
func (n *numbers) append(dst []byte, values ...int64) []byte {
	for i := range n.values {
		last, value := &n.values[i], values[i]
		if value == last.value {
			continue
		}
		if digit := &n.text[last.end-1]; value == last.value+1 && value > 0 && *digit < '9' {
			*digit++ // as most offsets
			last.value = value
			continue
		}
		if value < last.from || value >= last.to {
			n.rewrite(i, values)
			break
		}
		for now, before, at := uint64(value), uint64(last.value), last.end; now != before; now, before, at = now/100, before/100, at-2 {
			if now < 10 {
				n.text[at-1] = '0' + byte(now)
				break
			}
			binary.LittleEndian.PutUint16(n.text[at-2:], twoDigits[now%100])
		}
		last.value = value
	}
	return append(dst, n.text...)
}

// rewrite writes the numbers again, starting with the given one, with their labels.
func (n *numbers) rewrite(from int, values []int64) {
	start := 0
	if from > 0 {
		start = n.values[from-1].end
	}
	n.text = n.text[:start]
	for i := from; i < len(values); i++ {
		n.text = append(n.text, n.labels[i]...)
		start := len(n.text)
		n.text = appendNumber(n.text, values[i])
		n.values[i] = number{value: values[i], end: len(n.text)}
		if digits := len(n.text) - start; values[i] >= 0 {
			n.values[i].from, n.values[i].to = smallestOf[digits-1], smallestOf[digits]
		}
	}
	n.text = append(n.text, n.labels[len(values)]...)
}

// smallestOf has the smallest number of one digit, of two, and so on.
var smallestOf = [...]int64{0, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15, 1e16, 1e17, 1e18, math.MaxInt64}

var twoDigits = func() (all [100]uint16) {
	for i := range uint16(len(all)) {
		all[i] = '0' + i/10 | ('0'+i%10)<<8
	}
	return all
}()

// appendInt appends a label and a number. A line of a batch has a dozen, which take most
// of its time with strconv.
func appendInt(dst []byte, label string, n int64) []byte {
	return appendNumber(append(dst, label...), n)
}

const asciiZeros = 0x3030303030303030

func appendNumber(dst []byte, n int64) []byte {
	switch u := uint64(n); {
	case u < 10:
		return append(dst, '0'+byte(u))
	case u < 1e8:
		digits := eightDigits(u)
		zeros := bits.TrailingZeros64(digits) / 8
		return binary.LittleEndian.AppendUint64(dst, (digits|asciiZeros)>>(8*zeros))[:len(dst)+8-zeros]
	case n > 0:
		return binary.LittleEndian.AppendUint64(appendNumber(dst, int64(u/1e8)), eightDigits(u%1e8)|asciiZeros)
	case n == -1:
		return append(dst, "-1"...)
	}
	return strconv.AppendInt(dst, n, 10)
}

// eightDigits returns one digit of n < 1e8 in each byte, the first in the lowest. It
// divides all parts of the word at once: by 10,000, by 100, by 10.
func eightDigits(n uint64) uint64 {
	fours := n/1e4 | n%1e4<<32
	hundreds := fours * 10486 >> 20 & 0x7f_0000007f
	twos := hundreds | (fours-100*hundreds)<<16
	tens := twos * 103 >> 10 & 0x000f_000f_000f_000f
	return tens | (twos-10*tens)<<8
}
