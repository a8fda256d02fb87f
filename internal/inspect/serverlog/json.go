package serverlog

import (
	"bytes"
	"encoding/json"
	"strings"
)

// Many deployments write server.log as one JSON object per line. This file turns such a line back into a
// plain message with its stack trace, so that the same patterns match both forms.

// record has the fields of a line of JSON: those of Log4j's, Logstash's and Elastic's
// layouts, of Docker's log files and of journald. Their case doesn't matter.
type record struct {
	Level, Severity          field
	ElasticLevel             field `json:"log.level"`
	Name                     field // of an exception
	Log, Message, Msg        field
	Thrown, Exception, Error field
	Stacktrace               field
	LogstashTrace            field `json:"stack_trace"`
	ElasticTrace             field `json:"error.stack_trace"`
	ExtendedStackTrace       field
	Cause                    field
}

// field is the text in a string, in a record, or in a list of frames.
type field string

func (f *field) UnmarshalJSON(data []byte) error {
	switch data[0] {
	case '"':
		return json.Unmarshal(data, (*string)(f))
	case '{':
		var r record
		err := json.Unmarshal(data, &r)
		*f = r.text()
		return err
	case '[':
		var frames []struct{ Class, Method string }
		_ = json.Unmarshal(data, &frames) // another kind of list has no text
		var trace strings.Builder
		for _, frame := range frames {
			trace.WriteString("\tat " + frame.Class + "." + frame.Method + "(Unknown Source)\n")
		}
		*f = field(trace.String())
	}
	return nil
}

func (r *record) text() field {
	text := r.Log + r.Message + r.Msg
	if r.Name != "" {
		text = r.Name + ": " + text
	}
	if level := r.Level + r.Severity + r.ElasticLevel; level != "" {
		text = field(strings.ToUpper(string(level))) + " " + text
	}
	for _, more := range []field{r.Thrown, r.Exception, r.Error, r.Stacktrace, r.LogstashTrace, r.ElasticTrace, r.ExtendedStackTrace, r.Cause} {
		if more != "" {
			text += "\n" + more
		}
	}
	return text
}

// mostObjects limits the nested objects in a line, because each level of nesting decodes its text again.
const mostObjects = 32

// textOfJSONLine returns the lines of text in a line of JSON, which may follow a prefix and hold
// JSON again. It returns any other line as it is.
func textOfJSONLine(line []byte) []byte {
	from := bytes.Index(line, []byte(`{"`))
	if from < 0 || bytes.Count(line, []byte(`:{`))+bytes.Count(line, []byte(` {`)) > mostObjects {
		return line
	}
	var r record
	// A log level before the brace means that this is a plain line, whose message merely contains JSON.
	if l, _ := levelOf(line[:from]); l != levelNone || json.Unmarshal(line[from:], &r) != nil {
		return line
	}
	if text := strings.TrimRight(string(r.text()), "\r\n"); text != "" {
		return textOfJSONLine([]byte(text + "\n"))
	}
	return line
}
