// Package txnstate replays the logs of __transaction_state. The result is the state
// that the transaction coordinators have for each transactional id at the end of those logs.
//
// Begin with txnstate.go, which has the entry point [Load].
package txnstate
