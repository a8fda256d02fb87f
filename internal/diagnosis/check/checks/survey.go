package checks

import (
	"github.com/kafsck/kafsck/internal/base/offsets"
	"github.com/kafsck/kafsck/internal/base/stream/progress"
	"github.com/kafsck/kafsck/internal/diagnosis/check/evidence"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/kafka/broker/startup"
	"github.com/kafsck/kafsck/internal/kafka/topics/txnstate"
	"github.com/kafsck/kafsck/recordbatch"
)

// Survey is a check for kafsck's own commands that also returns the predicted result of startup (the
// plan) and the evidence of lost offsets. The check, the plan and the evidence all see a partition's files as of the
// same moment. The fields are the options of the survey.
type Survey struct {
	// Quick reads only what startup reads, all indexes, and the ends of all logs.
	Quick bool
	// Only, if not nil, chooses the partitions to check. The log dirs' own files are left out,
	// unless WithLogDirs is set.
	Only        func(logdir.PartitionDir) bool
	WithLogDirs bool
	// Within, if not nil, returns the offsets of a partition to check. Only the segments around them are read, and those
	// that startup recovers. Several goroutines call it.
	Within func(*logdir.Partition) offsets.Spans
	// Earlier has the results of a quick survey of the same files, by path. Their plans needn't be made again.
	Earlier map[string]*Surveyed
	// Phase names the survey in the progress bar. The survey counts the partitions.
	Phase progress.Phase
	// Around applies to partition directories that the user named. It also checks the files of the log dirs that
	// contain them, such as meta.properties and the checkpoints.
	Around bool
	// BeforeStartup means that a broker may be started on the files, so that a log start offset which is in no checkpoint yet
	// counts as lost.
	BeforeStartup bool
	// Plans asks for the plan of every partition, even if that reads a log again.
	Plans bool
	// Unclean and NoRecoveryPoint make the plan ignore the clean-shutdown marker and the recovery points, respectively.
	// CrashAlone ignores both, but only for the partitions that were named by themselves, not through a log dir.
	Unclean, NoRecoveryPoint, CrashAlone bool
	// Tap, if not nil, returns a callback that also gets the batches which the check reads from a stopped broker's
	// partition, so that the caller needn't read the logs again. Several goroutines call it.
	Tap func(*logdir.Partition) Tap
}

// Surveyed is a log dir without its partitions, or one partition.
type Surveyed struct {
	Path     string
	Findings []*finding.Finding
	// Unfinished means that the run was interrupted in this partition. It has only the
	// findings up to then.
	Unfinished bool

	// Dir is set for a log dir. Doubts are the conditions for startup that could not be verified. Absent are the
	// partitions that it should have, but whose directories are missing. Findings cover those too.
	Dir    *logdir.Dir
	Doubts []finding.Finding
	Absent []*evidence.PartitionState

	// Partition lists the files of a partition. Account has the evidence: the offsets that its checkpoints, indexes
	// and metadata show to be missing, and what startup does with the directory. Both are nil if the partition could
	// not be listed.
	Partition *logdir.Partition
	Account   *evidence.PartitionState
	// Plan is the outcome of simulating the broker's startup. It is nil if the simulation failed with PlanErr, or if
	// the check shows that the log loads as it is. Its list of producers has been dropped, to save memory.
	Plan    *startup.Prediction
	PlanErr error
	// MayNotLoad means that the group coordinator fails at a record of a damaged log. That isn't among the Findings,
	// because the cause may only be that the damage hides earlier records.
	MayNotLoad bool
	// Skipped are the offsets of the segments that Survey.Within has left out.
	Skipped offsets.Spans
	// RaisedEpochs are the producers whose epoch is above 0 after startup.
	RaisedEpochs []txnstate.Seen
	// HitGhostLimit means that a quick check has stopped searching for the end of a transaction that a snapshot has as open.
	HitGhostLimit bool
	// HitProducerLimit means that the log has more producers than the check has followed.
	HitProducerLimit bool
}

// Tap lets one of kafsck's own commands use the batches that a check reads, so that a log is read once. It is
// called with the path of the log, and either a chunk of consecutive batches that has been checked, or the error
// that ends the log. It must release the chunk. It returns whether the check should go on.
type Tap func(log string, chunk *recordbatch.Chunk, err error) bool
