package sanity

import (
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/recordbatch"
)

// This file reports damaged bytes in a segment. It also records each place where a broker's recovery would truncate the
// log, with the number of batches and records before it. From those, the check later works out how much intact data a
// recovery would discard.
//
// The Broker field of a finding says what a broker does about the fault.

// damage reports bytes that are not an intact batch.
func (s *segmentCheck) damage(b *recordbatch.Batch, e *recordbatch.CorruptError) {
	// Each batch is held back until the next one can confirm its base offset. The damage leaves the held batch without
	// such a successor (nil), so check it now.
	s.releaseHeld(nil)
	f := finding.FromCorrupt(e)
	f.File = s.file
	p := s.partition
	p.distrust.addEverywhere(damaged) // state that is derived from the log is unreliable from here on
	s.indexes.damage(e.Position, e.EndPosition)
	if s.joinToZeroHole(&f) {
		return
	}
	// Recovery reads a magic above 2 as v2, so the checksum matches and it keeps the batch. With a
	// smaller wrong magic, or in a release without v2 (before 0.11), the checksum doesn't match.
	recoveryKeeps := f.Code == finding.BatchBadMagic && b.Magic > 2 && !p.checker.release.before(0, 11)
	isNewest := s.nextBase < 0
	switch {
	case f.Code.IsTail():
		s.rules.RateTail(&f, p.known)
	case isNewest && p.known.Running() && p.listing.DowngradeIfInUse(&f):
		// A running broker was writing over preallocated zeros in the newest segment.
	case recoveryKeeps:
		f.Broker = "recovery keeps the batch; consumers fail with UnsupportedVersionException and can't continue"
	}
	// The combiner merges consecutive faults with the same code, so added may be an earlier finding.
	added := s.combiner.add(f)
	if !recoveryKeeps {
		s.recordTruncation(added)
	}
}

// recordTruncation records that recovery truncates the log at the finding.
func (s *segmentCheck) recordTruncation(f *finding.Finding) {
	p := s.partition
	if n := len(p.truncations); n == 0 || p.truncations[n-1].finding != f {
		p.truncations = append(p.truncations, truncation{
			finding: f, segment: s, batches: p.report.summary.Batches, records: p.report.summary.Records,
		})
	}
}

// joinToZeroHole adds garbage to the finding about the zeros directly before it, and reports whether it
// did. If zeros end inside a batch, the rest of that batch looks like garbage, but is the same damage.
func (s *segmentCheck) joinToZeroHole(f *finding.Finding) bool {
	if f.Code != finding.LogGarbage || len(s.partition.truncations) == 0 {
		return false
	}
	last := s.partition.truncations[len(s.partition.truncations)-1]
	if last.segment != s || last.finding.Code != finding.LogZeroHole || last.finding.EndPosition != f.Position {
		return false
	}
	last.finding.EndPosition = f.EndPosition
	if last.finding.Count() == 1 { // otherwise the message is about the first one
		last.finding.Message += ", followed by the last " + decimal(f.EndPosition-f.Position) + " bytes of a batch"
	}
	return true
}
