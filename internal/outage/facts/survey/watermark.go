package survey

import "github.com/kafsck/kafsck/internal/disk/logdir"

// watermarkFile describes the replication-offset-checkpoint in a replica's log dir, which has the high watermarks.
// It serves to decide whether it is suspicious that this file has no entry for the replica.
type watermarkFile struct {
	// intact means that the file exists and can be parsed, and written that it isn't empty. A
	// broker creates it empty, and rewrites it every five seconds.
	intact, written bool
	// assigned means that KRaft metadata shows which brokers have the partition.
	assigned bool
	// loaded means that recovery-point-offset-checkpoint lists the replica. That file has every
	// log that the broker has loaded, whether it hosts the partition or not.
	loaded bool
	// justArrived means that the broker crashed while the replica's recovery point was still 0, so the
	// replica may be newer than the last rewrite of the file.
	justArrived bool
}

// mayOmit reports whether Kafka itself may have written no high watermark for a replica with records.
// Otherwise a missing entry shows that the replica has lost files, and perhaps its last records.
//
// A broker only lists the partitions that it hosts at the moment. With ZooKeeper, those are the ones
// that the controller has sent it since startup, so the entry can be missing for a follower that is merely
// behind, or that was reassigned. With KRaft, it is only missing for a replica that is a few seconds old.
func (f watermarkFile) mayOmit() bool {
	mayBeUnhosted := f.written && f.loaded && !f.assigned
	return f.intact && (mayBeUnhosted || f.justArrived)
}

// watermarkFile collects these facts for a replica in a local log dir.
func (r *Replica) watermarkFile() watermarkFile {
	dir := r.Listing.LogDir()
	checkpoint := dir.Checkpoint(logdir.KindHighWatermarks)
	recoveryPoint, hasRecoveryPoint := r.Listing.Checkpointed(logdir.KindRecoveryPoints)
	return watermarkFile{
		intact:      checkpoint.OK(),
		written:     checkpoint.Size > 0,
		assigned:    r.Assigned != nil,
		loaded:      hasRecoveryPoint,
		justArrived: hasRecoveryPoint && recoveryPoint == 0 && !dir.Clean(),
	}
}
