package lookup

import (
	"slices"

	"github.com/kafsck/kafsck/internal/check/indexcheck"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
	"github.com/kafsck/kafsck/sanity"
)

// A lookup by time chooses its segment by the timestamps in the logs, but a broker only reads the last slot of each
// .timeindex. This file detects when the two choices differ.

// Misled describes a .timeindex that makes a broker search the wrong segment, so that it misses the record.
type Misled struct {
	File string // the .timeindex, which may be missing
	// Skips means that the broker skips this segment, which has the record. Otherwise it searches this
	// segment for a timestamp that isn't there.
	Skips bool
}

// brokerTimestamp returns what a broker takes for the largest timestamp of the open segment, unless it rebuilds
// the indexes (LogSegment.largestTimestamp). lastEntry is the timestamp of the last entry, or −1.
func (l *lookup) brokerTimestamp(lastEntry int64) int64 {
	switch {
	case l.timeIndex().zeros > 0: // the file ends with zeroed slots, and a broker takes the last one for an entry
		return 0
	// Without a timestamp, a broker uses the modification time, except when it is asked for the largest timestamp.
	case lastEntry < 0 && l.result.Target.Special != MaxTimestamp:
		return l.open.segment.Log.ModTime.UnixMilli()
	}
	return lastEntry
}

// compareWithBroker sets Result.Misled if a broker doesn't get to the record that was found.
func (l *lookup) compareWithBroker() error {
	r := &l.result
	if l.options.NoIndex || r.Damage() == DamageInFound { // the timestamp of a damaged batch proves nothing
		return nil
	}
	// For MaxTimestamp, a later segment can mislead a broker too, if its .timeindex exceeds every timestamp in the log
	// (overstated).
	for _, c := range slices.Concat(r.Considered, l.overstated) {
		brokerChooses := c.brokerTimestamp >= r.Target.Timestamp
		if brokerChooses == c.Chosen || !l.partition.trustsIndexes(c.Segment) {
			continue
		}
		if err := l.reportMisled(c); err != nil || r.Misled != nil {
			return err
		}
	}
	return nil
}

// trustsIndexes reports whether a broker uses the indexes of a segment as they are on disk. It doesn't if startup
// rebuilds them, or if they belong to the newest segment and no clean shutdown has closed it.
func (p *Partition) trustsIndexes(s *logdir.Segment) bool {
	replacedAtStartup := s.Index == nil || s.Log.ParsedName.Suffix == logdir.Swap
	use := indexcheck.UseOf(p.known, p.listing.NextBaseOffset(s.BaseOffset))
	return !replacedAtStartup && use == indexcheck.Trusted
}

// reportMisled checks a segment about which a broker decides differently, and reports its .timeindex if that is at
// fault. It isn't if the log has lost the records, or was written before Kafka had time indexes.
func (l *lookup) reportMisled(c Considered) error {
	checked, err := sanity.CheckWholeSegment(l.ctx, l.partition.store, l.partition.listing, c.Segment, 1)
	if err != nil {
		return err
	}
	file := logdir.SiblingPath(c.Segment.Log.Path, logdir.KindTimeIndex)
	faults := slices.DeleteFunc(checked.Faults(), func(f finding.Finding) bool { return f.File != file })
	// If the log is damaged, the check doesn't test whether the last entry has the segment's largest timestamp. But
	// this lookup found a record with a larger one there, which proves that the index is wrong.
	provedByRecord := c.Chosen && len(checked.Damage) > 0
	// A file that exists but couldn't be checked isn't blamed.
	isUnreadable := c.Segment.TimeIndex != nil && checked.Times == nil
	isAtFault := len(faults) > 0 || provedByRecord
	if isUnreadable || !isAtFault {
		return nil
	}
	l.result.Misled = &Misled{File: file, Skips: c.Chosen}
	for _, f := range append(faults, checked.Damage...) {
		if f.Code != finding.TimeIndexMissing {
			l.report(f)
			continue
		}
		// The search has already reported the missing file, as a warning about the log. Make that an error, and add
		// what the broker does.
		for _, i := range l.reported[fault{f.Code, c.Segment.Log.Path}] {
			l.result.Findings[i].Severity = finding.Error
			l.result.Findings[i].Broker = f.Broker
		}
	}
	return nil
}
