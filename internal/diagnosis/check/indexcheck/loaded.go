package indexcheck

import (
	"bytes"
	"context"
	"io"
	"math"
	"slices"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
)

// A broker uses the indexes of a segment together: a lookup by time goes through the .timeindex and the .index, and a
// read_committed fetch through the .index and the .txnindex. So the harm of a damaged file follows from the segment as a
// whole, and not from its single faults. One wrong entry may do no harm, and a file without any may lack the decisive one.

// Loaded is a segment whose indexes a broker reads as they are. Whether startup gets that far is the caller's question.
type Loaded struct {
	// Files has all files of the segment, and Later the segments after it.
	Files logdir.Segment
	Later []logdir.Segment
	// IsFirst means that no segment comes before this one.
	IsFirst  bool
	Log      io.ReaderAt
	End      End // as passed to the checks
	Use      Use // any but Rebuilt
	LogStart int64
	Release  kafkaversion.Version // of the broker
	// NeverExpires means that the topic is only compacted, so that retention doesn't look at the segment's time.
	NeverExpires bool

	// These are the finished checks. If one is nil, its file is read as far as the effects of the others depend on it.
	Offsets *Offsets
	Times   *Times
	Txns    *Txns

	transactions *transactions // nil until they are needed
}

// Explain sets the consequence of the warnings and errors about one index, given its Effects. If the file does harm,
// all of them say the same, so that none of them gives an all-clear.
func (s *Loaded) Explain(kind indexfile.Kind, faults []*finding.Finding, effects []finding.Effect) {
	for _, f := range faults {
		switch {
		case len(effects) > 0:
			f.SetEffects(effects...)
		case finding.OnlySlowsFetches(f):
			f.Detail.Harms = []finding.Harm{finding.SlowFetches}
		case f.Code == codes[kind].size:
			f.SetAllClear(s.ignoredBytes(kind))
		case kind == indexfile.Txn && f.Severity == finding.Error:
			f.SetAllClear("this index still hides exactly the aborted records from " + f.Readers().Name)
		case kind == indexfile.Time && s.NeverExpires && f.Code == codes[kind].preallocated:
			f.SetAllClear("the broker misdates the segment, but no retention applies to a topic that is only compacted")
		case kind == indexfile.Txn, !isAboutEntry(f):
		case kind == indexfile.Time:
			f.SetAllClear("this index misleads no lookup by time")
		case s.End.Size == 0 || s.Offsets.Outlives(): // the log is empty, or was once longer and the index is otherwise valid
			f.SetConsequence("lookups find no records for these entries in this log, and a new index can't change that")
		default:
			f.SetAllClear("this index misleads no lookup, but some read more of the log than needed")
		}
	}
}

// Effects returns the harm that one index does to clients. Unless that is the .index, its check must be in s.
func (s *Loaded) Effects(ctx context.Context, kind indexfile.Kind) []finding.Effect {
	switch kind {
	case indexfile.Offset:
		if s.OffsetCheck(ctx).Layout.FileBytes > math.MaxInt32 {
			return []finding.Effect{{Harm: finding.FetchesFail, Text: "all lookups in the segment fail"}, {Harm: finding.WrongTimeLookups}}
		}
		if !s.Offsets.MayMislead() {
			return nil
		}
		return slices.Concat(s.fetchEffects(ctx), s.timeEffectsOfOffsets(ctx), s.abortEffectsOfOffsets(ctx))
	case indexfile.Time:
		if s.Times.Layout.FileBytes > math.MaxInt32 {
			return []finding.Effect{{Harm: finding.WrongTimeLookups, Text: "all lookups by time that reach the segment fail"}}
		}
		return s.timeEffects(ctx)
	}
	return s.abortEffects(ctx)
}

// ignoredBytes is the consequence of an incomplete last entry that does no harm.
func (s *Loaded) ignoredBytes(kind indexfile.Kind) string {
	if kind == indexfile.Txn || s.Release != (kafkaversion.Version{}) {
		return "the broker silently ignores the incomplete last entry"
	}
	return "brokers since 2.3 ignore the last bytes; older ones rebuild the index at the next startup, or don't start"
}

// logIsIntact reports whether the checks have seen every batch of the log.
func (s *Loaded) logIsIntact() bool { return !s.End.Damaged && !s.End.Displaced }

// OffsetCheck returns the check of the .index. If the caller has left that file out, it is compared with the headers now.
func (s *Loaded) OffsetCheck(ctx context.Context) *Offsets {
	if s.Offsets != nil {
		return s.Offsets
	}
	x := ReadOffsets(s.Files.Index, s.Files.BaseOffset)
	if x == nil {
		x, _ = NewOffsets(indexfile.NewOffsetReader(bytes.NewReader(nil), 0, s.Files.BaseOffset))
	}
	end := s.End
	var probe Probe
	for header, err := range recordbatch.Headers(s.Log, end.Size, 0) {
		if err != nil || ctx.Err() != nil {
			end.Damaged = true
			break
		}
		b := probe.batchOf(header)
		b.FirstOffset = max(b.FirstOffset, x.base+int64(x.last)+1)
		b.Position = header.Position
		b.End = header.EndPosition()
		b.MaxTimestamp = header.MaxTimestamp
		x.Batch(&b)
	}
	x.End(&end)
	s.Offsets = x
	return x
}

// times returns the check of the .timeindex. If the caller has left that file out, its entries stay unchecked.
func (s *Loaded) times() *Times {
	if s.Times != nil {
		return s.Times
	}
	x := logdir.Parse(s.Files.TimeIndex, func(f io.ReaderAt, size int64) (*Times, error) {
		return NewTimes(indexfile.NewTimeReader(f, size, s.Files.BaseOffset))
	}).Value
	if x == nil {
		x, _ = NewTimes(indexfile.NewTimeReader(bytes.NewReader(nil), 0, s.Files.BaseOffset))
	}
	x.logEnd = s.End
	return x
}

// SearchedBytes returns how much of the file a broker takes for entries. Call it after End.
func (x *Offsets) SearchedBytes() int64 { return int64(x.searched()) * indexfile.OffsetEntrySize }
