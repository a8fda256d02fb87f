package finding

// The checks say what a fault does to a local segment, which a broker loads at startup and recovers after a crash. It
// does neither with a remote segment, but only downloads its files when a consumer or a follower needs them.

// RestateAsRemote replaces the consequence of a finding that is about a file of a remote segment.
func RestateAsRemote(f *Finding) {
	if consequence := remoteConsequence(f.Code); consequence != "" {
		f.Broker = consequence
		// These count what a recovery would truncate.
		f.Detail.LostBatches = nil
		f.Detail.LostRecords = nil
	}
}

// remoteConsequence returns what a fault does to a remote segment, or "" if that is the same as for a local one.
func remoteConsequence(code Code) string {
	switch code.Class() {
	case BrokenBytes, BadContent:
		return "if remote storage has the same bytes, consumers may stop here once the local segments have expired"
	case Misplaced:
		return "consumers of this remote segment may skip records, or get them at the wrong offsets"
	}
	switch code {
	case IndexMissing, IndexSize, IndexBeyondLog, IndexStaleTail, IndexPreallocated:
		return "no broker rebuilds a remote index, and fetches from this segment may fail"
	case TimeIndexMissing, TimeIndexSize, TimeIndexStaleTail, TimeIndexPreallocated, TimeIndexLastEntryMissing:
		return "no broker rebuilds a remote index, and lookups by time in this segment may fail or miss records"
	case TxnIndexSize, TxnIndexVersion, TxnIndexNotIncreasing, TxnIndexMismatch, TxnIndexEntryMissing:
		return "read_committed consumers may stop, get records of aborted transactions, or miss committed ones"
	case SnapshotCRCMismatch, SnapshotVersion, SnapshotSize, SnapshotMismatch:
		return "a new replica whose local log begins after this segment may get a wrong producer state"
	case FileOrphan:
		return "if remote storage lacks the log too, consumers can't read its records once the local segments have expired"
	case EpochDecreased, ProducerEpochDecreased:
		return "a broker serves the batch from remote storage as it is"
	}
	return ""
}
