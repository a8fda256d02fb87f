package finding

// StartClaim is one of the things that must be shown before a broker may start.
type StartClaim string

// The claims.
const (
	ClaimLoads         StartClaim = "loads"           // the broker loads these files, and has the room
	ClaimOwnLogDir     StartClaim = "own-log-dir"     // this is the broker's log dir, at the right level
	ClaimAllPartitions StartClaim = "all-partitions"  // every partition that belongs here is here
	ClaimWholeLogs     StartClaim = "whole-logs"      // each log has its beginning, its middle and its end
	ClaimNoShortLeader StartClaim = "no-short-leader" // no replica that lacks committed records can be elected
)

// Claim returns the claim that the code speaks against. Every row names one.
func (c Code) Claim() StartClaim { return c.row().claim }
