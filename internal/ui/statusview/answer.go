package statusview

// This file words the answer to "start?". It is one short statement, and each remark on it has its own line below.

import (
	"cmp"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/outage/facts"
	"github.com/kafsck/kafsck/internal/ui"
	"github.com/kafsck/kafsck/internal/ui/paint"
)

// start returns the answer. It is "no" if startup would fail or lose records permanently, and "not yet" (facts.Later) if
// another step must come first.
func (v statusView) start() []string {
	reason := v.ShortReason
	if v.Reason != nil {
		reason = cmp.Or(reason, *v.Reason) // a bundle only stores the long one
	}
	switch {
	case v.Start == facts.Yes:
		return v.yes()
	case v.NotApplicable() && v.PackedWhileRunning:
		return v.answer(paint.Bold, "not applicable: an archive of a running broker lacks the newest records")
	case v.NotApplicable():
		return v.answer(paint.Bold, "not applicable: these files aren't in a broker's log dir")
	case v.OnlyRunning: // the only reason is that the broker is already running, which is no cause for alarm
		return v.answer(paint.Bold, "no: "+reason, "To monitor a running broker, use kafsck sanity-check")
	case v.Start == facts.No:
		return v.answer(paint.Red, "no: "+reason, v.PlainRestart)
	default:
		return v.answer(paint.Yellow, "not yet: "+reason, v.PlainRestart)
	}
}

func (v statusView) answer(how paint.Style, statement string, remarks ...string) []string {
	lines := v.highlighted(how, "start?", statement)
	for _, remark := range remarks {
		lines = append(lines, ui.Labelled("", remark, v.p.Width())...)
	}
	return lines
}

// yes is only green if it has no limits. What retention may delete is among the risks, which a yes always shows.
func (v statusView) yes() []string {
	limits := v.limitsOfYes()
	switch {
	case v.Running != nil && v.Stopped != nil:
		return v.answer(paint.Bold, "yes, but only "+v.nodes(v.Stopped), append(limits, "Already running: "+v.nodes(v.Running))...)
	case v.Unchosen > 0:
		return v.answer(paint.Bold, "yes, for the selected partitions", limits...)
	case limits != nil, v.Expiring.Partitions > 0:
		return v.answer(paint.Bold, "yes", limits...)
	}
	return v.answer(paint.Green, "yes")
}

// nodes returns words such as "brokers 1 and 2".
func (v statusView) nodes(ids []int32) string {
	var numbers []string
	for _, id := range ids {
		numbers = append(numbers, text.Int(id))
	}
	return text.Plural(len(ids), v.nodeKind()) + " " + text.List(numbers, "and")
}

// limitsOfYes says what a yes doesn't cover.
func (v statusView) limitsOfYes() (limits []string) {
	if v.Unchosen > 0 {
		limits = append(limits, "Not checked: "+text.Count(v.Unchosen, "other partition"))
	}
	if !v.Full {
		limits = append(limits, "This was only a quick check")
	}
	if v.Unchosen == 0 && v.Searched && !v.p.FromArchive { // the log dirs were found below the given path
		limits = append(limits, "The broker's log.dirs must name the "+text.Plural(len(v.LogDirs), "log dir")+" above, not a parent")
	}
	if v.Truncated > 0 {
		limits = append(limits, "Startup removes the .deleted segments of "+text.Count(v.Truncated, "partition")+
			". If you need them, see kafsck explain "+string(finding.SegmentsTruncated))
	}
	if len(v.Assumed) > 0 { // the operator has declared these partitions complete with --assume-complete
		limits = append(limits, "This assumes that no other replica has more records of "+text.Count(len(v.Assumed), "partition"))
	}
	return limits
}
