package finding

import (
	"cmp"
	"strings"

	"github.com/kafsck/kafsck/internal/finding/effect"
)

// IsUnreadable reports whether the code is for bytes that are no valid batch. What those cost depends on what follows
// them in the log, so such a code has no fixed consequence.
func (c Code) IsUnreadable() bool {
	return c.Class() == BrokenBytes && c.row().consequence == ""
}

// SetUsualEffect says what unreadable bytes in a log usually do at the finding's severity, and leaves any other finding
// as it is. Only the check of a whole partition works out what they cost.
func SetUsualEffect(f *Finding) {
	switch {
	case !f.Code.IsUnreadable() || !strings.HasSuffix(f.File, ".log"):
	case f.Severity == Warning && f.Code.IsTail(): // as a crash leaves it
		f.Broker = "recovery truncates the log here"
	case f.Severity == Error:
		f.Broker = f.EffectOnReadersAnd("a broker's recovery can truncate the log here")
	}
}

// EffectOnReaders says what damaged bytes do as long as they stay in their log.
func (f *Finding) EffectOnReaders() string {
	if f.Detail.BeforeLogStart && f.Internal.AtDamage != effect.NobodyReads {
		return f.Readers().Nobody() + " reads this part before the log start offset"
	}
	return cmp.Or(f.Internal.AtDamage, f.Readers().AtDamage).AtDamage()
}

// EffectOnReadersAnd continues the EffectOnReaders with what a recovery does.
func (f *Finding) EffectOnReadersAnd(recovery string) string {
	if f.HasReaders() {
		return f.EffectOnReaders() + ", and " + recovery
	}
	return f.EffectOnReaders() + ", but " + recovery
}

// HasReaders reports whether anybody reads the damaged part of a log.
func (f *Finding) HasReaders() bool {
	return !f.Detail.BeforeLogStart && f.Internal.AtDamage != effect.NobodyReads
}

// IsAboutIndexZeros reports whether the code is for the zeros after the entries of an .index or a .timeindex.
func (c Code) IsAboutIndexZeros() bool { return c == IndexPreallocated || c == TimeIndexPreallocated }

// IsUsualPreallocation reports whether a finding only notes the zeros that every broker keeps at the end of the indexes of
// an active segment. A running broker has two such notes for each partition.
func IsUsualPreallocation(f *Finding) bool { return f.Code.IsAboutIndexZeros() && f.Severity == Info }

// OnlySlowsFetches reports whether a finding is a warning about an .index that gives right answers, but only after a long
// scan of the log.
func OnlySlowsFetches(f *Finding) bool {
	doesWorse := len(f.Detail.Harms) > 0 && f.Detail.Harms[0].rank() < SlowFetches.rank()
	return f.Severity == Warning && (f.Code == IndexEntriesMissing || f.Code == IndexPreallocated) && !doesWorse
}

// IsFollowersEntry reports whether a finding is about a .txnindex entry that an unharmed follower writes, and that can hide the
// later entries from consumers. Any other wrong entry is an error.
func IsFollowersEntry(f *Finding) bool { return f.Code == TxnIndexMismatch && f.Severity == Warning }

// SuggestsLongerLog reports whether a finding is about index entries outside their log. The log may then have lost
// records, and rebuilding the index would be the wrong advice.
func SuggestsLongerLog(f Finding) bool {
	return f.Code == IndexBeyondLog || f.Code == IndexOffsetOutOfRange || f.Code == TimeIndexOffsetOutOfRange
}
