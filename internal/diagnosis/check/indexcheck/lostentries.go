package indexcheck

import (
	"cmp"
	"fmt"
	"io"
	"slices"

	"github.com/kafsck/kafsck/internal/base/text"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/disk/situation"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/effect"
	"github.com/kafsck/kafsck/recordbatch"
)

// An .index that was emptied, zeroed or truncated has no wrong entry, so a broker still gives the right answers. But it
// scans the log for every fetch, and no restart changes that. This file finds such an index.

// Pairing checks whether the .index of a segment has the entries that a broker wrote together with those of the
// .timeindex. A nil Pairing finds nothing.
type Pairing struct {
	Log     io.ReaderAt
	LogSize int64
	// Interval returns the index.interval.bytes for a rebuild. It is only called for a suspicious index, because it may
	// read the cluster's metadata.
	Interval func() int64
	// Copied means that this is the newest segment of a copy, which may or may not have been closed.
	Copied bool
}

// NewPairing returns the check for a log, or nil if its indexes aren't final: a broker may be writing them, will rebuild
// them at startup, or never reads them. p has the log, and known is what is known about p.
func NewPairing(p *logdir.Partition, known situation.Facts, log *logdir.Entry, content io.ReaderAt, size int64, intervalOf func(*logdir.Partition) int64) *Pairing {
	next := p.NextBaseOffsetOf(log.ParsedName)
	use := UseOf(known, next)
	isUnflushed := known.Open() && next > known.RecoveryPoint.Value // a running broker may be recovering it right now
	isServed := log.ParsedName.Suffix == logdir.NoSuffix && !known.Suffix.IsDeleteOrStray()
	if use == Active || isUnflushed || !isServed {
		return nil
	}
	interval := func() int64 { return intervalOf(p) }
	return &Pairing{Log: content, LogSize: size, Interval: interval, Copied: use == Copied}
}

// Finding returns the warning for an .index that makes fetches scan the log, or nil. times is nil if there is no
// .timeindex. The entries of x are taken to be right.
func (p *Pairing) Finding(x *Offsets, times TimeEntries) *finding.Finding {
	isComplete := len(x.states) == x.Layout.Entries && x.Layout.Remainder == 0
	if p == nil || !isComplete {
		return nil
	}
	all, ok := p.stretchesOf(x, times)
	if !ok {
		return nil
	}
	endsInZeros := x.Layout.Preallocated()
	if lost := p.longestLost(all); lost != nil && !p.wasCopiedWhileOpen(x) {
		f := finding.About(finding.IndexEntriesMissing, x.subject())
		f.Message = p.describeLoss(x, lost)
		f.Broker = scanEffect(f.Readers(), lost.to-lost.from)
		if endsInZeros {
			f.Broker = scanEffect(f.Readers(), p.LogSize)
		}
		return &f
	}
	if !endsInZeros || p.Copied || !p.needsIndex(x) {
		return nil
	}
	f := x.zerosAtEnd()
	f.Severity = finding.Warning
	f.Broker = "the broker reads the zeros as entries for position 0, and never trims them; " + scanEffect(f.Readers(), p.LogSize)
	return &f
}

func scanEffect(readers effect.Readers, bytes int64) string {
	return readers.Name + " get the right records, but each fetch scans up to " + text.Size(bytes) + " of the log, even after a restart"
}

func (p *Pairing) describeLoss(x *Offsets, lost *stretch) string {
	state := fmt.Sprintf("there is no entry between positions %d and %d of the log", lost.from, lost.to)
	switch {
	case x.Layout.FileBytes == 0:
		state = "the file is empty"
	case x.Layout.Entries == 0:
		state = "the file has only zeros"
	case lost.to == p.LogSize:
		state = fmt.Sprintf("there is no entry after offset %d", x.key(len(x.entries)-1))
	}
	return state + ", but the .timeindex shows that the broker wrote more entries"
}

// needsIndex reports whether the log is long enough for an .index to shorten a scan.
func (p *Pairing) needsIndex(x *Offsets) bool {
	if x.Layout.Entries > 0 {
		return true
	}
	interval := p.Interval()
	for b, err := range recordbatch.Headers(p.Log, p.LogSize, 0) {
		if err == nil && b.Position > interval {
			return true
		}
	}
	return false
}

// stretchesOf returns false if the .timeindex can't be read, or has zeros. The segment was then never closed, or that
// file is damaged, and has its own finding either way.
func (p *Pairing) stretchesOf(x *Offsets, times TimeEntries) (all *stretches, ok bool) {
	all = &stretches{logSize: p.LogSize, index: make([]indexed, len(x.entries))}
	for i, e := range x.entries {
		all.index[i] = indexed{e.offset, e.position}
	}
	if times == nil {
		return all, true
	}
	for e, err := range times {
		if isZeros := e.Timestamp == 0 && e.RelativeOffset == 0; isZeros || err != nil {
			return nil, false
		}
		all.add(e)
	}
	return all, true
}

// wasCopiedWhileOpen reports whether an .index has more zeros than its log can have had entries. The broker may have
// added entries and closed the segment before the .timeindex was copied.
func (p *Pairing) wasCopiedWhileOpen(x *Offsets) bool {
	return p.Copied && int64(x.Layout.Tail.Slots) > p.LogSize/max(p.Interval(), recordbatch.HeaderSize)
}

// longestLost returns the longest stretch for which the .index has lost its entries, or nil. all must have got every
// entry of the .timeindex.
func (p *Pairing) longestLost(all *stretches) *stretch {
	all.endStretch()
	if p == nil || len(all.suspicious) == 0 {
		return nil
	}
	possible := all.possibleIntervals()
	usualDistance := p.Interval()
	if len(all.index) > 0 { // the .index alone may have been rebuilt, with a larger interval than the .timeindex has
		usualDistance = max(usualDistance, possible.High)
	}
	slices.SortStableFunc(all.suspicious, func(a, b stretch) int { return cmp.Compare(b.to-b.from, a.to-a.from) })
	for i := range all.suspicious {
		if s := &all.suspicious[i]; s.to-s.from > usualDistance && p.isLost(s, possible, usualDistance) {
			return s
		}
	}
	return nil
}

// isLost reads the batch headers of a stretch until they rule out restarts. It gives up where the time entries are
// further apart than the fetches of a follower explain, so that a quick check never reads a long, valid stretch.
func (p *Pairing) isLost(s *stretch, possible Spacing, usualDistance int64) bool {
	const largestFetch = 2 << 20
	interval := p.Interval()
	var r *rhythms
	ruledOut := false
	for b, err := range recordbatch.Headers(p.Log, s.to, max(s.from, 0)) {
		if err != nil {
			return false
		}
		if r == nil {
			r = newRhythms(s, b.PartitionLeaderEpoch, interval, possible)
		}
		distance := b.Position - s.from
		if !ruledOut {
			entriesAhead := len(r.configured.ahead)
			entriesPassed := int64(len(s.times) - entriesAhead)
			isTooFar := distance > (entriesPassed+1)*(interval+largestFetch)
			if entriesAhead == 0 || isTooFar || !r.batch(b) {
				return false
			}
			ruledOut = r.ruleOutRestarts(s, p.LogSize)
		}
		if ruledOut && distance > usualDistance {
			return true
		}
	}
	return false
}
