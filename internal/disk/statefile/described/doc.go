// Package described reads the saved output of `kafka-topics.sh --describe` and of
// `kafka-metadata-quorum.sh`. kafsck opens no connection, so this is how it learns who leads in a
// running cluster.
//
// Begin with read.go.
package described
