package finding

// This file gives a finding the consequence that its code's row has for the place of its file. A check only replaces
// that sentence if it has worked out more, such as the number of records that a recovery would delete. The effect of a
// damaged index is worked out for its whole segment; see Harm.

// The consequences that several rows share.
const (
	snapshotIsDropped = "if startup needs it, the broker deletes it, loads the previous snapshot and replays the log; normally only the newest one is needed"

	remoteFetchesFail       = "no broker rebuilds a remote index, and fetches from this segment may fail"
	remoteTimeLookupsFail   = "no broker rebuilds a remote index, and lookups by time in this segment may fail or miss records"
	remoteAbortsAreWrong    = "read_committed consumers may stop, get records of aborted transactions, or miss committed ones"
	remoteProducersAreWrong = "a new replica whose local log begins after this segment may get a wrong producer state"
	remoteBatchIsServed     = "a broker serves the batch from remote storage as it is"
)

// Recode gives a finding another code, with the severity and the consequence of that code.
func (f *Finding) Recode(code Code) {
	f.Code = code
	f.Severity = code.Severity()
	f.Broker = f.Readers().Fill(code.row().consequence)
}

// RestateAsRemote replaces the consequence of a finding that is about a file of a remote segment. A broker neither
// loads nor recovers such a segment, but only downloads its files when a consumer or a follower needs them.
func RestateAsRemote(f *Finding) {
	if consequence := remoteConsequence(f.Code); consequence != "" {
		f.SetConsequence(f.Readers().Fill(consequence))
		// These count what a recovery would truncate.
		f.Detail.LostBatches = nil
		f.Detail.LostRecords = nil
	}
}

// remoteConsequence returns what a fault does to a remote segment, or "" if that is the same as for a local one.
func remoteConsequence(code Code) string {
	switch code.Class() {
	case BrokenBytes, BadContent:
		return "if remote storage has the same bytes, {readers} may stop here once the local segments have expired"
	case Misplaced:
		return "{readers} of this remote segment may skip records, or get them at the wrong offsets"
	}
	return code.row().remoteConsequence
}
