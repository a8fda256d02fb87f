package evidence

import (
	"math"

	"github.com/kafsck/kafsck/internal/finding"
)

// A broker moves the start of the first leader epoch when it deletes old segments. A log that begins
// later than that epoch may therefore have lost its first segments. This file lists the harmless
// explanations.

// lateBeginning describes a log whose first segment begins after its first leader epoch.
type lateBeginning struct {
	// inLogDir is false for a partition directory that was copied out of its log dir.
	inLogDir bool
	// topicKnown means that a source shows the topic's own settings.
	topicKnown bool
	// logStart is the partition's line in log-start-offset-checkpoint, if logStartListed.
	logStartListed bool
	logStart       int64
	// tieringPossible means that the broker uses tiered storage, or that a disk which could show that is missing.
	tieringPossible bool

	// retention has the topic's limits. Its BytesKnown and MsKnown mean that kafsck has seen every setting that
	// could override them. overSize and overAge mean that the offsets before the first segment exceeded
	// retention.bytes or retention.ms.
	retention         Retention
	overSize, overAge bool
	// ageUnknown means that retention deletes by age, and that no snapshot dates those offsets while the first
	// log is empty. A damaged first log is no such excuse, because its damage may be what hides them.
	ageUnknown bool
	// renamed means that a file such as NAME.log.bak may have those offsets. Retention leaves no such name.
	renamed bool
	// deletedElsewhere means that another replica's broker has deleted the same offsets.
	deletedElsewhere bool
	// mayBeSplit is the result of firstSegments.mayBeSplit.
	mayBeSplit bool
}

// harmlessCause says why the offsets before the first segment may have been deleted on purpose, and how serious their
// absence is. The severity is a warning if the cause depends on topic settings that kafsck hasn't seen.
type harmlessCause struct {
	why      string
	severity finding.Severity
	// guessesRetention means that the real limits of retention, or the age of the records, are unknown.
	guessesRetention bool
	// guessesTiering means that only the broker is known to use tiered storage, and not the topic.
	guessesTiering bool
}

// explanation returns the most certain cause. If there is none, its why is "" and its severity is Error.
func (b lateBeginning) explanation() harmlessCause {
	const (
		due      = "retention was due to delete them"
		mayBeDue = "retention was due to delete them, unless the real retention is longer than the settings that kafsck could read"
		undated  = "retention may have been due to delete them: no remaining batch shows how old they were"
	)
	// A tiered partition deletes local segments without moving its log start, so its broker keeps that offset in
	// log-start-offset-checkpoint. Such an entry only suggests tiering if no source shows the topic's settings.
	mayBeTiered := !b.topicKnown && b.logStartListed
	// The guess that retention was due doesn't excuse a segment that somebody has renamed.
	overLimit := (b.overSize || b.overAge) && !b.renamed
	switch {
	case !b.inLogDir:
		return harmlessCause{why: "kafsck can't tell without the log dir: this may be a partial copy of a partition, or a tiered one", severity: finding.Info}
	case mayBeTiered && b.logStart == 0: // only tiered partitions are listed with log start 0
		return harmlessCause{why: "the topic seems to be tiered", severity: finding.Info}
	case b.overSize && b.retention.BytesKnown, b.overAge && b.retention.MsKnown:
		return harmlessCause{why: due, severity: finding.Info}
	case b.deletedElsewhere:
		return harmlessCause{why: "another broker has deleted them on purpose", severity: finding.Info}
	case b.mayBeSplit:
		return harmlessCause{why: "the broker seems to have split the first segment because its offsets overflowed, which renames it", severity: finding.Info}
	case mayBeTiered && b.tieringPossible:
		return harmlessCause{why: "the topic may be tiered", severity: finding.Warning, guessesTiering: true}
	case overLimit && b.topicKnown: // only the broker's own configuration is unknown
		return harmlessCause{why: mayBeDue, severity: finding.Info, guessesRetention: true}
	case overLimit:
		return harmlessCause{why: mayBeDue, severity: finding.Warning, guessesRetention: true}
	case b.ageUnknown && !b.renamed:
		return harmlessCause{why: undated, severity: finding.Warning, guessesRetention: true}
	}
	return harmlessCause{severity: finding.Error}
}

// firstSegments describes the first two segments of a log that begins after its first leader epoch.
type firstSegments struct {
	epochStart int64 // where the first leader epoch begins
	baseOffset int64 // of the first segment
	lastOffset int64 // of the second segment, or of the first if there is no other
	// compacted means that the topic is known to be compacted.
	compacted bool
	// hadProducers means that the snapshot at baseOffset has producers. The broker then rolled
	// a segment there, after earlier records.
	hadProducers bool
}

// mayBeSplit reports whether these segments may be the result of LocalLog.splitOverflowedSegment.
//
// The offsets in a segment must be less than 2^31 above its base offset. A broker splits a segment
// that breaks this rule, names each part after its first batch, and leaves the leader epochs alone.
// For example, segment 0 with the offsets 100 and 2^31+200 becomes the segments 100 and 2^31+200,
// while the first epoch still begins at 0.
func (s firstSegments) mayBeSplit() bool {
	overflows := func(offset int64) bool { return offset-s.epochStart > math.MaxInt32 }
	// Without compaction, such a segment can't have begun with 2^31 offsets that had no record.
	couldBeginThere := s.compacted || !overflows(s.baseOffset)
	return overflows(s.lastOffset) && couldBeginThere && !s.hadProducers
}
