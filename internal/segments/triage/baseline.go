package triage

import (
	"crypto/sha256"
	"encoding/json"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"io"
	"math"
	"path"
	"strconv"
	"strings"
	"unique"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/sanity"
)

// Baseline holds the findings of an earlier run, from its NDJSON output, so that a later run can tell known faults
// from new ones. A finding has a code, a file, and where they apply a byte position, a Kafka offset and a slot (the
// number of an index entry). Each of these three is −1 otherwise.
//
// A finding is known if the earlier run had one with the same code in the same file
// (by its path as printed), at the same position, slot and offset, and it is no
// worse now: neither its severity, nor the range and number of what it covers have
// grown. Findings which say that something could not be checked (Code.Unchecked) are never known.
//
// The offsets of some findings aren't compared, because they depend on more than the fault. For a wrong index entry, they say
// which lookups the entry would misdirect. For damaged bytes and misplaced batches, they follow from the neighbours.
//
// It keeps about 150 bytes per finding and one copy of each path, whatever the findings' texts.
type Baseline struct {
	known map[key]*entry
}

// key is a digest of the fields that identify a finding.
type key [16]byte

// entry is a finding of the earlier run.
type entry struct {
	extent
	file unique.Handle[string] // with slashes
	code unique.Handle[finding.Code]
	// nameKey is the finding's key without the directory of its file.
	nameKey key
}

// extent is how bad a finding was.
type extent struct {
	severity                         finding.Severity
	end, lastOffset, lastSlot, count int64
}

// Has reports whether a finding is known. A nil baseline contains none.
func (b *Baseline) Has(f *finding.Finding) bool {
	if b == nil || f.Code.Unchecked() {
		return false
	}
	was := b.entryOf(f)
	return was != nil && !worse(extentOf(f), was.extent)
}

// entryOf returns the earlier finding about the same fault, however bad it was then, or nil.
func (b *Baseline) entryOf(f *finding.Finding) *entry {
	return b.known[keyOf(string(f.Code), f.File, f.Position, f.Slot, f.Offset)]
}

func newBaseline() *Baseline { return &Baseline{known: map[key]*entry{}} }

// read reads the output of sanity-check --format json: a series of objects, of which only the findings count. They may
// have been indented or collected in an array, and the outputs of several runs may be concatenated. Any other input is an
// error, so that a wrong file isn't mistaken for an empty baseline.
func (b *Baseline) read(r io.Reader) error {
	text := newBaselineText(r)
	objects := 0
	for l, err := range text.objects() {
		switch {
		case err == nil:
			err = b.add(l)
		case text.failure() != nil:
			err = text.failure()
		default:
			err = fmt.Errorf("%w. A baseline must be the saved output of sanity-check --format json", withoutGoNames(err))
		}
		if err != nil {
			return fmt.Errorf("line %d: %w", text.number, err)
		}
		if l.Type == "finding" || l.Type == "summary" {
			objects++
		}
	}
	if objects == 0 {
		return errors.New("this isn't a baseline; create one by saving the output of sanity-check --format json")
	}
	return nil
}

// withoutGoNames describes an error of the JSON decoder, whose own text may name the types of this package.
func withoutGoNames(err error) error {
	if syntax, ok := errors.AsType[*jsontext.SyntacticError](err); ok {
		err = syntax.Err
	}
	wrong, isWrongType := errors.AsType[*json.UnmarshalTypeError](err)
	switch {
	case !isWrongType:
		return fmt.Errorf("no JSON object (%w)", err)
	case wrong.Field == "":
		return fmt.Errorf("no JSON object (found: %s)", wrong.Value)
	}
	return fmt.Errorf("the field %s has the wrong type (found: %s)", wrong.Field, wrong.Value)
}

// line has the fields of an output object that are used.
type line struct {
	Type        string       `json:"type"`
	Version     int          `json:"version"`
	Code        string       `json:"code"`
	Severity    string       `json:"severity"`
	File        string       `json:"file"`
	Position    *int64       `json:"position"`
	EndPosition *int64       `json:"endPosition"`
	Offset      *savedOffset `json:"offset"`
	LastOffset  *savedOffset `json:"lastOffset"`
	Slot        *int64       `json:"slot"`
	Detail      lineDetail   `json:"detail"`
}

// lineDetail has the fields of a finding.Detail that are used.
type lineDetail struct {
	ContinueOffset *savedOffset `json:"continueOffset"`
	Count          int64        `json:"count"`
	LastSlot       int64        `json:"lastSlot"`
}

// savedOffset is an offset in a baseline. Damage can make an offset huge, and a formatter such as jq 1.6 rounds that to a
// float64, which may be just outside the range of an int64. So a baseline compares offsets as float64s, which is exact
// up to 2^53.
type savedOffset int64

func (o *savedOffset) UnmarshalJSON(text []byte) error {
	var rounded float64
	if err := json.Unmarshal(text, &rounded); err != nil {
		return err
	}
	switch {
	case rounded != math.Trunc(rounded) || math.Abs(rounded) > math.MaxInt64:
		return fmt.Errorf("%s is not an offset", text)
	case rounded == math.MaxInt64: // both are 2^63 as a float64
		*o = math.MaxInt64
	default:
		*o = savedOffset(rounded)
	}
	return nil
}

// add adds one object of the output.
func (b *Baseline) add(l line) error {
	if l.Type == "summary" && l.Version > sanity.FormatVersion {
		return fmt.Errorf("the baseline has version %d, and this kafsck reads up to version %d: use a newer kafsck", l.Version, sanity.FormatVersion)
	}
	if l.Type != "finding" {
		return nil
	}
	if l.Code == "" || l.File == "" {
		return errors.New("a finding without code or file")
	}
	severity, err := finding.ParseSeverity(l.Severity)
	if err != nil {
		return err
	}
	k := keyOf(l.Code, l.File, orMinusOne(l.Position), orMinusOne(l.Slot), orMinusOne(l.Offset))
	e := extent{
		severity: severity, end: orMinusOne(l.EndPosition), lastOffset: orMinusOne(l.LastOffset),
		lastSlot: l.Detail.LastSlot, count: l.Detail.Count,
	}
	code := finding.Code(l.Code)
	if l.Slot != nil || isKnownByPosition(code, orMinusOne(l.Position)) {
		e.lastOffset = math.MaxInt64 // its offsets don't count
	}
	if next := l.Detail.ContinueOffset; next != nil && code.IsTail() {
		e.lastOffset = int64(*next) - 1 // it is worse if the next segment is gone too
	}
	// If the baseline has a finding several times, keep the worst value of each field.
	if was, ok := b.known[k]; ok {
		e = extent{
			severity: max(e.severity, was.severity), end: max(e.end, was.end), lastOffset: max(e.lastOffset, was.lastOffset),
			lastSlot: max(e.lastSlot, was.lastSlot), count: max(e.count, was.count),
		}
	}
	file := portable(l.File)
	b.known[k] = &entry{
		extent: e, file: unique.Make(file), code: unique.Make(code),
		nameKey: keyOf(l.Code, path.Base(file), orMinusOne(l.Position), orMinusOne(l.Slot), orMinusOne(l.Offset)),
	}
	return nil
}

// isKnownByPosition reports whether a finding is about bytes of a log whose offsets only follow from their neighbours.
func isKnownByPosition(code finding.Code, position int64) bool {
	class := code.Class()
	hasWrongOffsets := class == finding.Misplaced || code == finding.BatchLastOffsetMismatch
	return position >= 0 && (class == finding.BrokenBytes || hasWrongOffsets)
}

func extentOf(f *finding.Finding) extent {
	return extent{
		severity: f.Severity, end: f.EndPosition, lastOffset: f.LastOffset,
		lastSlot: f.Detail.LastSlot, count: f.Detail.Count,
	}
}

func worse(is, was extent) bool {
	hasMoreOffsets := float64(is.lastOffset) > float64(was.lastOffset) // see savedOffset
	return is.severity > was.severity || is.end > was.end || hasMoreOffsets ||
		is.lastSlot > was.lastSlot || is.count > was.count
}

// keyOf returns a digest of the parts. Each string ends with a zero byte, so that
// adjacent parts can't be confused. Backslashes in the path count as slashes, so that a baseline from Windows fits
// other systems too. The offset is ignored for an index entry, which has a slot.
func keyOf(code, file string, position, slot, offset int64) key {
	if slot >= 0 || isKnownByPosition(finding.Code(code), position) {
		offset = -1
	}
	h := sha256.New()
	for _, s := range []string{code, portable(file)} {
		_, _ = io.WriteString(h, s) // writing to a hash never fails
		_, _ = h.Write([]byte{0})
	}
	for _, n := range []int64{position, slot} {
		_, _ = h.Write(strconv.AppendInt(nil, n, 10))
		_, _ = h.Write([]byte{0})
	}
	_, _ = h.Write(strconv.AppendFloat(nil, float64(offset), 'g', -1, 64)) // see savedOffset
	return key(h.Sum(nil)[:16])
}

func portable(file string) string { return path.Clean(strings.ReplaceAll(file, `\`, "/")) }

// orMinusOne returns −1 for null in JSON, as in a finding.
func orMinusOne[N ~int64](n *N) int64 {
	if n == nil {
		return -1
	}
	return int64(*n)
}
