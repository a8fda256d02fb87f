package dump

import (
	"cmp"

	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/segments/dump/schemas"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file keeps track of what the decoders made of a file, so that a dump can say what it couldn't look into.

// Decoding describes the records of one file that were decoded to be searched or printed.
type Decoding struct {
	// HasContents means that one of them has a schema, or belongs to one of Kafka's internal topics.
	HasContents bool
	// SearchedValues means that a pattern for values was tested on one of them.
	SearchedValues bool
	// SearchedFrames means that a pattern was tested on raw bytes that look like the wire format of a registry.
	SearchedFrames bool

	// IsIncomplete means that a search may have missed one of them, or that the output lacks what one of them means.
	IsIncomplete bool

	// Undecoded counts the records that a pattern has ruled out by an undecoded side, or that were printed with such a
	// side; see expectsContents. The other fields describe these records.
	Undecoded   int64
	FirstOffset int64
	FirstReason string
	// MayMissMatches means that some were ruled out, and PrintsRawBytes that some were printed.
	MayMissMatches bool
	PrintsRawBytes bool
	// LacksSchemas means that some need a registry, but none was found.
	LacksSchemas bool
	// KeyCauses and ValueCauses say why their sides are undecoded.
	KeyCauses, ValueCauses Causes

	// Keys and Values are the signs that the file of --key-schema or --value-schema is the wrong one.
	Keys, Values Misfits

	PackedAnys PackedAnys
}

// Causes is a set of causes of errors.
type Causes [schemas.CauseCount]bool

func (c *Causes) add(later Causes) {
	for cause, occurs := range later {
		c[cause] = c[cause] || occurs
	}
}

// PackedAnys counts the records that a pattern has ruled out, although it couldn't look into a Protobuf Any in them.
type PackedAnys struct {
	Records     int64
	FirstOffset int64
	FirstReason string // names the type in the Any; empty in a redacted dump
}

func (p *PackedAnys) add(later PackedAnys) {
	if p.Records == 0 {
		*p = later
	} else {
		p.Records += later.Records
	}
}

// Misfits counts the keys or the values that don't fit their schema file.
type Misfits struct {
	LookFramed        int64 // they seem to be in the wire format of a registry
	HaveUnknownFields int64 // they decode, but have Protobuf fields that are neither printed nor searched
}

func (m *Misfits) add(later Misfits) {
	m.LookFramed += later.LookFramed
	m.HaveUnknownFields += later.HaveUnknownFields
}

func (m *Misfits) count(s *schemas.Side) {
	if s.LooksFramed {
		m.LookFramed++
	}
	if s.HasUnknownFields {
		m.HaveUnknownFields++
	}
}

// Add adds the records that follow.
func (d *Decoding) Add(later *Decoding) {
	d.HasContents = d.HasContents || later.HasContents
	d.SearchedValues = d.SearchedValues || later.SearchedValues
	d.SearchedFrames = d.SearchedFrames || later.SearchedFrames
	d.LacksSchemas = d.LacksSchemas || later.LacksSchemas
	d.IsIncomplete = d.IsIncomplete || later.IsIncomplete
	if d.Undecoded == 0 {
		d.FirstOffset = later.FirstOffset
		d.FirstReason = later.FirstReason
	}
	d.Undecoded += later.Undecoded
	d.MayMissMatches = d.MayMissMatches || later.MayMissMatches
	d.PrintsRawBytes = d.PrintsRawBytes || later.PrintsRawBytes
	d.KeyCauses.add(later.KeyCauses)
	d.ValueCauses.add(later.ValueCauses)
	d.Keys.add(later.Keys)
	d.Values.add(later.Values)
	d.PackedAnys.add(later.PackedAnys)
}

// DecodingOutcome returns what the undecodable records in the results of Run mean for the exit code.
func (o *Options) DecodingOutcome(files []Summary) (result outcome.Outcome) {
	for _, s := range files {
		result = max(result, outcome.Incomplete.If(s.Decoding.IsIncomplete), outcome.Damage.If(o.OnlyUndecodable && s.Shown > 0))
	}
	return result
}

// side names the key or the value of a record.
type side string

const (
	noSide    side = ""
	keySide   side = "key"
	valueSide side = "value"
	bothSides side = "key and value"
)

func (s side) includes(which side) bool { return s == which || s == bothSides }

// countDecoding adds the result of selects to the output.
func (w *renderer) countDecoding(r *recordbatch.Record, d decoded, selected bool) {
	counts := &w.out.decoding
	counts.HasContents = counts.HasContents || d.hasContents()
	counts.SearchedValues = w.searchedValues
	if d.isFlawless() { // as most records are
		return
	}
	if d.schema != nil {
		counts.Keys.count(&d.schema.Key)
		counts.Values.count(&d.schema.Value)
	}
	if w.OnlyUndecodable { // the user has asked for exactly these records
		return
	}
	if d.schema != nil && !selected {
		w.countPackedAny(r, d)
	}
	counts.IsIncomplete = counts.IsIncomplete || w.missesUnknownFields(d, selected)
	w.countUndecoded(r, d, selected)
}

// countUndecoded counts a record if an undecoded side has ruled it out, or if the output lacks the contents of such a side.
func (w *renderer) countUndecoded(r *recordbatch.Record, d decoded, selected bool) {
	counts := &w.out.decoding
	affected := noSide
	for _, which := range [...]side{keySide, valueSide} { // if both are affected, the reason is that of the value
		if d.isUndecoded(r, which) && w.needsContents(d, which, selected) {
			affected = which
			w.countCause(d, which)
		}
	}
	if affected == noSide {
		return
	}
	if counts.Undecoded == 0 {
		counts.FirstOffset = r.Offset
		if !w.IsRedacted() { // a reason may quote the contents
			counts.FirstReason = d.whyUndecoded(affected)
		}
	}
	counts.Undecoded++
	counts.MayMissMatches = counts.MayMissMatches || !selected
	counts.PrintsRawBytes = counts.PrintsRawBytes || selected
	counts.IsIncomplete = true
}

func (w *renderer) countCause(d decoded, which side) {
	counts, cause := &w.out.decoding, d.cause(which)
	if which == keySide {
		counts.KeyCauses[cause] = true
	} else {
		counts.ValueCauses[cause] = true
	}
	needsRegistry := !d.schemaSide(which).IsFromFile && cause != schemas.TooShortForClass
	counts.LacksSchemas = counts.LacksSchemas || w.lacksRegistry && needsRegistry
}

// countPackedAny counts a record if a side by which a pattern has ruled it out has an Any that wasn't unpacked.
func (w *renderer) countPackedAny(r *recordbatch.Record, d decoded) {
	counts := &w.out.decoding
	for _, which := range [...]side{valueSide, keySide} {
		why := d.schemaSide(which).PackedAny
		if why == nil || !w.mismatch.includes(which) {
			continue
		}
		found := PackedAnys{Records: 1, FirstOffset: r.Offset}
		if counts.PackedAnys.Records == 0 && !w.IsRedacted() { // the type is a part of the contents
			found.FirstReason = why.Describe(string(which))
		}
		counts.PackedAnys.add(found)
		counts.IsIncomplete = true
		return
	}
}

// missesUnknownFields reports whether the result depends on a side that has Protobuf fields which its schema file lacks.
func (w *renderer) missesUnknownFields(d decoded, selected bool) bool {
	misses := func(which side) bool {
		return d.schemaSide(which).HasUnknownFields && w.needsContents(d, which, selected)
	}
	return misses(valueSide) || misses(keySide)
}

// needsContents reports whether a pattern has ruled a record out by this side, or the output is meant to have its contents.
func (w *renderer) needsContents(d decoded, which side, selected bool) bool {
	return w.mismatch.includes(which) || selected && !w.printsRaw && w.expectsContents(d, which)
}

// expectsContents reports whether the output is incomplete without the contents of a side that doesn't decode completely.
func (o *Options) expectsContents(d decoded, which side) bool {
	switch {
	case o.ValueFormat != ValueDecoded: // the user has asked for the raw bytes
		return false
	case o.Format == Formatted && which == keySide:
		return o.Template.has(keyToken)
	case o.Format == Formatted:
		return o.Template.has(valueToken)
	case o.Format == Envelope: // a pipeline for kcat only reads the key and the payload
		return true
	case o.Format == JSON && o.HasFilter(): // an export, unlike a description of whole files
		return true
	}
	// The other dumps print an error beside the bytes. If the record itself names its schema or its format, that error is
	// all there is to say. But a schema file or a decoder class may be the wrong one.
	return d.schemaSide(which).IsFromFile || d.cause(which) == schemas.TooShortForClass
}

// isFlawless reports whether the decoders have nothing to say about a record apart from its contents.
func (d decoded) isFlawless() bool {
	if d.schema != nil {
		return d.schema.Key.IsFlawless() && d.schema.Value.IsFlawless()
	}
	return !d.failed()
}

// cause returns the kind of the error of an undecoded side.
func (d decoded) cause(which side) schemas.Cause {
	if err := d.schemaSide(which).Err; err != nil {
		return err.Cause
	}
	return schemas.Misfit
}

// isUndecoded reports whether a side of r is undecoded. It isn't if its schema was deleted permanently, which only stops
// consumers. A record of an internal topic is decoded as a whole, so both of its sides fail together.
func (d decoded) isUndecoded(r *recordbatch.Record, which side) bool {
	isPresent := which == keySide && r.HasKey || which == valueSide && r.HasValue
	if !isPresent {
		return false
	}
	if d.internal != nil {
		return d.failed()
	}
	s := d.schemaSide(which)
	return s.JSON == nil && s.Err != nil
}

// whyUndecoded returns the reason for an undecoded side.
func (d decoded) whyUndecoded(which side) string {
	if d.internal != nil {
		return d.failure()
	}
	return d.schemaSide(which).Err.Describe(string(which))
}

// schemaSide returns the result of decoding a side with a schema, which may be empty.
func (d decoded) schemaSide(which side) *schemas.Side {
	record := cmp.Or(d.schema, &noSchema)
	if which == keySide {
		return &record.Key
	}
	return &record.Value
}
