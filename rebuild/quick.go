package rebuild

import (
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/sanity"
)

// screen is the first pass of Options.Quick. It returns the segments whose indexes look wrong, and
// adds the others to run.passed, so that their logs are never read.
func (run *partitionRun) screen(segments []logdir.Segment) []logdir.Segment {
	suspects := sanity.Suspects(run.ctx, run.store, run.partition, segments)
	rest := suspects
	for _, s := range segments {
		if len(rest) > 0 && rest[0].BaseOffset == s.BaseOffset {
			run.partition.FS().Expect(2 * s.Log.Stored) // to build the new indexes, and to check the old ones
			rest = rest[1:]
		} else {
			run.passed = append(run.passed, s)
		}
	}
	return suspects
}

// passOver adds the plans of the passed segments below a base offset.
func (run *partitionRun) passOver(base int64) {
	for ; len(run.passed) > 0 && run.passed[0].BaseOffset < base; run.passed = run.passed[1:] {
		s := &run.passed[0]
		plan := &Plan{Log: s.Log.Path, BaseOffset: s.BaseOffset, LogBytes: s.Log.Size, Settings: run.settings, Unread: true}
		run.group = append(run.group, &segment{plan: plan})
	}
}

// check compares the indexes of a segment with its log. If they already look wrong, it uses
// CheckSuspect, because CheckSegment would then read the log twice.
func (run *partitionRun) check(segment *logdir.Segment) (*sanity.Indexes, error) {
	if run.o.quick() || sanity.Suspects(run.ctx, run.store, run.partition, []logdir.Segment{*segment}) != nil {
		return sanity.CheckSuspect(run.ctx, run.store, run.partition, segment)
	}
	return sanity.CheckSegment(run.ctx, run.store, run.partition, segment, 1)
}
