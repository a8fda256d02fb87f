package sanity

import (
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
)

// swapped checks the logs that a broker will put in the place of segments at
// its next start. Their faults will then be the partition's. Each is checked by
// itself; things that may be legal in context (a gap, a transaction that ends
// in another segment) are not reported.
func (p *partitionCheck) swapped() {
	inUse := make(map[int64]bool)
	newest := int64(-1)
	for i := range p.p.Segments {
		if s := &p.p.Segments[i]; s.Log != nil {
			inUse[s.BaseOffset] = true
			newest = max(newest, s.BaseOffset)
		}
	}
	for _, e := range p.p.Swapped() {
		q := newPartitionCheck(p.ctx, p.c, p.p, p.env)
		q.single, q.inner = true, p.inner
		q.trust.partition = thinned
		q.loneLog(&logdir.Segment{BaseOffset: e.File.BaseOffset, Log: &e})
		for _, f := range q.report.findings {
			if f.Severity == finding.Info {
				continue
			}
			if f.Severity == finding.Warning && f.Code.IsTail() && newest > q.last {
				f.Severity = finding.Error // it won't be the newest
			}
			if f.Broker != "" && !f.Code.Unchecked() {
				f.Broker = "replaces the old file at the next start; " + f.Broker
			}
			p.report.findings = append(p.report.findings, f)
		}
		if counts := q.report.summary; inUse[e.File.BaseOffset] {
			p.looked(counts.Bytes) // the segment that it replaces has its batches
		} else {
			p.report.summary.Add(counts)
		}
	}
}
