// Package statefile decodes the small files that a Kafka broker keeps next to its segments:
// producer snapshots, offset and leader epoch checkpoints, partition.metadata, meta.properties,
// .kafka_cleanshutdown and quorum-state. It also reads server.properties.
//
// Each kind of file has its own source file. Begin with checkpoint.go, which is typical.
//
// Every reader takes an io.ReaderAt and the size of the file. It reads nothing else and never
// writes. For a damaged file, it returns the values that could be read, together with an *Error.
// That has the position of the fault, its kind (test it with errors.Is against the Err… variables),
// and how a broker reacts to it. Errors of the underlying reader are not damage: they are wrapped
// in an *Error of the kind ErrRead.
//
// Brokers react to malformed files as follows:
//
//   - producer snapshot: it is deleted with a warning, and the log is replayed
//     from the next older one (ProducerStateManager.loadFromSnapshot)
//   - recovery-point-offset-checkpoint, log-start-offset-checkpoint: an
//     IOException is logged, and 0 is used for every partition of the directory;
//     a NumberFormatException from an entry is not caught and ends startup
//   - leader-epoch-checkpoint, partition.metadata: loading the log fails
//   - meta.properties: the log directory fails, or the broker does not start
//   - .kafka_cleanshutdown: only its presence matters, the content is ignored
//   - quorum-state: the controller does not start
package statefile
