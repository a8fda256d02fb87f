package facts

import (
	"context"
	"errors"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
)

// countDropped improves the finding about a directory that the broker deletes, or renames to -stray. By default, such a
// finding reports one record for each offset (its Records method), but compaction may have left far fewer. If the
// records can be counted exactly, their number replaces that upper limit.
func (s *Report) countDropped(ctx context.Context, r *Replica) {
	i := slices.IndexFunc(r.Findings, func(f *finding.Finding) bool {
		dropped := f.Code == finding.PartitionStray || f.Code == finding.PartitionDelete || f.Code == finding.StrayRecords
		return dropped && f.Severity > finding.Info && f.Internal.StoredRecords == nil
	})
	if i < 0 {
		return
	}
	// If the metadata is lost, every partition is stray, and a quick check must not read them all. So only count a
	// partition that is compacted, or whose logs the check reads in full anyway.
	if !s.InFull(r.Name) && s.store.Compaction(r.Partition).Policy != evidence.PolicyCompact {
		return
	}
	if records, exact, err := r.countRecordsFrom(ctx, situation.LogStartOf(r.Partition).DeletedBelow()); exact && err == nil {
		r.Findings[i].Internal.StoredRecords = new(min(records, r.Findings[i].Records()))
	}
}

// countRecordsFrom counts the records from an offset on, by the headers of the batches. The count isn't exact if damage
// or a compressed message of an old format hides records.
func (r *Replica) countRecordsFrom(ctx context.Context, from int64) (records int64, exact bool, err error) {
	exact = true
	err = r.Partition.View(ctx, func(v *logdir.View) error {
		for b, err := range v.Batches(logdir.ScanOptions{From: from, Headers: true}) {
			if damage, ok := errors.AsType[*recordbatch.CorruptError](err); ok {
				// An incomplete batch or zeros at the end of a log, as a crash leaves them, don't affect the count.
				exact = exact && finding.FromCorrupt(damage).Code.IsTail()
			} else if err != nil {
				return err
			}
			if b == nil || b.LastOffset() < from {
				continue
			}
			if b.Count >= 0 {
				records += min(int64(b.Count), b.LastOffset()+1-from)
				continue
			}
			// The header has no count, because it is damaged or has the format v0 or v1.
			records++
			exact = exact && b.IsLegacy() && b.Codec() == recordbatch.CodecNone
		}
		return nil
	})
	return records, exact, err
}

// DamagedSetAside counts the -delete and -stray directories that have an error in a log or an index. Such damage is
// only a problem if it makes startup fail, because a broker never serves these directories.
func (s *Report) DamagedSetAside() (count int) {
	isDamage := func(f *finding.Finding) bool {
		area := f.Code.Area()
		return f.Severity == finding.Error && (area == finding.AreaLog || area == finding.AreaIndex)
	}
	for _, d := range s.Dirs {
		for _, r := range d.Replicas {
			if r.Name.Marker.IsDeleteOrStray() && slices.ContainsFunc(r.Findings, isDamage) {
				count++
			}
		}
	}
	return count
}
