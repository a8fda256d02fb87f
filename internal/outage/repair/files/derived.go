package files

import (
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/logsegment"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
	"github.com/kafsck/kafsck/internal/outage/repair/planned"
	"github.com/kafsck/kafsck/internal/outage/repair/rewrite"
	"github.com/kafsck/kafsck/internal/segments/triage"
)

// planDerived rebuilds every faulty derived file if the log is rewritten. Otherwise it leaves those that the next
// startup rebuilds to the broker. A file that can't be rebuilt because the log is damaged stays as it is, and its
// finding still counts as handled. keepsFault reports whether such a file has a fault that matters.
func (pl *planner) planDerived() (keepsFault bool) {
	r := pl.r
	var names []string
	startupFixesError := false
	damage := DamageOf(pl.p, r)
	derived := NewDerived(pl.in.Log, pl.in.Rewritten)
	for _, f := range r.Findings {
		name, ok := derived.FileThatFixes(f)
		closedInSnapshot := f.Code == finding.TransactionGhost && pl.out.Handled[f]
		if !ok || closedInSnapshot {
			continue
		}
		pl.out.Handled.Add(f)
		switch {
		case pl.in.Rewritten:
			names = append(names, name)
		case r.CheckResult.StartupRemovesDamage(f) && !r.Listing.IsOlderSnapshot(f.File):
			startupFixesError = startupFixesError || f.Severity == finding.Error
		case damage.AllowsRebuild(r, logdir.ParseName(name)):
			names = append(names, name)
		case survey.NeedsAction(f):
			keepsFault = true
		}
	}
	if names == nil {
		pl.out.StartupFixesError = startupFixesError
		return keepsFault
	}
	slices.Sort(names)
	names = slices.Compact(names)
	what := names[0]
	if len(names) > 1 {
		what += " and " + text.Count(len(names)-1, "more file")
	}
	pl.out.FilesToRebuild = names
	pl.out.Steps = append(pl.out.Steps, &planned.Step{Kind: planned.Rebuild, Files: names, Text: "rebuild " + what})
	return keepsFault
}

// KeepsFault reports whether a derived file would keep a fault if the log stayed as it is, because neither startup nor
// a step can replace that file beside the damage.
func KeepsFault(l *rewrite.Log) bool {
	pl := &planner{in: Input{Log: l}, p: l.Partition, r: l.Replica}
	pl.planClosingEndedTxns()
	return pl.planDerived()
}

// Derived says which derived file of a replica is to blame for a finding.
type Derived struct {
	log *rewrite.Log
	// snapshotsMatter means that the log is rewritten or a .txnindex is rebuilt. New files are then made from the
	// producer snapshots, so even a snapshot that needs no action by itself must be right.
	snapshotsMatter bool
}

// NewDerived returns the derived files of a log, which the plan may rewrite.
func NewDerived(l *rewrite.Log, rewritten bool) Derived {
	return Derived{log: l, snapshotsMatter: rewritten || l.Replica.Found(triage.SpoilsTxnIndex)}
}

// FileThatFixes returns the name of the file whose rebuilding removes a finding.
func (d Derived) FileThatFixes(f *finding.Finding) (name string, ok bool) {
	// The index is too large for segment.index.bytes. Rebuilding it helps if the topic's index.interval.bytes
	// makes it fit.
	if fittingInterval, ok := Overfull(d.log.Replica, f); ok && fittingInterval <= d.log.Replica.Config.IndexInterval.Value {
		return filepath.Base(f.File), true
	}
	derivable := f.Code.Class() == finding.Derived
	// A snapshot that disagrees with the log is normally only a warning, and isn't rebuilt for that alone.
	if f.Code == finding.SnapshotMismatch {
		derivable = d.snapshotsMatter || survey.NeedsAction(f)
	}
	if f.Severity == finding.Info || !derivable {
		return "", false
	}
	file := logdir.ParseName(filepath.Base(f.File))
	switch f.Code {
	case finding.SnapshotMissing:
		return logdir.FileName(d.log.Target.End, logdir.KindProducerSnapshot), true
	case finding.IndexMissing:
		file.Kind = logdir.KindOffsetIndex
	case finding.TimeIndexMissing:
		file.Kind = logdir.KindTimeIndex
	case finding.TxnIndexEntryMissing:
		file.Kind = logdir.KindTxnIndex
	}
	// The .swap index of an interrupted cleaning is rebuilt under that name.
	if file.Suffix == logdir.Swap && file.Kind.IsIndex() {
		return filepath.Base(f.File), true
	}
	return logdir.FileName(file.BaseOffset, file.Kind), file.Kind.IsDerived() && file.HasOffset && file.Suffix == logdir.NoSuffix
}

// Overfull reports whether a finding says that the broker fails to load an .index or a .timeindex, as it does if
// the index exceeds segment.index.bytes. It returns an index.interval.bytes with which that index surely fits.
func Overfull(r *survey.Replica, f *finding.Finding) (interval int64, ok bool) {
	file := logdir.ParseName(filepath.Base(f.File))
	log := r.Logs[file.BaseOffset]
	limited := file.Kind == logdir.KindOffsetIndex || file.Kind == logdir.KindTimeIndex
	if f.Code != finding.LoadFails || log == nil || !limited {
		return 0, false
	}
	return logsegment.FittingInterval(log.Size, r.Config.MaxIndexSize.Value), true
}

// Damage says whether and where the log of a replica is damaged.
type Damage struct {
	// exists means that the log has damaged bytes or lost offsets.
	exists bool
	// bases are the base offsets of the damaged segments.
	bases offsets.Spans
}

// DamageOf returns the damage of a replica's log.
func DamageOf(p *survey.Partition, r *survey.Replica) Damage {
	if len(r.Findings) == 0 {
		return Damage{} // without findings, no file needs to be rebuilt
	}
	var bases []offsets.Span
	for _, s := range r.Segments {
		if s.Damaged {
			bases = append(bases, offsets.Span{First: s.Base, Last: s.Base})
		}
	}
	return Damage{exists: p.Verdict.Damaged(&r.Copy), bases: offsets.Union(bases...)}
}

// AllowsRebuild reports whether a file can be rebuilt although the log stays as it is. Near damage, the old
// file is kept, because it may be the only evidence of which records were lost.
func (damage Damage) AllowsRebuild(r *survey.Replica, file logdir.Name) bool {
	if !damage.exists {
		return true
	}
	log := r.Logs[file.BaseOffset]
	if log == nil || file.Kind == logdir.KindProducerSnapshot {
		return false
	}
	from := file.BaseOffset
	if file.Kind == logdir.KindTxnIndex { // it depends on all earlier segments
		// It can't be rebuilt if the first lost offset is in this segment or an earlier one.
		reachesLoss := func(offset int64) bool { return log.Next() < 0 || offset < log.Next() }
		from = 0
		if len(r.Missing) > 0 && reachesLoss(r.Missing[0].First) {
			return false
		}
	}
	// Keep an index that proves that lost records existed, because one rebuilt from the log wouldn't mention them.
	if r.State.Proofs[logdir.SiblingPath(log.Path, file.Kind)] {
		return false
	}
	return !damage.bases.Touches(offsets.Span{First: from, Last: file.BaseOffset})
}
