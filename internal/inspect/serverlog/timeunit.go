package serverlog

import (
	"bytes"
	"regexp"
	"strconv"

	"github.com/kafsck/kafsck/internal/base/text/timeunit"
	"github.com/kafsck/kafsck/internal/finding"
	"github.com/kafsck/kafsck/internal/finding/advice"
)

// loggedTimestamp matches a record's timestamp in the description of a segment, as different releases print it, or in
// the message about a record that the broker has refused.
var loggedTimestamp = regexp.MustCompile(`(?:largestRecordTimestamp=(?:Some\(|Optional\[)?|largestTime=|Timestamp )(\d+)(?:[,)\]]| of message)`)

// timeUnitReason returns the reason for an entry that shows a timestamp in the wrong unit, and the line that shows it.
// It returns nil for any other entry.
func timeUnitReason(e *entry) (reason *Reason, shown []byte) {
	if !hasAny(e.text, "largestRecordTimestamp=", "largestTime=", " of message with offset") { // far cheaper than the pattern
		return nil, nil
	}
	for line := range bytes.Lines(e.text) {
		for _, m := range loggedTimestamp.FindAllSubmatch(line, -1) {
			timestamp, err := strconv.ParseInt(string(m[1]), 10, 64)
			if unit := timeunit.OfRecord(timestamp); err == nil && unit != "" {
				return timeUnitReasons[unit], line
			}
		}
	}
	return nil, nil
}

var timeUnitReasons = map[timeunit.Unit]*Reason{
	timeunit.Seconds:      wrongTimeUnit(timeunit.Seconds),
	timeunit.Microseconds: wrongTimeUnit(timeunit.Microseconds),
	timeunit.Nanoseconds:  wrongTimeUnit(timeunit.Nanoseconds),
}

func wrongTimeUnit(unit timeunit.Unit) *Reason {
	return &Reason{
		Kind:  CauseOutsideLogDirs,
		Code:  finding.TimestampUnit,
		Title: "a producer sends timestamps in " + string(unit) + " instead of milliseconds",
		Why:   unit.Effect() + ". If the topic limits timestamps, the broker refuses such records instead.",
		nextCommand: func(*Place) advice.Step {
			return advice.Do("make the producer send milliseconds, or set message.timestamp.type=LogAppendTime on the topic")
		},
	}
}
