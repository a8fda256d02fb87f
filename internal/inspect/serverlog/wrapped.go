package serverlog

import (
	"bytes"
	"math"
	"regexp"
	"strconv"
)

// A producer's sequence is an int32 and its epoch an int16. If a client lets one of them overflow, the broker refuses its
// batches with the exceptions of other faults, and only the numbers in the message show the cause.

var sequenceWrapped = Reason{
	Kind:  CauseOutsideLogDirs,
	Title: "a producer's sequence number has reached its maximum and wrapped",
	Why: "After 2147483647, the sequence of a partition must continue with 0, and this client doesn't do that as the broker expects. " +
		"The broker refused the batch, so it isn't in the log. Create a new producer instance, which begins at 0, and upgrade the client.",
}

var epochWrapped = Reason{
	Kind:  CauseOutsideLogDirs,
	Title: "a producer's epoch has reached its maximum and wrapped",
	Why: "After epoch 32767, a client must ask for a new producer id, but this one kept counting. " +
		"The broker refused the batch, so it isn't in the log. Create a new producer instance, and upgrade the client. " +
		"A client raises its epoch after errors and timeouts, so look for those in its log too.",
}

// counter is a number that a producer increments, and how a broker's messages show it.
type counter struct {
	reason  *Reason
	largest int64
	// margin is how close two numbers must be to the largest value and to 0 to count as a wrap.
	margin int64
	// messages match the number that the client has sent, and the broker's last number if the message has it.
	messages []*regexp.Regexp
}

var counters = []counter{
	{
		reason:  &sequenceWrapped,
		largest: math.MaxInt32,
		margin:  1 << 20, // a batch advances the sequence by its number of records
		messages: []*regexp.Regexp{
			regexp.MustCompile(`Invalid sequence number (-\d+) in record batch()`),
			regexp.MustCompile(`(-?\d+) \(incoming seq\. number\), (-?\d+) \(current end sequence number\)`),
		},
	},
	{
		reason:  &epochWrapped,
		largest: math.MaxInt16,
		margin:  16,
		messages: []*regexp.Regexp{
			regexp.MustCompile(`(-?\d+), which is (?:<=?|smaller than) the last seen epoch (-?\d+)`),
			regexp.MustCompile(`(-?\d+) \(request epoch\), (-?\d+) \(server epoch\)`),
		},
	},
}

// hasWrapped reports whether the number that a client has sent shows a wrap. Either it has overflowed into the far
// negative numbers, or it has begun again just after the broker's last one was near the maximum. −1 only means none.
func (c *counter) hasWrapped(sent, last int64) bool {
	overflowed := min(sent, last) < -c.largest/2
	beganAgain := 0 <= sent && sent < c.margin && last > c.largest-c.margin
	return overflowed || beganAgain
}

// wrappedReason returns the reason for an entry whose numbers show that a counter has wrapped, and the line that shows
// it. It returns nil for any other entry.
func wrappedReason(e *entry) (reason *Reason, shown []byte) {
	if !hasAny(e.text, "sequence number", "last seen epoch", "(server epoch)") { // far cheaper than the patterns
		return nil, nil
	}
	for line := range bytes.Lines(e.text) {
		for _, c := range counters {
			if c.hasWrappedIn(line) {
				return c.reason, line
			}
		}
	}
	return nil, nil
}

func (c *counter) hasWrappedIn(line []byte) bool {
	for _, message := range c.messages {
		if m := message.FindSubmatch(line); m != nil {
			sent, err := strconv.ParseInt(string(m[1]), 10, 32)
			last, _ := strconv.ParseInt(string(m[2]), 10, 32) // 0 if the message has none
			return err == nil && c.hasWrapped(sent, last)
		}
	}
	return false
}
