package dump

import (
	"github.com/kafsck/kafsck/internal/segments/dump/schemas"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file notices that a dump uses the raw bytes of records which seem to have a schema in a registry. Binary data can look
// framed by chance, so a log only counts as framed if its first record does, or if several records in a row have the same frame.
// If the result only decides about a hint, the first record is enough, so that a plain search takes no longer.

// leastRecordsWithSameFrame is how many records in a row must have the same frame, unless they begin the log.
const leastRecordsWithSameFrame = 3

// frameRun is a series of records with the same frame, or without any. It skips tombstones.
type frameRun struct {
	frame   schemas.FrameID
	records int
}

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

// sampleBatch samples the records of a batch for which a short cut was taken.
func (w *renderer) sampleBatch(b *recordbatch.Batch) {
	if !w.needsSample || b.IsControl() {
		return
	}
	for w.decoder.Reset(b); w.needsSample && w.decoder.Next(); {
		if r := w.decoder.Record(); w.recordInRanges(r) {
			w.sampleRecord(r)
		}
	}
}

// sampleRecord notes the frame of a record, unless it is a tombstone, or lacks the only side that matters.
func (w *renderer) sampleRecord(r *recordbatch.Record) {
	if !r.HasValue || w.rawSides == keySide && !r.HasKey {
		return
	}
	w.needsSample = w.lacksRegistry
	frame := schemas.NoFrame
	switch key, value := schemas.GuessFrames(r); {
	case value != schemas.NoFrame && w.rawSides.includes(valueSide):
		frame = value
	case w.rawSides.includes(keySide):
		frame = key
	}
	if runs := w.out.frames; len(runs) > 0 && runs[len(runs)-1].frame == frame {
		runs[len(runs)-1].records++
	} else {
		w.out.frames = append(runs, frameRun{frame: frame, records: 1})
	}
}

// takeSamples marks the first result that shows the log as framed. It gets the results in order, so that a run may span several.
func (d *logDump) takeSamples(result *rendered) {
	for _, run := range result.frames {
		if d.hasEnoughSamples.Load() { // the workers may have taken more meanwhile
			return
		}
		beginsLog := d.lastFrames.records == 0
		if run.frame == d.lastFrames.frame {
			run.records += d.lastFrames.records
		}
		d.lastFrames = run
		isFramed := run.frame != schemas.NoFrame && (beginsLog || run.records >= leastRecordsWithSameFrame)
		switch {
		case !isFramed:
		case d.lacksRegistry:
			result.decoding.LacksSchemas = true
			result.decoding.IsIncomplete = true
		default:
			result.decoding.SearchedFrames = true
		}
		if isFramed || !d.lacksRegistry {
			d.hasEnoughSamples.Store(true)
		}
	}
}
