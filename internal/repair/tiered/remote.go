package tiered

import (
	"cmp"
	"math"
	"slices"

	"github.com/kafsck/kafsck/internal/broker/leaderepoch"
	"github.com/kafsck/kafsck/internal/check/tier"
	"github.com/kafsck/kafsck/internal/facts/survey"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/offsets"
	"github.com/kafsck/kafsck/internal/replicas/inventory"
	"github.com/kafsck/kafsck/internal/replicas/verdict"
	"github.com/kafsck/kafsck/internal/situation"
	"github.com/kafsck/kafsck/internal/store"
	"github.com/kafsck/kafsck/internal/topics/remotelog"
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

	// stored are the offsets that __remote_log_metadata lists, and unverified those of which it doesn't show whether they
	// were uploaded.
	stored, unverified offsets.Spans
	uploads            []remotelog.Segment
	p                  *survey.Partition
}

// Of returns the remote part of a partition.
func Of(s *store.Store, p *survey.Partition) Remote {
	catalog := remotelog.Unknown()
	isTiered := false
	for _, r := range p.Local() {
		if bounds := s.Bounds(r.Listing); bounds.Enabled.On || mayBeTiered(r, bounds) {
			isTiered = true
			catalog = catalog.Plus(bounds.Catalog)
		}
	}
	if !isTiered {
		return Remote{}
	}
	return New(p, catalog)
}

// mayBeTiered reports whether a replica has lost both files that would show remote offsets, on a broker that uses
// tiered storage, and nothing else has the topic's settings.
func mayBeTiered(r *survey.Replica, bounds tier.Range) bool {
	if !settingUnknown(r, bounds) {
		return false
	}
	hasLogStart := situation.LogStartOf(r.Listing).Source == situation.CheckpointLine
	return !hasLogStart && !r.Listing.Epochs().OK() && r.Listing.FirstBase() > 0
}

// SettingUnknown reports whether a partition is on a broker that uses tiered storage, and nothing shows whether its topic
// does.
func SettingUnknown(s *store.Store, p *survey.Partition) bool {
	return slices.ContainsFunc(p.Local(), func(r *survey.Replica) bool { return settingUnknown(r, s.Bounds(r.Listing)) })
}

func settingUnknown(r *survey.Replica, bounds tier.Range) bool {
	return bounds.Enabled.Source == tier.Unknown && r.LogDir.Evidence.Listing.RemoteIndexCache != nil
}

// New returns the remote part of a tiered partition with these uploads.
func New(p *survey.Partition, catalog remotelog.Catalog) Remote {
	v := p.Verdict
	r := Remote{p: p, stored: catalog.Stored().Intersect(verdict.Onward(v.LogStart))}
	r.unverified = offsets.Between(v.LogStart, min(catalog.CompleteFrom, uploadsEnd(v))).Minus(catalog.Uploaded())
	r.uploads = slices.DeleteFunc(slices.Clone(catalog.Segments), func(s remotelog.Segment) bool { return s.Deleted })
	slices.SortStableFunc(r.uploads, func(a, b remotelog.Segment) int { return cmp.Compare(b.Offsets.Last, a.Offsets.Last) })

	r.Begin = r.stored.End() // without any local segment, only a listed upload shows where the remote offsets end
	if first, exists := firstSegment(v); exists {
		r.Begin = r.mayHave().Intersect(offsets.Between(0, first)).End()
	}
	r.Epochs = r.Extend(v.Epochs)
	r.Hidden = v.Lost.Intersect(r.mayHave()).Intersect(verdict.Onward(r.Begin))
	afterEnd := r.stored.Intersect(verdict.Onward(max(v.End, r.Begin)))
	r.Orphans = r.Before(r.Epochs).Plus(afterEnd)
	return r
}

// Tiered reports whether the topic is tiered, or may be.
func (r Remote) Tiered() bool { return r.p != nil }

// AtStake returns the remote offsets that consumers lose if the operator accepts a loss.
func (r Remote) AtStake() offsets.Spans { return r.Hidden.Plus(r.Orphans) }

// Listed reports whether __remote_log_metadata lists the upload of all these offsets.
func (r Remote) Listed(spans offsets.Spans) bool { return spans.Minus(r.stored) == nil }

func (r Remote) mayHave() offsets.Spans { return r.stored.Plus(r.unverified) }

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
	// Older epochs only count if they reach the start of the history. There may be further ones in a gap.
	for _, c := range r.p.Verdict.Copies {
		if min(c.DivergesAt, c.HighestKnownEnd()) >= history[0].StartOffset {
			history = history.After(c.Epochs)
		}
	}
	for _, s := range r.uploads { // the newest first
		if s.Offsets.Last+1 >= history[0].StartOffset {
			history = history.After(s.Epochs)
		}
	}
	logStart := r.p.Verdict.LogStart
	if _, known := history.At(logStart); !known && history[0].Epoch == 0 { // no epoch comes before 0
		return slices.Concat(leaderepoch.History{{StartOffset: logStart}}, history[1:])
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
