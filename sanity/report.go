package sanity

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/kafsck/kafsck/internal/base/stream/readonly"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// report collects the findings of one unit of work: a file, a partition, or a log dir's own files. A finding describes
// a fault.
type report struct {
	findings []*finding.Finding
	summary  Summary
	// nested means that the findings move on to another report, which completes their messages.
	nested bool
	// places caches the places of findings[:placed], for has.
	places map[place]bool
	placed int
}

// place is what makes two findings the same one.
type place struct {
	code     finding.Code
	file     string
	position int64
}

func placeOf(f *finding.Finding) place { return place{f.Code, f.File, f.Position} }

// has reports whether there is a finding with the code, the file and the position of f.
func (r *report) has(f *finding.Finding) bool {
	if r.placed == 0 {
		r.places = make(map[place]bool)
	}
	for _, added := range r.findings[r.placed:] {
		r.places[placeOf(added)] = true
	}
	r.placed = len(r.findings)
	return r.places[placeOf(f)]
}

func (r *report) add(f finding.Finding) *finding.Finding {
	p := &f
	r.findings = append(r.findings, p)
	return p
}

// drop removes findings.
func (r *report) drop(gone func(*finding.Finding) bool) {
	r.findings = slices.DeleteFunc(r.findings, gone)
	r.placed = 0 // invalidates r.places
}

// noPosition is the position of a finding about a whole file.
const noPosition = -1

// unreadable reports that a file or a part of it could not be checked, unless a running broker has deleted it.
func (r *report) unreadable(file string, position int64, err error) {
	if readonly.IsInterruption(err) {
		return // nothing is wrong with the file: the run was interrupted
	}
	if logdir.IsDeletedByBroker(err) {
		return
	}
	f := finding.At(finding.IOError, file)
	f.Position = position
	if p, ok := errors.AsType[*fs.PathError](err); ok {
		err = fmt.Errorf("%s: %w", p.Op, p.Err)
	}
	f.Message = err.Error()
	if readHasFailed := !errors.Is(err, logdir.ErrInnerLogDir); readHasFailed {
		f.Broker += "; if the broker can't read this file either, the log dir goes offline"
	}
	// This is no I/O error: the file isn't in Kafka's format for a known reason, such as encryption by a tiered
	// storage plugin.
	if why, ok := errors.AsType[logdir.TransformedError](err); ok {
		f = finding.At(finding.Unsupported, file)
		f.Message = why.Error()
	}
	r.add(f)
}

// wasRead reports whether err is nil. If it isn't, it reports the file as unreadable.
func (r *report) wasRead(file string, err error) bool {
	if err != nil {
		r.unreadable(file, noPosition, err)
	}
	return err == nil
}

// hasProblems reports whether there is a finding above info.
func (r *report) hasProblems() bool {
	return slices.ContainsFunc(r.findings, func(f *finding.Finding) bool { return f.Severity > finding.Info })
}

// finish sorts the findings by file, position, slot and code, counts them, and returns them. Call it once.
func (r *report) finish() []*finding.Finding {
	slices.SortStableFunc(r.findings, func(a, b *finding.Finding) int {
		return cmp.Or(cmp.Compare(a.File, b.File), cmp.Compare(a.Position, b.Position),
			cmp.Compare(a.Slot, b.Slot), cmp.Compare(a.Code, b.Code))
	})
	if r.nested {
		return r.findings
	}
	for _, f := range r.findings {
		// If a finding stands for several faults, its message describes the first. Others appends how many more
		// there are. For index entries, FirstMessage keeps the plain message, to be quoted as an example.
		if f.Slot >= 0 && f.Count() > 1 {
			f.Detail.FirstMessage = f.Message
		}
		f.Message += finding.Others(f)
		r.summary.Count(f)
	}
	return r.findings
}

// combiner combines a series, which is consecutive faults with the same code in one file, into one finding, so that a
// thousand wrong index entries in a row are reported once. A file gets at most finding.MostOfCode findings of each
// code. Any further faults are added to the last of them.
type combiner struct {
	report *report
	open   map[finding.Code]*finding.Finding // the finding of each series that hasn't ended yet
	counts map[finding.Code]int              // how many findings each code has
	last   map[finding.Code]*finding.Finding // the latest finding of each code, even if its series has ended
}

func newCombiner(r *report) *combiner {
	return &combiner{report: r, open: map[finding.Code]*finding.Finding{}, counts: map[finding.Code]int{}, last: map[finding.Code]*finding.Finding{}}
}

// add reports a fault, or adds it to the finding that it extends.
func (d *combiner) add(f finding.Finding) *finding.Finding {
	if earlier := d.findingToExtend(f.Code); earlier != nil {
		earlier.Extend(&f)
		d.open[f.Code] = earlier
		return earlier
	}
	p := d.report.add(f)
	d.open[f.Code], d.last[f.Code] = p, p
	d.counts[f.Code]++
	return p
}

// addSeparately is like add, but the fault doesn't continue a series.
func (d *combiner) addSeparately(f finding.Finding) {
	d.endAllSeries()
	d.add(f)
}

// findingToExtend returns the finding that the next fault with this code extends, or nil.
func (d *combiner) findingToExtend(code finding.Code) *finding.Finding {
	if series := d.open[code]; series != nil {
		return series
	}
	if d.counts[code] >= finding.MostOfCode {
		return d.last[code]
	}
	return nil
}

// once is like add, but always extends the latest finding with this code, even if its series has ended.
func (d *combiner) once(f finding.Finding) *finding.Finding {
	if earlier := d.last[f.Code]; earlier != nil {
		earlier.Extend(&f)
		return earlier
	}
	return d.add(f)
}

// endAllSeries ends all series of faults, because something intact follows them.
func (d *combiner) endAllSeries() {
	if len(d.open) > 0 {
		clear(d.open)
	}
}
