package indexcheck

import (
	"cmp"
	"context"
	"fmt"

	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/effect"
	"github.com/kafsck/kafsck/internal/kafka/broker/logsegment"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file works out what the wrong entries of an .index do to fetches. A fetch goes wrong if its entry leads past the
// wanted record or to a place where no batch begins, but is only slower if it leads to an earlier batch.

// misdirected returns the offsets whose lookup ends at an entry and starts to read
// the log after the record, or where no batch begins. For example, an entry for offset 20 points at the batch that
// begins with offset 25, and the next entry is for offset 30. The lookups of 20 to 24 then miss their records.
func (x *Offsets) misdirected(slot int) (low, high int64) {
	e := &x.entries[slot]
	if !x.states[slot].wrong() || e.position <= 0 { // LogSegment.translateOffset begins at 0 then
		return emptyKeyRange()
	}
	low, high = x.keysEndingAt(slot, x.key)
	if e.atBatch() { // a batch begins at the position, and e.before is the last relative offset before it
		high = min(high, x.base+int64(e.before))
	}
	return max(low, x.base), min(high, x.logEnd.LastOffset)
}

// setFailingOffsets gives a finding about wrong entries the longest range of offsets that one of them misdirects.
func (x *Offsets) setFailingOffsets(f *finding.Finding) {
	if !isAboutEntry(f) || x.logEnd.Size < 0 {
		return
	}
	first := *cmp.Or(f.Internal.ImpossibleOffset, &f.Offset)
	longest := int64(0)
	for slot := int(f.Slot); slot <= int(f.LastSlot()); slot++ {
		low, high := x.misdirected(slot)
		if low > high || high-low < longest {
			continue
		}
		if slot == int(f.Slot) {
			first = low
		}
		longest = high - low + 1
		f.Offset, f.LastOffset = low, high
		f.Internal.ImpossibleOffset = nil
	}
	// The v1 fingerprint in SARIF output identifies the finding by the offset that its first entry alone would give.
	if longest > 0 && first != f.Offset {
		f.Internal.OffsetOfFirstEntry = &first
	}
}

// misfetch is how a fetch ends that a wrong entry has misdirected.
type misfetch struct {
	harm finding.Harm
	text string // follows "lookups of offsets …"
}

var startsLate = misfetch{finding.RecordsSkipped, "start too late and miss their records"}

func (s *Loaded) failsInBatch() misfetch {
	return misfetch{finding.FetchesFail, "start inside a batch and fail: " + s.readers() + " get an error"}
}

func (s *Loaded) readers() string { return effect.ReadersOf(s.Offsets.subject().DirName).Name }

// findsNothing returns the end of a fetch that finds no batch in the segment. LocalLog.read then tries the next one.
func (s *Loaded) findsNothing(where string) misfetch {
	if s.End.Newest {
		return misfetch{finding.ConsumersHang, "start " + where + " and find nothing: " + s.readers() + " hang"}
	}
	return misfetch{finding.RecordsSkipped, "start " + where + " and find nothing: " + s.readers() + " skip to the next segment"}
}

// fetchEffects returns an effect for each kind of harm to fetches, which names the longest range of offsets with it.
func (s *Loaded) fetchEffects(ctx context.Context) (effects []finding.Effect) {
	type example struct {
		misfetch
		offsets.Span
	}
	x := s.Offsets
	longest := map[finding.Harm]example{}
	reader := misreader{Loaded: s, headersLeft: mostMisreadHeaders}
	var total int64
	for slot := range x.states {
		low, high := x.misdirected(slot)
		low = max(low, s.LogStart)
		if low > high {
			continue
		}
		total += high - low + 1
		var end misfetch
		switch e := &x.entries[slot]; {
		case int64(e.position) >= s.End.Size:
			end = s.findsNothing("past the end of the log")
		case e.atBatch():
			end = startsLate
		case ctx.Err() != nil:
			end = s.failsInBatch()
		default:
			end = reader.fetch(int64(e.position), low)
		}
		if known, ok := longest[end.harm]; !ok || high-low > known.Last-known.First {
			longest[end.harm] = example{end, offsets.Span{First: low, Last: high}}
		}
	}
	unnamed := total
	for _, harm := range finding.Harms {
		e, ok := longest[harm]
		if !ok {
			continue
		}
		named := fmt.Sprintf("offsets %d to %d", e.First, e.Last)
		if e.First == e.Last {
			named = fmt.Sprintf("offset %d", e.First)
		}
		effects = append(effects, finding.Effect{Harm: harm, Text: "lookups of " + named + " " + e.text})
		unnamed -= e.Last - e.First + 1
	}
	if unnamed > 0 {
		effects[len(effects)-1].Text += "; in all, the wrong entries of this file affect " + text.Count(total, "offset")
	}
	return effects
}

// mostMisreadHeaders limits the reads for one index. A fetch from inside a batch usually ends at the first "header".
const mostMisreadHeaders = 4096

// misreader follows fetches that begin inside a batch, where the broker takes any bytes for a header.
type misreader struct {
	*Loaded
	headersLeft  int
	decompressor recordbatch.Decompressor
}

// fetch follows LogSegment.translateOffset from a position inside a batch. If it can't, it assumes that the fetch fails.
func (r *misreader) fetch(position, target int64) misfetch {
	size := r.End.Size
	h := logsegment.NewHeaders(r.Log, size, position, size, "", cmp.Or(r.Release, kafkaversion.Latest))
	h.ReadSparingly()
	search := logsegment.OffsetSearch{Target: target, Decompressor: &r.decompressor}
	for r.headersLeft > 0 {
		r.headersLeft--
		batch, thrown, err := h.Next()
		if thrown != nil || err != nil {
			return r.failsInBatch()
		}
		if batch == nil && !search.Found {
			return r.findsNothing("inside a batch")
		}
		if batch == nil {
			break
		}
		if more, err := search.Visit(h, batch); err != nil || !more {
			break
		}
	}
	return r.failsInBatch() // the broker throws, or sends bytes that fail the consumer's check
}
