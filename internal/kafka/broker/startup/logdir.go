package startup

import (
	"errors"
	"fmt"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// This file predicts the outcomes of broker startup that depend on the log directory rather than on a
// partition's own files, such as a malformed meta.properties or a partition that exists twice.

// Refusal returns the exception that stops a broker before it loads any partition of a
// log directory, or nil.
func Refusal(d *logdir.Dir) *Failure {
	meta := d.Meta()
	if thrown, ok := errors.AsType[*indexfile.KafkaError](thrownBy(meta.Err, meta.Path)); ok {
		return &Failure{KafkaError: thrown, File: meta.Path, Position: -1, Reason: string(finding.MetaPropertiesMalformed)}
	}
	// UnknownDirs are the subdirectories that aren't named like a partition. One is enough to stop the broker.
	if len(d.UnknownDirs) == 0 {
		return nil
	}
	e := d.UnknownDirs[0]
	return &Failure{File: e.Path, Position: -1, Reason: string(finding.FileName), KafkaError: &indexfile.KafkaError{Class: classKafka, Message: fmt.Sprintf(
		"Found directory %s, '%s' is not in the form of topic-partition or topic-partition.uniqueId-delete (if marked for deletion).\n"+
			"Kafka's log directories (and children) should only contain Kafka topic data.", e.Path, e.Name)}}
}

// CheckpointFails reports whether a malformed offset checkpoint keeps a broker from using its log directory. For
// the checkpoint of the high watermarks, it always does.
//
// For the others, it depends on the exception. LogManager.loadLogs catches it and logs only a warning. But if it
// is an IOException, then since 1.0 the reader has already reported the disk as failed
// (CheckpointFileWithFailureHandler.read). Up to 3.0, a number that can't be parsed also causes an IOException,
// so there every fault has that effect.
func CheckpointFails(d *logdir.Dir, kind logdir.Kind, v kafkaversion.Version) bool {
	c := d.Checkpoint(kind)
	thrown, malformed := errors.AsType[*indexfile.KafkaError](thrownBy(c.Err, c.Path))
	if !malformed {
		return false
	}
	reportsFailedDisk := !v.Before(1) && (isIO(thrown) || v.Before(3, 1))
	return kind == logdir.KindHighWatermarks || reportsFailedDisk
}

// Duplicate returns the exception for a partition that a broker has loaded from another
// directory before.
func Duplicate(p *logdir.Partition, other string) *Failure {
	return &Failure{File: p.Path, Position: -1, Reason: string(finding.PartitionDuplicate), KafkaError: &indexfile.KafkaError{Class: classIllegalState, Message: fmt.Sprintf(
		"Duplicate log directories for %s are found in both %s and %s.", p.ParsedName, p.Path, other)}}
}

// Untouched returns the prediction for a partition that the broker doesn't reach, because failure stops it
// earlier. The partition doesn't load, and every .log is kept as it is.
func Untouched(p *logdir.Partition, o Options, failure *Failure) *Prediction {
	prediction := newPrediction(p, o)
	prediction.Failure = failure
	for _, log := range p.Logs() {
		prediction.Segments = append(prediction.Segments, Segment{log.ParsedName.BaseOffset, log.Size})
		prediction.Decisions = append(prediction.Decisions, Decision{
			File: log.Path, BaseOffset: log.ParsedName.BaseOffset, Action: Keep,
			SizeBefore: log.Size, SizeAfter: log.Size, Position: -1, Reason: reasonFails, Lost: NoLoss(),
		})
	}
	return prediction
}

// Made returns the prediction for a partition whose directory is missing: the broker creates an
// empty one.
func Made(path string, name logdir.PartitionDir) *Prediction {
	return &Prediction{Path: path, Partition: name.String(), Loads: true, Lost: NoLoss(), PastEnd: NoLoss()}
}
