package startup

import (
	"errors"
	"fmt"
	"strings"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/disk/statefile"
	"github.com/kafsck/kafsck/internal/kafka/broker/leaderepoch"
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
		// These releases accept negative numbers, so parse the file again and keep its entries despite the
		// error.
		read.Value, _ = parse(l, f, statefile.ReadLeaderEpochs)
		read.Err = nil
	}
	path := l.dir.abs(f.name)
	thrown := l.asMalformedLine(thrownBy(read.Err, path), f.name)
	if err := l.asStorageException(thrown, path); err != nil {
		return l.failureOnDisk(err, f.name, noPosition)
	}
	l.epochs = leaderepoch.NewCache(read.Value.Entries)
	l.prediction.EpochsBefore = len(read.Value.Entries)
	return nil
}

// asMalformedLine adapts the exception for a malformed checkpoint to the releases up to 3.0. They throw an
// IOException "Malformed line" even for an invalid number or a negative count (CheckpointFile.read). For later
// releases, and for an error that is no exception, it returns err unchanged.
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

// asStorageException wraps an IOException from reading a checkpoint in a KafkaStorageException, for the releases from
// 1.0 to 3.1, in which it stops the broker. Since 3.2 the broker wraps it too, but treats it as a failure of the log
// directory, so it stays an IOException here. Other errors, and nil, are returned unchanged.
func (l *load) asStorageException(err error, path string) error {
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

// thrownBy converts a parser's error about the content of a state file to the exception that a broker throws for
// it. It returns nil if a broker ignores that fault. Other errors, such as a failed read, are returned
// unchanged.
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
