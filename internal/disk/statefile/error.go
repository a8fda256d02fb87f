package statefile

import (
	"errors"
	"fmt"
	"strings"
)

// The kinds of fault. Test with errors.Is.
var (
	// ErrMalformed means that a line or a value doesn't conform to the file's
	// format.
	ErrMalformed = errors.New("malformed")
	// ErrVersion means that a text file has a version that Kafka's readers refuse.
	ErrVersion = errors.New("unrecognised version")
	// ErrCount means that a checkpoint doesn't have the number of entries given in
	// its second line.
	ErrCount = errors.New("wrong number of entries")
	// ErrTooLarge means that a file is not read because no broker writes one of
	// that size. It is "unsupported", not damage.
	ErrTooLarge = errors.New("the file is too large")
	// ErrRead means that the underlying reader failed: nothing is known about the
	// content.
	ErrRead = errors.New("read failed")

	// ErrSnapshotVersion means that a producer snapshot has a version other than 1.
	ErrSnapshotVersion = errors.New("unknown snapshot version")
	// ErrSnapshotSize means that a producer snapshot is too short for its header,
	// or for the number of entries in the header.
	ErrSnapshotSize = errors.New("snapshot size does not fit its entry count")
	// ErrSnapshotCRC means that the CRC-32C of a producer snapshot doesn't match.
	ErrSnapshotCRC = errors.New("snapshot checksum mismatch")
)

// BrokerFailure is the exception of a broker's own reader for a malformed file. It
// is the innermost Kafka exception (an IOException reaches the caller wrapped in a
// KafkaStorageException). Message is empty if the text comes from a JSON or Base64
// library.
type BrokerFailure struct {
	Class   string
	Message string
}

// Offline reports whether the failure takes the log directory offline when a log is
// loaded, as an IOException does (LogManager.loadLogs). Any other exception stops
// the broker.
func (f BrokerFailure) Offline() bool {
	switch f.Class {
	case "IOException", "EOFException", "MalformedInputException":
		return true
	}
	return false
}

// Error is one fault of a file.
type Error struct {
	// File is the path as the caller gave it; empty if a reader was used without
	// one.
	File string
	// Line is the number of the malformed line, from 1; 0 if the file has no lines
	// or the fault isn't in a single line.
	Line int
	// Position is the byte position in the file where the malformed line or value
	// begins, or where the missing bytes should have been; -1 if unknown.
	Position int64
	// Kind is one of the Err… variables of this package.
	Kind error
	// Cause describes the fault, or is the underlying error.
	Cause error

	// broker builds the exception that a broker throws for this fault. It is nil if a broker doesn't fail.
	broker func(path string) BrokerFailure
}

// Error returns the file, the place and the cause.
func (e *Error) Error() string {
	var b strings.Builder
	if e.File != "" {
		b.WriteString(e.File + ": ")
	}
	switch {
	case e.Line > 0 && e.Position >= 0:
		fmt.Fprintf(&b, "line %d at position %d: ", e.Line, e.Position)
	case e.Line > 0:
		fmt.Fprintf(&b, "line %d: ", e.Line)
	case e.Position >= 0:
		fmt.Fprintf(&b, "position %d: ", e.Position)
	}
	b.WriteString(e.Kind.Error())
	if e.Cause != nil {
		b.WriteString(": ")
		b.WriteString(e.Cause.Error())
	}
	return b.String()
}

// Unwrap returns the kind and the cause.
func (e *Error) Unwrap() []error {
	if e.Cause == nil {
		return []error{e.Kind}
	}
	return []error{e.Kind, e.Cause}
}

// Broker returns the exception that a broker throws for this fault. path is the
// file's path on the broker, which its messages contain. ok is false if no broker
// fails, because it ignores the fault or never reads it.
func (e *Error) Broker(path string) (failure BrokerFailure, ok bool) {
	if e.broker == nil {
		return BrokerFailure{}, false
	}
	return e.broker(path), true
}

// Damage returns the fault in a file's content that caused err. It returns nil if
// the content is unknown: the file could not be opened or read (ErrRead), or is too
// large for such a file (ErrTooLarge).
func Damage(err error) *Error {
	var fault *Error
	if !errors.As(err, &fault) || errors.Is(fault.Kind, ErrRead) || errors.Is(fault.Kind, ErrTooLarge) {
		return nil
	}
	return fault
}

// ioException returns a function that builds an IOException. In its message, each pathArg among args is replaced by
// the file's path on the broker.
func ioException(format string, args ...any) func(string) BrokerFailure {
	return func(path string) BrokerFailure {
		resolved := make([]any, len(args))
		for i, a := range args {
			if a == pathArg {
				a = path
			}
			resolved[i] = a
		}
		return BrokerFailure{Class: "IOException", Message: fmt.Sprintf(format, resolved...)}
	}
}

// pathMark is a placeholder for the file's path among the arguments of ioException.
type pathMark struct{}

var pathArg = pathMark{}

// javaException returns a function that builds an exception whose message doesn't contain the file's path.
func javaException(class, message string) func(string) BrokerFailure {
	return func(string) BrokerFailure { return BrokerFailure{Class: class, Message: message} }
}

// numberFormat returns the failure of Integer.parseInt and Long.parseLong.
func numberFormat() func(string) BrokerFailure {
	return javaException("NumberFormatException", `For input string: "…"`)
}
