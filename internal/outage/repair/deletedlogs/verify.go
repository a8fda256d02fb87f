package deletedlogs

import (
	"context"
	"io"
	"path/filepath"

	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// A log may have been damaged before it was deleted, and that may even be why somebody deleted it. If startup rebuilds the
// indexes of such a log, it also truncates the log at the damage, or fails. The package logcheck decides what damage is.

// verification is how far a copy has been searched for damage.
type verification struct {
	// size is that of the copy at the last search.
	size int64
	// position and nextOffset follow the last intact batch.
	position, nextOffset int64
}

// verify searches what is new in a copy in its place, and sets IsDamaged. It keeps up with the copying, because a container
// leaves no time to read a whole log at shutdown.
func (r *rescue) verify(ctx context.Context, log *followedLog) error {
	done := &log.verified
	if log.Reason != InPlace || log.IsDamaged || log.Size == done.size {
		return nil
	}
	segment := r.segmentOf(log.source)
	walk := logcheck.NewWalk(ctx, logcheck.Log{Segment: segment, Reader: sparseCopy{log.copy, log.source, log.Size}, Size: log.Size, From: done.position})
	walk.ResumeAfter(done.nextOffset - 1)
	for step, err := range walk.Steps() {
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case err != nil:
			return err
		case step.Finding == nil && step.InPlace():
			done.position = step.Batch.EndPosition()
			done.nextOffset = walk.Last() + 1
		case !log.mayBeUnfinished(segment, step.Finding):
			log.IsDamaged = true
			log.isDurable = false // as for a new copy, the operator then gets new instructions
			return nil
		}
	}
	done.size = log.Size
	return nil
}

// segmentOf takes the range of a log's offsets from the broker's open files, because its neighbours may be deleted too.
func (r *rescue) segmentOf(s *source) logcheck.Segment {
	name := logdir.ParseName(filepath.Base(s.Place))
	return logcheck.Segment{File: s.Place, Base: name.BaseOffset, Next: r.open.NextBaseOffset(s.DeletedLog)}
}

// mayBeUnfinished reports whether a finding is about an end that the broker, or the copying, has yet to complete.
func (log *followedLog) mayBeUnfinished(segment logcheck.Segment, f *finding.Finding) bool {
	if f == nil || !f.Code.IsTail() {
		return false
	}
	isNewest := segment.Next < 0
	return isNewest || log.hasNews()
}

// sparseCopy lets a scan skip the holes of a preallocated log, which the copy has where its source does.
type sparseCopy struct {
	io.ReaderAt
	source *source
	size   int64
}

// NextData is as recordbatch.NewScanner describes it.
func (c sparseCopy) NextData(position int64) (int64, error) {
	return c.source.nextData(position, c.size), nil
}
