package loose

import (
	"context"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/diagnosis/check/latest"
	"github.com/kafsck/kafsck/recordbatch"
)

// Batches in a gap of a compacted log are either lost, or from before the cleaner removed them. Only their keys tell these
// apart. The log needs a record if no later one that the cleaner has seen replaces it, and if it is one of these:
//
//   - a committed value;
//   - a tombstone for a value that the log still has;
//   - the marker of a transaction whose records the log still has.
//
// Even such a value may have been deleted by a tombstone that has expired since, so that its return would bring the key
// back. That is only ruled out if the files reach the newest segment, because they would then have the tombstone too.

// mostKeys is a variable for tests.
var mostKeys = latest.MostKeys

// compareKeys decides about the batches in gaps.
func (c *comparison) compareKeys(ctx context.Context) {
	if !slices.ContainsFunc(c.files, func(f *file) bool { return f.inGaps.offsets != nil }) {
		return
	}
	doubt := MayHaveDeletedKeys
	if c.endOfFiles() >= c.activeBase {
		doubt = NoDoubt
	}
	err := c.searchKeys(ctx)
	for _, f := range c.files {
		needed := f.neededInGaps
		if err != nil { // there are too many keys, or some can't be decoded
			needed = f.inGaps
			f.need.AreKeysUnknown = needed.offsets != nil
		}
		if needed.offsets != nil {
			f.need.add(needed.offsets[0], needed.records, doubt)
		}
	}
}

// endOfFiles returns the offset up to which the loose files show the log.
func (c *comparison) endOfFiles() (end int64) {
	for _, f := range c.files {
		end = max(end, f.need.Extent.End(), f.ParsedName.BaseOffset)
	}
	return end
}

// origin is the note for a record that only a loose file has.
type origin struct {
	file        *file
	isTombstone bool
}

// keySearch follows the keys of the batches in gaps through the log and the files together.
type keySearch struct {
	*comparison
	keys    *latest.Tracker[origin]
	decoder recordbatch.Decoder
	// hasOpenRecords has the producers whose current transaction has records in the log.
	hasOpenRecords map[int64]bool
}

// searchKeys sets neededInGaps of each file.
func (c *comparison) searchKeys(ctx context.Context) error {
	s := keySearch{
		comparison: c,
		// The tracker asks for the note of a record that replaces another, which stays as it is.
		keys:           latest.NewTracker(func(_, later latest.Write[origin]) origin { return later.Note }),
		hasOpenRecords: make(map[int64]bool),
	}
	s.decoder.Within(ctx)
	for version, err := range c.merge(ctx, c.firstRelevantOffset()) {
		if err == nil {
			err = s.add(version)
		}
		if err != nil {
			return err
		}
	}
	tombstones := make(map[latest.Key]latest.Write[origin])
	for key, w := range s.keys.Latest() {
		if w.Note.isTombstone {
			tombstones[key] = w
		} else if w.HasNote() {
			markNeeded(w)
		}
	}
	return s.markEffective(ctx, tombstones)
}

func markNeeded(w latest.Write[origin]) {
	w.Note.file.neededInGaps.add(offsets.Span{First: w.Offset, Last: w.Offset}, 1)
}

// firstRelevantOffset returns where the first batch in a gap begins. But a transaction may begin anywhere before its marker.
func (c *comparison) firstRelevantOffset() int64 {
	first := offsets.All.Last
	for _, f := range c.files {
		switch {
		case f.hasMarkerInGap:
			return 0
		case f.inGaps.offsets != nil:
			first = min(first, f.inGaps.offsets[0].First)
		}
	}
	return first
}

func (s *keySearch) add(v version) error {
	b := &v.Batch
	if b.IsControl() {
		if v.onlyIn != nil && s.hasOpenRecords[b.ProducerID] {
			v.onlyIn.neededInGaps.add(v.Span, 1)
		}
		delete(s.hasOpenRecords, b.ProducerID)
		s.keys.End(b.ProducerID, latest.Commits(b, &s.decoder))
		return nil
	}
	if b.IsTransactional() && v.isInLog && v.Records > 0 {
		s.hasOpenRecords[b.ProducerID] = true
	}
	if v.First >= s.compactedBelow() { // it replaces nothing, and nothing replaces it
		if v.onlyIn != nil {
			v.onlyIn.neededInGaps.add(v.Span, v.Records)
		}
		return nil
	}
	if v.onlyIn == nil && s.keys.Size() == 0 { // it has nothing to replace
		return nil
	}
	for r, err := range s.decoder.Records(b) {
		if err != nil {
			return err
		}
		w := latest.Write[origin]{Offset: r.Offset}
		if v.onlyIn != nil {
			w.Note = origin{file: v.onlyIn, isTombstone: !r.HasValue}
		}
		if r.HasKey {
			s.keys.Add(b, latest.KeyOf(r), w)
		}
	}
	if s.keys.Size() > mostKeys {
		return latest.ErrTooManyKeys
	}
	return nil
}

// markEffective reads the log again, to find the tombstones for which it still has a value.
func (s *keySearch) markEffective(ctx context.Context, tombstones map[latest.Key]latest.Write[origin]) error {
	for _, logs := range s.segments {
		for e, err := range intact.Read(ctx, logs, s.readingOptions()) {
			if err != nil || len(tombstones) == 0 {
				return err
			}
			for r, err := range s.decoder.Records(&e.Batch) {
				if err != nil {
					return err
				}
				isValue := r.HasKey && r.HasValue && !e.Batch.IsControl()
				if tombstone, found := tombstones[latest.KeyOf(r)]; found && isValue && r.Offset < tombstone.Offset {
					markNeeded(tombstone)
					delete(tombstones, latest.KeyOf(r))
				}
			}
		}
	}
	return nil
}
