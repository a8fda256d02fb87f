package sanity

import (
	"github.com/kafsck/kafsck/internal/broker/startup"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
)

// start checks with the model of a broker whether the partition loads. A failed
// load is an error, even if the check of the files finds none.
func (p *partitionCheck) start() {
	if !p.c.onDisk || p.env.live || p.env.marker == logdir.Delete || p.env.marker == logdir.Stray || !p.walking {
		return
	}
	o := p.c.store.Start(p.p)
	o.Brief = true
	plan, err := startup.Partition(p.ctx, p.p, o)
	if err != nil || plan.Failure == nil {
		return // unreadable files are reported where they were read
	}
	fails := plan.Failure
	broker := "the partition does not load, so the broker does not start"
	if plan.Failed() {
		broker = "the partition does not load: the broker takes the log dir offline"
	}
	for _, f := range p.report.findings {
		switch {
		case f.File != fails.File:
		case f.Severity == finding.Error:
			return
		case f.Severity == finding.Warning && f.Position == fails.Position:
			f.Severity, f.Broker = finding.Error, broker+": "+fails.Error()
			return
		}
	}
	code, ok := finding.ParseCode(fails.Reason)
	if !ok {
		code = finding.LoadFails
	}
	f := finding.At(code, fails.File)
	f.Severity, f.Position, f.Message, f.Broker = finding.Error, fails.Position, fails.Error(), broker
	p.report.add(f)
}
