package startup

import (
	"errors"
	"fmt"
	"strings"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/broker/leaderepoch"
	"github.com/kafsck/kafsck/internal/statefile"
)

// This file simulates how a starting broker reads leader-epoch-checkpoint, and predicts the Java
// exception that a malformed state file causes. The class of the exception differs between Kafka
// releases. It matters because it decides whether the broker stops or only the log dir fails.

// readEpochs reads leader-epoch-checkpoint. A broker creates it if it is
// missing (LeaderEpochFileCache).
func (l *load) readEpochs() error {
	if l.options.Version.Before(0, 11) {
		l.epochs = nil
		return nil
	}
	l.epochs = new(leaderepoch.Cache)
	f := l.dir.files[epochsName]
	if f == nil {
		l.dir.create(epochsName, 0)
		return nil
	}
	read := l.view.Epochs()
	if errors.Is(read.Err, statefile.ErrNegativeEpoch) && l.options.Version.Before(2, 7) {
		read.Value, _ = parse(l, f, statefile.ReadLeaderEpochs) // these releases use the entries
		read.Err = nil
	}
	path := l.dir.abs(f.name)
	thrown := l.asMalformedLine(thrownBy(read.Err, path), f.name)
	if err := l.asStorage(thrown, path); err != nil {
		return l.at(err, f.name, -1)
	}
	l.epochs = leaderepoch.NewCache(read.Value.Entries)
	l.prediction.EpochsBefore = len(read.Value.Entries)
	return nil
}

// asMalformedLine converts the exception for an invalid number or a negative count in a
// checkpoint: up to 3.0 that is an IOException too (CheckpointFile.read).
func (l *load) asMalformedLine(err error, name string) error {
	var thrown *indexfile.KafkaError
	if !errors.As(err, &thrown) || !l.options.Version.Before(3, 1) {
		return err
	}
	if isIO(thrown) && !l.options.Version.Before(1) {
		return err // since 1.0, an IOException keeps its own message
	}
	return &indexfile.KafkaError{Class: classIO, Message: fmt.Sprintf("Malformed line in checkpoint file (%s)", l.dir.abs(name))}
}

// asStorage returns the exception for a fault of a file of the partition. Since
// 1.0 an IOException is always the cause of a KafkaStorageException. Since 3.2
// the broker treats that as a failure of the log directory; before, it stopped.
// Other errors, and nil, are returned unchanged.
func (l *load) asStorage(err error, path string) error {
	var thrown *indexfile.KafkaError
	wrapsIOException := !l.options.Version.Before(1) && l.options.Version.Before(3, 2)
	if errors.As(err, &thrown) && isIO(thrown) && wrapsIOException {
		return &indexfile.KafkaError{Class: classStorage, Message: "Error while reading checkpoint file " + path}
	}
	return err
}

// isIO reports whether an exception is an IOException.
func isIO(thrown *indexfile.KafkaError) bool {
	return strings.HasPrefix(thrown.Class, "java.io.") || strings.HasPrefix(thrown.Class, "java.nio.file.") || strings.HasPrefix(thrown.Class, "java.nio.charset.")
}

// thrownBy returns the broker's exception for a fault of a state file. Other
// errors, and nil, are returned unchanged.
func thrownBy(err error, path string) error {
	fault := statefile.Damage(err)
	if fault == nil {
		return err
	}
	failure, fails := fault.Broker(path)
	if !fails {
		return nil
	}
	return &indexfile.KafkaError{Class: qualified(failure.Class), Message: failure.Message}
}

// qualified adds the package to the simple name of a Java class.
func qualified(class string) string {
	switch class {
	case "IOException", "EOFException":
		return "java.io." + class
	case "MalformedInputException":
		return "java.nio.charset." + class
	}
	return "java.lang." + class
}
