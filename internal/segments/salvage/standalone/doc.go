// Package standalone turns a directory of salvaged partitions into a log dir on which
// an unmodified Kafka starts. It is a separate node, broker and controller in one,
// that listens on the loopback address and deletes nothing. Any client can read the
// records there, and Kafka's own tools can copy them into another cluster.
//
// In addition to the partitions it writes
//
//   - meta.properties: a new cluster id and directory id, so that no other cluster
//     takes the directory for one of its log dirs
//   - __cluster_metadata-0: the topics with their ids
//   - .kafka_cleanshutdown: every segment has just been checked, so the broker
//     needn't do it again
//   - log-start-offset-checkpoint: what DeleteRecords has deleted stays hidden
//   - recovery-point-offset-checkpoint, only if a source has lost a log start offset: it
//     lacks that partition, so that kafsck status asks about its first records
//   - server.properties, mirror.properties, README.txt
package standalone
