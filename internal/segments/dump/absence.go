package dump

import (
	"slices"

	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/diagnosis/store/packed"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding/advice"
	"github.com/kafsck/kafsck/recordbatch"
)

// Absence says why a dump with Options.OneRecord has printed no record.
type Absence uint8

// The kinds of absence.
const (
	NotAbsent     Absence = iota
	NoRecord              // the logs that were read have no record at the offset
	NoLog                 // only other files were given, such as an index
	ControlRecord         // the offset has a control record, which the format or a filter leaves out
	NotCommitted          // if there is a record, a read_committed consumer doesn't get it
	NoMatch               // if there is a record, another filter excludes it
)

// Outcome returns what the absence means for the exit code.
func (a Absence) Outcome() outcome.Outcome { return outcome.NotFound.If(a != NotAbsent) }

// AbsenceIn returns the Absence for the results of Run.
func (o *Options) AbsenceIn(inputs *store.Store, files []Summary) Absence {
	switch {
	case !o.OneRecord, slices.ContainsFunc(files, func(s Summary) bool { return s.Shown > 0 }):
		return NotAbsent
	case !slices.ContainsFunc(inputs.Targets(), mayHaveRecords):
		return NoLog
	case slices.ContainsFunc(files, func(s Summary) bool { return s.hidesControl }):
		return ControlRecord
	case TransactionsIn(files).Uncommitted() > 0:
		return NotCommitted
	case o.filtersByContent(), o.byTime(), o.HasProducerID, o.OnlyDamaged, o.MaxBytes >= 0:
		return NoMatch
	case o.Committed:
		return NotCommitted
	}
	return NoRecord
}

func mayHaveRecords(t *logdir.Target) bool {
	return t.File == nil || t.File.ParsedName.Kind.HasBatches()
}

// Next returns the step that explains an offset without a record, or the zero Step. Only lookup tells a compacted
// offset from one outside the log, because a dump reads no more than one segment for it.
func (a Absence) Next(s *store.Store, offset int64) advice.Step {
	if a != NoRecord || slices.Contains(s.GivenPaths(), packed.Stdin) {
		return advice.Step{}
	}
	lookup := advice.Kafsck("lookup", "--offset", text.Int(offset)).With(s.SettingFlags()...).With(s.SelectionFlags().Partitions...)
	return advice.Do("see what a consumer gets at that offset", lookup.Paths(s.GivenPaths()...))
}

// noteHidden is called for a batch that isn't printed.
func (w *renderer) noteHidden(b *recordbatch.Batch) {
	if w.OneRecord && b.IsControl() && !w.batchIsUnchecked && w.batchInRanges(b) {
		w.out.hidesControl = b.Count > 0 // compaction may have left only the header
	}
}
