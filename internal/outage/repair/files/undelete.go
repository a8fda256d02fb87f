package files

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/kafka/broker/leaderepoch"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
	"github.com/kafsck/kafsck/internal/outage/repair/rewrite"
	"github.com/kafsck/kafsck/recordbatch"
)

// HasDeletedRecords reports whether the segments of a replica still have records below its checkpointed log start offset.
func HasDeletedRecords(r *survey.Replica) bool {
	present := r.PresentOffsets()
	return present != nil && present[0].First < r.LogStart
}

// BackupHasDeletedRecords reports whether a replica's directory is gone, and a backup has records below its checkpointed
// log start offset.
func BackupHasDeletedRecords(p *survey.Partition) bool {
	return slices.ContainsFunc(p.Local(), func(r *survey.Replica) bool { return r.DirectoryMissing() && firstInBackups(p) < r.LogStart })
}

// firstInBackups returns the lowest offset that any backup has, or math.MaxInt64.
func firstInBackups(p *survey.Partition) int64 {
	first := int64(math.MaxInt64)
	for _, r := range p.Replicas {
		if present := r.PresentOffsets(); r.Backup && present != nil {
			first = min(first, present[0].First)
		}
	}
	return first
}

// Undelete plans to move the log start offset of a replica back to its first segment, in the checkpoint and in the leader
// epochs. If its directory is gone, the backups take the place of that segment. It changes no log.
func Undelete(ctx context.Context, l *rewrite.Log, isTiered bool) (Result, error) {
	r := l.Replica
	pl := &planner{p: l.Partition, r: r}
	first := r.Listing.FirstBase()
	if r.DirectoryMissing() {
		first = firstInBackups(l.Partition)
	}
	start := r.LogStart
	if r.LostStart != nil { // the other replicas prove it
		start = r.LostStart.Offset
	}
	if start <= first {
		return pl.out, nil
	}
	// A tiered log needs an entry, because it would otherwise start in remote segments that Kafka has deleted. So does a
	// directory that is gone, because nothing else shows that it had no earlier records.
	pl.out.LoweredLogStart = new(int64(0))
	if isTiered || r.DirectoryMissing() {
		pl.out.LoweredLogStart = &first
	}
	description := fmt.Sprintf("lower the log start from %d to %d, so that consumers can read the deleted records again", start, first)
	pl.out.Steps = append(pl.out.Steps, &planned.Step{Kind: planned.WriteCheckpoint, Text: description})

	own := leaderepoch.History(r.Listing.ValidEpochs())
	if len(own) == 0 || own[0].StartOffset <= first {
		return pl.out, nil
	}
	earlier, err := epochsBefore(ctx, r.Listing, own[0].StartOffset)
	if err != nil {
		return Result{}, err
	}
	content := statefile.AppendLeaderEpochs(nil, own.After(earlier))
	pl.write(planned.Rebuild, logdir.KindLeaderEpochCheckpoint.String(), content, "add the leader epochs of those records to leader-epoch-checkpoint")
	return pl.out, nil
}

// epochsBefore collects the leader epochs of the batches before an offset.
func epochsBefore(ctx context.Context, p *logdir.Partition, offset int64) (history leaderepoch.History, err error) {
	err = p.View(ctx, func(v *logdir.View) error {
		var epochs leaderepoch.Builder
		for b, err := range v.Batches(logdir.ScanOptions{}) {
			if _, isDamage := errors.AsType[*recordbatch.CorruptError](err); isDamage {
				continue
			}
			if err != nil {
				return err
			}
			if b.BaseOffset() >= offset {
				break
			}
			epochs.Add(b)
		}
		history = epochs.History()
		return nil
	})
	return history, err
}
