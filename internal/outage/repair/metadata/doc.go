// Package metadata plans the repair of the KRaft metadata log, __cluster_metadata-0, and words the advice for
// controllers.
//
// Begin with plan.go.
//
// Every node has a copy of that log. A broker can simply fetch its copy again. But a controller (a voter) votes by the
// content of its log, and can help to elect a leader that lacks the records that it has lost. So kafsck only writes a
// controller's log if it has the copies of all controllers to compare. If a majority of the controllers is running
// without the node, a damaged copy can be moved away instead, and the node fetches it from them.
//
// An image is the cluster state that results from replaying a copy. A copy that may be out of date never replaces a
// controller's log, because brokers set aside the partitions that the metadata doesn't assign to them.
package metadata
