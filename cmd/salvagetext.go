package cmd

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	"github.com/kafsck/kafsck/internal/advice/shell"
	"github.com/kafsck/kafsck/internal/dump"
	"github.com/kafsck/kafsck/internal/salvage"
)

var (
	errNoPartitions = errors.New("there is no partition to salvage")
	errNoBatches    = errors.New("there are no batches in the carved files")
)

// salvageRenderer shows the events of a salvage: all of them in JSON, losses and
// decisions in text, and one line for each partition in a table.
type salvageRenderer struct {
	e    *emitter
	rows [][]string
}

func newSalvageRenderer(e *emitter) *salvageRenderer { return &salvageRenderer{e: e} }

func (r *salvageRenderer) object(object any) error {
	switch {
	case r.e.format == formatJSON:
		r.e.object(object)
	case r.e.format == formatTable:
		if s, ok := object.(*salvage.Summary); ok {
			r.rows = append(r.rows, salvageRow(s))
		}
	default:
		r.text(object)
	}
	return r.e.err
}

// text writes one line for each event that needs attention.
func (r *salvageRenderer) text(object any) {
	switch o := object.(type) {
	case *salvage.Left:
		switch {
		case o.MayHaveBatches():
			r.e.line("%s: not read: %s: %s", quoted(o.Partition), quoted(o.File), quoted(o.Message))
		case !salvage.Lossless(o.Reason):
			apart := ""
			if o.Reason == salvage.OutOfPlace && o.Batches > 1 {
				apart = "; to save these batches apart: --carve FILE"
			}
			r.e.line("%s: left out: %s, position %d to %d%s: %s: %s%s", quoted(o.Partition), quoted(o.File), o.Position, o.EndPosition,
				offsetsText(o.FirstOffset, o.LastOffset), o.Reason, quoted(o.Message), apart)
		}
	case *salvage.Decision:
		r.e.line("%s: conflict%s: %s kept (epoch %d), %s left out (epoch %d), decided by %s", quoted(o.Partition),
			offsetsText(o.FirstOffset, o.LastOffset), quoted(o.Kept), o.KeptEpoch, quoted(o.Left), o.LeftEpoch, o.DecidedBy)
	case *salvage.Gap:
		r.e.line("%s: lost%s", quoted(o.Partition), offsetsText(o.FirstOffset, o.LastOffset))
	case *salvage.Salvaged:
		if o.Moved {
			r.e.line("%s: moved%s: was at %s, position %d, after later offsets", quoted(o.Partition), offsetsText(o.FirstOffset, o.LastOffset), quoted(o.File), o.Position)
		}
	case *salvage.Healed:
		r.e.line("%s: healed%s: %s, position %d: %s: %s", quoted(o.Partition), offsetsText(o.FirstOffset, o.LastOffset), quoted(o.File), o.Position, o.How, o.Detail)
	case *salvage.Sample:
		r.e.line("%s: offset %d, %s: key %s, value %s", quoted(o.Partition), o.Offset, clockText(o.Timestamp), sampleText(o.Key), sampleText(o.Value))
	case *salvage.Summary:
		r.summary(o)
	}
}

func sampleText(s *string) string {
	if s == nil {
		return "none"
	}
	return `"` + quoted(*s) + `"`
}

func (r *salvageRenderer) summary(s *salvage.Summary) {
	r.e.line("%s: kept %s with %s, %s%s, in %s", quoted(s.Partition), counted(s.Batches, "batch"), counted(s.Records, "record"),
		sizeText(s.Bytes), offsetsText(s.FirstOffset, s.LogEndOffset-1), counted(s.Segments, "segment"))
	if s.Directory != "" {
		r.e.line("  written to %s", quoted(s.Directory))
	}
	if s.Left.Ranges > 0 {
		r.e.line("  left out: %s, %s", counted(s.Left.Ranges, "range"), sizeText(s.Left.Bytes))
		if s.Conflicts+s.LostOffsets+s.Left.Records == 0 && !s.TailDamaged && int64(s.LogEndOffset-s.FirstOffset) == s.Records {
			r.e.line("  no offset is missing")
		}
	}
	if s.LostOffsets > 0 {
		r.e.line("  lost: %s in %s; another replica may have them: --from PATH", counted(s.LostOffsets, "offset"), counted(s.Gaps, "gap"))
	}
	if none := int64(s.LogEndOffset-s.FirstOffset) - s.Records - s.LostOffsets; s.FirstOffset >= 0 && none > 0 && !r.e.global.quiet {
		r.e.line("  %s have no record: compaction removed it, or a segment is missing", counted(none, "offset"))
	}
	if s.Healable.Batches > 0 {
		r.e.line("  %s with %s can be repaired: --heal", counted(s.Healable.Batches, "damaged batch"), counted(s.Healable.Records, "record"))
	}
	if s.Alone > 0 {
		r.e.line("  %s with damage on both sides: if the topic stores segments, they may be a part of a stored one", counted(s.Alone, "record"))
	}
	if s.Undecided > 0 {
		r.e.line("  %s of transactions that have no end here: see kafsck transactions %s", counted(s.Undecided, "record"), quoted(shell.Path(s.Directory)))
	}
	switch {
	case s.TailDamaged && s.Batches == 0:
		r.e.line("  no record could be read")
	case s.TailDamaged:
		r.e.line("  the end of the log is damaged: the records after offset %d are lost", s.LogEndOffset-1)
	}
	if s.Unreadable > 0 {
		r.e.line("  %s could not be read from disk", sizeText(s.Unreadable))
	}
	if s.LogStartOffset > 0 && s.FirstOffset >= 0 && s.FirstOffset < s.LogStartOffset {
		r.e.line("  records below offset %d were deleted; a broker hides them only if its log-start-offset-checkpoint has an entry", s.LogStartOffset)
	}
}

func (r *salvageRenderer) end() {
	if r.e.format == formatTable {
		r.e.table([]string{"partition", "segments", "batches", "records", "bytes", "firstOffset", "logEndOffset", "left", "lostOffsets", "conflicts"}, r.rows)
	}
}

func salvageRow(s *salvage.Summary) []string {
	number := func(n int64) string { return strconv.FormatInt(n, 10) }
	return []string{
		s.Partition, number(s.Segments), number(s.Batches), number(s.Records), number(s.Bytes),
		offsetText(s.FirstOffset), offsetText(s.LogEndOffset), number(s.Left.Ranges), number(s.LostOffsets), number(s.Conflicts),
	}
}

func offsetText(o salvage.Offset) string {
	if o < 0 {
		return "-"
	}
	return strconv.FormatInt(int64(o), 10)
}

// offsetsText is ", offsets A to B", or "" if they are unknown.
func offsetsText[N ~int64](first, last N) string {
	switch {
	case first < 0:
		return ""
	case last <= first:
		return fmt.Sprintf(", offset %d", first)
	}
	return fmt.Sprintf(", offsets %d to %d", first, last)
}

// extractRecords prints the records of one partition. Records that can't be
// recovered are reported in between.
func extractRecords(ctx context.Context, e *emitter, job *salvage.Job, first, last int64, committed bool, options salvage.Options) (*salvage.Summary, error) {
	format := dump.DefaultOptions()
	render := dump.NewRecordJSON(e.out, &format)
	options.Tell = func(object any) error {
		// Records that were left out on purpose, or at other offsets, don't matter
		// here.
		l, ok := object.(*salvage.Left)
		if !ok || !salvage.Lossless(l.Reason) && (l.FirstOffset < 0 || int64(l.FirstOffset) <= last && int64(l.LastOffset) >= first) {
			e.object(object)
		}
		return e.err
	}
	return salvage.Records(ctx, job, first, last, committed, options, func(r *salvage.Found) error {
		aborted := "null"
		if r.Aborted != nil {
			aborted = strconv.FormatBool(*r.Aborted)
		}
		return render.Write(r.File, r.Batch, r.Record, `,"aborted":`+aborted+`,"checked":`+strconv.FormatBool(r.Checked))
	})
}
