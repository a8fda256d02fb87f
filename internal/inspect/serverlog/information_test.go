package serverlog

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
)

// inWholeLog returns a run of a broker that has these entries after its startup.
func inWholeLog(entries ...string) string {
	return "INFO Registered signal handlers for TERM, INT, HUP\nINFO Kafka Server started\n" + strings.Join(entries, "\n") + "\nINFO Rolled new log segment\n"
}

func causesOf(t *testing.T, log string) []*Cause {
	t.Helper()
	d, err := Read(t.Context(), strings.NewReader(log))
	if err != nil {
		t.Fatal(err)
	}
	return d.Causes
}

const routineError = "ERROR Unexpected error handling request\norg.apache.kafka.common.errors.NotControllerException: The active controller appears to be node 1."

// Whatever shows a fault of the log dirs when it is pasted does so in a whole log too, ahead of routine errors.
func TestHarmfulInformationCountsInAWholeLog(t *testing.T) {
	compared := 0
	for _, p := range patterns() {
		line := fmt.Sprintf("INFO %s: %s", p.exception, bytes.Join(p.parts, []byte(" ")))
		pasted := diagnose(t, line)
		if !pasted.showsFaultOfLogDirs() || pasted.Reason == &recovering {
			continue
		}
		compared++
		if causes := causesOf(t, inWholeLog(routineError, line)); causes[0].Reason != pasted.Reason {
			t.Errorf("%s: %q in a whole log, but %q if pasted", line, causes[0].Title, pasted.Title)
		}
	}
	if compared < 300 {
		t.Errorf("only %d messages were compared", compared)
	}
}

func TestInformationOfAHealthyBrokerIsNoCause(t *testing.T) {
	for _, line := range []string{
		"INFO Deleting segment LogSegment(baseOffset=0, size=900, largestRecordTimestamp=1798700000000) due to log retention time 86400000ms breach",
		"INFO Deleting segment files LogSegment(baseOffset=0, size=0, largestRecordTimestamp=-1)",
		"INFO Unexpected offset in append to t-0. First offset 3 is less than log start offset 5. Since this is the first record to be appended " +
			"to the follower's log, will start the log from offset 3.",
		"INFO The latest computed high watermark 5 is smaller than the current value 9, which should only happen when voter set membership changes. " +
			"If the voter set has not changed this suggests that one of the voters has lost committed data.",
		"INFO Last voter set (VoterSet(voters={1})) doesn't have an overlapping majority with the new voter set (VoterSet(voters={1, 2, 3}))",
		"DEBUG Completed request with the response errorCode=CORRUPT_MESSAGE",
	} {
		if causes := causesOf(t, inWholeLog(line)); len(causes) > 0 {
			t.Errorf("%s: %s", line, causes[0].Title)
		}
	}
}
