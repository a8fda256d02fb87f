package sanity

import (
	"slices"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/internal/store"
)

// readingAt is how far each depth checks a log.
var readingAt = [...]store.Reading{Records: store.Whole, Checksums: store.ChecksumsOnly, Headers: store.HeadersOnly}

// enter notes how far a file was checked.
func (r *report) enter(path string, reading store.Reading) {
	if r.sheet == nil {
		r.sheet = store.Sheet{}
	}
	r.sheet[path] = reading
}

// indexReading returns how far an index was compared with its log, which may be nil.
func (r *report) indexReading(index, log *logdir.Entry) store.Reading {
	var ofLog []finding.Finding
	for _, f := range r.findings {
		if log != nil && f.File == log.Path {
			ofLog = append(ofLog, *f)
		}
	}
	return store.IndexReading(index, log, ofLog)
}

// indexesBeside notes that a log was checked without the indexes that it has.
func (p *partitionCheck) indexesBeside(log *logdir.Entry) {
	segment := p.p.SegmentOfNamed(log)
	unnamed := func(e *logdir.Entry) bool { return !p.c.store.IsNamed(e) }
	if !slices.ContainsFunc(segment.Indexes(), unnamed) {
		return
	}
	if p.report.sheet[log.Path] != store.Whole { // the depth must not hide this
		p.c.store.Account().Add(log.Path, p.report.sheet[log.Path])
	}
	p.report.enter(log.Path, store.NotNamed)
}

// settle enters all files of a finished unit into the account of the run.
func (c *checker) settle(r *unitResult) {
	if c.surveying {
		return
	}
	for _, f := range r.report.findings {
		if f.Code.Unchecked() {
			r.report.enter(f.File, store.Unreadable)
		}
	}
	account := c.store.Account()
	switch {
	case r.stopped:
		account.Settle(nil, r.report.sheet, store.NotRead)
	case r.dir != nil:
		r.report.enterMarkers(r.dir)
		account.Settle(r.dir.Files(), r.report.sheet, store.NotRead)
	case r.file != nil:
		account.Settle([]logdir.Entry{*r.file}, r.report.sheet, store.NotRead)
	case r.partition != nil:
		r.partition.enterUnused()
		r.partition.enterOrphans()
		c.store.Settle(r.partition.p, r.report.sheet, store.NotRead)
	default:
		account.Settle(nil, r.report.sheet, store.NotRead)
	}
}

// enterMarkers enters the files of a log dir whose content doesn't matter to a start.
func (r *report) enterMarkers(d *logdir.Dir) {
	for _, e := range []*logdir.Entry{d.Lock, d.CleanShutdown} {
		if e != nil {
			r.enterUnlessRead(e, store.Whole)
		}
	}
	for i := range d.Other {
		if e := &d.Other[i]; e.File.Kind != logdir.KindUnknown {
			r.enterUnlessRead(e, store.NotNeeded)
		}
	}
}

func (r *report) enterUnlessRead(e *logdir.Entry, reading store.Reading) {
	if _, read := r.sheet[e.Path]; !read {
		r.enter(e.Path, reading)
	}
}

// enterUnused enters the files that a broker doesn't load: misnamed ones, and those that
// complete .swap files replace.
func (p *partitionCheck) enterUnused() {
	for i := range p.p.Other {
		if e := &p.p.Other[i]; e.File.Kind != logdir.KindUnknown {
			p.report.enterUnlessRead(e, store.NotNeeded)
		}
	}
	for i := range p.replaced {
		p.report.enterUnlessRead(&p.replaced[i], store.NotNeeded)
	}
}

// enterOrphans enters the indexes without a log, and a partition that has no log at all.
func (p *partitionCheck) enterOrphans() {
	reported := map[string]bool{}
	for _, f := range p.report.findings {
		if f.Code == finding.FileOrphan {
			reported[f.File] = true
		}
	}
	for i := range p.p.Segments {
		segment := &p.p.Segments[i]
		if segment.Log != nil {
			continue
		}
		reading := store.OrphanReading(p.p, segment)
		for _, e := range segment.Indexes() {
			if reading == store.LogAbsent && !reported[e.Path] { // another finding reports the loss
				p.report.enterUnlessRead(e, store.IndexAlone)
			} else {
				p.report.enterUnlessRead(e, reading)
			}
		}
	}
	if store.LacksSegments(p.p) {
		p.report.enter(p.p.Path, store.NoLog)
	}
}
