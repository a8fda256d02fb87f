package rewrite

import (
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/window"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
)

// InQuestion returns the offsets that every check of the new log must read at least: those that the target changes, and
// those at which the replica had a fault. A check adds whatever else it finds changed.
func (l *Log) InQuestion() offsets.Spans {
	t := l.Target
	if t.Changes() && l.dependsOnWholeLog() {
		return window.Whole()
	}
	var changed []offsets.Span
	for _, base := range t.Removes {
		changed = append(changed, window.At(base))
	}
	for _, s := range t.Writes {
		changed = append(changed, offsets.Span{First: s.Base, Last: max(s.Base, s.End()-1)})
	}
	return l.Replica.Faulty().Plus(changed)
}

// dependsOnWholeLog reports whether a change can alter the meaning of distant segments. In a compacted log, a lost record
// may be the reason why the cleaner has removed an earlier one. But the cleaner never sees the end that a crash takes.
func (l *Log) dependsOnWholeLog() bool {
	p := l.Partition
	hasOtherDamage := func(r *survey.Replica) bool { return p.Verdict.Damaged(&r.Copy) && !r.LostEnd() }
	mayMixCompaction := p.Compacted() && slices.ContainsFunc(p.Replicas, hasOtherDamage)
	return mayMixCompaction || l.Target.Omitted != nil || l.Target.BaseCopy != l.Target.Copy || p.Preferred != nil
}
