package serverlog

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"
)

// This file splits a broker's server.log, or text pasted from it, into entries. It assumes no fixed
// layout: a line with a level such as ERROR begins an entry, and a stack trace continues it.

// mostText is how many bytes of a line or an entry are read. The rest is skipped.
const mostText = 256 << 10

// longestPrefix is how many bytes may precede the level in a line.
const longestPrefix = 250

// level is the log level of an entry.
type level uint8

const (
	levelNone level = iota // pasted without its header, or printed outside of the logger
	levelDebug
	levelInfo
	levelWarning
	levelError
)

var levels = map[string]level{
	"TRACE": levelDebug, "DEBUG": levelDebug, "INFO": levelInfo,
	"WARN": levelWarning, "WARNING": levelWarning, "ERROR": levelError, "FATAL": levelError,
}

// entry is one message with its stack trace.
type entry struct {
	line  int64 // where it begins, from 1
	level level
	text  []byte
}

// readers are reused, because a pasted message or a small file is far shorter than their buffer of mostText bytes.
var readers = sync.Pool{New: func() any { return bufio.NewReaderSize(nil, mostText) }}

// borrowReader returns a reader for r from the pool. The caller passes it to returnReader.
func borrowReader(r io.Reader) *bufio.Reader {
	in := readers.Get().(*bufio.Reader)
	in.Reset(r)
	return in
}

func returnReader(in *bufio.Reader) {
	in.Reset(nil)
	readers.Put(in)
}

// readEntries passes each entry to use, which must not keep it. It returns the number of lines.
func readEntries(ctx context.Context, r io.Reader, use func(*entry)) (lines int64, err error) {
	in := borrowReader(r)
	defer returnReader(in)
	var e entry
	var service wrapper
	skip := false // whether the next read returns the rest of a line that was too long
	for ctx.Err() == nil {
		raw, err := in.ReadSlice('\n')
		if !skip && len(raw) > 0 {
			lines++
			// One raw line can contain several, if it is JSON or has lost its line breaks.
			for line := range bytes.Lines(restoreLineBreaks(textOfJSONLine(service.unwrap(raw)))) {
				// Replace typographic characters, and translate the operating system's error messages.
				line = inEnglish(plainCharacters(line))
				if l, _ := levelOf(line); l != levelNone || !e.continuesWith(line) {
					use(&e)
					e = entry{lines, l, e.text[:0]}
				}
				if len(e.text) < mostText {
					e.text = append(e.text, line...)
				}
			}
		}
		skip = errors.Is(err, bufio.ErrBufferFull)
		switch {
		case errors.Is(err, io.EOF):
			use(&e)
			return lines, nil
		case err != nil && !skip:
			return lines, err
		}
	}
	return lines, ctx.Err()
}

// withLineFeeds converts a text whose lines end in a bare CR, as some terminals and editors save it.
// In a text that has line feeds, a CR belongs to its line.
func withLineFeeds(in *bufio.Reader) io.Reader {
	head, _ := in.Peek(mostText) // the next read meets the error again
	// A tool may have added a line feed at the very end.
	head = bytes.TrimRight(head, "\r\n")
	if has(head, "\n") || !has(head, "\r") {
		return in
	}
	return carriageReturns{in}
}

// carriageReturns reads a line feed for each CR.
type carriageReturns struct{ from io.Reader }

func (c carriageReturns) Read(p []byte) (int, error) {
	n, err := c.from.Read(p)
	for i := range p[:n] {
		if p[i] == '\r' {
			p[i] = '\n'
		}
	}
	return n, err
}

// fatal reports whether the entry ends the broker or one of its log dirs.
func (e *entry) fatal() bool {
	header, _, _ := bytes.Cut(e.text, []byte("\n"))
	return e.level == levelError && hasAny(header, fatalWords...)
}

var fatalWords = []string{"FATAL", "Fatal error", "fatal exception", "fatal fault", "Shutdown broker", "LogDirFailureChannel", " in dir ", `thread "main"`}

var timestamp = regexp.MustCompile(`(20\d\d-\d\d-\d\d)[ T](\d\d:\d\d:\d\d)`)

// time returns when the entry was logged, zero if it doesn't say.
func (e *entry) time() (t time.Time) {
	if m := timestamp.FindSubmatch(e.text[:min(len(e.text), longestPrefix)]); m != nil {
		t, _ = time.Parse(time.DateTime, string(m[1])+" "+string(m[2]))
	}
	return t
}

// continuesWith reports whether a line without a level belongs to the entry.
func (e *entry) continuesWith(line []byte) bool {
	switch {
	case e.line == 0: // no entry has begun yet
		return false
	case e.level >= levelWarning, isFrame(line), has(line, "Caused by"):
		return true
	}
	// Below the level WARN, an entry only continues with an exception directly after its first line.
	onlyHeader := bytes.IndexByte(e.text, '\n') == len(e.text)-1
	return onlyHeader && has(line, "Exception") && !has(e.text, "Exception")
}

// levelOf returns the level of a line, and the text after it. The level is the first upper-case word that names
// one and is followed by a separator, as in "ERROR ", "[WARN]" or "INFO:". LOG_ERROR is one word, and doesn't count.
func levelOf(line []byte) (l level, rest []byte) {
	if bytes.HasPrefix(line, []byte("Caused by: ")) { // its message may quote a level
		return levelNone, line
	}
	for i := 0; i < min(len(line), longestPrefix); i++ {
		from := i
		for i < len(line) && inConstantName(line[i]) {
			i++
		}
		// line[from:i] is the word. No level is shorter than WARN.
		if i-from < len("WARN") || i == len(line) || strings.IndexByte(" \t]:|", line[i]) < 0 {
			continue
		}
		if l := levels[string(line[from:i])]; l != levelNone {
			return l, line[i+1:]
		}
	}
	if has(line, `Exception in thread "`) { // the JVM prints an uncaught exception without a level
		return levelError, line
	}
	return levelNone, line
}

// inConstantName reports whether c can be a part of a name such as LOG_ERROR.
func inConstantName(c byte) bool {
	upper := 'A' <= c && c <= 'Z'
	return upper || c == '_'
}

// isFrame reports whether a line is a part of a stack trace that names no exception.
func isFrame(line []byte) bool {
	omitted := has(line, "... ") && has(line, " more")
	return omitted || has(line, ".java:") || has(line, ".scala:") || has(line, "(Native Method)") || has(line, "(Unknown Source)")
}

// isOnlyFrame reports whether a line has a frame and no message. A paste may have both in one
// line, and some layouts name the source file in the header.
func isOnlyFrame(line []byte) bool {
	if !isFrame(line) {
		return false
	}
	l, _ := levelOf(line)
	hasMessage := has(line, "Exception: ") || has(line, "Error: ")
	return l == levelNone && !hasMessage
}

func hasAny(text []byte, parts ...string) bool {
	return slices.ContainsFunc(parts, func(part string) bool { return has(text, part) })
}

func has(text []byte, part string) bool { return bytes.Contains(text, []byte(part)) }
