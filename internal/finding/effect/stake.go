package effect

// Stake is what a fault puts at risk. Every command orders its faults by it, so that the table of status and the findings of
// the other commands begin with the same kind of fault.
type Stake uint8

// The stakes, the worst first. Lost records come before a failed startup, because only they can't be undone.
const (
	StakeRecords Stake = iota // they are lost or damaged, or a broker would delete them
	StakeStartup              // the broker, its log dir or the partition doesn't come up
	StakeUnclear              // records may be at risk, for example because a checkpoint is damaged or something is unchecked
	StakeAnswers              // a damaged index or snapshot misleads clients, or may do so
	StakeRepair               // nothing is known to be at risk, but the fault outlasts the repair
	StakeNothing              // nobody meets the fault, or startup removes it
)
