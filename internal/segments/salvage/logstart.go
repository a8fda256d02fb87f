package salvage

import (
	"fmt"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
)

// This file decides what becomes of the records that only the leader epochs show as deleted. A fixture is meant for other
// people, and leaves them out. Any other result may be the last copy, so it keeps them. The checkpoints of the result then lack
// the partition, as if they had lost it, so that kafsck status asks about these records before a broker serves them.

// suggestedStart is the log start offset that the leader epochs of a source show.
type suggestedStart struct {
	situation.SuggestedStart
	source *logdir.Partition
	// isLost is false for a copy or a new partition, which never had a checkpoint, and for records that have expired anyway.
	isLost bool
}

// suggestStart returns the latest start that the sources suggest after the job's LogStart, or nil.
func (j *Job) suggestStart(sources []*logdir.Partition) (latest *suggestedStart) {
	for _, p := range sources {
		start := j.store.SuggestedLogStart(p)
		if start != nil && start.Offset > j.LogStart && (latest == nil || start.Offset > latest.Offset) {
			latest = &suggestedStart{SuggestedStart: *start, source: p, isLost: j.store.LostLogStart(p) != nil}
		}
	}
	return latest
}

// doubt returns the error with which all readers report a lost log start, or nil.
func (s *suggestedStart) doubt() error {
	if !s.isLost {
		return nil
	}
	return store.LostLogStartError{Partition: s.source, Offset: s.Offset}
}

// hasLostStart reports whether nobody has decided yet whether the first records of the result are deleted. A start that
// another replica proves settles that.
func (j *Job) hasLostStart() bool {
	s := j.suggestedStart
	return s != nil && !s.Remote && j.LogStart <= 0
}

// revivesDeleted reports whether the result would bring deleted records into another log dir, where nothing hides them.
func (j *Job) revivesDeleted() bool {
	s := j.suggestedStart
	if j.Fit == nil || logdir.Same(j.Fit.Path, s.source.Path) {
		return false
	}
	isCopy := !situation.IsInUse(s.source.LogDir())
	isCopyOrNew := isCopy || j.store.LogStartLostAtStartup(s.source) != nil
	return s.isLost || isCopyOrNew && j.hasLostStart() && j.Fit.logStart < s.Offset
}

// heedSuggestedStarts applies the suggested starts to the results, and says how. It drops the jobs that would revive deleted
// records.
func (n *session) heedSuggestedStarts() {
	n.jobs = slices.DeleteFunc(n.jobs, func(j *Job) (isRefused bool) {
		s := j.suggestedStart
		if s == nil || s.Remote {
			return false
		}
		records := fmt.Sprintf("the records of %s before offset %d, which its leader epochs show as deleted", j.Name, s.Offset)
		switch {
		case n.makesFixture():
			j.LogStart = s.Offset
			n.listener.Note("note: the result leaves out %s", records)
		case j.revivesDeleted():
			n.listener.ReportIfError(fmt.Errorf("%s: not salvaged, because nothing in %s would hide its deleted records. "+
				"Decide about them first with kafsck repair, either in the source's log dir or in a result without --for", s.source.Path, n.For))
			return true
		case j.Fit == nil && j.hasLostStart():
			n.listener.Note("note: the result keeps %s. Before you start a broker on it, run kafsck status on it, which asks whether to hide them", records)
		case j.Fit == nil, !s.isLost:
			n.listener.Note("note: nothing in the result hides %s", records)
		}
		return false
	})
}
