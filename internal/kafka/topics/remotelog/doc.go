// Package remotelog reads __remote_log_metadata, the topic in which Kafka records each segment that it uploads to
// remote storage.
//
// Begin with catalog.go.
//
// The *catalog* of a partition is the list of its uploads. Kafka writes all records about one partition to the same
// partition of __remote_log_metadata, which Home computes. A broker only deletes a local segment of a tiered topic
// after it has read there that the upload has finished.
package remotelog
