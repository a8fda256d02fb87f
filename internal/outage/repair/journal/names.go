package journal

import (
	"encoding/hex"
	"strings"
	"unicode/utf8"

	"github.com/kafsck/kafsck/internal/disk/place"
)

// A file name can have any byte except NUL, but JSON holds only UTF-8. So the journal writes each
// byte that isn't valid UTF-8 as NUL and two hexadecimal digits.
const escapeMark = "\x00"

func escape(name string) string {
	var b strings.Builder
	for name != "" {
		r, size := utf8.DecodeRuneInString(name)
		if r == utf8.RuneError && size == 1 {
			b.WriteString(escapeMark + hex.EncodeToString([]byte(name[:1])))
		} else {
			b.WriteString(name[:size])
		}
		name = name[size:]
	}
	return b.String()
}

func unescape(name string) string {
	parts := strings.Split(name, escapeMark)
	for i := 1; i < len(parts); i++ {
		digits := min(2, len(parts[i]))
		value, err := hex.DecodeString(parts[i][:digits])
		if err != nil || len(value) == 0 || value[0] < utf8.RuneSelf {
			return name // escape can't have produced this, and no file has such a name
		}
		parts[i] = string(value) + parts[i][digits:]
	}
	return strings.Join(parts, "")
}

// withNames returns a copy of a record (one line of the journal) in which convert, either escape or unescape, has been
// applied to all file names.
func (r record) withNames(convert func(string) string) record {
	r.Dir = convert(r.Dir)
	r.LogDirs = mapped(r.LogDirs, convert)
	r.Deviations = mapped(r.Deviations, func(d deviation) deviation {
		d.Name = convert(d.Name)
		return d
	})
	if r.Round == nil {
		return r
	}
	node := func(n place.Node) place.Node {
		n.Name = convert(n.Name)
		n.Target = convert(n.Target)
		return n
	}
	r.Round = new(*r.Round)
	r.Round.Steps = mapped(r.Round.Steps, func(s step) step {
		s.Name = convert(s.Name)
		s.Before = mapped(s.Before, node)
		s.After = mapped(s.After, node)
		return s
	})
	return r
}

func mapped[T any](list []T, f func(T) T) (result []T) {
	for _, item := range list {
		result = append(result, f(item))
	}
	return result
}
