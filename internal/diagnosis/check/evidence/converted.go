package evidence

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/check/heal/lineends"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
)

// Copying a log as text, for example with git or FTP, converts its line endings and so damages its
// batches. This file recognizes that cause, mainly by undoing the conversion in memory and verifying
// the checksum.

// Conversion is the converted line endings of one log.
type Conversion struct {
	// Finding spans all places that they have damaged.
	Finding finding.Finding
	places  []byteRange
}

type byteRange struct{ from, to int64 }

// Caused reports whether a finding is about bytes that the conversion has damaged, or about an index that matches the log as
// it was before.
func (c *Conversion) Caused(f *finding.Finding) bool {
	if f.File != c.Finding.File {
		return logdir.SiblingPath(f.File, logdir.KindLog) == c.Finding.File
	}
	return slices.ContainsFunc(c.places, func(r byteRange) bool { return r.from <= f.Position && f.Position < r.to })
}

// mostFailures is how many damaged places of a log are tried before converted
// line endings are ruled out as the cause.
const mostFailures = 3

// DamageByFile returns the errors and warnings that have a position, for [Converted].
func DamageByFile(findings []*finding.Finding) map[string][]*finding.Finding {
	damage := map[string][]*finding.Finding{}
	for _, f := range findings {
		if f.Severity != finding.Info && f.Position >= 0 {
			damage[f.File] = append(damage[f.File], f)
		}
	}
	return damage
}

// Converted returns the conversion that has caused some of the damage in a log, or nil.
func Converted(log *logdir.Entry, damage []*finding.Finding) *Conversion {
	if damage == nil {
		return nil
	}
	// The check of the log reports read errors.
	return logdir.Parse(log, func(r io.ReaderAt, size int64) (*Conversion, error) { return undoConversion(r, size, damage), nil }).Value
}

// undoConversion tries to undo a conversion at each damaged place.
func undoConversion(r io.ReaderAt, size int64, damage []*finding.Finding) *Conversion {
	f := finding.At(finding.LogTextConverted, damage[0].File) // its positions and offsets are −1 until a place is found
	var places []byteRange
	batches, failures := 0, 0
	var how lineends.Change
	for _, d := range damage {
		// Skip damage that the batches restored so far already cover.
		if d.Position < f.EndPosition || d.Position >= size {
			continue
		}
		// Restore consecutive batches.
		next := d.Position
		explained := 0 // the batches at this place that a conversion explains
		reach := min(size, reachOf(d))
		for limit := reach; ; limit = size { // only the first header may be garbage
			batch, end, change, err := lineends.Undo(r, limit, next)
			if err != nil || batch == nil {
				break
			}
			var b recordbatch.Batch
			recordbatch.ParseHeader(&b, batch, next)
			if f.Offset < 0 {
				f.Position, f.Offset = next, b.BaseOffset()
			}
			f.LastOffset = b.LastOffset()
			how = change
			next = end
			explained++
		}
		// Undo can put back at most two lost CRs in a batch. If more are gone, only indirect signs are left.
		if explained == 0 && lostCarriageReturns(r, reach, d) {
			next = d.EndPosition
			explained = 1
			how = lineends.Removed
			if f.Position < 0 {
				f.Position, f.Offset, f.LastOffset = d.Position, d.Offset, d.LastOffset
			}
		}
		if explained == 0 {
			failures++
			if failures == mostFailures && batches == 0 {
				return nil
			}
			continue
		}
		batches += explained
		f.EndPosition = next
		places = append(places, byteRange{d.Position, next})
	}
	if batches == 0 {
		return nil
	}
	f.Detail.Count = int64(batches)
	f.Message = fmt.Sprintf("line endings were converted from %s", how)
	return &Conversion{f, places}
}

// reachOf returns the position up to which a converted batch at some damage can extend. The declared length is no such limit, because
// garbage may declare any. A conversion at most doubles a batch. But if it has only added a CR to the base offset, the damage is that one
// byte, and the rest passes for an intact batch. So there is always room for a batch of a usual size.
func reachOf(d *finding.Finding) int64 {
	const usualBatch = 1 << 20
	return d.Position + max(usualBatch, 2*(d.EndPosition-d.Position))
}

// lostCarriageReturns reports whether damage looks like a conversion from CR LF to LF. Either of two signs is
// enough:
//
//   - The damaged range is shorter than its batch's header says, and has no CR LF, although both bytes are so
//     frequent that some pairs would occur by chance (LackPairs).
//   - The next batch begins too early, by a plausible number of CRs (Shortened).
func lostCarriageReturns(r io.ReaderAt, size int64, d *finding.Finding) bool {
	const maxBatchSize = 64 << 20 // the whole batch is read into memory
	var b recordbatch.Batch
	head := make([]byte, recordbatch.HeaderSize)
	if _, err := r.ReadAt(head, d.Position); err != nil || min(size, d.EndPosition)-d.Position <= recordbatch.HeaderSize {
		return false
	}
	if recordbatch.ParseHeader(&b, head, d.Position); b.Magic != 2 || b.Size < recordbatch.HeaderSize || b.Size > maxBatchSize {
		return false
	}
	data := make([]byte, min(size-d.Position, b.Size+recordbatch.HeaderSize))
	if _, err := r.ReadAt(data, d.Position); err != nil && !errors.Is(err, io.EOF) {
		return false
	}
	damaged := data[:min(int64(len(data)), d.EndPosition-d.Position)]
	// Unlike a truncation, a conversion leaves a line feed for each lost byte.
	missing := int(b.Size) - len(damaged)
	lacksCRs := missing > 0 && missing <= bytes.Count(damaged, []byte("\n")) && lineends.LackPairs(damaged)
	return lacksCRs || lineends.Shortened(data)
}
