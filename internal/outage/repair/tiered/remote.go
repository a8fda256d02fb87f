package tiered

import (
	"cmp"
	"math"
	"slices"

	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/diagnosis/check/tier"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/inventory"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/verdict"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/leaderepoch"
	"github.com/kafsck/kafsck/internal/kafka/topics"
	"github.com/kafsck/kafsck/internal/kafka/topics/remotelog"
	"github.com/kafsck/kafsck/internal/outage/facts/survey"
)

// Remote is what remote storage has, or may have, of one partition. It is the zero value if the topic isn't tiered.
type Remote struct {
	// Begin is the offset below which a repaired log leaves everything to remote storage, or 0.
	Begin int64
	// Epochs is the partition's history, extended back as far as the copies and the uploads show it.
	Epochs leaderepoch.History
	// Hidden are the lost local offsets that remote storage may have, and Orphans the remote offsets that a repaired log
	// would make Kafka delete. The last orphan is at the highest possible offset if their end is unknown.
	Hidden, Orphans offsets.Spans
	// IfTiered are the offsets that would be at stake if the topic were tiered. It is the only field that is set if the
	// broker uses tiered storage, but nothing shows whether the topic does.
	IfTiered offsets.Spans
	// ListsUploads means that the partition is one of __remote_log_metadata. A broker can't find a remote segment whose
	// records there are lost. No other field is set.
	ListsUploads bool

	// stored are the offsets that __remote_log_metadata lists, and unverified those of which it doesn't show whether they
	// were uploaded.
	stored, unverified offsets.Spans
	uploads            []remotelog.Segment
	p                  *survey.Partition
}

// Of returns the remote part of a partition.
func Of(s *store.Store, p *survey.Partition) Remote {
	if p.Name.Topic == topics.RemoteLogMetadata.String() {
		return Remote{ListsUploads: true}
	}
	var catalog remotelog.Catalog
	isTiered := false
	mayBeTiered := false
	for _, r := range p.Local() {
		bounds := s.Bounds(r.Listing)
		settingUnknown := bounds.Enabled.Source == tier.Unknown && couldBeTiered(r)
		mayBeTiered = mayBeTiered || settingUnknown
		isTiered = isTiered || bounds.Enabled.On || (settingUnknown && lostSignsOfTiering(r))
		catalog = catalog.Plus(bounds.Catalog)
	}
	switch {
	case isTiered:
		return New(p, catalog)
	case mayBeTiered:
		// The repair treats the log as a local one, so it also gives up the offsets before its first segment.
		ifTiered := New(p, catalog)
		return Remote{IfTiered: p.Verdict.Lost.Intersect(ifTiered.mayHave()).Plus(ifTiered.Orphans)}
	}
	return Remote{}
}

// couldBeTiered reports whether a replica's broker uses tiered storage, and Kafka would allow that for its topic.
func couldBeTiered(r *survey.Replica) bool {
	isCompacted := r.Compaction.Policy == evidence.PolicyCompact
	return !topics.IsInternal(r.Topic) && !isCompacted && r.LogDir.Evidence.Broker.UsesTiering()
}

// lostSignsOfTiering reports whether a replica has lost both files that would show remote offsets.
func lostSignsOfTiering(r *survey.Replica) bool {
	hasLogStart := situation.LogStartOf(r.Listing).HasLine()
	return !hasLogStart && !r.Listing.Epochs().OK() && r.Listing.FirstBase() > 0
}

// New returns the remote part of a tiered partition with these uploads.
func New(p *survey.Partition, catalog remotelog.Catalog) Remote {
	v := p.Verdict
	r := Remote{p: p, stored: catalog.Stored().Intersect(verdict.Onward(v.LogStart))}
	r.unverified = offsets.Between(v.LogStart, uploadsEnd(v)).Minus(catalog.Complete).Minus(catalog.Uploaded())
	r.uploads = slices.DeleteFunc(slices.Clone(catalog.Segments), func(s remotelog.Segment) bool { return s.Deleted })
	slices.SortStableFunc(r.uploads, func(a, b remotelog.Segment) int { return cmp.Compare(b.Offsets.Last, a.Offsets.Last) })

	r.Begin = r.stored.End() // without any local segment, only a listed upload shows where the remote offsets end
	if first, exists := firstSegment(v); exists {
		r.Begin = r.mayHave().Intersect(offsets.Between(0, first)).End()
	}
	r.Epochs = r.Extend(v.Epochs)
	r.Hidden = v.Lost.Intersect(r.mayHave()).Intersect(verdict.Onward(r.Begin))
	afterEnd := r.stored.Intersect(verdict.Onward(max(v.End, r.Begin)))
	switch {
	case inSyncLogsGone(v):
		afterEnd = afterEnd.Plus(verdict.Onward(v.End).Minus(catalog.Complete))
	// A broker that was restored from a snapshot has an equally old __remote_log_metadata.
	case inSyncLogsOutdated(v) && p.RunningLeader < 0 && p.UnreadReplicas().Any():
		afterEnd = verdict.Onward(v.End)
	}
	r.Orphans = r.Before(r.Epochs).Plus(afterEnd)
	return r
}

// Tiered reports whether the topic is tiered, or may be.
func (r Remote) Tiered() bool { return r.p != nil }

// MayHaveUploads reports whether remote storage has, or may have, any record of the partition.
func (r Remote) MayHaveUploads() bool { return r.mayHave() != nil || r.IfTiered != nil }

// AfterCopies returns the orphans after the last record of any copy, or nil if no copy has a record. A repaired
// log that continues such a copy needs all of them, because a gap would hide them.
func (r Remote) AfterCopies() offsets.Spans {
	if !r.Tiered() {
		return nil
	}
	if _, exists := firstSegment(r.p.Verdict); !exists {
		return nil
	}
	return r.Orphans.Intersect(verdict.Onward(r.p.Verdict.End))
}

// NeedsNewestUpload reports whether a download of the newest remote segment and its leader epochs may save the orphans. That
// isn't so if the operator has already given both.
func (r Remote) NeedsNewestUpload() bool {
	isNewestUpload := func(c *survey.Replica) bool {
		return c.Downloaded && c.Listing.Epochs().OK() && c.IntactEnd() >= r.stored.End()
	}
	return r.Orphans != nil && !slices.ContainsFunc(r.p.Replicas, isNewestUpload)
}

// AtStake returns the remote offsets that consumers lose if the operator accepts a loss.
func (r Remote) AtStake() offsets.Spans { return r.Hidden.Plus(r.Orphans) }

// NeedsConsent reports whether an accepted loss may cost remote records, so that the operator must name the partition.
func (r Remote) NeedsConsent() bool {
	return r.AtStake() != nil || r.IfTiered != nil || r.ListsUploads
}

// Listed reports whether __remote_log_metadata lists the upload of all these offsets.
func (r Remote) Listed(spans offsets.Spans) bool { return spans.Minus(r.stored) == nil }

func (r Remote) mayHave() offsets.Spans { return r.stored.Plus(r.unverified) }

// inSyncLogsGone reports whether the in-sync replicas have lost their logs, and only a backup or a lagging replica is
// left. The last leader may then have uploaded offsets after the end of every copy.
func inSyncLogsGone(v *verdict.Verdict) bool {
	return endsWithOldCopy(v, func(inSync *verdict.Copy) bool { return inSync.HighestKnownEnd() == 0 })
}

// inSyncLogsOutdated is like inSyncLogsGone for intact logs that are older than a backup or a lagging replica: that copy
// has begun a segment after their end.
func inSyncLogsOutdated(v *verdict.Verdict) bool {
	return endsWithOldCopy(v, func(inSync *verdict.Copy) bool {
		rolledLater := func(c *verdict.Copy) bool {
			return len(c.Segments) > 0 && c.Segments[len(c.Segments)-1].Base > inSync.IntactEnd()
		}
		return !inSync.EndLost() && slices.ContainsFunc(v.Copies, rolledLater)
	})
}

// endsWithOldCopy reports whether no in-sync replica shows where the log ended, because all of them satisfy fallsShort.
// A download of the newest remote segment shows where the uploads end, so the result is then false.
func endsWithOldCopy(v *verdict.Verdict, fallsShort func(inSync *verdict.Copy) bool) bool {
	anyInSync := false
	for _, c := range v.Copies {
		isInSync := c.Role == verdict.InSync
		if c.Downloaded || isInSync && !fallsShort(c) {
			return false
		}
		anyInSync = anyInSync || isInSync
	}
	_, hasRecords := firstSegment(v)
	return anyInSync && hasRecords
}

// firstSegment returns the lowest base offset at which any copy has bytes.
func firstSegment(v *verdict.Verdict) (base int64, exists bool) {
	base = math.MaxInt64
	for _, c := range v.Copies {
		if i := slices.IndexFunc(c.Segments, func(s inventory.Segment) bool { return s.Size > 0 }); i >= 0 {
			base = min(base, c.Segments[i].Base)
			exists = true
		}
	}
	return base, exists
}

// uploadsEnd returns an offset that no upload reaches. Only closed segments are uploaded, so it is the base offset of
// the newest segment, if that is damaged. After an intact one, records can only be lost with further segments, which may
// have been closed.
func uploadsEnd(v *verdict.Verdict) int64 {
	var newest *inventory.Segment
	for _, c := range v.Copies {
		if len(c.Segments) == 0 {
			continue
		}
		last := &c.Segments[len(c.Segments)-1]
		isNewer := newest == nil || last.Base > newest.Base
		if isNewer || (last.Base == newest.Base && last.Damaged) {
			newest = last
		}
	}
	switch {
	case newest == nil && v.End == 0: // the partition has left no trace
		return math.MaxInt64
	case newest != nil && newest.Damaged:
		return newest.Base
	}
	return v.End
}

// Extend extends a history back to the log start, as far as the copies and the uploads show the epochs of the remote
// offsets. An empty history becomes that of the uploads.
func (r Remote) Extend(history leaderepoch.History) leaderepoch.History {
	if len(history) == 0 && len(r.uploads) > 0 {
		history = r.uploads[0].Epochs
	}
	if len(history) == 0 {
		return nil
	}
	history = r.withEpochsOfLostOffsets(history)
	for _, c := range r.p.Verdict.Copies {
		if c.DivergesAt >= history[0].StartOffset && r.mayBridge(c.HighestKnownEnd(), history) {
			history = history.After(c.Epochs)
		}
	}
	for _, s := range r.uploads { // the newest first
		if r.mayBridge(s.Offsets.Last+1, history) {
			history = history.After(s.Epochs)
		}
	}
	logStart := r.p.Verdict.LogStart
	if _, known := history.At(logStart); !known && history[0].Epoch == 0 { // no epoch comes before 0
		return slices.Concat(leaderepoch.History{{StartOffset: logStart}}, history[1:])
	}
	return history
}

// mayBridge reports whether older epochs that are known up to an end offset may be put before a history. Further epochs may
// begin in a gap between the two, but that only matters to remote records there which the repair isn't giving up.
func (r Remote) mayBridge(end int64, history leaderepoch.History) bool {
	gap := offsets.Between(end, history[0].StartOffset)
	return gap.Minus(r.p.Verdict.Lost).Intersect(r.mayHave()) == nil
}

// withEpochsOfLostOffsets corrects a history that was collected from batches on both sides of a loss. For example, if 175 to 229
// are lost and the next batch has epoch 3, that epoch seems to begin at 230, although the upload of those offsets says 200.
// A broker wouldn't find 200 to 229 under epoch 2.
func (r Remote) withEpochsOfLostOffsets(history leaderepoch.History) leaderepoch.History {
	for _, s := range r.uploads {
		for _, uploaded := range s.Epochs {
			isLost := r.p.Verdict.Lost.Touches(offsets.Span{First: uploaded.StartOffset, Last: uploaded.StartOffset})
			if epoch, isCovered := history.At(uploaded.StartOffset); !isLost || !isCovered || epoch >= uploaded.Epoch {
				continue
			}
			others := slices.DeleteFunc(slices.Clone(history), func(e statefile.EpochEntry) bool { return e.Epoch == uploaded.Epoch })
			if corrected, fits := others.With(uploaded); fits {
				history = corrected
			}
		}
	}
	return history
}

// Before returns the orphans that precede a history.
func (r Remote) Before(history leaderepoch.History) offsets.Spans {
	if len(history) == 0 {
		return r.mayHave()
	}
	before := offsets.Between(0, history[0].StartOffset)
	// Kafka only shortens leader-epoch-checkpoint when the log start advances. So an intact file shows that there is
	// nothing before its first entry, even if the log start itself is lost.
	hasOwnFile := func(c *survey.Replica) bool {
		if c.Listing == nil || c.Found(func(f *finding.Finding) bool { return f.Code == finding.RemoteUnreachable }) {
			return false
		}
		file := c.Listing.Epochs()
		return file.OK() && len(file.Value.Entries) > 0 && file.Value.Entries[0].StartOffset >= history[0].StartOffset
	}
	if slices.ContainsFunc(r.p.Replicas, hasOwnFile) {
		return r.stored.Intersect(before)
	}
	return r.mayHave().Intersect(before)
}
