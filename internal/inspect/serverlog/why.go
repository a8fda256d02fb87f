package serverlog

import (
	"bytes"
	"strings"
)

// Some Kafka errors say what failed, but not why. This file completes the explanation of such a message: it names the
// innermost exception, or asks the user for the missing part of the log.

// request asks for the part of a log that a text lacks.
type request string

const (
	theStackTrace request = "The reason is in the exception that the broker logged after this message. If you left out its stack trace, run kafsck explain again with those lines."
	theWholeLog   request = "The first exception in that broker's log says why, so run kafsck explain on the whole log."
)

// whyWith returns the explanation for an entry with this innermost exception, or with none.
// It asks for an exception only if there is none.
func (r *Reason) whyWith(exception string) string {
	rest := string(r.askUserFor)
	if r.askUserFor != "" && exception != "" {
		rest = "The innermost exception is " + exception + ", from which kafsck can't tell more."
	}
	return strings.TrimSpace(r.Why + " " + rest)
}

// innermostException returns the class of the last exception of an entry, or "". A
// KafkaStorageException doesn't count: it only wraps or echoes another one.
func innermostException(text []byte) (class string) {
	for line := range bytes.Lines(text) {
		if !isCauseLine(line) {
			continue
		}
		for _, name := range exceptionName.FindAll(line, -1) {
			if !bytes.HasSuffix(name, []byte(".KafkaStorageException")) {
				class = string(name)
			}
		}
	}
	return class
}

// isCauseLine reports whether a line names an exception of the chain of causes.
func isCauseLine(line []byte) bool {
	return namesException(line) && !has(line, "Suppressed:") && exceptionName.Match(line)
}
