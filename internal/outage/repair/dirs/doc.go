// Package dirs plans the repair of a log dir itself: damaged checkpoints, directories that aren't partitions, and wrong
// file owners. It also updates the checkpoints' entries for the replicas that the repair rewrites or moves away.
//
// Begin with plan.go.
package dirs
