package files

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/leaderepoch"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
)

// planEpochs plans a new leader-epoch-checkpoint if the file is damaged or gone, or if the repair changes the replica's
// log. Kafka uses that file to find where a follower must truncate, so it has to match the log.
func (pl *planner) planEpochs() {
	p, r := pl.p, pl.r
	own := r.Listing.Epochs()
	// blamesFile selects the findings that say that the file is faulty, or lacks the epochs of remote segments.
	blamesFile := func(f *finding.Finding) bool {
		spoils := f.Code.Class() == finding.BadCheckpoint || f.Code == finding.RemoteUnreachable
		return spoils && filepath.Base(f.File) == logdir.KindLeaderEpochCheckpoint.String()
	}
	// If the file is missing, r.Epochs were collected from the batches. Without any, the log needs no such file.
	gone := own.Absent() && len(r.Epochs) > 0
	// Without epochs, nothing shows whether a log start offset past the end of the log is right.
	startIsUndecided := r.LogStart > p.Verdict.LogStart && len(r.Listing.ValidEpochs()) == 0
	keepsRecords := startIsUndecided && pl.in.IgnoreLogStart && len(r.Epochs) > 0
	faulty := gone || keepsRecords || r.Found(blamesFile)
	if !faulty && !pl.in.Rewritten {
		return
	}
	// An epoch may begin in the lost offsets that the operator is asked to download, and a later repair would keep a wrong start.
	if awaitsDownload := pl.in.Undecided && !pl.in.Rewritten && pl.in.Log.Terms.Remote.Hidden != nil; awaitsDownload {
		pl.out.Handled.Mark(r, blamesFile)
		return
	}
	history := r.Epochs
	start, end := pl.rangeAfterRepair()
	// The chosen history only applies if the resulting log has no records that diverge from it. If the replica diverges
	// at 80, the history fits a log that ends at 70, but fits one that ends at 100 only if the repair drops the old
	// records from 80 on.
	dropsTail := pl.in.Rewritten && !pl.in.Log.Target.KeepsTail()
	followsHistory := r.DivergesAt >= end || dropsTail
	if shared := pl.in.Log.Terms.Epochs; len(shared) > 0 && followsHistory {
		history = shared.After(history)
	}
	if remote := pl.in.Log.Terms.Remote; remote.Tiered() {
		history = remote.Extend(history)
		switch orphans := remote.Before(history); {
		case orphans == nil:
			start = p.Verdict.LogStart
		case pl.in.Log.Terms.LossAccepted:
			if len(history) > 0 { // the remote offsets that it covers stay
				start = min(start, history[0].StartOffset)
			}
			pl.giveUpRemote(orphans.Intersect(offsets.Between(0, start)), start)
		default:
			return // the operator must supply the epochs of the remote segments
		}
	} else if r.LostStart != nil {
		// Only the start of the first epoch still shows the deletion, so the epochs of the deleted batches stay out.
		start = max(start, r.LostStart.Offset)
	}
	pl.out.Handled.Mark(r, blamesFile)
	name := logdir.KindLeaderEpochCheckpoint.String()
	// Epochs from the batches would begin below that offset, and so would make a purged log look like a restored backup.
	if startIsUndecided && !pl.in.IgnoreLogStart && !pl.in.Rewritten {
		if !own.Absent() {
			pl.write(planned.Rebuild, name, statefile.AppendLeaderEpochs(nil, nil), "replace leader-epoch-checkpoint by one without entries")
		}
		return
	}
	epochs := leaderepoch.NewCache(history)
	// Drop the epochs before the first offset that is still readable. The log start
	// chosen from all copies caps the replica's own, whose checkpoint may be wrong. For example, if all logs end at
	// 200, this checkpoint says 900 and the others say 120, the epochs are kept from 120 on.
	logStart := min(r.LogStart, p.Verdict.LogStart)
	if end < logStart {
		epochs.KeepOnlyStart(logStart)
	} else {
		// Keep an epoch that begins exactly at the log end. It has no batches, but still shows where the others
		// diverge.
		epochs.TruncateFromEnd(end + 1)
		firstReadable := max(start, logStart)
		epochs.TruncateFromStart(min(firstReadable, end))
	}
	content := statefile.AppendLeaderEpochs(nil, epochs.Entries)
	if faulty {
		pl.write(planned.Rebuild, name, content, "rebuild leader-epoch-checkpoint")
	} else if !slices.Equal(epochs.Entries, own.Value.Entries) {
		pl.setFile(name, content, nil) // as a part of rewriting the log
	}
}

// rangeAfterRepair returns the first offset and the end offset that the replica's log will have after the repair.
func (pl *planner) rangeAfterRepair() (start, end int64) {
	r, target := pl.r, pl.in.Log.Target
	if !pl.in.Rewritten {
		return r.Start(), r.HighestKnownEnd()
	}
	if target.Omitted != nil {
		return target.Start(), target.End
	}
	start = r.Start()
	if len(target.Pieces) > 0 {
		start = min(start, target.Pieces[0].First) // the new log may begin below the old one
	}
	// Never start below the first segment, even if that is empty, because a later check would take an epoch that begins
	// before that segment as proof that an earlier segment was lost.
	return max(start, target.Start()), target.End
}

// giveUpRemote moves the log start past the orphans, because the history doesn't reach further back.
func (pl *planner) giveUpRemote(orphans offsets.Spans, start int64) {
	if orphans == nil {
		return
	}
	pl.out.GivenUp = orphans
	pl.out.RaisedLogStart = start
	cost := fmt.Sprintf("makes Kafka delete %s of %s from remote storage", orphans, pl.p.Name)
	pl.out.Steps = append(pl.out.Steps, &planned.Step{Kind: planned.WriteCheckpoint, Text: fmt.Sprintf("set the log start to %d, which %s", start, cost), Cost: cost})
}
