package store

// Omission is something that a result lacks or leaves open, although no file is damaged or unreadable. It makes the run incomplete.
type Omission struct {
	Reason OmissionReason `json:"reason"`
	// Path is the directory of the partition, which may not exist.
	Path    string `json:"path"`
	Message string `json:"message"`
}

// OmissionReason says what an Omission is about.
type OmissionReason string

// The reasons.
const (
	PartitionMoved  OmissionReason = "moved"           // a running broker has moved it away while it was read
	PartitionAbsent OmissionReason = "no-directory"    // the checkpoints list it, but no given log dir has it
	RangeIsRemote   OmissionReason = "remote"          // some of the selected records are only in remote storage
	OutcomeUnknown  OmissionReason = "outcome-unknown" // records count as committed, but may have been aborted
)
