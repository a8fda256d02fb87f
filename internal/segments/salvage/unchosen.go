package salvage

import (
	"bytes"
	"context"
	"math"
	"slices"
	"sort"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// The user may choose only some logs of a partition, by name or with a flag. The result lacks the offsets of the other logs, but
// those aren't lost, and neither are their markers:
//
//	0.log (chosen)   100.log   200.log (chosen)   300.log
//	... a            a COMMIT  a ABORT ... a      COMMIT
//
// The result gets copies of both commit markers, at their own offsets. Otherwise the first transaction would be aborted with the
// second, and the last one would stay open.

// unchosenLog is a log of the partition that the job doesn't read.
type unchosenLog struct {
	offsets.Span // up to the next log
	file         logdir.Entry
}

// findUnchosen returns the logs beside those of the first replica that no replica reads, by offset.
func (j *Job) findUnchosen() (unchosen []unchosenLog) {
	p := j.Replicas[0].listing()
	isWhole := func(r Replica) bool { return r.partition != nil && r.filter == nil }
	if p == nil || slices.ContainsFunc(j.Replicas, isWhole) {
		return nil
	}
	isChosen := map[int64]bool{}
	for i := range j.Replicas {
		for _, base := range j.Replicas[i].bases() {
			isChosen[base] = true
		}
	}
	for _, log := range p.Logs() {
		if base := log.ParsedName.BaseOffset; !isChosen[base] {
			unchosen = append(unchosen, unchosenLog{Span: p.OffsetsOf(base), file: log})
		}
	}
	return unchosen
}

// unchosenIn returns the unchosen logs that begin in a range.
func (j *Job) unchosenIn(span offsets.Span) []unchosenLog {
	rest := j.unchosen[sort.Search(len(j.unchosen), func(i int) bool { return j.unchosen[i].First >= span.First }):]
	return rest[:sort.Search(len(rest), func(i int) bool { return rest[i].First > span.Last })]
}

// beforeUnchosen returns a range up to the first unchosen log in it. The result may be empty.
func (j *Job) beforeUnchosen(span offsets.Span) offsets.Span {
	if logs := j.unchosenIn(span); len(logs) > 0 {
		span.Last = logs[0].First - 1
	}
	return span
}

// separateUnchosen divides a hole between two batches, so that the offsets of each unchosen log are a hole of their own.
func (j *Job) separateUnchosen(h hole) (parts []hole) {
	for _, log := range j.unchosenIn(h.Span) {
		if h.First < log.First {
			parts = append(parts, hole{First: h.First, Last: log.First - 1, damaged: h.damaged, lost: h.lost})
		}
		last := min(log.Last, h.Last)
		parts = append(parts, hole{First: log.First, Last: last, unchosen: true, lost: true})
		h.First = last + 1
	}
	if h.First <= h.Last {
		parts = append(parts, h)
	}
	return parts
}

// endOfChosen returns the offset from which all logs of the partition are unchosen, or math.MaxInt64.
func (j *Job) endOfChosen() int64 {
	end := int64(math.MaxInt64)
	for _, log := range slices.Backward(j.unchosen) {
		if isAdjacent := log.Last == math.MaxInt64 || log.Last == end-1; !isAdjacent {
			break
		}
		end = log.First
	}
	return end
}

// withLaterLogs calls read with a job that also has the unchosen logs after the first chosen one, and with the paths of those logs.
func (j *Job) withLaterLogs(ctx context.Context, read func(wider *Job, added map[string]bool) error) error {
	first := &j.Replicas[0]
	var later []unchosenLog
	if bases := first.bases(); len(bases) > 0 {
		later = j.unchosenIn(offsets.Span{First: bases[0], Last: offsets.All.Last})
	}
	if len(later) == 0 {
		return read(j, nil)
	}
	files, added := slices.Concat(first.files, logdir.Logs(first.segments())), map[string]bool{}
	for _, log := range later {
		files = append(files, log.file)
		added[log.file.Path] = true
	}
	wider := *j
	wider.Replicas = slices.Concat([]Replica{{Path: first.Path, files: files}}, j.Replicas[1:])
	return wider.withOpenFiles(ctx, func(held *Job) error { return read(held, added) })
}

// addUnchosen handles the next batch of an unchosen log. It only matters if it is the marker of an open transaction.
func (n *interruptions) addUnchosen(entry *intact.Entry) error {
	t := n.open[entry.Batch.ProducerID]
	if t == nil || !entry.Batch.IsControl() {
		return nil
	}
	marker := Marker{Transaction: t.current.Transaction, Offset: entry.First, Proved: true, CopiedFrom: entry.Log.Path}
	n.add(entry)
	if t.outcome == "" {
		return nil
	}
	if err := entry.Batch.Load(); err != nil {
		return err
	}
	marker.Outcome, marker.Batch = t.outcome, bytes.Clone(entry.Batch.Data)
	n.copiedMarkers = append(n.copiedMarkers, marker)
	return nil
}

// isNeedless reports whether m is the copy of a marker that would end nothing, because a new marker has ended the transaction before.
func (p *pass) isNeedless(m *Marker) bool {
	producer, _ := p.producers.Producer(m.ProducerID)
	return m.CopiedFrom != "" && !producer.InTransaction()
}

// countUnchosenAtEnd counts the offsets of unchosen logs up to the last marker that was copied after the chosen batches.
func (r *run) countUnchosenAtEnd() {
	last := r.writer.end - 1
	for _, log := range r.job.unchosenIn(offsets.Span{First: r.end, Last: last}) {
		r.report.unchosen(offsets.Span{First: log.First, Last: min(log.Last, last)})
	}
}
