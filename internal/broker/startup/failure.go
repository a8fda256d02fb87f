package startup

import (
	"errors"
	"strings"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/logdir"
)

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

// at adds the file and position to an exception. The file may have been renamed earlier in the
// simulated startup. If the exception already has a file, or is nil or another error, it is
// returned unchanged.
func (l *load) at(err error, name string, position int64) error {
	thrown, isThrown := errors.AsType[*indexfile.KafkaError](err)
	if _, hasFile := errors.AsType[*Failure](err); hasFile || !isThrown {
		return err
	}
	failure := &Failure{KafkaError: thrown, File: l.dir.path, Position: position}
	if f := l.dir.files[name]; f != nil && f.origin != "" {
		failure.File = l.dir.abs(f.origin)
		failure.origin = f.origin
		if position >= 0 {
			failure.Position += f.from // after a split, f is only a part of the original file
		}
	}
	failure.Reason = reasonOf(thrown, failure.origin)
	return failure
}

// reasonOf returns the code of the finding that matches an exception about a
// file.
func reasonOf(thrown *indexfile.KafkaError, name string) string {
	// In the two text files, a NumberFormatException is about the content instead of the name.
	badNumberInName := thrown.Class == classNumberFormat && name != epochsName && name != metadataName
	switch {
	case thrown.Class == classOffsetOverflow:
		return string(finding.OffsetOverflow)
	case badNumberInName, thrown.Class == classStringIndex:
		return string(finding.FileName)
	case thrown.Class == classKafka && strings.HasSuffix(name, extLog) && strings.HasPrefix(thrown.Message, "The size of segment"):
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
