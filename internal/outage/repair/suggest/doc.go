// Package suggest builds the commands that a repair plan suggests to the operator. They repeat the paths and flags of
// this run, so that they see the same files.
//
// Begin with commands.go.
//
// kafsck doesn't connect to a cluster. It tells the operator to save the output of kafka-topics.sh --describe, which is
// the --leaders file, and that of kafka-metadata-quorum.sh, which is the --quorum file.
//
// The operator replaces the placeholders in capitals: OUT is a new directory for the files that a repair replaces,
// FETCHED one for copies from other machines, BROKERn the host of broker n, and LOGDIR its log dir.
package suggest
