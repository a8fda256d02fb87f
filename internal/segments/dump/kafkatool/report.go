// Package kafkatool predicts what Kafka's DumpLogSegments (as of 4.4) says about a damaged file.
//
// That tool has no useful exit code, so scripts search its text for words such as "Exception"
// or "invalid bytes". dump prints these lines after its own findings, so that such scripts keep
// working. The package decides nothing: Kafka's tool also complains about many valid files, and
// so dump only asks it about files in which the checks have found something.
package kafkatool

import (
	"fmt"
	"io"
	"path/filepath"

	"github.com/kafsck/kafsck/indexfile"
	"github.com/kafsck/kafsck/internal/base/kafkaversion"
	"github.com/kafsck/kafsck/internal/kafka/broker/logsegment"
)

// File is an open file.
type File struct {
	io.ReaderAt
	Size int64
	Path string
}

// absolute returns the path that Kafka's tool shows in its summaries.
func (f File) absolute() string {
	if path, err := filepath.Abs(f.Path); err == nil {
		return path
	}
	return f.Path
}

func (f File) headers(from, to int64) *logsegment.Headers {
	return logsegment.NewHeaders(f, f.Size, from, to, f.Path, kafkaversion.Latest)
}

// Report is the lines about damage that Kafka's tool prints on each stream.
type Report struct {
	Stdout, Stderr []string
	// InvalidBytes is the size of the end of a log that the tool calls invalid, or 0.
	InvalidBytes int64
}

// mostPairs is how many lines of one summary are printed.
const mostPairs = 100

// summary is a list that Kafka's tool prints on stderr after all files.
type summary struct {
	title   string
	format  string // of a line, for two numbers
	lines   []string
	omitted int
}

func (s *summary) add(a, b int64) {
	if len(s.lines) == mostPairs {
		s.omitted++
		return
	}
	s.lines = append(s.lines, fmt.Sprintf(s.format, a, b))
}

func (r *Report) addSummary(s *summary) {
	if len(s.lines) == 0 {
		return
	}
	r.Stderr = append(append(r.Stderr, s.title), s.lines...)
	if s.omitted > 0 {
		r.Stderr = append(r.Stderr, fmt.Sprintf("  and %d more", s.omitted))
	}
}

// addException adds the exception at which Kafka's tool stops, if there is one.
func (r *Report) addException(thrown *indexfile.KafkaError) {
	if thrown != nil {
		r.Stderr = append(r.Stderr, "Kafka's dump tool would stop with "+thrown.Error())
	}
}

// Classes of the exceptions.
const (
	classIllegalArgument = "java.lang.IllegalArgumentException"
	classNoSuchElement   = "java.util.NoSuchElementException"
	classInvalidRecord   = "org.apache.kafka.common.InvalidRecordException"
	classKafka           = "org.apache.kafka.common.KafkaException"
)

func exception(class, format string, args ...any) *indexfile.KafkaError {
	return &indexfile.KafkaError{Class: class, Message: fmt.Sprintf(format, args...)}
}
