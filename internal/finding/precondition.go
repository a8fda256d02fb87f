package finding

// Precondition is one of the things that must be verified before a broker may start.
type Precondition string

// The preconditions.
const (
	NeedsLoadableFiles Precondition = "loads"           // the broker can load these files, and has enough space
	NeedsOwnLogDir     Precondition = "own-log-dir"     // this is the broker's log dir, not its parent or a subdirectory
	NeedsAllPartitions Precondition = "all-partitions"  // every partition that belongs here is here
	NeedsCompleteLogs  Precondition = "whole-logs"      // each log has its beginning, its middle and its end
	NeedsNoShortLeader Precondition = "no-short-leader" // no replica that lacks committed records can be elected
)

// Claim returns the precondition that a finding with this code puts in question. For example, a batch with a wrong
// checksum puts NeedsCompleteLogs in question. It comes from the code's row in the table of explanations.
func (c Code) Claim() Precondition { return c.row().precondition }
