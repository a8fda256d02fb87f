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
//
// A segmentCheck reads one .log, and s.next is the base offset of the next segment, or −1 for the newest. p.env
// describes the surroundings: whether a broker is running (live), whether it shut down cleanly, and the
// directory's suffix (marker). The Broker field of a finding says what a broker does about the fault.

// damage reports bytes that are not an intact batch.
func (s *segmentCheck) damage(b *recordbatch.Batch, e *recordbatch.CorruptError) {
	s.releaseHeld(nil) // finish the previous batch, which was waiting for its successor
	f := finding.FromCorrupt(e)
	f.File = s.file
	p := s.partition
	p.trust.lose(damaged) // state that is derived from the log is unreliable from here on
	s.indexes.damage(e.Position, e.EndPosition)
	if s.joinToZeroHole(&f) {
		return
	}
	// Recovery reads a magic above 2 as v2, so the checksum matches and it keeps the batch. With a
	// smaller wrong magic, or in a release without v2 (before 0.11), the checksum doesn't match.
	recoveryKeeps := f.Code == finding.BatchBadMagic && b.Magic > 2 && !p.c.release.before(0, 11)
	switch {
	case f.Code.IsTail():
		// An incomplete batch or zeros at the end of a file may be normal, depending on the broker's state.
		// RateTail sets the severity accordingly.
		s.rules.RateTail(&f, logcheck.Broker{Running: p.env.live, CleanShutdown: p.env.closedCleanly, Deletes: p.env.marker == logdir.Delete})
	case s.next < 0 && p.env.live && p.p.Excuse(&f):
		// A running broker was writing over preallocated zeros in the newest segment. Excuse has lowered f to a note.
	case recoveryKeeps:
		f.Broker = "recovery keeps the batch; consumers fail with UnsupportedVersionException and can't continue"
	}
	// The combiner merges consecutive faults with the same code, so added may be an earlier finding.
	added := s.combiner.add(f)
	if !recoveryKeeps {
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

// joinToZeroHole adds garbage to the finding about the zeros directly before it, and reports whether it
// did. If zeros end inside a batch, the rest of that batch looks like garbage, but is the same damage.
func (s *segmentCheck) joinToZeroHole(f *finding.Finding) bool {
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
