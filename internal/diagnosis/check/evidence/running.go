package evidence

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/kafsck/kafsck/internal/disk/logcheck"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
)

// The checkpoints of a running broker lag behind its logs, so a single look at them proves no loss. This file has what
// a check needs to suspect one, and to report it once package confirm has seen it last.

// LostEnd returns the offsets that are missing after the last record, or nil.
func (a *PartitionState) LostEnd() *Missing {
	if n := len(a.Missing); n > 0 && a.Missing[n-1].Last >= a.EndOffset {
		return &a.Missing[n-1]
	}
	return nil
}

// IsAboutEnd reports whether a finding says that offsets after the last record are lost, or may be.
func (a *PartitionState) IsAboutEnd(f *finding.Finding) bool {
	isAboutLoss := f.Code == finding.RecordsMissing || f.Code == finding.RecordsUncertain
	return isAboutLoss && f.LastOffset >= a.EndOffset
}

// EndsBeforeWatermark reports whether the high watermark of p, whose state this is, lies past the end of its logs.
func (a *PartitionState) EndsBeforeWatermark(p *logdir.Partition) bool {
	watermark, listed := p.Checkpointed(logdir.KindHighWatermarks)
	return listed && watermark > max(a.EndOffset, 0) && !p.ParsedName.Marker.IsDeleteOrStray()
}

// WithEndOf returns a copy of the state with the lost end of later, a state of the same logs that had more evidence.
func (a *PartitionState) WithEndOf(later *PartitionState) *PartitionState {
	state := *a
	isAtEnd := func(m Missing) bool { return m.Last >= a.EndOffset }
	end := later.LostEnd()
	state.Missing = append(slices.DeleteFunc(slices.Clone(a.Missing), isAtEnd), *end)
	state.Uncertain = slices.DeleteFunc(slices.Clone(a.Uncertain), isAtEnd)
	state.Proofs = maps.Clone(later.Proofs)
	maps.Copy(state.Proofs, a.Proofs)
	state.Findings = slices.DeleteFunc(slices.Clone(a.Findings), func(f finding.Finding) bool { return a.IsAboutEnd(&f) })
	for _, f := range later.Findings {
		if later.IsAboutEnd(&f) {
			state.Findings = append(state.Findings, f)
		}
	}
	return &state
}

// StillBeginsLate reports whether a later listing of the partition shows the same SuspectedBeginning. A broker that deletes
// segments itself moves the log start offset and the first leader epoch at about the same time.
func (a *PartitionState) StillBeginsLate(later *logdir.Partition) bool {
	epochs := later.ValidEpochs()
	hasSameEpoch := len(epochs) > 0 && epochs[0] == a.Epochs[0]
	isSameLog := later.TopicID().Value == a.TopicID && later.AfterSwaps().FirstBase() == a.StartOffset
	return isSameLog && hasSameEpoch && situation.LogStartOf(later).DeletedBelow() <= a.SuspectedBeginning.First
}

// WithConfirmedBeginning returns a copy of a partition's state in which the SuspectedBeginning counts as it would for a stopped
// broker, and the findings that this adds.
func (d *Dir) WithConfirmedBeginning(p *logdir.Partition, state *PartitionState) (*PartitionState, []finding.Finding) {
	a := d.resume(p, state)
	a.isBeginningConfirmed = true
	i, _ := a.partition.FindSegment(a.StartOffset)
	if m := a.findLostBeginning(&a.partition.Segments[i], nil); m != nil {
		a.reportMissing(m, a.StartOffset-1)
	}
	byOffset := func(x, y Missing) int { return cmp.Compare(x.First, y.First) }
	slices.SortFunc(a.Missing, byOffset)
	slices.SortFunc(a.Uncertain, byOffset)
	return a.PartitionState, a.Findings[len(state.Findings):]
}

// UnconfirmedFinding returns the warning about a loss that the broker hasn't confirmed.
func (m *Missing) UnconfirmedFinding() finding.Finding {
	f := m.uncertainFinding("the running broker hasn't confirmed that with new checkpoints")
	f.Severity = finding.Warning
	return f
}

// ReplacedLogFinding returns the finding about a newest log that isn't the file to which its broker appends.
func ReplacedLogFinding(log string, isConfirmed bool) finding.Finding {
	f := finding.At(finding.RecordsMissing, log)
	if !isConfirmed {
		f = finding.At(finding.RecordsUncertain, log)
		f.Severity = finding.Warning
	}
	f.Message = "the newest log was replaced, and the broker still writes to the deleted file"
	f.Broker = "the records that only the deleted file has are lost when the broker stops"
	return f
}

// SuspectedAbsent returns the partitions that a running broker's high watermarks list, although it has no directory
// for them.
func (d *Dir) SuspectedAbsent(filter logdir.Filter) (names []logdir.PartitionDir) {
	recoveryPoints := d.Listing.Checkpoint(logdir.KindRecoveryPoints).Value
	// A broker stops replacing the high watermarks of a log dir once its last partition has left.
	hostsPartitions := slices.ContainsFunc(d.Listing.Partitions, func(ref logdir.PartitionRef) bool {
		return !ref.ParsedName.IsMetadata() && !ref.ParsedName.Marker.IsDeleteOrStray()
	})
	for _, e := range d.Listing.Checkpoint(logdir.KindHighWatermarks).Value.Sorted() {
		name := logdir.PartitionDir{Topic: e.Topic, Partition: e.Partition, Canonical: true}
		isValid := e.Partition >= 0 && logdir.CheckTopic(e.Topic) == nil
		isOnBroker := slices.ContainsFunc(d.Broker.Dirs, func(o *logdir.Dir) bool { return hosts(o, name) })
		if !isValid || isOnBroker || !filter.Match(name) {
			continue
		}
		// A broker that deletes a partition renames its directory, and drops its recovery point at once. But a new
		// partition has no recovery point either, for up to a minute.
		_, hasRecoveryPoint := recoveryPoints.Lookup(e.Topic, e.Partition)
		wasRenamed := len(d.Listing.DirectoriesOf(name)) > 0
		if hasRecoveryPoint || hostsPartitions && !wasRenamed {
			names = append(names, name)
		}
	}
	return names
}

// LacksListed reports whether the high watermarks of a log dir list a partition that has no directory in it.
func LacksListed(d *logdir.Dir, name logdir.PartitionDir) bool {
	_, listed := d.Checkpoint(logdir.KindHighWatermarks).Value.Lookup(name.Topic, name.Partition)
	return listed && !hosts(d, name) && d.Unread() == nil
}

// hosts reports whether a log dir has the directory of a partition, or the -future one to which it is moving.
func hosts(d *logdir.Dir, name logdir.PartitionDir) bool {
	return slices.ContainsFunc(d.DirectoriesOf(name), func(ref logdir.PartitionRef) bool {
		return !ref.ParsedName.Marker.IsDeleteOrStray()
	})
}

// ConfirmedAbsent returns the state of a partition that a running broker still serves, although its directory is gone.
// now is the listing of the log dir that has confirmed this.
func (d *Dir) ConfirmedAbsent(name logdir.PartitionDir, now *logdir.Dir) *PartitionState {
	p := now.Absent(name)
	a := d.buildAbsent(&PartitionState{Path: p.Path}, p)
	if d.Cluster != nil {
		a.Topic = d.Cluster.Topic(name.Topic, a.TopicID)
	}
	if a.Topic != nil {
		a.TopicID = a.Topic.ID
	}
	m := a.gapAt(0)
	m.Evidence = logcheck.VotesOf(p, logdir.KindHighWatermarks).ClaimsPast(0)
	a.reportMissing(m, math.MaxInt64)
	if a.Findings == nil {
		f := finding.At(finding.RecordsMissing, m.File)
		f.Detail.DirectoryMissing = m.DirectoryMissing
		f.Message = "the partition's directory is missing; it had no committed records, but the broker still serves it"
		f.Broker = "the broker writes new records to deleted files, so they are lost when it stops"
		a.Findings = append(a.Findings, f)
	}
	return a.PartitionState
}

// deletedMetadataLog returns the open range of a running node whose newest metadata segment lacks its .log, or nil.
// next is the offset after the other logs and the newest snapshot. No checkpoint lists this partition, so the indexes
// are the evidence. Even an empty one shows that the segment was begun.
func (a *stateBuilder) deletedMetadataLog(next int64) *Missing {
	if !a.logDir.BrokerRunning || !a.lacksNewestLog() {
		return nil
	}
	s := &a.partition.Segments[len(a.partition.Segments)-1]
	indexes := s.Indexes()
	if len(indexes) == 0 {
		return nil
	}
	begun := finding.Claim{File: indexes[0].Path, Says: "it belongs to the newest segment", LastOffset: s.BaseOffset}
	evidence := append(a.indexEvidence(s, logcheck.NewMap(s.BaseOffset)), begun)
	return &Missing{First: max(next, s.BaseOffset), File: a.logAt(s.BaseOffset), Position: -1, Evidence: evidence}
}
