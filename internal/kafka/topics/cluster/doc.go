// Package cluster replays a controller's metadata log, __cluster_metadata, from its
// newest intact checkpoint on. The result is the controller's state: features,
// brokers, topics, partitions, configs, ACLs and quotas.
//
// Begin with load.go, where [Read] replays a log, and then read model.go, which defines the result.
package cluster
