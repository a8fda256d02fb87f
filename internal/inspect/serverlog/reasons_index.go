package serverlog

import "github.com/kafsck/kafsck/internal/finding"

// indexReasons explain a broker's messages about indexes that can have several causes.
var indexReasons = []Reason{
	{
		Kind:  CauseInLogDirs,
		Code:  finding.TimeIndexPreallocated,
		Title: "an index has no room for another entry",
		Why:   "No record is affected: an index is derived from its log.",
		PossibleCauses: []Possibility{
			{finding.TimeIndexPreallocated, "A kill or a crash left the index preallocated, and the broker treats it as full. Stop the broker, and rebuild the index."},
			{Text: "segment.index.bytes is too small for the segment, or Kafka has a bug. If the check of the files finds nothing, raise it, and restart the broker."},
		},
		recognisedBy: []finding.Message{
			{Text: "Attempt to append to a full index"},
			{Text: "Attempt to append to a full time index"},
			{Exception: "BufferOverflowException", Text: "BufferOverflowException … TimeIndex"},
		},
	},
	{
		Kind:  CauseInLogDirs,
		Code:  finding.IndexPreallocated,
		Title: "the broker reports a corrupt index",
		Why:   "No record is affected: an index is derived from its log.",
		PossibleCauses: []Possibility{
			{Text: "The broker was killed or crashed, and left the index preallocated with zeros. That is harmless: since 0.9 startup rebuilds it, which only takes time. Give the broker time to stop. Before 0.9, delete the index while the broker is stopped."},
			{finding.IndexOffsetOutOfRange, "The index is damaged. Suspect the disk if the broker was stopped cleanly."},
		},
		recognisedBy: []finding.Message{
			{Exception: "CorruptIndexException", Text: "Corrupt index found"},
			{Text: "Corrupt time index found"},
			{Text: "Corrupt time index found … last timestamp is 0 … which is less than the first timestamp"},
			{Text: "corrupted index"},
		},
	},
	{
		Kind:  CauseInLogDirs,
		Code:  finding.IndexOffsetMismatch,
		Title: "the broker's log end offset is lower than the offsets in its log",
		Why:   "The broker therefore tries to roll a segment that exists already, and refuses writes to the partition.",
		PossibleCauses: []Possibility{
			{finding.IndexOffsetMismatch, "The last entry of the newest .index is wrong. After a clean shutdown, the broker takes the log end from there."},
			{Text: "Before 2.1.1, the index of an empty segment has no room for an entry (KAFKA-6388). If the check of the files finds nothing, restart the broker."},
		},
		recognisedBy: anyText("Trying to roll a new log segment for topic partition"),
	},
	{
		Kind:  CauseInLogDirs,
		Title: "the broker used an index that it had closed",
		Why:   "Kafka closes an index when it deletes or replaces the segment, or fails to resize the file.",
		PossibleCauses: []Possibility{
			{Text: "Startup tried to recover a damaged segment, and failed, as it does on Windows. The check of the files names the segment."},
			{Text: "The segment was deleted during a read. If the check of the files finds nothing, restart the broker."},
		},
		recognisedBy: anyText("Index.mmap()\" is null"),
	},
	{
		Kind:  CauseInLogDirs,
		Code:  finding.IndexMissing,
		Title: "a segment has no .index, and the broker rebuilds it",
		Why:   "No record is affected, and startup only takes longer. If the broker fails, a later error says why.",
		PossibleCauses: []Possibility{
			{Text: "The broker was killed before it had written the index. That is harmless."},
			{finding.IndexMissing, "Somebody deleted the indexes, or a copy left them out."},
		},
		recognisedBy: anyText(
			"Could not find offset index file",
			"Could not find index file corresponding to log file",
		),
	},
	{
		Kind:  CauseInLogDirs,
		Code:  finding.OffsetNotIncreasing,
		Title: "an index entry is out of order",
		Why:   "This happened during an append, a log recovery or compaction. Don't delete the segment: its records may be intact.",
		PossibleCauses: []Possibility{
			{finding.OffsetNotIncreasing, "The log repeats offsets, after a crash, an unclean election or two brokers on one directory. Rebuilding the index doesn't help then."},
			{finding.TimeIndexMismatch, "A crash or a full disk left an index with wrong or stale entries. Stop the broker, and rebuild it."},
			{finding.OffsetOverflow, "In the cleaner or a .cleaned file, before 2.0: compaction has a bug, or joins offsets that are too far apart. Upgrade."},
		},
		recognisedBy: []finding.Message{
			{Exception: "InvalidOffsetException", Text: "no larger than the last offset appended"},
			{Text: "no larger than the last timestamp appended"},
		},
	},
	{
		Kind:  CauseInLogDirs,
		Code:  finding.FileOrphan,
		Title: "an index has no log",
		Why:   "The broker deletes the index, and continues.",
		PossibleCauses: []Possibility{
			{Text: "The broker was killed while it deleted or compacted the segment. That is harmless."},
			{finding.RecordsMissing, "A person or a job that cleans *.log deleted the segment, and this replica has lost its records."},
		},
		recognisedBy: anyText("Found an orphaned index file"),
	},
	{
		Kind:  CauseInLogDirs,
		Code:  finding.IndexOffsetOutOfRange,
		Title: "an index ends with a negative offset",
		Why:   "No record is affected, but the index may be wrong again after the broker has rebuilt it.",
		PossibleCauses: []Possibility{
			{finding.OffsetOverflow, "Before 2.0, compaction joined segments whose offsets are too far apart for an index. Upgrade: startup then splits the segment."},
			{finding.IndexOffsetOutOfRange, "The index is damaged. Rebuild it while the broker is stopped."},
		},
		recognisedBy: anyText("has non-zero size but the last offset is - … index found … base offset"),
	},
}
