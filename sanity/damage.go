package sanity

import (
	"github.com/kafsck/kafsck/internal/check/logcheck"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file reports damaged bytes in a segment. It also records each "cut", a place where a
// broker's recovery would truncate the log, with the number of batches and records before it. From
// those, the check later works out how much intact data a recovery would discard.

// damage reports bytes that are not an intact batch.
func (s *segmentCheck) damage(b *recordbatch.Batch, e *recordbatch.CorruptError) {
	s.releaseHeld(nil)
	f := finding.FromCorrupt(e)
	f.File = s.file
	p := s.partition
	p.trust.lose(damaged)
	s.indexes.damage(e.Position, e.EndPosition)
	if s.joins(&f) {
		return
	}
	// Recovery reads a magic above 2 as v2 and keeps the batch. If a smaller
	// magic replaces 2, the checksum no longer matches. The same is true for
	// any magic above 1 before there was v2.
	keeps := f.Code == finding.BatchBadMagic && b.Magic > 2 && !p.c.reads.before(0, 11)
	switch {
	case f.Code.IsTail():
		s.place.RateTail(&f, logcheck.Broker{Running: p.env.live, CleanShutdown: p.env.closedCleanly, Deletes: p.env.marker == logdir.Delete})
	case s.next < 0 && p.env.live && p.p.Excuse(&f):
		// The zeros were preallocated, and the broker was writing over them.
	case keeps:
		f.Broker = "recovery keeps the batch; consumers fail with UnsupportedVersionException and can't continue"
	}
	if added := s.fold.add(f); !keeps {
		s.cutAt(added)
	}
}

// cutAt records that recovery truncates the log at the finding.
func (s *segmentCheck) cutAt(f *finding.Finding) {
	p := s.partition
	if n := len(p.cuts); n == 0 || p.cuts[n-1].finding != f {
		p.cuts = append(p.cuts, cut{finding: f, segment: s, batches: p.report.summary.Batches, records: p.report.summary.Records})
	}
}

// joins reports whether the bytes are the rest of a batch whose start is the
// previous damage: if zeros end inside a batch, garbage follows them.
func (s *segmentCheck) joins(f *finding.Finding) bool {
	if f.Code != finding.LogGarbage || len(s.partition.cuts) == 0 {
		return false
	}
	last := s.partition.cuts[len(s.partition.cuts)-1]
	if last.segment != s || last.finding.Code != finding.LogZeroHole || last.finding.EndPosition != f.Position {
		return false
	}
	last.finding.EndPosition = f.EndPosition
	if last.finding.Count() == 1 { // otherwise the message is about the first one
		last.finding.Message += ", followed by the last " + decimal(f.EndPosition-f.Position) + " bytes of a batch"
	}
	return true
}
