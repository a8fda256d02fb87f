// Package aged gives tests the copies of real clusters in testdata/lives, injects faults into them,
// and checks the result of a repair.
//
// Begin with cluster.go, which opens a copy of a cluster.
//
// Generated clusters have only what their author thought of. These have what Kafka did under load:
// followers that lag, epochs without records, emptied batches, stale lines in checkpoints.
//
// Judge is the test oracle. It predicts what a consumer gets after startup, whichever replica
// leads. It shares only the decoder of batches with the code under test.
package aged
