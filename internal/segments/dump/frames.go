package dump

import (
	"github.com/kafsck/kafsck/internal/segments/dump/schemas"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file notices that a dump uses the raw bytes of records which seem to have a schema in a registry. It takes one record
// for all of its log, so that a search keeps its short cuts, and so that binary data rarely looks framed by chance.

// frameSample is what a worker has seen in the first suitable record of its unit of work.
type frameSample uint8

const (
	notSampled frameSample = iota
	sampleIsPlain
	sampleLooksFramed
)

// rawSidesOf returns decoding.rawSides for a topic that isn't internal. The sides of an export only count if the user has asked
// to decode them, because raw bytes are otherwise what the export is for.
func (o *Options) rawSidesOf(d *decoding) side {
	if d.hasSchemas() && !d.lacksRegistry {
		return noSide
	}
	return sidesWhere(func(which side) bool {
		hasSchemaFile, isSearched := d.schemas.Value != nil, o.Value != nil
		if which == keySide {
			hasSchemaFile, isSearched = d.schemas.Key != nil, o.Key != nil
		}
		isExported := d.lacksRegistry && o.expectsContents(decoded{}, which)
		return !hasSchemaFile && (isSearched || o.Grep != nil || isExported)
	})
}

// sampleFrames takes a record as the sample, unless it is a tombstone, or lacks the only side that matters.
func (w *renderer) sampleFrames(r *recordbatch.Record) {
	if !r.HasValue || w.rawSides == keySide && !r.HasKey {
		return
	}
	w.needsSample = false
	w.out.sample = sampleIsPlain
	if key, value := schemas.SidesLookFramed(r); key && w.rawSides.includes(keySide) || value && w.rawSides.includes(valueSide) {
		w.out.sample = sampleLooksFramed
	}
}

// takeSample adds the first sample of the log to the result that has it. The workers may have taken later ones meanwhile.
func (d *logDump) takeSample(result *rendered) {
	isFirst := result.sample != notSampled && !d.hasSample.Swap(true)
	switch {
	case !isFirst || result.sample == sampleIsPlain:
	case d.lacksRegistry:
		result.decoding.LacksSchemas = true
		result.decoding.IsIncomplete = true
	default:
		result.decoding.SearchedFrames = true
	}
}
