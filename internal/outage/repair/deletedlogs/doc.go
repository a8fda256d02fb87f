// Package deletedlogs rescues the logs that somebody has deleted beside a running broker. It needs Linux, where such a
// log can be read through /proc for as long as the broker has it open.
//
// Begin with rescue.go, which plans the rescue, and then read apply.go.
//
// A single copy isn't enough, because the broker goes on appending to the deleted file. Copying after the shutdown
// isn't either: a container ends together with its broker, and a supervisor may start the next broker at once. So a
// rescue copies each log while the broker runs, tells the operator to stop the broker, and appends what is new until the
// broker has exited. It never sends a signal.
//
// It is the only write that doesn't take the broker's lock, so it only creates files and appends to them. The one
// exception is an .index that must go so that startup rebuilds the segment's indexes; see indexes.go.
//
// On a share, a deleted log may be unreadable. The rescue then fails, and never tells the operator to stop the broker
// before a consumer has copied those records; see unreadable.go.
//
// # Terms
//
// The source is the deleted file that the broker has open.
//
// The place of a log is the path at which the broker would load it. The copy goes there if the place is empty or has a
// prefix of the source, and if the broker's disk has room.
//
// The output directory, which --keep-in names, takes every other copy. kafsck repair --from can use those once the broker
// has stopped.
package deletedlogs
