package schemas

import (
	"math/big"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/avro"
)

// logical is an Avro logical type, such as date, with which kafsck dump writes a number or bytes as a readable JSON
// string. If a value is out of range for its logical type, the plain number or bytes are written instead.
type logical struct {
	kind logicalKind
	// For a decimal, scale is the number of digits after the point. For a time, it is the number of units in
	// one second, such as 1,000 for milliseconds.
	scale int64
}

type logicalKind uint8

const (
	plain logicalKind = iota
	decimal
	uuid
	duration
	date
	timeOfDay
	timestamp
	localTimestamp
)

const (
	maxDecimal = 1000 // the limit for a decimal's size in bytes and for its scale; more takes too long to print
	day        = 24 * 60 * 60
	// The seconds of the years 1 to 9999, which RFC 3339 can express.
	firstSecond, lastSecond = -62135596800, 253402300799
)

var logicalTypes = map[string]logical{
	"decimal": {kind: decimal}, "uuid": {kind: uuid}, "duration": {kind: duration}, "date": {date, 1},
	"time-millis": {timeOfDay, 1e3}, "time-micros": {timeOfDay, 1e6},
	"timestamp-millis": {timestamp, 1e3}, "local-timestamp-millis": {localTimestamp, 1e3},
	"timestamp-micros": {timestamp, 1e6}, "local-timestamp-micros": {localTimestamp, 1e6},
	"timestamp-nanos": {timestamp, 1e9}, "local-timestamp-nanos": {localTimestamp, 1e9},
}

func logicalOf(n *avro.SchemaNode) logical {
	if !n.OkLogicalType() {
		return logical{}
	}
	l := logicalTypes[n.LogicalType]
	if l.kind == decimal {
		l.scale = int64(n.Scale)
	}
	return l
}

func (w *writer) logicalInteger(n int64, l logical) {
	var seconds, fraction int64
	switch l.kind {
	case date:
		seconds = n * day
	case timeOfDay, timestamp, localTimestamp:
		if seconds, fraction = n/l.scale, n%l.scale; fraction < 0 {
			seconds, fraction = seconds-1, fraction+l.scale
		}
	}
	isDateOrTime := l.kind >= date
	outOfRange := seconds < firstSecond || seconds > lastSecond
	if l.kind == timeOfDay {
		outOfRange = n < 0 || seconds >= day
	}
	if !isDateOrTime || outOfRange {
		w.out = strconv.AppendInt(w.out, n, 10)
		return
	}
	w.moment(seconds, fraction, l)
}

// moment writes a date, a time or both, with all digits of the fraction's unit, so
// that the texts sort as the times do.
func (w *writer) moment(seconds, fraction int64, l logical) {
	var buffer [len(time.RFC3339)]byte
	text := time.Unix(seconds, 0).UTC().AppendFormat(buffer[:0], time.RFC3339)[:len(time.DateTime)]
	switch l.kind {
	case date:
		text = text[:len(time.DateOnly)]
	case timeOfDay:
		text = text[len(text)-len(time.TimeOnly):]
	}
	w.out = append(append(w.out, '"'), text...)
	w.decimals(fraction, l.scale)
	if l.kind == timestamp {
		w.literal("Z")
	}
	w.literal(`"`)
}

// decimals writes fraction/scale from the point on, or nothing for whole numbers, whose scale is 1.
func (w *writer) decimals(fraction, scale int64) {
	if point := len(w.out); scale > 1 {
		// Adding the scale pads the fraction with zeros: 7 ms gives 1007, which becomes .007.
		w.out = strconv.AppendInt(w.out, scale+fraction, 10)
		w.out[point] = '.'
	}
}

func (w *writer) logicalBytes(b []byte, l logical) *Error {
	switch {
	case l.kind == decimal && len(b) > 0 && len(b) <= maxDecimal:
		w.decimal(b, int(l.scale))
	case l.kind == uuid && len(b) == len(guid{}):
		w.literal(quote(guid(b).String()))
	case l.kind == duration:
		w.literal(quote(avro.DurationFromBytes(b).String()))
	default:
		return w.bytes(b) // as base64
	}
	return nil
}

// decimal writes a big-endian two's complement with scale digits after the point.
func (w *writer) decimal(b []byte, scale int) {
	w.literal(`"`)
	digits := len(w.out) + int(b[0]>>7) // where the digits will begin, after any minus sign
	if len(b) <= 8 {
		n := int64(int8(b[0]))
		for _, c := range b[1:] {
			n = n<<8 | int64(c)
		}
		w.out = strconv.AppendInt(w.out, n, 10)
	} else {
		// A negative number is its unsigned value minus 2^bits.
		sign := new(big.Int).Lsh(big.NewInt(int64(b[0]>>7)), uint(8*len(b)))
		w.out = sign.Sub(new(big.Int).SetBytes(b), sign).Append(w.out, 10)
	}
	for len(w.out)-digits <= scale {
		w.out = slices.Insert(w.out, digits, '0')
	}
	if scale > 0 {
		w.out = slices.Insert(w.out, len(w.out)-scale, '.')
	}
	w.literal(`"`)
}
