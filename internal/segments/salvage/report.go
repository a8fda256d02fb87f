package salvage

import (
	"path/filepath"
	"strings"

	"github.com/kafsck/kafsck/internal/base/outcome"
	"github.com/kafsck/kafsck/internal/base/text/jsonvalue"
	"github.com/kafsck/kafsck/internal/diagnosis/check/intact"
	"github.com/kafsck/kafsck/internal/diagnosis/replicas/align"
	"github.com/kafsck/kafsck/internal/diagnosis/store"
)

// This file defines the events that salvage reports: which byte ranges it copied, which it left out and why, and which
// files it wrote. They are stored in the manifest.

// Reasons for leaving out bytes. For damaged bytes, the reason is the code of a finding instead.
const (
	Duplicate    = intact.Duplicate    // the same batch was kept from another place
	Overlap      = intact.Overlap      // another batch has some of its offsets
	OutOfPlace   = intact.OutOfPlace   // its base offset doesn't fit between its neighbors
	Unreadable   = intact.Unreadable   // the disk failed to read it
	BeingWritten = intact.BeingWritten // a broker was writing there
	Diverged     = align.Diverged      // its replica has diverged from the leader's history
	Conflict     = align.Conflict      // another replica's batch at these offsets was preferred
	Compacted    = align.Compacted     // compaction removed it from another replica

	// Deleted: it is below the log start offset. Either the first replica no longer has it, or nothing would hide it in
	// the result.
	Deleted = "deleted"
	// LastPlaceholder: an empty batch from an earlier repair, at the end of a log that must end in a record.
	LastPlaceholder = "last-placeholder"
	// NoMarker: its transaction may have been aborted by a lost marker, and no offset is free for a new one.
	NoMarker = "no-marker"
	// Refused: a broker would not load the log with it.
	Refused = "broker-refuses"
	// NotInUse: a file that isn't part of the log, such as a .deleted one.
	NotInUse = "not-in-use"
	// Rebuilt: a file of which the result gets its own version, so nothing is lost. Indexes and producer snapshots are
	// built again from the kept batches, and files such as quorum-state are copied.
	Rebuilt = "rebuilt"
	// Malformed: a file other than a log, such as partition.metadata, whose content is damaged.
	Malformed = "malformed"
	// Unknown: a file that no broker writes.
	Unknown = "unknown-file"
)

// MayHoldRecords reports whether the result may lack records that were in the range. That includes an unfinished batch,
// which a producer may have been told was written.
func (l *Left) MayHoldRecords() bool {
	switch l.Reason {
	case Duplicate, Compacted, Deleted, LastPlaceholder, NotInUse, Rebuilt, Unknown:
		return false
	case BeingWritten:
		return l.IsUnfinishedBatch
	}
	return true
}

// Offset is an offset, or −1 if there is none, which JSON shows as null.
type Offset = jsonvalue.Offset

// Event is a line of a manifest.
type Event interface{ event() }

func (*Salvaged) event() {}
func (*Left) event()     {}
func (*Decision) event() {}
func (*Healed) event()   {}
func (*Marked) event()   {}
func (*Gap) event()      {}
func (*Sample) event()   {}
func (*Written) event()  {}
func (*Summary) event()  {}

// Salvaged is a run of batches that was copied. File, Position and EndPosition say where it was in the source,
// and Written and WrittenPosition where it is in the result.
type Salvaged struct {
	Type        string `json:"type"` // salvaged
	Partition   string `json:"partition"`
	File        string `json:"file"`
	Position    int64  `json:"position"`
	EndPosition int64  `json:"endPosition"`
	// Rest is the second piece of a batch that the file system stored in two.
	Rest            *Range `json:"rest"`
	FirstOffset     Offset `json:"firstOffset"`
	LastOffset      Offset `json:"lastOffset"`
	Batches         int64  `json:"batches"`
	Records         int64  `json:"records"`
	Written         string `json:"written"`
	WrittenPosition int64  `json:"writtenPosition"`
	// Moved means that the source file had these batches after ones with higher offsets. They were put back in
	// order, because their offsets exactly fill a gap before those.
	Moved bool `json:"moved"`
	// Alone means that everything around the batches is damaged. They may therefore not be batches of this log
	// at all, but the value of a record, as in a topic whose records contain segment files.
	Alone bool `json:"alone"`

	island *intact.Island // the whole series of intact batches that these belong to; it decides Alone
}

// Range is a range of a file.
type Range = intact.Range

// Left is a range of a source that was left out of the result. Its reason is one of the constants above, or the code of
// a finding.
type Left struct {
	Type      string `json:"type"` // left
	Partition string `json:"partition"`
	intact.Left
}

// MayHaveBatches reports whether it is a file that was not read, and may be a log: one
// with an unknown name, or one that the broker has put aside.
func (l *Left) MayHaveBatches() bool {
	unusedLog := l.Reason == NotInUse && strings.Contains(filepath.Base(l.File), ".log")
	return l.Reason == Unknown || unusedLog
}

// IsCarvable reports whether it is a series of intact batches that --carve, the search of raw bytes, would save as a
// log of their own.
func (l *Left) IsCarvable() bool { return l.Reason == OutOfPlace && l.Batches > 1 }

// Decision describes how a difference between replicas was resolved: whose batch was kept, whose was left out, and by
// which rule, such as the leader epochs or a majority.
type Decision struct {
	Type      string `json:"type"` // conflict
	Partition string `json:"partition"`
	align.Decision
}

// Healed is a damaged batch that was repaired, or recovered in part.
type Healed struct {
	Type      string `json:"type"` // healed
	Partition string `json:"partition"`
	intact.Healed
}

// Marked is a marker that was written in place of one that the chosen logs lack.
type Marked struct {
	Type      string `json:"type"` // marker
	Partition string `json:"partition"`
	Marker
}

// Healable counts the damaged batches and records that --heal would recover, for example by flipping a bit back.
type Healable = intact.Healable

// Gap is a range of offsets that no replica has. It is never below the log start offset.
type Gap struct {
	Type        string `json:"type"` // gap
	Partition   string `json:"partition"`
	FirstOffset Offset `json:"firstOffset"`
	LastOffset  Offset `json:"lastOffset"`
}

// Written is a file of the result.
type Written struct {
	Type        string `json:"type"` // written
	Partition   string `json:"partition"`
	File        string `json:"file"`
	Bytes       int64  `json:"bytes"`
	Batches     int64  `json:"batches"`
	Records     int64  `json:"records"`
	FirstOffset Offset `json:"firstOffset"`
	LastOffset  Offset `json:"lastOffset"`
	SHA256      string `json:"sha256"`
}

// Loss counts what was left out.
type Loss struct {
	Ranges  int64 `json:"ranges"`
	Bytes   int64 `json:"bytes"`
	Batches int64 `json:"batches"`
	Records int64 `json:"records"` // as far as they could be counted
}

func (l *Loss) add(r *Left) {
	l.Ranges++
	l.Bytes += r.EndPosition - r.Position
	l.Batches += r.Batches
	l.Records += r.Records
}

// Summary ends the report of a partition.
type Summary struct {
	Type         string `json:"type"` // salvage-summary
	Partition    string `json:"partition"`
	Directory    string `json:"directory"`
	Replicas     int    `json:"replicas"`
	Segments     int64  `json:"segments"`
	Batches      int64  `json:"batches"`
	Records      int64  `json:"records"`
	Bytes        int64  `json:"bytes"`
	FirstOffset  Offset `json:"firstOffset"`
	LogEndOffset Offset `json:"logEndOffset"`
	// LogStartOffset is the log start offset from the source's checkpoint. A
	// broker reads it from its own checkpoint: without an entry there, deleted
	// records come back.
	LogStartOffset Offset `json:"logStartOffset"`
	Left           Loss   `json:"left"`       // damaged, out of place, or refused
	Duplicates     Loss   `json:"duplicates"` // kept from elsewhere
	Conflicts      int64  `json:"conflicts"`
	Gaps           int64  `json:"gaps"`
	LostOffsets    int64  `json:"lostOffsets"` // in all gaps, including the lost records of partly rescued batches
	// TailDamaged: the end of the log is damaged in all replicas. The number of
	// lost offsets is unknown.
	TailDamaged bool  `json:"tailDamaged"`
	Unreadable  int64 `json:"unreadable"` // bytes
	// Alone is how many records are in batches with damage on both sides.
	Alone int64 `json:"alone"`
	// Undecided is how many records belong to transactions whose end marker
	// isn't in the log, or may have been in a damaged part.
	Undecided int64 `json:"undecided"`
	// Assumed is how many of them were given the outcome that the operator has chosen, because no file shows whether they were
	// committed or aborted.
	Assumed int64 `json:"assumed"`
	// Markers is how many markers were written in place of lost ones.
	Markers int64 `json:"markers"`
	// RemoteBelow is the first local offset of a tiered topic, if its remote storage has
	// earlier ones.
	RemoteBelow Offset `json:"remoteBelow"`
	// Interval is the index.interval.bytes of the new indexes.
	Interval       int64        `json:"interval"`
	IntervalSource store.Source `json:"intervalSource"`
	// Version is the version of the manifest's format.
	Version int `json:"version"`
	// Healed is how many batches were repaired. Healable counts those that --heal would repair.
	Healed   int64           `json:"healed"`
	Healable Healable        `json:"healable"`
	Outcome  outcome.Outcome `json:"exit"` // of this partition
	// Cut is nil unless a range of offsets was requested.
	Cut      *Cut `json:"cut,omitempty"`
	Redacted bool `json:"redacted,omitempty"`

	// The remaining fields only serve the text, because the manifest's other events have the details.

	Supplied        []Supply `json:"-"`
	Unused          []string `json:"-"` // files that may have batches, but are no part of the log
	UnusedLogs      []string `json:"-"` // the Unused files that --from can read as segments
	OutOfPlaceLogs  []string `json:"-"` // files with batches that only --carve can save
	UnreadLog       bool     `json:"-"` // a segment could not be read, in whole or in part
	RemoteNote      string   `json:"-"` // what is known about the offsets below RemoteBelow
	HidesRemote     bool     `json:"-"` // remote storage may have offsets that are missing from the result
	MayLackSegments bool     `json:"-"` // whole segments are absent, and no replica shows a harmless cause
	Compacted       bool     `json:"-"` // the topic is known to be compacted
	DeletedOffsets  int64    `json:"-"` // within the result, it lacks so many below LogStartOffset, which is no loss
	UnchosenOffsets int64    `json:"-"` // it lacks so many because the user hasn't chosen their logs, which is no loss either
	OmitsDeleted    bool     `json:"-"` // the result has no batch that is entirely below LogStartOffset
}

// Cut is the range of offsets that was requested.
type Cut struct {
	FirstOffset Offset `json:"firstOffset"`
	LastOffset  Offset `json:"lastOffset"` // −1 if the range has no end
	// ExtendedTo is the offset of the last marker after the range that a transaction needs, or −1.
	ExtendedTo Offset `json:"extendedTo"`
}

// LacksRecords reports whether the result is known to be incomplete.
func (s *Summary) LacksRecords() bool { return s.LostOffsets > 0 || s.TailDamaged }

// Supply counts the records that were taken from another replica, because the first one lacks them.
type Supply struct {
	Path    string
	Records int64
}
