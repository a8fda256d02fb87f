package serverlog

import (
	"bytes"
	"regexp"
	"strings"
)

// A service wrapper, or a test that runs a container, logs each line of the broker as a message of its own:
//
//	INFO   | jvm 1    | 2027/01/04 10:44:46 | [2027-01-04 10:44:46,289] ERROR Failed to clean up log …
//
// With that level before it, an error and each line of its stack trace would count as information.

// wrapper removes such a prefix from the lines of one log. Its zero value is ready.
type wrapper struct {
	// prefix is nil until a line has shown what the wrapper's prefix looks like.
	prefix *regexp.Regexp
}

const levelName = `(?:TRACE|DEBUG|INFO|WARN(?:ING)?|ERROR|FATAL)`

var (
	// knownPrefix is that of the Java Service Wrapper and of YAJSW. It also works for the errors of a JVM that never gets as
	// far as Kafka's logger. The wrappers' own messages have their name in place of the JVM's number, and keep their level.
	knownPrefix = regexp.MustCompile(`^` + levelName + ` *\| *(?:jvm \d+ *|\d+/\d+\|[^|]*)\| *[\d/-]+ [\d:.]+ *\| ?`)
	// kafkaHeader begins an entry in Kafka's default layout.
	kafkaHeader = regexp.MustCompile(`\[20\d\d-\d\d-\d\d [\d:,.]+\] ` + levelName + ` `)
	// changingPart matches what differs between the prefixes of two lines.
	changingPart = regexp.MustCompile(levelName + `|\d+| +`)
)

// unwrap returns a line without the wrapper's prefix.
func (w *wrapper) unwrap(line []byte) []byte {
	head := line[:min(len(line), longestPrefix)]
	if w.prefix != nil {
		if at := w.prefix.FindIndex(head); at != nil {
			return line[at[1]:]
		}
	}
	if has(head, "|") { // far cheaper than the pattern
		if at := knownPrefix.FindIndex(head); at != nil {
			return line[at[1]:]
		}
	}
	prefix := prefixBeforeHeader(head)
	if prefix != nil {
		w.prefix = patternLike(string(prefix))
	}
	return line[len(prefix):]
}

// prefixBeforeHeader returns the text before Kafka's header if that text has a level below WARN, and otherwise nil. With a
// higher level, it may be the broker's previous message in a paste that has lost its line breaks.
func prefixBeforeHeader(line []byte) []byte {
	if bytes.LastIndex(line, []byte("[20")) <= 0 { // far cheaper than the pattern
		return nil
	}
	at := kafkaHeader.FindIndex(line)
	if at == nil {
		return nil
	}
	prefix := line[:at[0]]
	isJSON := has(prefix, `{"`)
	if l, _ := levelOf(prefix); l == levelNone || l >= levelWarning || isJSON {
		return nil
	}
	return prefix
}

// patternLike matches the prefixes that only differ from an example in their level, their numbers and their padding.
func patternLike(example string) *regexp.Regexp {
	literal := regexp.QuoteMeta(strings.ToValidUTF8(example, "\uFFFD"))
	return regexp.MustCompile(`^` + changingPart.ReplaceAllStringFunc(literal, func(part string) string {
		switch first := part[0]; {
		case first == ' ':
			return ` *`
		case '0' <= first && first <= '9':
			return `\d+`
		}
		return levelName
	}))
}
