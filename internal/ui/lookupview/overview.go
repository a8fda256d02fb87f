package lookupview

import (
	"fmt"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/segments/lookup"
	"github.com/kafsck/kafsck/internal/ui"
	"github.com/kafsck/kafsck/internal/ui/page"
)

// overview is the text for several partitions. It has one line for each, followed by the results that need more words.
type overview struct {
	target  string // "" until there is a result
	rows    [][]string
	unusual []partitionResult
}

type partitionResult struct {
	in     *lookup.Partition
	result *lookup.Result
}

func (o *overview) add(in *lookup.Partition, r *lookup.Result) {
	o.target = targetText(r.Target)
	offset := "-"
	if answer, ok := r.Answer(); ok {
		offset = text.Int(answer)
	} else if r.Found != nil && r.Found.HasRecord {
		offset = text.Int(r.Found.Offset)
	}
	if isUnusual(in, r) {
		o.unusual = append(o.unusual, partitionResult{in: in, result: r})
		o.rows = append(o.rows, []string{in.Path, offset, "see below"})
		return
	}
	o.rows = append(o.rows, []string{in.Path, offset, shortResult(in, r)})
}

func (o *overview) addFailure(path string) {
	o.rows = append(o.rows, []string{path, "-", "unknown, because the search failed"})
}

// show prints the lines, and below them the sentences about all paths.
func (o *overview) show(p *ui.Printer, sentences []string) {
	if o.target == "" {
		return
	}
	p.EndBlocks()
	p.Line("%s", o.target)
	p.Columns("", []string{"path", "offset", "result"}, o.rows)
	for _, sentence := range sentences {
		p.Fit("%s", sentence)
	}
	for _, unusual := range o.unusual {
		p.Line("")
		resultText(p, unusual.in, unusual.result)
	}
}

// isUnusual reports whether the offset alone could mislead, because a broker may give another one or files are faulty.
func isUnusual(in *lookup.Partition, r *lookup.Result) bool {
	endsInWrongSegment := r.Why == lookup.NoTimeInside && !in.IsEmpty()
	brokerMayDiffer := page.BrokerAnswer(r) != "" || endsInWrongSegment
	isDamaged := r.HasError() || r.Lost || r.Unverified
	hasWrongIndex := r.IndexesMatchLog != nil && !*r.IndexesMatchLog
	return brokerMayDiffer || isDamaged || hasWrongIndex || len(r.Unread) > 0
}

func shortResult(in *lookup.Partition, r *lookup.Result) string {
	switch special := r.Target.Special; {
	case special == lookup.Earliest, special == lookup.EarliestLocal, special == lookup.Latest:
		return shortBoundary(in, r.Target)
	case r.Found != nil && r.Tiered != nil:
		return "the best match on this disk only"
	case r.Found != nil:
		return shortRecord(in, r.Found)
	case r.Why == lookup.Remote:
		return "in remote storage"
	case in.MayBeInOtherSegment(r):
		return "nothing in this segment"
	case special == lookup.MaxTimestamp:
		return "no record has a timestamp"
	case r.Target.ByTime:
		return "no record at or after that time"
	case r.Why == lookup.BeforeStart && r.Tiered != nil:
		return fmt.Sprintf("no record; the log start offset is %d", r.Tiered.LogStart)
	case r.Why == lookup.BeforeStart:
		return fmt.Sprintf("no record; the log start offset is %d", in.LogStart)
	}
	return fmt.Sprintf("no record; the log end offset is %d", r.LogEnd)
}

// shortBoundary describes the first or the last offset of a log, at which there need not be a record.
func shortBoundary(in *lookup.Partition, target lookup.Target) string {
	mark, hasMark := in.HighWatermark()
	switch {
	case in.Whole != "":
		return "in this segment only"
	case in.IsRemote():
		return "in the uploaded segments only"
	case target.Special == lookup.EarliestLocal:
		return "the local log start offset"
	case target.Special == lookup.Latest && hasMark && mark < target.Offset:
		return fmt.Sprintf("the high watermark was %d", mark)
	}
	return specialMeanings[target.Special]
}

func shortRecord(in *lookup.Partition, f *lookup.Found) string {
	record := "a record"
	switch {
	case !f.HasRecord:
		return foundRecord(f)
	case f.Offset < in.LogStart:
		record = "a deleted record"
	case f.Control:
		record = "a control record"
	case f.Transactional:
		record = statusTexts[f.Status].record
	}
	if f.Timestamp == -1 {
		return record + " without a timestamp"
	}
	return record + " from " + text.Time(f.Timestamp)
}
