package schemas

import (
	"encoding/base64"
	"fmt"
	"math"
	"strconv"

	"github.com/kafsck/kafsck/internal/base/text/jsonvalue"
)

// writer holds the input (data) and the JSON output (out) while kafsck dump decodes one key or value with its schema.
// It limits the size and the nesting of the JSON, and reuses its memory for the next key or value.
type writer struct {
	data          []byte
	readPosition  int // an error reports it as the place of the fault
	out           []byte
	depth         int
	isStrict      bool   // refuse what no serializer writes, even if a deserializer accepts it
	hasExtraBytes bool   // the schema doesn't explain all bytes
	packedAny     *Error // why the first Any that is written in base64 couldn't be unpacked
	unknownValues int    // how many values are written without their meaning: an enum's as a number, an Any in base64

	// isProbe means that it only matters whether the data fits. Every error is then probeError, which has no reason.
	isProbe       bool
	probeError    Error
	skippedValues int // of Avro, by a probe

	protobuf protobufState
}

func (w *writer) reset(data []byte) {
	w.data = data
	w.readPosition = 0
	w.out = w.out[:0]
	w.depth = 0
	w.hasExtraBytes = false
	w.packedAny = nil
	w.unknownValues = 0
	w.skippedValues = 0
}

func (w *writer) fail(format string, args ...any) *Error {
	if w.isProbe {
		w.probeError = Error{}
		return &w.probeError
	}
	return &Error{Byte: w.readPosition, Reason: fmt.Sprintf(format, args...)}
}

func (w *writer) tooLong() *Error {
	return w.fail("its JSON exceeds kafsck's limit of %d MiB", maxText>>20)
}

// open begins an object or an array.
func (w *writer) open(bracket byte) *Error {
	w.depth++
	if w.depth > maxDepth {
		return w.fail("it exceeds kafsck's limit of %d levels", maxDepth)
	}
	w.out = append(w.out, bracket)
	return nil
}

// next ends a member or an item. Even an item that takes no bytes of input, such as null, adds
// text, so the limit on text also stops an array that claims billions of them.
func (w *writer) next() *Error {
	if len(w.out) > maxText {
		return w.tooLong()
	}
	w.out = append(w.out, ',')
	return nil
}

// close ends an object or an array. The bracket replaces the comma that next wrote after the last member.
func (w *writer) close(bracket byte) {
	w.depth--
	if last := &w.out[len(w.out)-1]; *last == ',' {
		*last = bracket
	} else {
		w.out = append(w.out, bracket)
	}
}

func (w *writer) literal(s string) { w.out = append(w.out, s...) }

func (w *writer) text(b []byte) *Error {
	if len(w.out)+len(b) > maxText {
		return w.tooLong()
	}
	w.out = jsonvalue.AppendString(w.out, b)
	return nil
}

func (w *writer) bytes(b []byte) *Error {
	if len(w.out)+len(b) > maxText {
		return w.tooLong()
	}
	w.out = append(base64.StdEncoding.AppendEncode(append(w.out, '"'), b), '"')
	return nil
}

// float writes the shortest number that reads back as x. JSON has no NaN or infinity, so those become strings.
func (w *writer) float(x float64, bits int) {
	switch size := math.Abs(x); {
	case math.IsNaN(x):
		w.literal(`"NaN"`)
	case math.IsInf(x, 1):
		w.literal(`"Infinity"`)
	case math.IsInf(x, -1):
		w.literal(`"-Infinity"`)
	case size != 0 && (size < 1e-6 || size >= 1e21):
		w.out = strconv.AppendFloat(w.out, x, 'e', -1, bits)
	default:
		w.out = strconv.AppendFloat(w.out, x, 'f', -1, bits)
	}
}

func quote(s string) string { return string(jsonvalue.AppendString(nil, []byte(s))) }
