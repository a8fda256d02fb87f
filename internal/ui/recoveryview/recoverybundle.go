package recoveryview

import (
	"encoding/json"
	"fmt"
	"path"
	"strings"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/inspect/bundle"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/outage/status"
	"github.com/kafsck/kafsck/internal/ui"
)

// A support bundle has no logs, so kafsck recovery can't compute a forecast from it. This file prints the one that the
// bundle stores.

// storedForecast is one of those lines. Depending on its Type, it describes a log dir, what startup does to one file (a
// decision), or a partition.
type storedForecast struct {
	Type, Path, Partition, File, Action, Reason, Message string
	Clean                                                bool
	Partitions                                           int
	Failure                                              *struct{ Class, Message string }
	Findings                                             []status.FindingObject

	// AfterStart is what the broker does after loading the logs: it deletes or truncates one, or renames it to -stray.
	AfterStart  []facts.AfterStart
	Lost        struct{ Records, Bytes int64 } // removed by startup
	AlreadyLost struct{ Records, Bytes int64 } // missing before startup
	PastLogEnd  struct{ Records, Bytes int64 } // kept in the newest segment, but no consumer can fetch them
}

// bundleRecovery writes the text of a stored forecast. A partition's decisions are stored before its summary, but
// printed below it, so they wait in the field decisions.
type bundleRecovery struct {
	p              *ui.Printer
	all            bool
	decisions      []string
	affected, fine int // the numbers of partitions with and without problems
}

// RecoveryOfBundle shows the forecast that a bundle has stored. all also lists the
// partitions that lose nothing.
func RecoveryOfBundle(p *ui.Printer, b *bundle.Opened, all bool) error {
	r := &bundleRecovery{p: p, all: all}
	result, err := b.Recovery(func(line json.RawMessage) {
		if p.JSON() {
			p.Object(line)
			return
		}
		var o storedForecast
		p.ReportIfError(json.Unmarshal(line, &o))
		r.object(&o)
	})
	p.Record(result)
	if err == nil && !p.JSON() {
		p.Line("\ntotal: %s with problems at startup, %d without", text.Count(r.affected, "partition"), r.fine)
		p.Fit("To see damage that startup doesn't notice, run kafsck status on the bundle.")
		p.Line("")
		p.Next(bundle.AfterRecovery(result))
	}
	return err
}

func (r *bundleRecovery) object(o *storedForecast) {
	switch o.Type {
	case "recovery-log-dir":
		stop := "after an unclean shutdown"
		if o.Clean {
			stop = "after a clean shutdown"
		}
		r.p.Wrap("", "  ", fmt.Sprintf("log dir with %s, %s", text.Count(o.Partitions, "partition"), stop))
		r.details(o.problems())
	case "recovery-decision":
		if o.Lost.Bytes > 0 || r.all {
			line := fmt.Sprintf("the broker would %s %s: %s", o.Action, path.Base(o.File), reasonText(o.Reason))
			if r.all && o.Message != "" {
				line += " (" + exceptionLine(o.Message) + ")"
			}
			r.decisions = append(r.decisions, line)
		}
	case "recovery-summary":
		r.partition(o)
		r.decisions = nil
	}
}

func (r *bundleRecovery) partition(o *storedForecast) {
	problems := o.problems()
	if len(problems) > 0 {
		r.affected++
	} else {
		r.fine++
		if !r.all {
			return
		}
		problems = []string{"nothing would be lost"}
	}
	r.p.Lines("")
	r.p.Wrap("", "  ", o.Partition+": "+strings.Join(problems, "; "))
	r.details(r.decisions)
}

func (r *bundleRecovery) details(lines []string) {
	for _, line := range lines {
		r.p.Wrap("  ", "    ", line)
	}
}

// problems says what is wrong with a log dir or a partition, the worst first.
func (o *storedForecast) problems() (list []string) {
	if o.Failure != nil {
		list = append(list, "it can't be loaded: "+exceptionLine(o.Failure.Class+": "+o.Failure.Message))
	}
	if o.Lost.Bytes > 0 {
		list = append(list, fmt.Sprintf("startup would lose %s (%s)", text.Count(o.Lost.Records, "record"), text.Size(o.Lost.Bytes)))
	}
	if n := o.AlreadyLost.Records; n > 0 {
		list = append(list, missingText(n, false))
	}
	if n := o.PastLogEnd.Records; n > 0 {
		list = append(list, "after the log end: "+text.Count(n, "record"))
	}
	for _, after := range o.AfterStart {
		list = append(list, "after startup: "+after.Action)
	}
	for _, f := range o.Findings {
		list = append(list, fmt.Sprintf("%s (%s)", f.Message, f.Code))
	}
	return list
}
