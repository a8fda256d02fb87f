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
// For a wrong index entry, the finding's offsets aren't compared. They say which lookups the entry would misdirect, and
// releases of kafsck compute that range differently. The same goes for damaged bytes and misplaced batches in a log,
// whose offsets earlier releases took from the damaged header.
//
// It keeps about 150 bytes per finding and one copy of each path, whatever the findings' texts.
type Baseline struct {
	known map[key]*entry
	// Old releases of kafsck reported some faults under other codes. former has such findings, by directory.
	former map[string][]line
	// pending are the findings of the output being read that belong in former or wrongEntries if an old release
	// wrote it. Only its last line, the summary, shows that: an old release wrote no format version there.
	pending []line
	// wrongEntries has the old releases' findings about index entries, by file.
	wrongEntries map[string][]line
	// lastDamage is the latest finding about damaged bytes that was read, which is in lastDamagedFile.
	lastDamage      key
	lastDamagedFile string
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
	// joined means that the previous finding now covers this one; see joinDamage.
	joined bool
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
	// Two fallbacks are for a baseline from an old release of kafsck. hadUnderAnotherCode finds a fault whose code has
	// changed since, and hadEntries finds the same wrong index entries, however they were divided among codes.
	if was == nil {
		return b.hadUnderAnotherCode(f) || b.hadEntries(f)
	}
	now := extentOf(f)
	if f.Code == finding.OffsetGap { // its severity only says what kafsck knows of the policy, and was lower in earlier releases
		now.severity = was.severity
	}
	return !worse(now, was.extent) || b.hadEntries(f)
}

// entryOf returns the earlier finding about the same fault, however bad it was then, or nil.
func (b *Baseline) entryOf(f *finding.Finding) *entry {
	withCode := func(code finding.Code) *entry {
		return b.known[keyOf(string(code), f.File, f.Position, f.Slot, f.Offset)]
	}
	if was := withCode(f.Code); was != nil {
		return was
	}
	switch f.Code {
	case finding.RecordsUncertain: // earlier releases reported some of these as RecordsMissing
		return withCode(finding.RecordsMissing)
	case finding.RecordsMissing: // for a partition without any log, earlier releases let the loss begin at 0
		if f.Position < 0 {
			return b.known[keyOf(string(f.Code), f.File, f.Position, f.Slot, 0)]
		}
	case finding.LogTornTail: // earlier releases took a header's leading zeros for a tail of zeros
		if was := withCode(finding.LogZeroTail); was != nil && was.end == f.EndPosition {
			return was
		}
	}
	return nil
}

func newBaseline() *Baseline {
	return &Baseline{known: map[key]*entry{}, former: map[string][]line{}, wrongEntries: map[string][]line{}}
}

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
	const noVersion = 0 // an output without a summary counts as an old release's
	return b.endOutput(noVersion)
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

// add adds one object of the output. A finding that an old release may have reported differently is also kept in
// b.pending (noteFormer), until the summary shows which release wrote it (endOutput).
func (b *Baseline) add(l line) error {
	if l.Type == "summary" {
		return b.endOutput(l.Version)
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
	b.noteFormer(&l)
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
	joined := b.joinDamage(&l, k)
	// If the baseline has a finding several times, keep the worst value of each field.
	if was, ok := b.known[k]; ok {
		e = extent{
			severity: max(e.severity, was.severity), end: max(e.end, was.end), lastOffset: max(e.lastOffset, was.lastOffset),
			lastSlot: max(e.lastSlot, was.lastSlot), count: max(e.count, was.count),
		}
	}
	file := portable(l.File)
	b.known[k] = &entry{
		extent: e, file: unique.Make(file), code: unique.Make(code), joined: joined,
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

// joinDamage extends the previous finding to the end of l, if l is damage that begins where that one ends, and reports
// whether it is. Earlier releases reported the parts of one fault separately.
func (b *Baseline) joinDamage(l *line, k key) bool {
	if finding.Code(l.Code).Class() != finding.BrokenBytes || l.Position == nil || l.EndPosition == nil {
		return false
	}
	was := b.known[b.lastDamage]
	if l.File != b.lastDamagedFile || was.end != *l.Position {
		b.lastDamage = k
		b.lastDamagedFile = l.File
		return false
	}
	was.end = *l.EndPosition
	return true
}

func extentOf(f *finding.Finding) extent {
	severity := f.Severity
	if f.Internal.RaisedInCopy { // earlier releases reported the same damage as a warning
		severity = min(severity, finding.Warning)
	}
	return extent{
		severity: severity, end: f.EndPosition, lastOffset: f.LastOffset,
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
