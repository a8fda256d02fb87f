package store

import (
	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/disk/logdir"
)

// This file has the rules that decide whether a run has read enough of each log and index. For example, a log that was
// never opened is NotRead, which fails the run, if the command reads all logs. It is NotNeeded if the command only
// selects some segments. "The answer" is the command's result.
//
// A file that the answer needs, but that wasn't read, is "left out", and the output counts it. The run fails if such a
// file is unreadable, and usually if an index lacks the .log or .index needed to verify it. A file that was only
// checked in part, such as the index of a damaged log, doesn't fail the run for that reason.

// Scope says which files a command is going to read. The store compares it with the files that are
// actually opened, and gives each file a Reading, which says whether it was read and why not. With
// the zero Scope, the store doesn't track any files.
type Scope struct {
	// Logs means that the command reads the logs. LogDepth says how far.
	Logs     bool
	LogDepth Reading // Whole, ChecksumsOnly or HeadersOnly
	Indexes  IndexUse

	// Selects means that the command skips the segments that can't contain its result, so an unopened log is no
	// fault. A log that is unreadable or absent still counts as left out.
	Selects bool
	// Offsets, if not nil, are the only ones on which the answer depends. Narrow sets them for each partition instead.
	Offsets *offsets.Span

	// AsBroker means that the answer is the one that a broker gives, as for lookup. Stray files (loose or renamed
	// segments and archives, unrelated to Kafka's -stray) are then not opened, because a broker doesn't load them.
	// They only count as left out if they may have offsets that their partition lacks.
	AsBroker bool
	// InPlace means that it writes beside the files that it reads, as rebuild-index --in-place does. It skips stray
	// files that are compressed or archived, which it can't repair, and those in a log dir, which aren't the broker's.
	InPlace bool
}

// IndexUse is what a command does with indexes.
type IndexUse uint8

// The uses.
const (
	IndexesOptional IndexUse = iota // it can answer without them
	IndexesListed                   // it prints them, and compares them with the log if that is there
	IndexesChecked                  // it compares them with the log
	// IndexesVerified imitates kafka-dump-log.sh --verify-index-only, and IndexEndsVerified imitates its
	// --index-sanity-check. Neither verifies a .txnindex, which is only printed.
	IndexesVerified
	IndexEndsVerified
)

func (sc *Scope) readsSegments() bool { return sc.Logs || sc.Indexes != IndexesOptional }

// fileState is what the run has seen of a file.
type fileState uint8

const (
	unopened fileState = iota
	opened
	damaged    // a log in which the check of its indexes found damage
	unreadable // it can't be opened or decoded
)

// logFacts are the facts that decide the reading of a log.
type logFacts struct {
	state fileState
	// expendable means that a broker is deleting the partition, or is running and may have
	// deleted the file.
	expendable bool
	lacksIndex bool
}

func (sc *Scope) logReading(log logFacts) Reading {
	switch {
	case !sc.Logs && log.lacksIndex: // a command that only reads indexes has nothing to read for this log
		return IndexAbsent // the output mentions it, but the run doesn't fail
	case !sc.Logs:
		return NotNeeded
	case log.state == unreadable:
		return Unreadable
	case log.state != unopened:
		return sc.LogDepth
	case sc.Selects, log.expendable:
		return NotNeeded
	}
	return NotRead
}

// indexFacts are the facts that decide the reading of an index that has its log.
type indexFacts struct {
	kind       logdir.Kind
	state      fileState // of the index
	log        fileState // of its log
	expendable bool      // as in logFacts
	// besideNamedLog means that the user named only the log of the segment.
	besideNamedLog bool
	baseInferred   bool // the file was renamed, so its base offset is inferred from its entries
	noOffsetIndex  bool // the segment has no .index
}

func (sc *Scope) indexReading(index indexFacts) Reading {
	use := sc.useOf(index.kind)
	likeDumpLog := use == IndexesVerified || use == IndexEndsVerified
	switch {
	case index.state == unopened:
		if use == IndexesOptional || sc.Selects || index.expendable || index.besideNamedLog {
			return NotNeeded
		}
		if index.log == unreadable {
			return LogUnreadable
		}
		return NotRead
	case use == IndexesOptional: // the command can do without the index, so the faults below don't count
	case index.state == unreadable:
		return Unreadable
	case likeDumpLog && index.noOffsetIndex: // a .timeindex can't be verified without the .index
		return OffsetIndexAbsent
	case use == IndexEndsVerified:
		return EndsOnly // only the beginning and the end of the index were checked
	case index.log == unreadable:
		return LogUnreadable
	case index.log == damaged:
		return LogDamaged // the index couldn't be compared with all of its log
	}
	if index.baseInferred {
		return BaseInferred
	}
	return Whole // the file was read completely
}

// orphanFacts are the facts that decide the reading of an index without its log.
type orphanFacts struct {
	kind       logdir.Kind
	irrelevant bool // the result depends on no offset that the missing log may have had
	named      bool // the user gave the path of this index
	// beingDeleted means that a broker has begun to delete or replace the segment.
	beingDeleted bool
	// mayBeLeftOver means that a broker may have deleted the log on purpose. It deletes the
	// oldest segments file by file, and its cache of remote indexes has no logs.
	mayBeLeftOver bool
}

// orphanReading returns LogAbsent if the missing log fails the run, IndexAlone if it is only worth mentioning, and
// NotNeeded if it doesn't matter.
func (sc *Scope) orphanReading(orphan orphanFacts) Reading {
	onlyListed := orphan.named && sc.useOf(orphan.kind) == IndexesListed
	switch {
	case orphan.named && orphan.mayBeLeftOver, onlyListed:
		return IndexAlone
	case orphan.named:
		return LogAbsent
	case orphan.beingDeleted, orphan.irrelevant:
		return NotNeeded
	case orphan.mayBeLeftOver:
		return IndexAlone
	}
	return LogAbsent
}

// useOf returns what the command does with an index of this kind.
func (sc *Scope) useOf(kind logdir.Kind) IndexUse {
	likeDumpLog := sc.Indexes == IndexesVerified || sc.Indexes == IndexEndsVerified
	if likeDumpLog && kind == logdir.KindTxnIndex {
		return IndexesListed
	}
	return sc.Indexes
}
