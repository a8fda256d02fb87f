package startup

import (
	"errors"
	"math"
	"strings"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/kafka/broker/logsegment"
	"github.com/kafsck/kafsck/recordbatch"
)

// The methods in this file record what the simulated broker does with each file.
//
// l.logs has one decision for each .log, by its origin; p always stands for such a decision. p.escalate sets the action
// and its reason, unless p already has an action that comes later in this list:
//
//	Keep, Recover, RebuildIndex, Rename, Split, Truncate, Empty, Remove, Delete
//
// Remove is for a file that isn't part of the log, or no longer, whereas Delete is for a segment of the log.

// recordDecision records what happens to a file that isn't a log. If the caller has left Lost or Position unset, they
// get the values that mean "none".
func (l *load) recordDecision(d Decision) {
	if d.Lost == (Loss{}) {
		d.Lost = NoLoss()
	}
	if d.Position == 0 {
		d.Position = -1
	}
	l.prediction.Decisions = append(l.prediction.Decisions, d)
}

// removeFile deletes a file.
func (l *load) removeFile(name, reason string) {
	f := l.dir.files[name]
	if f == nil {
		return
	}
	l.dir.remove(name)
	if f.origin == "" {
		return // the simulated broker created it, so nothing on disk is affected
	}
	if p := l.logs[f.origin]; p != nil {
		p.escalate(Remove, reason)
		return
	}
	l.recordDecision(Decision{File: l.dir.abs(f.origin), BaseOffset: l.baseOf(name), Action: Remove,
		SizeBefore: f.size, Reason: reason})
}

// baseOf returns the offset in a file's name, or −1 if there is none.
func (l *load) baseOf(name string) int64 {
	if base, thrown := offsetOf(name); thrown == nil {
		return base
	}
	return -1
}

// renameFile renames a file. If there is another file with the new name, it is
// replaced.
func (l *load) renameFile(from, to, reason string) error {
	f := l.dir.files[from]
	if old := l.dir.files[to]; old != nil {
		if p := l.logs[old.origin]; p != nil {
			// Find the end of the new log. Only the old log's records from that offset on (p.lostFrom) count as lost:
			// if the old log has 100 to 199 and the new one ends at 149, the loss is 150 to 199.
			s := &segment{l: l, log: f}
			end := int64(math.MinInt64)
			err := s.walk(0, f.size, func(_ *logsegment.Headers, b *recordbatch.Batch) (bool, error) {
				end = max(end, b.LastOffset()+1)
				return true, nil
			})
			var thrown *indexfile.KafkaError // ignored, because a real broker doesn't read the log here
			if err != nil && !errors.As(err, &thrown) {
				return err
			}
			p.escalate(Remove, reasonReplaced)
			p.lostFrom = end
			p.Text = "replaced by " + from
		}
	}
	l.dir.rename(from, to)
	if p := l.logs[f.origin]; p != nil {
		p.escalate(Rename, reason)
	} else if f.origin != "" {
		l.recordDecision(Decision{File: l.dir.abs(f.origin), BaseOffset: l.baseOf(from), Action: Rename,
			SizeBefore: f.size, SizeAfter: f.size, Reason: reason})
	}
	return nil
}

// removeReplaced deletes a file because a .swap file replaces it. by is the name of that .swap file, and swapEnd the
// offset after its last record. Only records from there on count as lost.
func (l *load) removeReplaced(name, by string, swapEnd int64) {
	f := l.dir.files[name]
	l.removeFile(name, reasonReplaced)
	if p := l.logs[f.origin]; p != nil {
		p.lostFrom = swapEnd
		p.Text = "replaced by " + by
	}
}

// recordReplaced is like removeReplaced, but leaves the file in the model. It is for releases before 3.0, which rename
// the replaced segment's files to .deleted.
func (l *load) recordReplaced(s *segment, by string, swapEnd int64) {
	if p := l.logs[s.log.origin]; p != nil {
		p.escalate(Remove, reasonReplaced)
		p.lostFrom = swapEnd
		p.Text = "replaced by " + by
	}
}

// recordRecovery records the result of a segment's recovery. reason says why the broker recovered the segment.
func (l *load) recordRecovery(s *segment, r *logsegment.Result, reason string) {
	p := l.logs[s.log.origin]
	if p == nil {
		return
	}
	p.BatchesRead = r.Batches
	p.Unflushed = p.Unflushed || reason == reasonUnflushed
	switch {
	case r.Failure != nil: // the caller handles the exception
	case r.Truncated() > 0:
		const reasonPending = "" // a later scan of the truncated bytes fills it in
		p.escalate(Truncate, reasonPending)
		// The log may be a piece of a file that the broker has split.
		p.Position = s.log.from + r.ValidBytes
		p.next = r.NextOffset // the loss is counted from this offset on
		if r.Caught != nil {
			p.Text = r.Caught.Error()
		}
		// This exception comes from a commit or abort marker that can't be decoded.
		if r.Caught != nil && strings.HasSuffix(r.Caught.Class, ".InvalidRecordException") {
			p.Reason = "control-malformed"
		}
	case reason != reasonUnflushed && reason != reasonSwap:
		// Neither an unclean shutdown nor a .swap file caused the recovery, so a missing or bad index did.
		p.escalate(RebuildIndex, reason)
	default:
		p.escalate(Recover, reason)
	}
}

// recordEmptied records an exception that makes the loader drop the whole content of
// a segment.
func (l *load) recordEmptied(s *segment, caught *Failure) {
	if p := l.logs[s.log.origin]; p != nil {
		p.escalate(Empty, "offset-not-increasing")
		p.Position = caught.Position
		p.Text = caught.Error()
	}
}

func (l *load) recordDeleted(s *segment, reason string) {
	if p := l.logs[s.log.origin]; p != nil {
		p.escalate(Delete, reason)
	}
}

// recordSplit records that the broker splits a segment whose offsets are too far above its base offset. The
// recorded position is where the first piece ends.
func (l *load) recordSplit(s *segment, pieces []piece) {
	if p := l.logs[s.log.origin]; p != nil {
		p.escalate(Split, "offset-overflow")
		p.Position = s.log.from + pieces[0].to
		p.Text = ""
	}
}
