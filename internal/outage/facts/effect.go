package facts

import (
	"path/filepath"
	"slices"

	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
)

// This file turns findings into problems by adding their effect on the next broker startup: the load fails, the log is
// truncated at the damage so that a follower fetches the rest again, intact records are removed or offsets reused
// (Lost), or Kafka repairs or never reads the damage (Harmless). Several of these can apply. With none, the broker
// starts and the damage remains. The main source is the replica's Prediction. It is nil if startup can't be predicted,
// or if a full check has shown that the log loads as it is.

// problemOf returns the problem for a finding about the log dir itself, or nil.
func (d *LogDir) problemOf(f *finding.Finding) *Problem {
	refused := d.Refusal != nil && d.Refusal.File == f.File
	if !finding.IsProblem(f) && !refused {
		return nil
	}
	p := NewProblem(f)
	p.LogDir = d
	p.Severity = finding.Error
	broker := &d.Evidence.Broker
	zooKeeperDirInKRaft := f.Code == finding.ModeMismatch && broker.Mode == evidence.KRaft
	switch {
	case f.Code == finding.MetadataLogMissing && d.Evidence.MetadataGoesBack():
		// The snapshot may have all changes, so no loss is proved.
	case f.Code == finding.CheckpointMalformed:
		p.FailsStartup = startup.CheckpointFails(d.Evidence.Listing, kindOf(f), broker.Release)
		// Without its recovery points, the broker just recovers more segments.
		p.Harmless = !p.FailsStartup && kindOf(f) == logdir.KindRecoveryPoints
	case f.Code == finding.LogDirMissing, f.Code == finding.MetadataLogMissing, zooKeeperDirInKRaft:
		// The broker starts, but recreates the missing partitions empty, or treats those that the controller doesn't
		// know as strays.
		p.Lost = true
	default:
		p.FailsStartup = refused || f.StopsStartupInLogDir()
	}
	return p
}

func kindOf(f *finding.Finding) logdir.Kind { return logdir.ParseName(filepath.Base(f.File)).Kind }

// Problems returns all problems of a replica.
func (r *Replica) Problems() []*Problem {
	if r.Name.IsMetadata() && r.LogDir.Evidence.Broker.Mode == evidence.ZooKeeper {
		return nil // left by a KRaft migration; the broker ignores it, or fetches it again
	}
	if r.IsDuplicate() {
		return r.problemsOfDuplicate()
	}
	predicted := r.predictedProblems()
	all := slices.Clone(predicted)
	for _, f := range r.Findings {
		isPredicted := slices.ContainsFunc(predicted, func(p *Problem) bool { return p.Finding == f })
		switch {
		case isPredicted && !r.loadFailsAt(f):
		case r.NeedsAttention(f):
			all = append(all, r.problemOf(f))
		case r.mayHaveLostLog(f):
			all = append(all, r.NewProblem(f))
		}
	}
	return all
}

// NeedsAttention reports whether a finding of the replica is a problem that the operator hasn't accepted.
func (r *Replica) NeedsAttention(f *finding.Finding) bool {
	isAccepted := r.isDeletionAccepted && f == r.Deletion()
	return finding.IsProblem(f) && !isAccepted
}

// Deletion returns the finding that the directory has the records of a deleted partition, or nil.
func (r *Replica) Deletion() *finding.Finding {
	for _, f := range r.Findings {
		if f.Code == finding.PartitionDelete && f.Severity == finding.Warning {
			return f
		}
	}
	return nil
}

// TruncatedSegments returns the finding about .deleted files that may be the last copy of their records, or nil.
func (r *Replica) TruncatedSegments() *finding.Finding {
	if i := slices.IndexFunc(r.Findings, func(f *finding.Finding) bool { return f.Code == finding.SegmentsTruncated }); i >= 0 {
		return r.Findings[i]
	}
	return nil
}

// loadFailsAt reports whether a finding explains why the log fails to load, because it is an error of the file at which
// that happens.
func (r *Replica) loadFailsAt(f *finding.Finding) bool {
	return r.Prediction != nil && r.Prediction.FailsAt(f) && f.Severity == finding.Error && f.Code != finding.RecordsMissing && finding.IsProblem(f)
}

// problemOf returns the problem for a finding, with its effect on startup.
func (r *Replica) problemOf(f *finding.Finding) *Problem {
	p := r.NewProblem(f)
	switch {
	case r.loadFailsAt(f) || r.stopsOutsideLoading(f):
		p.FailsStartup = true
	case f.Code == finding.RecordsMissing && r.Prediction != nil:
		// The records are already gone, so startup only does more harm (Lost) if they were at the end: new records
		// then reuse their offsets. A follower fetches them again (TruncatedAtStartup), unless records past the log end
		// or other damage outlast startup.
		p.Lost = f.LastOffset >= r.Prediction.LogEnd
		p.TruncatedAtStartup = p.Lost && !r.Prediction.PastEnd.Any() && !slices.ContainsFunc(r.Findings, r.logDamageOutlastsStartup)
	case f.Code == finding.RecordsMissing: // without a prediction, use the log end that the files show
		p.Lost = f.LastOffset >= r.State.EndOffset
		p.TruncatedAtStartup = p.Lost
	case f.Code == finding.PartitionStray, f.Code == finding.RemoteUnreachable:
		// The broker starts, but discards records: a partition that the cluster doesn't know, or segments in tiered
		// storage.
		p.Lost = f.Severity == finding.Error
	default:
		p.Harmless = r.StartupRemovesDamage(f)
	}
	return p
}

// MarkHarmless notes that a finding needs no action of its own, which only a comparison with the other replicas can show.
func (r *Replica) MarkHarmless(f *finding.Finding) {
	for i := range r.reported {
		if r.reported[i].Finding == f {
			r.reported[i].Harmless = true
		}
	}
	if r.worstProblem.Finding == f {
		*r.worstProblem = *r.worstOfKind(func(*Problem) bool { return true })
	}
}

// logDamageOutlastsStartup reports whether a finding is damage of a .log that outlasts startup.
func (r *Replica) logDamageOutlastsStartup(f *finding.Finding) bool {
	return finding.IsProblem(f) && f.Code.Area() == finding.AreaLog && !r.StartupRemovesDamage(f)
}

// stopsOutsideLoading reports whether a finding stops the broker before or after it loads the log, which is the only
// part of startup that the Prediction covers.
func (r *Replica) stopsOutsideLoading(f *finding.Finding) bool {
	files := r.LogDir.Evidence
	switch f.Code {
	case finding.QuorumStateMalformed:
		return true
	case finding.OwnerMismatch: // Count is the number of files with the wrong owner
		return f.Severity == finding.Error && (f.Count() > 1 || !r.onlyWrittenAfterStartup(f))
	case finding.TopicIDMismatch: // the id belongs to a topic with another name
		return r.State.Topic != nil && r.State.Topic.Name != r.Name.Topic
	case finding.KRaftCheckpointMalformed: // a node only loads its newest snapshot
		snapshots := r.Partition.KRaftSnapshots
		return len(snapshots) > 0 && f.File == snapshots[len(snapshots)-1].Path
	case finding.MetadataGap: // LogStart is set if the gap is before the log, and no snapshot covers it
		return f.Detail.LogStart != nil
	case finding.MetadataReference: // a controller fails at a record that contradicts the earlier ones
		return files.Broker.Role != evidence.RoleBroker
	}
	// A node doesn't start if its metadata log has a record that it can't decode, or a snapshot with a wrong name.
	return (f.Code == finding.RecordUndecodable || f.Code == finding.FileName) && r.Name.IsMetadata()
}

// onlyWrittenAfterStartup reports whether the broker starts although its user may not write the file of f. The log dir
// then fails at the first lookup by time, or when a segment is rolled. The operator must fix the permissions either
// way, so this only decides how kafsck status answers whether the broker may start: "later" (after that fix) or "no".
func (r *Replica) onlyWrittenAfterStartup(f *finding.Finding) bool {
	// After a crash, startup recovers segments, which writes their indexes.
	if !r.LogDir.Clean || r.Name.IsMetadata() {
		return false
	}
	name := logdir.ParseName(filepath.Base(f.File))
	if b := &r.LogDir.Evidence.Broker; f.File == r.Path {
		// The finding is about the partition's directory. Startup can't create leader-epoch-checkpoint.tmp in it, and
		// real brokers react as follows (internal/dev/matrix, "clean orders-0 foreign"):
		//
		//	2.8 with ZooKeeper   fails, because it writes the file while it loads the log
		//	3.9 with ZooKeeper   runs, because it writes the file in the background, and only logs the error
		//	3.9, 4.4 with KRaft  stops, because it writes the file again when it becomes the leader in a new epoch
		//
		// The releases between 2.8 and 3.9 aren't recorded, so they get the more cautious answer.
		return b.Mode == evidence.ZooKeeper && !b.Release.Before(3, 9)
	}
	// Since Kafka 2.3, the indexes of a rolled segment are opened on first use (KAFKA-7283). But startup fails at any
	// file that it can't read (LogLoader.removeTempFilesAndCollectSwapFiles). For example, with the segments 0 and 200,
	// the broker starts if 0.timeindex has the mode 0444, but not if it has 0000, or if 200.timeindex has 0444.
	isRolledTimeIndex := name.Kind == logdir.KindTimeIndex && r.Partition.NextBaseOffset(name.BaseOffset) >= 0
	return isRolledTimeIndex && r.LogDir.Evidence.MayRead(f.File)
}

// StartupRemovesDamage reports whether startup removes the damage of a finding, or never reads it. If startup
// loses records in doing so, predictedProblems reports that separately.
func (r *Replica) StartupRemovesDamage(f *finding.Finding) bool {
	area := f.Code.Area() // whether the finding is about the batches of a .log, an index, or something else
	switch {
	case f.Code == finding.KRaftCheckpointMalformed: // only the newest is read; stopsOutsideLoading covers that one
		return true
	case f.Code.IsUnreadableSnapshot():
		return true // the broker deletes this producer snapshot, and replays the log from an earlier one
	case area != finding.AreaLog && area != finding.AreaIndex, r.Prediction == nil, r.LogDir.Evidence.BrokerRunning:
		return false
	case r.Name.Marker.IsDeleteOrStray(): // such a directory is never served
		return true
	}
	d := r.decisionAbout(filepath.Clean(logdir.SiblingPath(f.File, logdir.KindLog)))
	if d == nil {
		return false
	}
	if area == finding.AreaIndex {
		// Nothing shows how the broker of a copy was stopped, so the predicted recovery may not happen.
		if situation.PlaceOf(r.Partition).Value == situation.Copy {
			return false
		}
		// Outside of crash recovery, a broker only rebuilds a .txnindex if it happens to notice the damage. That file
		// decides whether consumers get aborted records, so such a rebuild isn't relied on.
		byLuck := kindOf(f) == logdir.KindTxnIndex && !r.unflushed(f)
		// Recovering a segment deletes the later producer snapshots. After a clean shutdown, the broker may then not
		// replay the log, and shows the records of its open transactions as if they were committed.
		forgetsTransactions := len(r.Prediction.Forgotten.Transactions) > 0
		return d.Rebuilds() && !byLuck && !forgetsTransactions && !r.indexEndsBelowStart(d)
	}
	if d.Action == startup.Split { // splitting a segment only fixes offsets that are too far from its base offset
		return f.Code == finding.OffsetOverflow
	}
	return r.StartupTruncates(f)
}

// IsIgnoredByStartup reports whether a problem is only Harmless because startup doesn't need its file, which therefore
// stays damaged.
func (p *Problem) IsIgnoredByStartup() bool {
	return p.Harmless && p.Replica != nil && p.Replica.Partition.IsOlderSnapshot(p.Finding.File)
}

// StartupTruncates reports whether the Prediction, which must not be nil, removes the part of a log at which a finding is.
func (r *Replica) StartupTruncates(f *finding.Finding) bool {
	d := r.decisionAbout(filepath.Clean(logdir.SiblingPath(f.File, logdir.KindLog)))
	return d != nil && d.SizeAfter < d.SizeBefore && d.SizeAfter <= f.Position
}

// unflushed reports whether a finding is in a segment that startup recovers because of a crash.
func (r *Replica) unflushed(f *finding.Finding) bool {
	next := r.Partition.NextBaseOffset(logdir.ParseName(filepath.Base(f.File)).BaseOffset) // −1 for the newest segment
	pastPoint := next < 0 || next > r.Prediction.Options.RecoveryPoint
	return pastPoint && !r.Prediction.Options.Clean
}

// decisionAbout returns what startup first does with a file, such as truncating it or rebuilding its indexes, or nil.
func (r *Replica) decisionAbout(path string) *startup.Decision {
	if r.decisions == nil {
		r.decisions = make(map[string]*startup.Decision)
		for i := range slices.Backward(r.Prediction.Decisions) {
			r.decisions[r.Prediction.Decisions[i].File] = &r.Prediction.Decisions[i]
		}
	}
	return r.decisions[path]
}
