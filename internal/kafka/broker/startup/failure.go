package startup

import (
	"errors"
	"strings"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/disk/logdir"
	"github.com/kafsck/kafsck/internal/finding"
)

// This file describes why a load fails, in terms of findings and of the files as they are on disk now.

// Failure is an exception that a broker does not catch, and its cause.
type Failure struct {
	*indexfile.KafkaError
	// File is the path of the file that causes the exception, or of the directory if no single file
	// does.
	File string
	// Position is the position of the cause in a log; −1 in other files.
	Position int64
	// Reason is the code of the matching finding, or "load-fails".
	Reason string

	origin string // the name of File before startup, if it is a file
}

func (f *Failure) Unwrap() error { return f.KafkaError }

// SimpleClass returns the class of the exception without its package.
func (f *Failure) SimpleClass() string { return f.Class[strings.LastIndexByte(f.Class, '.')+1:] }

// DoesNotLoad is the usual consequence of a failure.
const DoesNotLoad = "the partition does not load, so the broker does not start"

// Consequence says what a broker of some release does at the failure.
func (f *Failure) Consequence(release kafkaversion.Version) string {
	if f.takesLogDirOffline(release) {
		return "the partition does not load: the broker takes the log dir offline"
	}
	return DoesNotLoad
}

// Effect is the effect of the damage in a log that causes the failure.
func (f *Failure) Effect(release kafkaversion.Version) finding.Effect {
	return finding.Effect{Harm: finding.StartupFails, Text: f.Consequence(release) + ": " + f.SimpleClass()}
}

func (f *Failure) takesLogDirOffline(release kafkaversion.Version) bool {
	return !release.Before(1) && isIO(f.KafkaError)
}

// FailsAt reports whether a finding is about the file at which the load fails. A wrong .index entry
// can cause a failure in its .log, because after a clean shutdown the broker starts reading at that
// entry.
func (p *Prediction) FailsAt(f *finding.Finding) bool {
	if p.Loads {
		return false
	}
	misleads := p.Options.Clean && f.Code == finding.IndexPositionNotABatch
	inItsIndex := f.File == logdir.SiblingPath(p.Failure.File, logdir.KindOffsetIndex)
	return f.File == p.Failure.File || misleads && inItsIndex
}

// noPosition is the position of a failure that concerns a whole file.
const noPosition = -1

// failureOnDisk turns a Kafka exception into a Failure with a file and position. name and position refer to the model,
// in which startup may already have renamed the file or split the segment, so they are translated back to the file on
// disk. If err is already a Failure, is nil or is no Kafka exception, it is returned unchanged.
func (l *load) failureOnDisk(err error, name string, position int64) error {
	thrown, isThrown := errors.AsType[*indexfile.KafkaError](err)
	if _, hasFile := errors.AsType[*Failure](err); hasFile || !isThrown {
		return err
	}
	failure := &Failure{KafkaError: thrown, File: l.dir.path, Position: position}
	var size int64
	if f := l.dir.files[name]; f != nil && f.origin != "" {
		failure.File = l.dir.abs(f.origin)
		failure.origin = f.origin
		size = f.size
		if position >= 0 {
			failure.Position += f.from // after a split, f begins at position f.from of the original file
		}
	}
	failure.Reason = reasonOf(thrown, failure.origin, size)
	return failure
}

// reasonOf returns the code of the finding that matches an exception about a
// file of this name and size.
func reasonOf(thrown *indexfile.KafkaError, name string, size int64) string {
	// A NumberFormatException is about the file's name, except for leader-epoch-checkpoint (epochsName) and
	// partition.metadata (metadataName), where it is about the content.
	badNumberInName := thrown.Class == classNumberFormat && name != epochsName && name != metadataName
	// A broker checks the size when it opens a log, so it can find no other fault in one that is too large.
	isOversizedLog := strings.HasSuffix(name, extLog) && size > maxSegment
	switch {
	case thrown.Class == classOffsetOverflow:
		return string(finding.OffsetOverflow)
	case badNumberInName, thrown.Class == classStringIndex: // Kafka throws the latter for a name without a dot
		return string(finding.FileName)
	case thrown.Class == classKafka && isOversizedLog:
		return string(finding.LogTooLarge)
	case name == epochsName:
		return string(finding.CheckpointMalformed)
	case name == metadataName:
		return string(finding.PartitionMetadataMalformed)
	case strings.HasSuffix(name, extTxn):
		return string(finding.TxnIndexVersion)
	}
	return reasonFails
}
