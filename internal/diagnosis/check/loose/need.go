package loose

import (
	"github.com/kafsck/kafsck/internal/base/offsets"
)

// Verdict says what must become of loose files.
type Verdict int

// The verdicts.
const (
	// MayGo means that the partition loses nothing without them.
	MayGo Verdict = iota
	// Ask means that only the operator can know whether the partition needs them.
	Ask
	// MustReturn means that they have records which the log lacks, although Kafka hasn't removed them.
	MustReturn
)

// Doubt is a reason to ask the operator. A higher value takes precedence.
type Doubt int

// The doubts.
const (
	NoDoubt Doubt = iota
	// MayBePurged means that some records are before the first segment, where they may have been deleted on purpose.
	MayBePurged
	// MayHaveDeletedKeys means that the files may be from before a compaction that has removed a key and its tombstone.
	MayHaveDeletedKeys
	// Unreadable means that a file is compressed, can't be read, or is damaged where the log has a gap.
	Unreadable
	// Contradicts means that the log has other records at some of the offsets.
	Contradicts
)

// Need is what a log lacks without some loose files.
type Need struct {
	// Offsets reach from the first to the last such record of each file. For an Unreadable file, they are all that its
	// name leaves room for.
	Offsets offsets.Spans
	// Records counts those that could be read. Where the log is compacted, only one record of each key counts, unless
	// AreKeysUnknown.
	Records        int64
	AreKeysUnknown bool
	// Doubt may concern only some of the records.
	Doubt Doubt
	// SuspectsDeletion means that returning the files may bring deleted records back, even if another Doubt takes precedence.
	SuspectsDeletion bool
	// Extent reaches from the first to the last intact batch of each file, whether or not the log lacks it.
	Extent offsets.Spans

	// hasLostRecords means that some of the records are beyond doubt.
	hasLostRecords bool
}

// Verdict says what must become of the files.
func (n Need) Verdict() Verdict {
	switch {
	case n.hasLostRecords && n.Doubt != Contradicts:
		return MustReturn
	case n.Doubt != NoDoubt:
		return Ask
	}
	return MayGo
}

// Caution returns a clause about what may be wrong with restoring the records, beginning with a comma, or "".
func (n Need) Caution() string {
	switch n.Doubt {
	case MayBePurged:
		return ", although they may have been deleted on purpose"
	case MayHaveDeletedKeys:
		return ", although their keys may have been deleted since"
	}
	return ""
}

// add adds records of one file.
func (n *Need) add(span offsets.Span, records int64, doubt Doubt) {
	n.Offsets.Widen(span)
	n.Records += records
	n.Doubt = max(n.Doubt, doubt)
	n.SuspectsDeletion = n.SuspectsDeletion || doubt == MayBePurged || doubt == MayHaveDeletedKeys
	n.hasLostRecords = n.hasLostRecords || doubt == NoDoubt
}

// Needs has a Need for each of some files.
type Needs []Need

// Total returns what the log lacks without all of the files.
func (needs Needs) Total() (total Need) {
	for _, n := range needs {
		// Two versions of one segment have the same records.
		if total.Offsets.Intersect(n.Offsets) == nil {
			total.Records += n.Records
		} else {
			total.Records = max(total.Records, n.Records)
		}
		total.Offsets = total.Offsets.Plus(n.Offsets)
		total.Extent = total.Extent.Plus(n.Extent)
		total.AreKeysUnknown = total.AreKeysUnknown || n.AreKeysUnknown
		total.Doubt = max(total.Doubt, n.Doubt)
		total.SuspectsDeletion = total.SuspectsDeletion || n.SuspectsDeletion
		total.hasLostRecords = total.hasLostRecords || n.hasLostRecords
	}
	return total
}
