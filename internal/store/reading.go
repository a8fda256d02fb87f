package store

import (
	"slices"

	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
)

// Extent is how far a run has checked a file.
type Extent uint8

// The extents.
const (
	NotChecked Extent = iota
	CheckedInPart
	Checked
	NotKafkas
	extents
)

var extentNames = [extents]string{"not checked", "checked in part", "checked", "not Kafka's"}

func (e Extent) String() string { return extentNames[e] }

// Reading is what a run did with one file. The zero value is NotRead, so a file that no
// reader speaks for fails the run.
type Reading uint8

// The readings. Their rows in the table below describe them.
const (
	NotRead Reading = iota
	Whole
	Unreadable
	LogAbsent
	NoLog
	LogUnreadable
	OffsetIndexAbsent
	IndexAlone
	IndexAbsent
	NotUnpacked
	NotNamed
	LogDamaged
	HeadersOnly
	ChecksumsOnly
	EndsOnly
	BaseInferred
	NotChosen
	PartitionNotChosen
	NotNeeded
	Foreign
	readings
)

// Weight says what a reading means for the verdict of a run. A later one is worse.
type Weight uint8

// The weights.
const (
	Harmless   Weight = iota // nothing that the answer rests on was left out
	Asked                    // the user chose to leave it out
	Partial                  // the verdict holds only for what was read
	Incomplete               // the verdict must say that something is unchecked
	// Unproven fails a run that found no damage, unless the user has accepted it.
	Unproven
	// Failed fails every run. The reader has reported why.
	Failed
)

type readingRow struct {
	name   string // in JSON
	extent Extent
	weight Weight
	noun   string // what is counted
	why    string // follows the count
}

var readingRows = [readings]readingRow{
	NotRead:            {"not-read", NotChecked, Unproven, "file", "that kafsck didn't read"},
	Whole:              {"whole", Checked, Harmless, "file", ""},
	Unreadable:         {"unreadable", NotChecked, Failed, "path", "that kafsck can't read"},
	LogAbsent:          {"log-absent", NotChecked, Unproven, "index", "without a .log"},
	NoLog:              {"no-log", NotChecked, Unproven, "partition", "without a .log"},
	LogUnreadable:      {"log-unreadable", NotChecked, Unproven, "index", "beside a .log that kafsck can't read"},
	OffsetIndexAbsent:  {"offset-index-absent", CheckedInPart, Unproven, "time index", "without its .index"},
	IndexAlone:         {"index-alone", NotChecked, Incomplete, "index", "without a .log"},
	IndexAbsent:        {"index-absent", NotChecked, Incomplete, "log", "with a missing index"},
	NotUnpacked:        {"not-unpacked", NotChecked, Incomplete, "file", "that kafsck reads only if you name it"},
	NotNamed:           {"not-named", CheckedInPart, Partial, "log", "whose indexes you didn't name"},
	LogDamaged:         {"log-damaged", CheckedInPart, Partial, "index", "beside a damaged .log"},
	HeadersOnly:        {"headers-only", CheckedInPart, Partial, "log", "read by headers, not by checksums"},
	ChecksumsOnly:      {"checksums-only", CheckedInPart, Partial, "log", "whose records were not decoded"},
	EndsOnly:           {"ends-only", CheckedInPart, Partial, "index", "of which Kafka's short check reads only the ends (--verify-index-only compares every entry with the log)"},
	BaseInferred:       {"base-inferred", CheckedInPart, Partial, "index", "whose base offset is inferred from its own entries"},
	NotChosen:          {"not-chosen", NotChecked, Asked, "file", "that you didn't choose"},
	PartitionNotChosen: {"partition-not-chosen", NotChecked, Asked, "partition", "that you didn't choose"},
	NotNeeded:          {"not-needed", NotChecked, Harmless, "file", "that the answer doesn't depend on"},
	Foreign:            {"foreign", NotKafkas, Harmless, "file", "that no broker writes"},
}

// String returns the name in JSON.
func (r Reading) String() string { return readingRows[r].name }

// Extent returns how far such a file was checked.
func (r Reading) Extent() Extent { return readingRows[r].extent }

// Weight returns what such a file means for the verdict.
func (r Reading) Weight() Weight { return readingRows[r].weight }

// IndexReading returns how far an index was compared with its log. log is nil if it is
// absent, and ofLog are the findings about it.
func IndexReading(index, log *logdir.Entry, ofLog []finding.Finding) Reading {
	unreadable := func(f finding.Finding) bool { return f.Code.Unchecked() }
	damage := func(f finding.Finding) bool { return f.Severity == finding.Error }
	switch {
	case log == nil:
		return LogAbsent
	case slices.ContainsFunc(ofLog, unreadable):
		return LogUnreadable
	case slices.ContainsFunc(ofLog, damage):
		return LogDamaged
	case index.File.Inferred:
		return BaseInferred
	}
	return Whole
}

// OrphanReading returns the reading of the indexes of a segment without a log. A broker
// deletes the oldest segments, file by file, so those may be left over. Any other log is lost.
func OrphanReading(p *logdir.Partition, segment *logdir.Segment) Reading {
	beforeFirstLog := segment.BaseOffset < p.Next(-1)
	switch {
	case p.Interrupted(segment.BaseOffset), p.Dir.Marker == logdir.Delete:
		return NotNeeded
	case beforeFirstLog, p.Running():
		return IndexAlone
	}
	return LogAbsent
}

// LacksSegments reports whether a partition has only small files, as in a clone that ignores
// *.log. A broker always has an active segment, except in a metadata log that never ran.
func LacksSegments(p *logdir.Partition) bool {
	hasSmallFiles := p.LeaderEpochs != nil || p.Metadata != nil || len(p.Snapshots) > 0
	inUse := p.Dir.Marker == logdir.NoMarker && !p.Dir.IsMetadata()
	return hasSmallFiles && inUse && len(p.Segments)+len(p.Leftovers) == 0 && !p.Running()
}
