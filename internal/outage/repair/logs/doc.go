// Package logs chooses what to do with each damaged log of a partition other than the metadata log. In order of
// preference, it leaves the log to startup if that loses nothing, fills it with batches from other copies, lets the
// broker fetch it again, or asks the operator.
//
// Begin with plan.go.
//
// An obstacle is a decision that the operator must make before any log of the partition is rewritten. Most obstacles
// show in the summaries of the copies. The others only show in a rehearsal, which reads the batches of the new logs as
// a consumer would, without writing them: a log may be refused, or may have lost a transaction marker whose outcome no
// file shows.
package logs
