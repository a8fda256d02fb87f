// Package files plans the repair of everything in a replica but its .log files: partition.metadata, the leader epochs,
// the replica's log start offset, files with unusable names, and the derived files. Those are the indexes and producer
// snapshots, which can be rebuilt from the log. The log itself has been planned before.
//
// Begin with plan.go.
//
// A history is a list of leader epochs with their start offsets. Each replica has its own, and the partition has one
// that was chosen from all copies.
package files
